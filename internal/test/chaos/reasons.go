package chaos

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/promql"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
)

const (
	rebootAlert   = "NodeRebootedUnexpectedly"
	nearMissAlert = "WatchdogNearlyExpired"
	killAlert     = "GuestKilledForMemory"

	// eventLasts is the time for which these alerts fire, and a little more.
	eventLasts = 62 * time.Minute
	// eventLimit is the time within which they must be sent. A warning can wait 5 minutes for the next message of its group.
	eventLimit = 7 * time.Minute
)

// A journalReader is the real watch of an exporter.
type journalReader struct {
	*bootwatch.Watch
	readAt  time.Duration
	changes int // of the journal at that time
}

func newJournalReader(v viewpoint) *journalReader {
	j := v.self.journal
	now := func() time.Time { return v.clock(v.now) }
	config := bootwatch.Config{Node: v.self.name, Root: j, Journalctl: j.Run, Now: now, Log: slog.New(slog.DiscardHandler)}
	return &journalReader{Watch: bootwatch.New(config), readAt: v.now, changes: -1}
}

// readJournal reads the journal as often as the real exporter does, if there is something new. It returns whether it has.
func (e *exporter) readJournal(ctx context.Context) bool {
	r := e.journal
	if (e.now-r.readAt)%bootwatch.Every != 0 || r.changes == e.self.journal.changes {
		return false
	}
	r.Update(ctx)
	r.readAt = e.now
	r.changes = e.self.journal.changes
	return true
}

// stepIncidents checks that each unexpected boot and each near miss that Prometheus has seen gets a message in time.
func (s *sequence) stepIncidents() {
	w := s.world
	for _, n := range w.members() {
		step := func(i *incident, alert string) {
			seenAfter := bootwatch.Every + 2*s.scrape
			if i.seenFor += tick; !s.watches(n) || n.bootedAt > i.at {
				i.seenFor = 0
			}
			i.seen = i.seen || i.seenFor > seenAfter && w.now-i.at < eventLasts-2*eventLimit
			if i.waited += tick; !i.seen || s.unwatched() {
				i.waited = 0
			}
			if i.waited == eventLimit && !i.told && !i.covered {
				s.report(missingWarning, alert+" is not sent", "no message about %s at %s", n.name, i.at)
			}
		}
		for _, b := range where(n.journal.history, (*bootTruth).unexpected) {
			step(&b.incident, rebootAlert)
		}
		for i, miss := range n.journal.nearMisses {
			if i > 0 && miss.at-n.journal.nearMisses[i-1].at < eventLasts+eventLimit { // the alert goes on
				miss.covered = n.journal.nearMisses[i-1].told || n.journal.nearMisses[i-1].covered
			}
			step(miss, nearMissAlert)
		}
	}
}

// lastGap returns the last time at which the Prometheus of any pager did not run.
func (s *sequence) lastGap() (last time.Duration) {
	for _, m := range where(s.monitors, func(m *monitor) bool { return m.installs > 0 }) {
		last = max(last, m.offAt())
	}
	return last
}

