package chaos

import (
	"context"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	serve "github.com/quorate/quorate/internal/exporter"
	statestore "github.com/quorate/quorate/internal/exporter/store"
	"github.com/quorate/quorate/internal/pve"
)

// A way is one of the two ways to run Quorate with the core.
type way string

const (
	tokenWay   way = "with a token"
	packageWay way = "with the package"
)

// restartExporters are the exporters of one way, and their scrapes.
type restartExporters interface {
	// step calls a function that changes the world, and follows the change.
	step(change func())
	scrape()
	// stop stops all exporters, and start starts them with their saved state. Both are called between two steps.
	stop()
	start()
}

// save runs the loop of a store once, so that its exporter gets the result of a write.
func (r *restartRun) save(kept *statestore.Store) {
	ended, cancel := context.WithCancel(r.t.Context())
	cancel()
	kept.SaveWith(func([]byte) error { return r.saveErr })
	kept.Run(ended, func(error) {})
}

// A tokenExporter is the one exporter with only a token.
type tokenExporter struct {
	run    *restartRun
	token  *tokenRun
	isAway bool
}

func (r *restartRun) startWithToken(b *bundle) {
	token := startTokenRun(r.t, b, r.world, r.week, func(sources *serve.Sources) {
		if r.backupServer != nil {
			sources.ReadPBS(r.backupServer.config())
		}
	})
	token.api.step(func() {
		token.api.systemctlTime = 30 * time.Millisecond
		token.api.fault = r.lost.ofRequest
		token.api.addLoad = func(all []pve.Resource) {
			r.headroom.useUp(all)
			for i := range all {
				if r.c.hasThinPools && all[i].Storage == "local" {
					all[i].PluginType = "lvmthin"
				}
			}
		}
		token.api.amend = func(path string, answer any) any {
			if r.week != nil {
				answer = r.week.amendReplications(path, answer)
			}
			return r.headroom.amend(path, answer)
		}
	})
	r.exporters = &tokenExporter{run: r, token: token}
	r.alerts = token.coreStates
}

func (e *tokenExporter) step(change func()) {
	e.token.api.step(func() {
		change()
		e.token.api.tokenExpiry = e.run.headroom.tokenExpiry
	})
}

func (e *tokenExporter) scrape() {
	r := e.token
	if !e.isAway {
		e.run.save(r.kept)
		r.scrape()
		return
	}

	at := r.origin.Add(r.now).UnixMilli()
	last := r.target.last
	r.target.last = nil
	r.target.write(r.engine.store, at, r.job, "up", nil, 0)
	for _, one := range where(last, func(one *series) bool { return one.written != at }) {
		r.engine.store.markStale(one, at)
	}
}

// stop comes while the requests for services that the last scrape has caused are under way. The exporter waits for their answers and
// saves again. The state from before that is the one of an exporter that was killed, whose successor must not ask that node again.
func (e *tokenExporter) stop() {
	synctest.Wait()
	e.token.stopExporter()
	e.token.saveState()
	e.isAway = true
}

func (e *tokenExporter) start() {
	e.token.startExporter()
	e.isAway = false
}

// nodeExporters are the exporters of the package. Unlike those of a sequence, they have the real sampler of QEMU, and answer each scrape.
type nodeExporters struct {
	run      *restartRun
	sequence *sequence
	job      scrapeJob
	targets  []*target
	monitors map[*node]*qemuMonitors
	facts    map[*node]*collector.CachedAnswers
	stopped  []*node

	sendGuestRequests map[*node]func(context.Context)
}

func (r *restartRun) startWithPackage(b *bundle, s *sequence) {
	e := &nodeExporters{run: r, sequence: s, job: b.plain.jobs[0], monitors: map[*node]*qemuMonitors{}, facts: map[*node]*collector.CachedAnswers{}}
	e.sendGuestRequests = map[*node]func(context.Context){}
	s.equip = e.equip
	if r.week == nil { // to sample the VMs of a site for a day would take seconds
		for _, n := range r.nodes {
			e.monitors[n] = &qemuMonitors{t: r.t, dir: r.t.TempDir()}
		}
	}
	r.t.Cleanup(s.stopExporters)
	r.exporters = e
	r.alerts = newCoreStates(r.t, r.world)
}

func (e *nodeExporters) equip(one *exporter, all *collector.Sources) error {
	r := e.run
	addSources := r.c.cluster.equip
	if r.week != nil {
		addSources = r.week.addSources
	}
	if err := addSources(one, all); err != nil {
		return err
	}
	if m := e.monitors[one.self]; m != nil {
		m.equip(one, all)
	}

	if r.backupServer != nil && one.self == r.nodes[0] {
		r.backupServer.equip(one, all)
	}

	r.headroom.equip(one, all)
	e.sendGuestRequests[one.self] = r.headroom.watchGuests(one, all)
	r.lost.equip(one, all)
	all.Normal = func() normal.Settings { return r.settings }
	all.PVE.Facts = collector.NewCachedAnswers(all.PVE.API, nil)
	all.PVE.Facts.Refresh(r.t.Context(), time.Now)
	e.facts[one.self] = all.PVE.Facts
	return nil
}

func (e *nodeExporters) step(change func()) {
	r := e.run
	change()
	for n, m := range e.monitors {
		m.follow(viewpoint{r.world, n})
	}
	if r.isUnscraped && r.now%time.Minute != 0 {
		return
	}

	e.sequence.version++ // so that no scrape is left out
	if err := e.sequence.stepHosts(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	if r.now%time.Minute == 0 {
		for _, facts := range e.facts {
			facts.Refresh(r.t.Context(), time.Now)
		}
	}
}

func (e *nodeExporters) scrape() {
	for _, h := range e.sequence.hosts[len(e.targets):] {
		e.targets = append(e.targets, &target{host: h, outside: true, jobs: []scrapeJob{e.job}, interval: usualInterval, series: map[string]*series{}})
	}
	for _, one := range e.targets {
		if one.exporter != nil {
			e.run.save(one.exporter.kept)
		}
		if err := one.scrape(e.run.t.Context(), e.run.alerts.engine.store, nil, e.sequence.version); err != nil {
			e.run.t.Fatal(err)
		}
		if one.exporter != nil {
			e.sendGuestRequests[one.self](e.run.t.Context())
		}
	}
}

func (e *nodeExporters) stop() {
	e.stopped = where(e.run.nodes, func(n *node) bool { return !n.exporterOff })
	for _, n := range e.stopped {
		n.exporterOff = true
	}
}

func (e *nodeExporters) start() {
	for _, n := range e.stopped {
		n.exporterOff = false
	}
}
