package relay

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// urgentEvery is the time between two requests for the urgent alert, and criticalEvery for the other critical alerts,
	// of which there can be thousands.
	urgentEvery   = time.Second
	criticalEvery = 10 * time.Second
)

// A watch reads the critical alerts of the pager's own Alertmanager into the outbox, and has a courier for each receiver.
//
// Before a webhook, Alertmanager waits PeerTimeout for each peer before it, also for one that has just lost power. It has no setting
// for one route. A node without quorum is reset before that time is over, and Alertmanager keeps alerts only in memory. Its API has
// an alert at once, with the effect of silences and inhibition rules.
type watch struct {
	relay        *Relay
	couriers     []*courier
	readProblems *source.ChangeLog
	saveProblems *source.ChangeLog
	nextCritical time.Time
}

func newWatch(r *Relay) *watch {
	w := &watch{
		relay:        r,
		readProblems: source.NewChangeLog(r.Log, "cannot read the alerts of Alertmanager", "the alerts of Alertmanager are read again"),
		saveProblems: source.NewChangeLog(r.Log, "cannot save the outbox, so a reset can lose a message", "the outbox is saved again"),
	}
	var paths []string
	for _, t := range receiversOf(r.Notify) {
		if t.to.problem == "" && slices.Contains(t.to.receivers(), pager.PageReceiver) {
			w.couriers = append(w.couriers, &courier{relay: r, to: t})
			paths = append(paths, t.path)
		}
	}
	if r.Storage != nil {
		if err := r.outbox.load(r.Storage, paths, r.Now()); err != nil {
			r.Log.Error("cannot read the outbox, so messages from before the restart are lost", "err", err)
		}
	}
	return w
}

// run returns when ctx has ended, and the running messages too. A slow receiver delays no other.
func (w *watch) run(ctx context.Context) {
	var running sync.WaitGroup
	for _, c := range w.couriers {
		running.Go(func() {
			for ; ctx.Err() == nil; _ = wait.Sleep(ctx, urgentEvery/4) {
				c.sendNext(context.WithoutCancel(ctx))
			}
		})
	}
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, urgentEvery) {
		w.read(ctx)
		w.save()
	}
	running.Wait()
}

// Stepper returns a function that does once what Serve does beside answering requests. It is for a simulation with its own clock.
func (r *Relay) Stepper() func(context.Context) {
	w := newWatch(r)
	return func(ctx context.Context) {
		w.read(ctx)
		for _, c := range w.couriers {
			c.sendNext(ctx)
		}
		w.save()
	}
}

func (w *watch) save() {
	if w.relay.Storage != nil {
		w.saveProblems.Report(w.relay.outbox.save(w.relay.Storage))
	}
}

func (w *watch) read(ctx context.Context) {
	err := w.readClass(ctx, fmt.Sprintf("alertname=%q", pager.QuorumAlert), Alert.isUrgent)
	if now := w.relay.Now(); err == nil && !now.Before(w.nextCritical) {
		w.nextCritical = now.Add(criticalEvery)
		err = w.readClass(ctx, `severity="critical"`, Alert.isOtherCritical)
	}
	if ctx.Err() == nil {
		w.readProblems.Report(err)
	}
}

// isUrgent returns whether an alert must not wait for other pagers.
func (a Alert) isUrgent() bool { return a.Labels["alertname"] == pager.QuorumAlert }

func (a Alert) isOtherCritical() bool {
	return a.Labels["severity"] == "critical" && !a.isUrgent() && a.Labels["alertname"] != pager.TestAlert
}

// readClass updates the outbox with the alerts that covers selects. filter is a matcher of Alertmanager for at least these.
func (w *watch) readClass(ctx context.Context, filter string, covers func(Alert) bool) error {
	r := w.relay
	answer, err := r.pager().Alerts(ctx, filter)
	if err != nil {
		return err
	}
	l := listing{at: r.Now(), covers: covers, lacking: w.lacking}
	for _, one := range answer {
		a := Alert{Status: "firing", Labels: one.Labels, Annotations: one.Annotations, StartsAt: one.StartsAt}
		switch {
		case !covers(a):
		case one.IsSuppressed():
			l.suppressed = append(l.suppressed, a)
		default:
			l.active = append(l.active, a)
		}
	}
	for _, c := range w.couriers {
		if r.lastFailure(c.to).err != nil {
			l.failing = append(l.failing, c.to.path)
		}
	}
	r.outbox.update(l)
	return nil
}

func (w *watch) lacking(a Alert) (paths []string) {
	for _, c := range w.couriers {
		if w.relay.open.id(c.to.path, a) != a.id() {
			paths = append(paths, c.to.path)
		}
	}
	return paths
}
