package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"time"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pager"
)

// A check is one of the promises that a sequence tests.
type check string

const (
	silence  check = "silence"   // a message names each trouble or its cause in time
	allClear check = "all-clear" // nothing says healthy, OK or running of what is not
	ends     check = "ends"      // an end is sent if, and only if, the start was sent and the trouble is over
	noise    check = "noise"     // normal work sends no message, one cause sends one, and no good node is blamed
	views    check = "views"     // page, status, dashboard and history agree with the truth
)

// A violation is a broken promise.
type violation struct {
	check check
	code  string // the same for violations of the same sort
	at    time.Duration
	text  string
}

func (v violation) sort() string { return string(v.check) + ": " + v.code }

type options struct {
	plain     bool // scrape and evaluate everything at each time
	skipViews bool
	// stopAt is a sort of violation at which the sequence ends.
	stopAt string
	// prepare changes the world before the sequence begins. It can be nil.
	prepare func(*world)
}

// A sequence runs a plan. It must run in a bubble of testing/synctest, whose clock is that of the product.
type sequence struct {
	options
	plan       plan
	world      *world
	truth      *truth
	exemptions []exemption
	start      time.Time // at which the time of the world is 0
	cluster    string    // the label in Prometheus
	views      viewSource

	targets            []*target
	store              *store
	prometheus         *prometheus
	alertmanager       *alertmanager
	relay              *pager.Relay
	relayStep          func(context.Context)
	relayDisk          relayDisk
	client             *http.Client
	hook               pager.Message // that the relay is working on
	reader             *reader
	snapshot           snapshot
	version            int           // of the snapshot
	prometheusOffAt    time.Duration // the last time
	prometheusOffSince time.Duration // the start of that time
	prometheusStarts   []time.Duration
	pagerOffAt         time.Duration
	leftUnseen         map[string]time.Duration // by node: the last time at which it was off after a shutdown that nothing could see

	messages   []entry
	violations []violation
}

func newSequence(b *bundle, p plan, o options) *sequence {
	s := &sequence{options: o, plan: p, world: newWorld(p.shape, p.seed), store: newStore(o.plain), exemptions: append(exemptions(), networkExemptions()...)}
	if o.prepare != nil {
		o.prepare(s.world)
	}
	s.start = epoch()
	s.cluster = clusterName
	s.views = simulatedViews{s}
	s.truth = &truth{world: s.world, linksUnclearAt: longAgo}
	s.reader = &reader{sequence: s, standing: map[string]*notice{}}
	s.client = &http.Client{Transport: network{s}}
	s.alertmanager = newAlertmanager(b.routing, s.postToRelay)
	s.prometheus = newPrometheus(b, s.store, p.seed, s.alertmanager.receive)
	return s
}

func (s *sequence) report(c check, code, format string, args ...any) {
	v := violation{check: c, code: code, at: s.world.now, text: fmt.Sprintf(format, args...)}
	if !s.exempt(v) && !slices.ContainsFunc(s.violations, func(known violation) bool { return known.sort() == v.sort() }) {
		s.violations = append(s.violations, v)
	}
}

// run returns an error if a part of the product fails in a way that no check is about, such as a rule that cannot be evaluated.
func (s *sequence) run(ctx context.Context) error { return s.play(ctx, s.stepMonitoring) }

// play plays the plan, and calls stepProduct after each step of the world.
func (s *sequence) play(ctx context.Context, stepProduct func(context.Context) error) error {
	w := s.world
	events := s.plan.events
	looks := s.lookTimes()
	for end := s.plan.end(); w.now <= end; w.now += tick {
		time.Sleep(time.Until(s.start.Add(w.now)))
		for len(events) > 0 && events[0].at <= w.now {
			w.do(events[0])
			events = events[1:]
		}
		w.step()
		w.stepJournals(s.plan.seed)
		s.truth.observe()
		if err := stepProduct(ctx); err != nil {
			return err
		}
		s.noteRestarts()
		s.noteUnseenShutdowns()
		s.reader.step()
		if looks[w.now] && !s.skipViews {
			if err := s.look(ctx); err != nil {
				return fmt.Errorf("at %s: %w", w.now, err)
			}
		}
		if slices.ContainsFunc(s.violations, func(v violation) bool { return v.sort() == s.stopAt }) {
			return nil
		}
	}
	if s.skipViews {
		return nil
	}
	return s.checkHistory(ctx)
}

func (s *sequence) stepMonitoring(ctx context.Context) error {
	w := s.world
	if s.snapshot.update(w) {
		s.version++
	}
	if err := s.stepExporters(); err != nil {
		return err
	}
	s.stepJournalReaders(ctx)
	s.stepIncidents()
	if w.monitor.prometheusOff {
		s.stopPrometheus()
	} else if err := s.stepPrometheus(ctx); err != nil {
		return err
	}
	if w.monitor.pagerOff {
		return s.stopPager()
	}
	if s.relay == nil {
		s.startRelay()
	}
	time.Sleep(2 * time.Second) // after the rules of this tick
	s.stepRelay(ctx)
	return s.alertmanager.flush(time.Now())
}

func (s *sequence) stepExporters() (err error) {
	w := s.world
	for _, n := range w.nodes[len(s.targets):] {
		phase := time.Duration(newRandom(s.plan.seed, n.name).IntN(int(scrapeInterval/tick))) * tick
		jobs := s.prometheus.bundle.jobs[s.plan.seed%2] // each second cluster is scraped like a large one
		s.targets = append(s.targets, &target{node: n, jobs: jobs, phase: phase, series: map[string]*series{}})
	}
	for _, t := range s.targets {
		if !t.node.exporterRuns {
			t.exporter = nil
			continue
		}
		if t.exporter == nil || t.exporter.start != t.node.exporterStart {
			if t.exporter, err = newExporter(viewpoint{w, t.node}); err != nil {
				return err
			}
		}
		if w.master != nil {
			t.exporter.tracker.Observe(t.exporter.haStatus())
		}
	}
	return nil
}

