package chaos

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/prom"
)

// A monitor is the Prometheus, the Alertmanager and the relay of one machine. Each node has one, which runs only if the world has
// installed a pager there.
type monitor struct {
	*sequence
	node     *node // nil outside of the cluster
	settings *settings
	client   *http.Client // of the programs on this machine

	installs     int
	prometheus   *prometheus // nil before the first installation
	coreWatch    *coreWatch  // nil without the option core
	targets      []*target
	ended        []sentAlert   // by Prometheus in the last minute
	alertmanager *alertmanager // nil while it does not run
	lastLog      map[string]notification
	relay        *relay.Relay // nil while it does not run
	relayStep    func(context.Context)
	relayDisk    relayDisk
	exported     []collector.PagerMessage // about single alerts, in the last step
	hook         relay.Message            // that the relay is working on
	storyTeller  *node                    // whose exporter has answered the relay last

	gaps       []span        // in which Prometheus did not run, or whose data it has lost
	relayOffAt time.Duration // the last time
}

func (s *sequence) addMonitor(n *node) *monitor {
	m := &monitor{sequence: s, node: n, settings: &s.bundle.small, relayOffAt: longAgo}
	switch {
	case s.plan.shape.setup == outsidePlain:
		m.settings = &s.bundle.plain
	case s.core: // the job for a large cluster drops the metrics that only the core reads
	case s.plan.seed%2 == 1: // each second cluster is scraped like a large one
		m.settings = &s.bundle.large
	}
	m.client = &http.Client{Transport: network{m}}
	m.gaps = []span{{longAgo, s.world.now}}
	s.monitors = append(s.monitors, m)
	return m
}

// monitorOn returns the monitor that the programs on a node read: its own, or that outside.
func (s *sequence) monitorOn(n *node) *monitor {
	for _, m := range s.monitors {
		if m.node == n || m.node == nil {
			return m
		}
	}
	return s.addMonitor(n)
}

func (m *monitor) String() string {
	if m.node == nil {
		return "outside"
	}
	return m.node.name
}

// ownNode returns the node that the pager takes for its own.
func (m *monitor) ownNode() *node {
	if m.node == nil {
		return m.world.nodes[0]
	}
	return m.node
}

func (m *monitor) pager() prom.Client {
	return prom.Client{Prometheus: prometheusURL(), Alertmanager: alertmanagerURL(), HTTPClient: m.client}
}

func (m *monitor) prometheusRuns() bool {
	return m.world.pagerHasPower(m.node) && !m.world.pagerOf(m.node).prometheusOff
}

func (m *monitor) alertmanagerRuns() bool {
	return m.world.pagerHasPower(m.node) && !m.world.pagerOf(m.node).alertmanagerOff
}

// offAt returns the last time at which Prometheus did not run.
func (m *monitor) offAt() time.Duration { return m.gaps[len(m.gaps)-1].to }

// hasRunFor returns whether Prometheus has run without a gap for some time.
func (m *monitor) hasRunFor(d time.Duration) bool { return m.world.now-m.offAt() >= d }

// works returns whether a message can come from this monitor. After its start, Prometheus needs a scrape and three evaluations
// before its rules see their own alerts again.
func (m *monitor) works() bool {
	return m.hasRunFor(time.Minute+m.slack()) && m.alertmanagerRuns() && m.world.hasWayOut(m.node)
}

// missed returns whether Prometheus lacks data of a time.
func (m *monitor) missed(from, to time.Duration) bool { return overlaps(m.gaps, from, to) }

func (m *monitor) noteGap() {
	if !m.prometheusRuns() {
		m.gaps = extend(m.gaps, m.world.now)
	}
	if !m.alertmanagerRuns() {
		m.relayOffAt = m.world.now
	}
}

// rulesTime is the part of a tick after which all its rules are evaluated.
const rulesTime = 2 * time.Second

// stepMonitors runs the product for one tick.
func (s *sequence) stepMonitors(ctx context.Context) error {
	if s.snapshot.update(s.world) {
		s.version++
	}
	if err := s.stepHosts(ctx); err != nil {
		return err
	}
	for _, n := range s.world.nodes {
		s.monitorOn(n)
	}
	for _, m := range s.monitors {
		if err := m.startAndStop(); err != nil {
			return err
		}
	}
	s.stepIncidents()
	for _, m := range s.monitors {
		if err := m.stepPrometheus(ctx); err != nil {
			return err
		}
	}
	if err := s.world.wall.Sleep(ctx, rulesTime); err != nil {
		return err
	}
	for _, m := range where(s.monitors, func(m *monitor) bool { return m.alertmanager != nil }) {
		m.hearPeers()
		if err := m.stepRelay(ctx); err != nil {
			return err
		}
		if err := m.alertmanager.flush(m.world.wall.Now()); err != nil {
			return err
		}
	}
	return nil
}