// readEvents checks a message about boots, kills and near misses. The relay leaves out some alerts of the webhook.
func (r *reader) readEvents(hook relay.Message, text string) {
	title, _, _ := strings.Cut(text, "\n")
	isEnd := strings.Contains(strings.ToLower(text), "solved") || strings.HasPrefix(title, "Ended")
	if isEnd && !r.isPlain() {
		r.report(falseSentence, "an event is solved", "%q", text)
	}

	news := false
	newBoots := map[string]int{}    // by summary
	earlier := map[string]sending{} // by summary
	for _, a := range where(hook.Alerts, func(a relay.Alert) bool { return a.Status == "firing" }) {
		j, summary := r.world.nodeNamed(a.Labels["node"]).journal, a.Annotations["summary"]
		listed := strings.Contains(text, summary) || strings.Contains(text, "… and ")
		if a.Labels["alertname"] == killAlert {
			if !r.world.wasKilled(a.Labels["id"], a.Labels["node"], eventLasts+eventLimit) {
				r.report(falseSentence, killAlert+" without its fault", "%q", summary)
			}
			continue
		}
		if a.Labels["alertname"] == nearMissAlert {
			recent := where(j.nearMisses, func(i *incident) bool { return r.world.now-i.at < eventLasts+eventLimit })
			if recent == nil {
				r.report(falseSentence, nearMissAlert+" without its fault", "%q", summary)
			}
			for _, miss := range recent {
				if miss.told {
					earlier[nearMissAlert] = miss.toldIn
				} else if listed {
					r.noteTold(miss)
					news = true
				}
			}
			continue
		}
		i := slices.IndexFunc(j.history, func(b *bootTruth) bool { return b.number == a.Labels["boot"] })
		switch {
		case i < 0 || !j.history[i].unexpected():
			r.report(falseSentence, rebootAlert+" without its fault", "%q", summary)
		case j.history[i].reason != a.Labels["reason"]:
			r.report(falseSentence, rebootAlert+" with a wrong reason", "%q, and the reason is %s", summary, j.history[i].reason)
		case listed && !j.history[i].told:
			r.noteTold(&j.history[i].incident)
			newBoots[summary]++
			news = true
		case listed:
			earlier[summary] = j.history[i].toldIn
		}
	}
	if r.isPlain() {
		return // it lists all alerts of the group each time
	}

	for _, a := range hook.Alerts {
		summary := a.Annotations["summary"]
		if first, is := earlier[summary]; is && strings.Count(text, summary) > newBoots[summary] {
			r.reportRepeat(rebootAlert, first, summary)
		}
	}
	if first, is := earlier[nearMissAlert]; is && !news && strings.Contains(title, "nearly") {
		r.reportRepeat(nearMissAlert, first, title)
	}
}

// wasKilled returns whether the kernel of a node has killed a guest within a time before now.
func (w *world) wasKilled(id, node string, within time.Duration) bool {
	return slices.ContainsFunc(w.nodeNamed(node).journal.kills, func(k guestKill) bool { return k.id == id && w.now-k.at < within })
}

// readBootsInEnd takes the boots that the message about an end has, in place of their own message.
func (r *reader) readBootsInEnd(m message) error {
	boots, err := m.from.firing(`alertname="` + rebootAlert + `"`)
	for _, a := range boots.Alerts {
		summary := summaryOf(a)
		isUntold := func(b *bootTruth) bool { return b.number == a.Labels["boot"] && !b.told }
		if strings.Contains(m.text, "\n"+summary) && slices.ContainsFunc(r.world.nodeNamed(a.Labels["node"]).journal.history, isUntold) {
			r.readEvents(relay.Message{Alerts: []relay.Alert{a}}, a.Annotations["summary"])
		}
	}
	return err
}

func (r *reader) noteTold(i *incident) {
	i.told = true
	i.toldIn = sending{r.monitor, r.world.now}
}

// checkGuestReason checks that a new alert about a guest has the reason, and no wrong one.
func (r *reader) checkGuestReason(a relay.Alert) {
	name, text := a.Labels["alertname"], a.Annotations["description"]
	i := slices.IndexFunc(r.world.guests, func(g *guest) bool { return g.id() == a.Labels["id"] })
	if i < 0 || name != "GuestDown" && name != "HAServiceError" {
		return
	}
	g, now := r.world.guests[i], r.world.now
	var failedAt time.Duration
	for _, t := range g.node.tasks {
		if t.vmid == g.vmid && strings.HasSuffix(t.kind, "start") && t.status != "OK" {
			failedAt = t.end
		}
	}
	// The text of an alert can be some minutes old.
	ranAfter := func(at time.Duration) bool {
		return slices.ContainsFunc(g.runs, func(run time.Duration) bool { return run > at && now-run > eventLimit })
	}
	saysKill, saysStart := strings.Contains(text, "killed it for lack of memory"), strings.Contains(strings.ToLower(text), "its start on ")
	if saysKill && (g.killedAt == 0 || ranAfter(g.killedAt)) || saysStart && !g.ha && (failedAt == 0 || ranAfter(failedAt)) {
		r.report(falseSentence, name+" with a wrong reason", "%q", text)
	}
	const lag = 2 * time.Minute // the journal, a scrape, the rules, and the next update of the alert in Alertmanager
	known := func(at time.Duration) bool {
		n := g.node
		return at > max(g.startedAt, n.bootedAt, n.exporterStartedAt, n.joinedAt, r.monitor.offAt()) && now-at > lag &&
			n.exporterRuns && reaches(r.monitor.node, n) && r.world.writes(n) && n.apiAnswers()
	}
	if !saysKill && !saysStart && !g.busy && (known(g.killedAt) && g.killedOn == g.node || known(failedAt) && g.broken) {
		r.report(missingFact, name+" lacks the reason", "%q", text)
	}
}

