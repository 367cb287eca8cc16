package alertpath

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/mail"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
)

const (
	sendTimeout   = 20 * time.Second
	retryInterval = time.Minute
	// repeatInterval is that of other critical alerts. It is also how long the end of a fault is retried.
	repeatInterval = 4 * time.Hour
	// alertLifetime is how long Alertmanager keeps an alert that is not posted again, as for those of Prometheus.
	alertLifetime = 4 * time.Minute

	clockLayout = "Jan 2 15:04 MST"
	runbookURL  = "https://github.com/quorate/quorate/blob/main/docs/01-token.md#if-the-monitoring-fails"
)

// A reporter sends a lasting fault and its end.
type reporter struct {
	cfg       Config
	memory    *memory
	client    prom.Client
	sender    *notify.Sender
	addresses []notify.Address

	fault   *Fault    // the subject of the next message, or nil
	endedAt time.Time // zero while that fault lasts
	unsent  []notify.Address
	triedAt time.Time

	postedAt time.Time // when an Alertmanager last accepted the fault from this process
}

func newReporter(cfg Config, m *memory) *reporter {
	stack := cfg.Settings.Stack
	var proxy *url.URL
	if stack.Proxy != "" {
		proxy, _ = url.Parse(stack.Proxy) // Alertmanager has accepted it
	}
	from := mail.Address{Address: "root@" + cmp.Or(stack.FullName, stack.Machine)}

	r := &reporter{
		cfg:    cfg,
		memory: m,
		client: newClient(cfg),
		sender: &notify.Sender{Client: notify.NewClient(proxy), From: from, FullName: stack.FullName},
		fault:  m.Reported,
	}
	for _, a := range notify.ParseInstalled(strings.Join(stack.Addresses, "\n")) {
		r.addresses = append(r.addresses, a.Split()...)
	}
	return r
}

// begin makes a fault the next message.
func (r *reporter) begin(f Fault) {
	r.cfg.Log.Error("the monitoring is broken", "what", f.Description, "next", f.FirstStep)
	r.memory.Reported = &f
	r.memory.SentAt = time.Time{}
	r.queue(&f, time.Time{})
}

// end makes the end of the reported fault the next message, if there is one.
func (r *reporter) end(now time.Time) {
	f := r.memory.Reported
	if f == nil {
		return
	}
	r.cfg.Log.Info("the monitoring works again")
	r.memory.Reported = nil
	r.memory.SentAt = time.Time{}
	r.queue(f, now)
}

func (r *reporter) queue(f *Fault, endedAt time.Time) {
	r.fault = f
	r.endedAt = endedAt
	r.unsent = r.addresses
	r.triedAt = time.Time{}
	r.postedAt = time.Time{}
}

// send makes the attempt that is due. found is the result of the probe that was just made.
func (r *reporter) send(ctx context.Context, now time.Time, found Code) {
	if r.fault == nil || now.Sub(r.triedAt) < retryInterval {
		return
	}
	// If this machine was off or offline, the first attempt that works comes when the fault is over. An alert that Alertmanager still has
	// is renewed, because it would end otherwise.
	isRenewal := now.Sub(r.postedAt) < alertLifetime
	if r.endedAt.IsZero() && found != r.fault.Code && !isRenewal {
		r.cfg.Log.Debug("a fault of the monitoring is not sent, because the last probe has not found it", "code", r.fault.Code)
		return
	}
	r.triedAt = now
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()

	var isDone bool
	if r.addresses == nil {
		isDone = r.postAlert(ctx, now)
	} else {
		isDone = r.sendMessage(ctx, now)
	}
	if hasEnded := !r.endedAt.IsZero(); hasEnded && (isDone || now.Sub(r.endedAt) > repeatInterval) {
		r.fault = nil
	}
}

// sendMessage sends to each address that lacks the message, and reports whether none does any more.
func (r *reporter) sendMessage(ctx context.Context, now time.Time) bool {
	lasts := r.endedAt.IsZero()
	// A stored time can be in the future after a step of the clock.
	if lasts && now.Sub(r.memory.SentAt).Abs() >= repeatInterval {
		r.unsent = r.addresses
	}

	message := r.notification()
	errs, _ := parallel.Map(r.unsent, func(a notify.Address) (error, error) { return r.sender.Send(ctx, a, message), nil })

	var failed []notify.Address
	for i, a := range r.unsent {
		if errs[i] != nil {
			r.cfg.Log.Error("cannot send the message about the monitoring; trying again in a minute", "kind", a.Kind(), "err", a.Redact(errs[i]))
			failed = append(failed, a)
		} else if lasts {
			r.memory.SentAt = now
		}
	}
	r.unsent = failed
	return failed == nil
}

// notification returns the message, in the layout of Quorate's templates for Alertmanager.
func (r *reporter) notification() notify.Notification {
	f := r.fault
	title := r.cfg.Settings.Cluster + ": " + summaryOf(f)
	since := f.Since.Local().Format(clockLayout)
	page := "Status page: " + r.cfg.Settings.PageURL

	if r.endedAt.IsZero() {
		return notify.Notification{
			Title:        "CRITICAL " + title,
			Body:         fmt.Sprintf("Reported since %s.\n\n%s\n\nFirst step: %s\n\n%s", since, f.Description, f.FirstStep, page),
			HighPriority: true,
		}
	}
	return notify.Notification{
		Title: `No longer reported: "` + title + `"`,
		Body: fmt.Sprintf("Reported from %s to %s.\n\nA fault of the cluster that has ended in this time can be unreported.\n\n%s",
			since, r.endedAt.Local().Format(clockLayout), page),
	}
}

func summaryOf(f *Fault) string { return "The monitoring is broken: " + f.Summary }

// postAlert posts the fault or its end to each Alertmanager, and reports whether all have accepted it.
func (r *reporter) postAlert(ctx context.Context, now time.Time) bool {
	settings := r.cfg.Settings
	targets := r.memory.Alertmanagers
	if settings.Stack.AlertmanagerURL != "" {
		targets = []string{settings.Stack.AlertmanagerURL}
	}
	if targets == nil {
		r.cfg.Log.Debug("only the status page shows the fault of the monitoring, because no Alertmanager is known")
	}

	own := map[string]string{
		"alertname":      pager.MonitoringAlert,
		"severity":       "critical",
		"subject":        "exporter",
		"cluster":        cmp.Or(r.memory.Cluster, settings.Cluster),
		bundle.PageLabel: settings.PageURL,
	}
	maps.DeleteFunc(own, func(_, value string) bool { return value == "" })
	alert := prom.NewAlert{
		Labels: map[string]string{},
		Annotations: map[string]string{
			"summary":     summaryOf(r.fault),
			"description": r.fault.Description + " First step: " + r.fault.FirstStep,
			"runbook_url": runbookURL,
		},
		StartsAt: r.fault.Since,
		EndsAt:   cmp.Or(r.endedAt, now.Add(alertLifetime)),
	}
	maps.Copy(alert.Labels, r.memory.Labels)
	maps.Copy(alert.Labels, own)

	errs, _ := parallel.Map(targets, func(address string) (error, error) {
		c := r.client
		c.Alertmanager = address
		err := c.SendAlert(ctx, alert)
		if err != nil {
			r.cfg.Log.Error("cannot post the alert about the monitoring to Alertmanager; trying again in a minute", "err", err)
		}
		return err, nil
	})
	if r.endedAt.IsZero() && slices.Contains(errs, nil) {
		r.postedAt = now
	}
	return !slices.ContainsFunc(errs, func(err error) bool { return err != nil })
}
