package drill

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/remote"
	"github.com/quorate/quorate/internal/prom"
)

// A DrillAlert is an alert that Alertmanager received during a drill.
type DrillAlert struct {
	Name         string             `json:"name"`
	About        string             `json:"about,omitempty"` // the alert's subject: a node, a guest, an OSD, a pool, …
	Severity     string             `json:"severity"`
	Expected     bool               `json:"expected"`             // true for the alert that the drill should cause
	Active       *operation.Seconds `json:"seconds"`              // time from the failure until the alert was first seen
	Ended        *operation.Seconds `json:"endedSeconds"`         // time from the failure until the alert ended; nil if it is still active
	SuppressedBy string             `json:"heldBackBy,omitempty"` // what suppressed the alert; set only if it was suppressed at each poll
	id           string
}

// String returns the name and the subject of the alert, and whether it is suppressed, still active or resolved.
func (a DrillAlert) String() string {
	text := a.Name + operation.Brackets(a.About)
	if a.Severity == "info" {
		text += ", sends no message"
	}
	switch {
	case a.SuppressedBy != "":
		return text + ", suppressed by " + a.SuppressedBy
	case a.Ended == nil:
		return text + ", still active"
	}
	return text + ", resolved after " + a.Ended.String()
}

// An alertWatch observes the alerts of one Alertmanager during a drill.
type alertWatch struct {
	pager        prom.Client
	cluster      string        // the value of the alerts' label "cluster"
	node         string        // the node that the drill takes down
	expectedName string        // the name of the alert that the drill should cause
	ruleDelay    time.Duration // the "for" duration in the rule of the expected alert
	activeBefore []string      // IDs of alerts that were active before the drill
	alerts       []*DrillAlert
	lastPoll     time.Time
	routeErrors  []string // why Alertmanager's routes do not send the expected alert
}

const (
	nodeDownAlert = "NodeDown"
	// nodeAwayAlert fires after an orderly shutdown. It sends no message; it only suppresses the alerts that the shutdown causes.
	nodeAwayAlert     = "NodeAway"
	alertPollInterval = 5 * time.Second
	// alertTransitTime is how long an alert takes to reach Alertmanager, in addition to the "for" duration of its rule. It covers
	// corosync's timeout, one scrape, one rule evaluation, and the transfer.
	alertTransitTime = time.Minute
)

// watchAlerts starts a watch, and notes which alerts are already active. It fails if the drill would be unable to see the expected
// alert, because Prometheus has no rule for it, or Prometheus or Alertmanager does not answer.
func watchAlerts(ctx context.Context, chain prom.Client, cluster, node, expected string) (*alertWatch, error) {
	a := &alertWatch{pager: chain, node: node, expectedName: expected}
	var err error
	if a.ruleDelay, err = chain.RuleDelay(ctx, a.expectedName); err != nil {
		return nil, err
	}
	if a.cluster, err = chain.ClusterLabel(ctx, cluster); err != nil {
		return nil, err
	}
	active, err := chain.AlertsOf(ctx, a.cluster)
	if err != nil {
		return nil, prom.NotAnswering("Alertmanager", err)
	}
	for _, t := range active {
		a.activeBefore = append(a.activeBefore, alertID(t))
	}
	return a, nil
}

// PagerBeside returns a pager that runs on a node other than the given one, or nil if there is none.
func PagerBeside(ctx context.Context, c *operation.Cluster, node string) *prom.Client {
	others := slices.DeleteFunc(slices.Clone(c.Names), func(name string) bool { return name == node })
	return remote.FindPager(ctx, c.Nodes, others...)
}

// alertID identifies an alert by its labels. The result is stable, because fmt prints a map sorted by key.
func alertID(t prom.Alert) string { return fmt.Sprint(t.Labels) }