func (s *sequence) stopPrometheus() {
	if s.prometheusOffAt == s.world.now-tick {
		return
	}
	s.prometheus.stop(time.Now())
	for _, t := range s.targets {
		t.last = nil
		t.settled = false
	}
}

func (s *sequence) noteRestarts() {
	if !s.world.monitor.prometheusOff {
		if s.prometheusOffAt > 0 && s.prometheusOffAt == s.world.now-tick {
			s.prometheusStarts = append(s.prometheusStarts, s.world.now)
		}
		return
	}
	if !s.restarts() {
		s.prometheusOffSince = s.world.now
	}
	s.prometheusOffAt = s.world.now
	for _, n := range s.world.nodes {
		if s.world.now-n.corosyncStoppedAt < time.Minute {
			n.corosyncStoppedAt = s.world.now // nothing has seen yet that the node runs on
		}
	}
}

// noteUnseenShutdowns notes the nodes that were shut down without corosync, while Prometheus, the quorum or the exporter of a
// survivor was missing, or beside a failure.
func (s *sequence) noteUnseenShutdowns() {
	const seenAfter = 45 * time.Second
	w := s.world
	if s.leftUnseen == nil {
		s.leftUnseen = map[string]time.Duration{}
	}
	for _, n := range where(w.nodes, func(n *node) bool { return !n.on && n.planned }) {
		failure := slices.ContainsFunc(s.truth.all, func(t *trouble) bool { return t.kind == nodeLost && w.now-t.since < 2*time.Minute })
		unread := func(o *node) bool {
			return !o.exporterRuns || w.now-max(o.exporterStartedAt, o.joinedAt) <= 2*scrapeInterval
		}
		blind := !n.leaving || s.restarts() || !w.quorate || failure || slices.ContainsFunc(w.ring(), unread)
		if at, is := s.leftUnseen[n.name]; is && at == w.now-tick || blind && w.now-n.reachableAt < seenAfter {
			s.leftUnseen[n.name] = w.now
		}
	}
}

// afterUnseenShutdown returns a part of the code of a violation if a node was off after such a shutdown at a time, or later.
func (s *sequence) afterUnseenShutdown(node string, at time.Duration) string {
	if last, is := s.leftUnseen[node]; is && last+noticeLag >= at {
		return ", after a shutdown that was not seen"
	}
	return ""
}

// afterPrometheusRestart returns a part of the code of a violation if Prometheus can still have series from before its restart.
func (s *sequence) afterPrometheusRestart() string {
	if s.prometheusOffAt > 0 && s.world.now-s.prometheusOffAt < 5*time.Minute {
		return ", after a restart of Prometheus"
	}
	return ""
}

// restarts returns whether Prometheus is off, or has not yet had a scrape and three evaluations.
func (s *sequence) restarts() bool { return s.world.now-s.prometheusOffAt < time.Minute }

func (s *sequence) stepPrometheus(ctx context.Context) error {
	for _, t := range s.targets {
		if s.world.now%scrapeInterval == t.phase {
			if err := t.scrape(ctx, s.store, time.Now().UnixMilli(), s.version); err != nil {
				return err
			}
		}
	}
	if err := s.scrapeRelay(); err != nil {
		return err
	}
	return s.prometheus.evaluateGroups(ctx, s.world.now)
}

// scrapeRelay writes the times of the last messages, which the exporter beside a pager exports.
func (s *sequence) scrapeRelay() error {
	if s.relay == nil || s.world.now%scrapeInterval != 0 {
		return nil
	}
	answer := httptest.NewRecorder()
	s.relay.ServeHTTP(answer, &http.Request{Method: http.MethodGet, URL: &url.URL{Path: collector.PagerMessagesPath}})
	var sent []collector.PagerMessage
	err := json.NewDecoder(answer.Body).Decode(&sent)
	for _, m := range sent {
		if m.Boot != nil {
			s.writeSentBoot(m)
			continue
		}
		l := labels.FromStrings(prommodel.MetricNameLabel, "quorate_pager_sent_timestamp_seconds", "alertname", m.Alert, "cluster", clusterName, "kind", m.Kind)
		s.store.write(s.store.get(l, scrapeInterval.Milliseconds()), time.Now().UnixMilli(), float64(m.At.Unix()))
	}
	return err
}

func (s *sequence) postToRelay(address string, m pager.Message) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	s.hook = m
	answer := httptest.NewRecorder()
	s.relay.ServeHTTP(answer, httptest.NewRequest(http.MethodPost, address, bytes.NewReader(body)))
	undelivered := answer.Code != http.StatusOK && s.world.monitor.noWayOut
	if undelivered || strings.Contains(answer.Body.String(), "not known yet whether the alert is over") {
		return errTryAgain
	}
	if answer.Code != http.StatusOK {
		return fmt.Errorf("the relay answers %d: %s", answer.Code, answer.Body)
	}
	return nil
}

// story returns what has happened until a violation, with the titles of the messages.
func (s *sequence) story(v violation) string {
	return s.diary(v.at) + fmt.Sprintf("    %9s  VIOLATION %s\n", v.at, v.text)
}

func (s *sequence) diary(until time.Duration) string {
	var b strings.Builder
	fmt.Fprintf(&b, "    %s\n", s.plan.shape)
	for _, e := range s.world.diary {
		if e.at <= until {
			fmt.Fprintf(&b, "    %9s  %s\n", e.at, e.text)
		}
	}
	return b.String()
}