func (m *monitor) startAndStop() error {
	if installs := m.world.pagerOf(m.node).installs; installs != m.installs {
		m.install(installs)
		if err := m.watchCore(); err != nil {
			return err
		}
	}
	switch runs := m.alertmanagerRuns(); {
	case runs && m.alertmanager == nil:
		m.startAlertmanager()
	case !runs && m.alertmanager != nil:
		return m.stopAlertmanager()
	}
	return nil
}

// install begins without data.
func (m *monitor) install(number int) {
	m.installs = number
	m.gaps = []span{{longAgo, m.world.now}}
	m.targets = nil
	m.relayDisk = relayDisk{}
	e := newEngine(newStore(m.plain), m.scrape)
	m.prometheus = newPrometheus(m.bundle.groups, m.settings, e, m.plan, func(a sentAlert, now time.Time) {
		m.coverage.note(a, now)
		if a.endsAt.Equal(now) {
			m.ended = append(m.ended, a)
		}
		if m.alertmanager != nil {
			m.alertmanager.receive(a, now)
		}
	})
	m.prometheus.origin = m.world.origin
}

func (m *monitor) startAlertmanager() {
	name := fmt.Sprintf("%06d-%04d", int(m.world.now.Seconds()), newRandom(m.plan.seed, m.String()).IntN(10000))
	m.alertmanager = newAlertmanager(m.settings, name, m.world.wall.Now(), m.post)
	if m.settings.keepsLog && m.lastLog != nil {
		m.alertmanager.log = m.lastLog
	}
	if m.plan.shape.setup != outsidePlain {
		m.startRelay()
	}
}

func (m *monitor) stopAlertmanager() error {
	if n := m.node; n != nil && (n.on || (n.planned && !n.forcedOff)) { // it tells its peers that it leaves
		for _, peer := range m.peers() {
			delete(peer.alertmanager.peers, m.alertmanager)
		}
	}
	err := m.noteMissed()
	m.lastLog = m.alertmanager.log
	m.alertmanager = nil
	m.relay = nil
	m.version++
	return err
}

func (m *monitor) peers() []*monitor {
	return where(m.monitors, func(o *monitor) bool { return o != m && o.alertmanager != nil && reaches(m.node, o.node) })
}

func (m *monitor) hearPeers() {
	for _, peer := range m.peers() {
		m.alertmanager.hear(peer.alertmanager, m.world.wall.Now())
	}
}

func (m *monitor) stepPrometheus(ctx context.Context) error {
	now := m.world.now
	if !m.prometheusRuns() {
		if m.prometheus != nil && m.offAt() < now-tick {
			m.prometheus.stop(m.world.wall.Now())
			m.targets = nil
			m.ended = nil
		}
		return nil
	}
	for _, h := range m.hosts[len(m.targets):] {
		// Each Prometheus scrapes at other times.
		phase := time.Duration(newRandom(m.plan.seed, m.String()+h.self.name).IntN(int(m.scrape/tick))) * tick
		t := &target{host: h, own: h.self == m.ownNode(), jobs: m.settings.jobs, interval: m.scrape, phase: phase, series: map[string]*series{}}
		t.outside = m.node == nil
		m.targets = append(m.targets, t)
	}
	for _, t := range m.targets {
		if now%t.interval != t.phase {
			continue
		}
		if err := t.scrape(ctx, m.prometheus.store, m.node, m.version); err != nil {
			return err
		}
	}
	m.checkEndedAlerts()
	if err := m.prometheus.evaluateGroups(ctx, now); err != nil {
		return err
	}
	return m.stepCore(ctx)
}

// watches returns whether a message can come from a monitor that reads the exporter of a node.
func (s *sequence) watches(n *node) bool {
	return n.exporterRuns && slices.ContainsFunc(s.monitors, func(m *monitor) bool { return m.works() && reaches(m.node, n) })
}

// unwatched returns whether no monitor can send a message.
func (s *sequence) unwatched() bool { return !slices.ContainsFunc(s.monitors, (*monitor).works) }