// observe polls Alertmanager, and notes which alerts are new and which have ended. A failed poll is ignored. If that makes the drill
// miss the expected alert, finish reports the alert as missing.
func (a *alertWatch) observe(ctx context.Context, d *drill, now time.Time) {
	if now.Sub(a.lastPoll) < alertPollInterval {
		return
	}
	a.lastPoll = now

	active, err := a.pager.AlertsOf(ctx, a.cluster)
	if err != nil {
		return
	}

	after := operation.SecondsOf(now.Sub(d.failedAt))
	for _, known := range a.alerts {
		if !slices.ContainsFunc(active, func(t prom.Alert) bool { return alertID(t) == known.id }) {
			known.Ended = cmp.Or(known.Ended, after)
		}
	}

	for _, t := range active {
		id := alertID(t)
		if slices.Contains(a.activeBefore, id) || t.Name() == pager.HeartbeatAlert { // the heartbeat alert always fires
			continue
		}

		i := slices.IndexFunc(a.alerts, func(known *DrillAlert) bool { return known.id == id })
		if i >= 0 {
			a.alerts[i].Ended = nil
			if t.SuppressedBy() == "" { // an alert counts as suppressed only if it is suppressed at each poll
				a.alerts[i].SuppressedBy = ""
			}
			continue
		}

		alert := &DrillAlert{
			Name:         t.Name(),
			Severity:     t.Labels["severity"],
			Expected:     t.Name() == a.expectedName && t.Labels["node"] == a.node,
			Active:       after,
			SuppressedBy: t.SuppressedBy(),
			id:           id,
		}
		// The subject of the alert is the value of the first of these labels that it has.
		for _, label := range []string{"node", "id", "sid", "ceph_daemon", "daemon", "source", "pool"} {
			alert.About = cmp.Or(alert.About, t.Labels[label])
		}
		a.alerts = append(a.alerts, alert)
		d.log.Change(d.node, fmt.Sprintf("after %s: alert %s fires", after, t.Name()+operation.Brackets(alert.About)))

		if alert.Expected && a.expectedName == nodeDownAlert {
			if err := a.pager.CheckRoute(ctx, t); err != nil {
				a.routeErrors = append(a.routeErrors, err.Error())
			}
		}
	}
}

// hasExpectedFired reports whether the expected alert was active at any time of the drill.
func (a *alertWatch) hasExpectedFired() bool {
	return slices.ContainsFunc(a.alerts, func(d *DrillAlert) bool { return d.Expected })
}

// activeCritical returns the names of the critical alerts that began during the drill, are still active, and are not suppressed.
func (a *alertWatch) activeCritical() (names []string) {
	for _, d := range a.alerts {
		if d.Ended == nil && d.SuppressedBy == "" && d.Severity == "critical" {
			names = append(names, d.Name)
		}
	}
	return names
}

// finish adds the observed alerts to the report. An unexpected critical alert fails the drill. So does a missing expected alert, unless the
// node was offline too briefly for that alert to fire.
func (a *alertWatch) finish(ctx context.Context, d *drill) {
	r := d.report
	for _, alert := range a.alerts {
		r.Alerts = append(r.Alerts, *alert)
		if alert.Severity == "critical" && alert.SuppressedBy == "" && !alert.Expected {
			r.Failed = append(r.Failed,
				fmt.Sprintf("the critical alert %s fired too, although only one node failed; see `quorate runbook %s`",
					alert.Name, alert.Name))
		}
	}
	r.Failed = append(r.Failed, a.routeErrors...)

	if a.hasExpectedFired() {
		return
	}

	// The expected alert has not fired. Compute how long the node was offline: until it was back, or else until the last observation.
	offline := time.Duration(0)
	if from := r.after(phaseOffline); from != nil {
		until := cmp.Or(r.after(phaseBack), operation.SecondsOf(d.observedAt.Sub(d.failedAt)))
		offline = until.Duration() - from.Duration()
	}

	why := func() error {
		return a.pager.WhyNotReceived(ctx, a.expectedName, a.lastPoll.Sub(r.At)+alertPollInterval)
	}
	switch {
	case a.expectedName == nodeAwayAlert:
		r.Failed = append(r.Failed, fmt.Sprintf("the pager did not recognize the orderly shutdown: %v", why()))
	case offline > a.ruleDelay+alertTransitTime:
		r.Failed = append(r.Failed, fmt.Sprintf("the alert did not reach a receiver: %v", why()))
	default:
		r.Phases = append(r.Phases, Phase{
			Name: "alert",
			Text: fmt.Sprintf("%s fires only if a node is offline for %s or longer; test it with --way poweroff or manual",
				a.expectedName, operation.SecondsOf(a.ruleDelay)),
		})
	}
}