// withoutEvents returns the rows of the dashboard's problems, without those about boots, kills and near misses of the last hour.
func (s *sequence) withoutEvents(rows promql.Vector) promql.Vector {
	return where(rows, func(row promql.Sample) bool {
		recent := func(i *incident) bool { return s.world.now-i.at < eventLasts }
		switch row.Metric.Get("alertname") {
		case rebootAlert:
			return !slices.ContainsFunc(s.world.nodeNamed(row.Metric.Get("node")).journal.history, func(b *bootTruth) bool {
				return b.unexpected() && recent(&b.incident)
			})
		case killAlert:
			return !s.world.wasKilled(row.Metric.Get("id"), row.Metric.Get("node"), eventLasts)
		case nearMissAlert:
			return !slices.ContainsFunc(s.world.nodeNamed(row.Metric.Get("node")).journal.nearMisses, recent)
		}
		return true
	})
}

// sentence returns the start of what the views must say about a boot.
func (b *bootTruth) sentence() string {
	if b.reason == "" {
		return bootreason.Summary{Journal: bootreason.JournalMissing}.Sentence()
	}
	return bootreason.Code(b.reason).Sentence()
}

// checkBootOnPage checks the row of a node in the table of nodes.
func (s viewer) checkBootOnPage(row string) {
	for _, n := range s.world.members() {
		all := n.journal.history
		if all == nil || !strings.HasPrefix(row, "|"+n.name+"|online|") || !s.steady(n) {
			continue
		}
		last := all[len(all)-1]
		read := n == s.node || (s.plan.shape.setup != outsidePlain && s.informed && s.watches(n) && reaches(s.node, n) && s.world.now-s.lastGap() > settleTime)
		mustShow := n.exporterRuns && s.world.now-n.exporterStartedAt > settleTime && s.node.apiAnswers() && read
		if (mustShow || strings.Contains(row, "last boot: ")) && !strings.Contains(row, "last boot: "+last.sentence()) {
			s.report(incompleteView, "page: lacks the reason for a boot", "%q is not in %q", last.sentence(), row)
		}
	}
}

// checkBootsInHistory checks that the events have each unexpected boot that Prometheus has seen, and no wrong one.
func (s viewer) checkBootsInHistory(report history.Report) {
	for _, n := range s.world.nodes {
		shown := where(report.Events, func(e history.Event) bool { return strings.HasPrefix(e.Text, n.name+" booted: ") })
		for _, b := range n.journal.history {
			i := slices.IndexFunc(shown, func(e history.Event) bool {
				return e.Start.Equal(s.world.clock(b.at)) && strings.Contains(e.Text, strings.TrimPrefix(b.sentence(), "unknown: "))
			})
			if i >= 0 {
				shown = slices.Delete(shown, i, i+1)
			} else if b.seen && !s.onlyUnreadHave(report, n, b.at) {
				s.report(incompleteView, "history: lacks a boot", "%s at %s: %s", n.name, b.at, b.sentence())
			}
		}
		if len(shown) > 0 {
			s.report(falseView, "history: a wrong boot", "%q at %s", shown[0].Text, shown[0].Start.Sub(s.start))
		}
	}
}
