package pager

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/wait"
)

// A Chain is the way of an alert on one node: from Prometheus through Alertmanager to the relay.
type Chain struct {
	Prometheus, Alertmanager, Relay string   // URLs
	Peers                           []string // addresses of the other Alertmanagers
	Client                          *http.Client
	Report                          func(string) // called with each successful step
}

func LocalChain(client *http.Client, report func(string)) Chain {
	return Chain{"http://" + local(PrometheusPort), "http://" + local(AlertmanagerPort), "http://" + local(RelayPort), installedPeers(), client, report}
}

// Time limits of the steps. A scrape and an evaluation take up to 15 s each. Alertmanager may wait for the group_interval, and
// for the other pagers, and try a second time.
const (
	ruleLimit   = 60 * time.Second
	handOver    = 30 * time.Second
	acceptLimit = 2 * time.Minute
)

// setAddresses is how to change an address.
const setAddresses = "run `quorate pager install` with --notify for each address that you want to keep, because they replace the installed ones"

type BrokenError struct{ Link, Why, Do string }

func (e *BrokenError) Error() string { return fmt.Sprintf("%s: %s (%s)", e.Link, e.Why, e.Do) }

// Test sends an alert through the chain until the receivers accept it. It returns a *BrokenError for the first failed step.
func (c Chain) Test(ctx context.Context) error {
	began := time.Now()
	report := func(format string, args ...any) {
		c.Report(fmt.Sprintf("%5.1f s  ", time.Since(began).Seconds()) + fmt.Sprintf(format, args...))
	}
	var trial Trial
	if err := c.call(ctx, http.MethodPost, c.Relay+"/test", &trial); err != nil {
		return &BrokenError{"relay", err.Error(), "install the pager with `quorate pager install`, or check `journalctl -u " + relayUnit + "`"}
	}
	if len(trial.Results) == 0 {
		return &BrokenError{"receivers", "no address receives critical alerts", "add one: " + setAddresses}
	}
	if err := c.fires(ctx, trial.ID); err != nil {
		return err
	}
	report("Prometheus fires the test alert")
	if err := c.arrives(ctx, trial.ID); err != nil {
		return err
	}
	report("Alertmanager has received the alert and sends it to the receiver %s", pageReceiver)
	c.neighbors(ctx)
	c.reportSilences(ctx)
	return c.accepted(ctx, report)
}

// until calls ask each second until it succeeds. At the time limit, it returns the last error.
func until(ctx context.Context, limit time.Duration, ask func() error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return wait.Retry(ctx, wait.Policy{Tries: math.MaxInt, Pauses: []time.Duration{time.Second}}, func(context.Context) error { return ask() })
}

func (c Chain) fires(ctx context.Context, id string) error {
	return until(ctx, ruleLimit, func() error {
		r, err := c.rule(ctx, testAlert)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(r.Alerts, func(a Alert) bool { return a.Labels["test"] == id }) {
			return nil // the rule has no "for", so the alert fires
		}
		return &BrokenError{"rule", "the test alert does not fire, because Prometheus cannot scrape the relay", "see " + c.Prometheus + "/targets for the reason"}
	})
}

func (c Chain) arrives(ctx context.Context, id string) error {
	return until(ctx, handOver, func() error {
		all, err := c.Alerts(ctx, "")
		if err != nil {
			return &BrokenError{"Alertmanager", err.Error(), "check `journalctl -u " + alertmanagerUnit + "`"}
		}
		i := slices.IndexFunc(all, func(t ActiveAlert) bool { return t.Labels["test"] == id })
		switch {
		case i < 0:
			return &BrokenError{"Alertmanager", "the alert fires, but Alertmanager has not received it", "check `journalctl -u " + prometheusUnit + "`"}
		case all[i].SuppressedBy != "":
			return &BrokenError{"route", "the test alert is suppressed by " + all[i].SuppressedBy, "end a silence with `quorate silence end ID`"}
		case !slices.Contains(all[i].Receivers, pageReceiver):
			return &BrokenError{"route", "Alertmanager does not send critical alerts to the receiver " + pageReceiver, "run `quorate pager install` to restore its configuration"}
		}
		return nil
	})
}

func (c Chain) accepted(ctx context.Context, report func(string, ...any)) error {
	reported := map[receiver]bool{}
	return until(ctx, acceptLimit, func() error {
		var trial Trial
		if err := c.call(ctx, http.MethodGet, c.Relay+"/test", &trial); err != nil {
			return &BrokenError{"relay", err.Error(), "check `journalctl -u " + relayUnit + "`"}
		}
		for _, r := range trial.Results {
			if to := r.receiver(); !r.Accepted.IsZero() && !reported[to] {
				reported[to] = true
				report("%s: %s", to, r.acceptedBy())
			}
		}
		i := slices.IndexFunc(trial.Results, func(r Result) bool { return r.Accepted.IsZero() })
		if i < 0 {
			return nil
		}
		r := trial.Results[i]
		do := "correct the address: " + setAddresses
		if r.Error == "" {
			r.Error, do = "Alertmanager has not sent the message yet", "check `journalctl -u "+alertmanagerUnit+"`"
		}
		return &BrokenError{fmt.Sprintf("%s, %s", r.receiver(), r.Kind), r.Error, do}
	})
}

// acceptedBy describes what has accepted the message. Another mail server can still refuse an accepted mail.
func (r Result) acceptedBy() string {
	switch {
	case r.Queued:
		return "queued by this node's mail server, not delivered yet (`mailq` and `journalctl -u 'postfix*' -n 20` show whether it left)"
	case r.Kind == "smtp":
		return "accepted by the mail server"
	case strings.HasPrefix(r.Kind, "generic"):
		return "accepted by the webhook"
	}
	return "accepted by " + r.Kind
}

// call sends a request to a program of the chain, and reads its JSON.
func (c Chain) call(ctx context.Context, method, url string, into any) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return err
	}
	resp, err := c.Client.Do(req)
	if err != nil {
		return withoutURL(err)
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the answer of %s is %s", url, resp.Status)
	}
	return json.NewDecoder(io.LimitReader(resp.Body, 16<<20)).Decode(into)
}

// ProgramOf returns the path of quorate in the pager of a node, or "" if the node has no pager.
func ProgramOf(ctx context.Context, node nodes.Shell) (string, error) {
	out, err := node.Run(ctx, nodes.ReadFile(unitDir+relayUnit))
	if failed, ok := errors.AsType[*nodes.CommandError](err); ok && strings.Contains(failed.Stderr, "No such file") {
		return "", nil
	}
	for line := range strings.Lines(out.Stdout) {
		if start, ok := strings.CutPrefix(line, "ExecStart="); ok {
			program, _, _ := strings.Cut(start, " ")
			return program, nil
		}
	}
	return "", err
}
