package chaos

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

// A relayDisk is the state directory of the relay, which outlasts its restarts.
type relayDisk struct{ data []byte }

// Load implements pager.Storage.
func (d *relayDisk) Load() ([]byte, error) { return d.data, nil }

// Save implements pager.Storage.
func (d *relayDisk) Save(data []byte) error {
	d.data = data
	return nil
}

func (s *sequence) startRelay() {
	s.relay = &pager.Relay{
		Notify:       s.prometheus.bundle.notify,
		Now:          time.Now,
		Log:          slog.New(slog.DiscardHandler),
		Client:       s.client,
		Prometheus:   prometheusURL(),
		Alertmanager: alertmanagerURL(),
		Storage:      &s.relayDisk,
		Node:         s.world.nodes[0].name,
	}
	s.relayStep = s.relay.Stepper()
}

// stepRelay lets the relay read Alertmanager, and send the messages that need no webhook.
func (s *sequence) stepRelay(ctx context.Context) {
	s.hook = pager.Message{}
	s.relayStep(ctx)
}

// stopPager ends Alertmanager and the relay, and notes the critical alerts that the reader has not got.
func (s *sequence) stopPager() error {
	critical, err := s.firing(`severity="critical"`)
	for _, a := range critical.Alerts {
		if s.reader.standing[fmt.Sprint(a.Labels)] == nil {
			s.reader.missed = append(s.reader.missed, a)
		}
	}
	s.alertmanager.stop(s.prometheus.bundle.keepsLog)
	s.relay = nil
	s.pagerOffAt = s.world.now
	return err
}

// firing returns the alerts of Alertmanager that match a filter, and are not suppressed.
func (s *sequence) firing(filter string) (pager.Message, error) {
	all, err := network{s}.activeAlerts(filter)
	m := pager.Message{Status: "firing"}
	for _, a := range all {
		if a.Status.State == "active" {
			m.Alerts = append(m.Alerts, pager.Alert{Status: "firing", Labels: a.Labels, Annotations: a.Annotations, StartsAt: a.StartsAt})
		}
	}
	return m, err
}

// receive gives a message to the reader.
func (s *sequence) receive(text string) error {
	if s.hook.Alerts != nil {
		s.reader.read(s.hook, text)
		return nil
	}
	if strings.HasPrefix(text, lateQuorum) || strings.HasPrefix(text, lateOther) {
		s.reader.readLate(text)
		return nil
	}
	quorum, err := s.firing(`alertname="ClusterQuorumLost"`)
	if quorum.Alerts == nil {
		s.report(noise, "a message without an alert", "%q is sent", text)
		return err
	}
	s.reader.read(quorum, text)
	return err
}

// How the titles of messages about alerts from before a restart begin.
const (
	lateQuorum = "CRITICAL Quorum was lost on "
	lateOther  = "CRITICAL Earlier alert: "
)

// readLate takes a message about an alert that is over. It is right only if the reader has missed that alert.
func (r *reader) readLate(text string) {
	title, _, _ := strings.Cut(text, "\n")
	r.world.note("MESSAGE %s", title)
	r.messages = append(r.messages, entry{r.world.now, text})
	before := len(r.missed)
	r.missed = slices.DeleteFunc(r.missed, func(a pager.Alert) bool {
		if a.Labels["alertname"] == "ClusterQuorumLost" {
			return strings.HasPrefix(title, lateQuorum)
		}
		return strings.Contains(text, a.Annotations["summary"])
	})
	if len(r.missed) == before {
		r.report(noise, "a late message about an alert that was not missed", "%q is sent", title)
	}
	if strings.Contains(title, "has quorum now") && slices.ContainsFunc(r.truth.open, r.isLongOutage) {
		r.report(allClear, "message: the cluster has quorum now", "%q is sent, and %s", title, r.situation())
	}
}

func (r *reader) isLongOutage(t *trouble) bool {
	return t.kind.in(quorumLost, allOff) && r.world.now-t.since > 45*time.Second
}

// outageResetsPager takes the power from all nodes but the first, and with them the router. The pager is reset a minute later, and
// boots until the other nodes are back.
func (w *world) outageResetsPager(e event) {
	for _, n := range w.members()[1:] {
		w.cutPower(n, e.lasts)
	}
	w.hold(e, &w.monitor.noWayOut, "no message can leave")
	w.after(time.Minute, func() {
		e.lasts += w.shape.bootTime
		w.hold(e, &w.monitor.prometheusOff, "Prometheus is off")
		w.hold(e, &w.monitor.pagerOff, "Alertmanager and the relay are off")
	})
}
