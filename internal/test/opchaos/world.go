package opchaos

import (
	"compress/gzip"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

// A world is one sequence: the cluster, and all that has happened to it.
type world struct {
	plan
	tracing  bool   // the diary also has the calls of the product
	original *world // of a replay without Quorate; else nil
	routes   map[string]route
	zipper   *gzip.Writer

	goroutines sync.WaitGroup // of the processes

	mu         sync.Mutex // for the rest
	epoch      time.Time
	now        time.Duration // since then, in whole seconds
	activities []*activity

	nodes     []*node
	guests    []*guest
	tasks     []*task
	oldTasks  []*task // from before the sequence; only the list for one guest goes back so far
	processes []*process
	lastPID   int
	random    *rand.Rand
	cfs       *cfs
	ha        *haStatus
	ceph      *ceph
	ups       *ups
	person    *person

	restarts      []*cfsRestart
	pendingEvents int
	history
	diary []string
}

const (
	firstVMID = 100
	// warmUp is the time in which the HA manager takes up its guests.
	warmUp = time.Minute
	// workBegins is the time of the world at the end of warmUp.
	workBegins = time.Hour + warmUp
	// aftermath is how long the cluster has after the last event and the last command, until it must be in order.
	aftermath = 30 * time.Minute
	// quietTime is how long it must stay in order.
	quietTime = 3 * time.Minute
)

func newWorld(p plan, tracing bool) *world {
	w := &world{plan: p, tracing: tracing, routes: newRoutes(), epoch: time.Now().Add(-time.Hour), now: time.Hour}
	w.zipper, _ = gzip.NewWriterLevel(io.Discard, gzip.NoCompression) // the level is valid
	w.random = rand.New(rand.NewPCG(p.seed, 4))
	w.exempted = map[string]int{}
	w.victims = map[crashOf][]int{}
	w.offReasons = map[offReason]bool{}
	w.cfs = &cfs{files: map[string]string{}, locks: map[string]*cfsLock{}}
	w.ha = &haStatus{nodes: map[*node]string{}, maintenance: map[*node]bool{}, services: map[*guest]*service{}, lrms: map[*node]lrmStatus{}}
	w.ceph = &ceph{w: w, flags: map[string]bool{}, quorumSince: 1}
	w.ceph.setFlag("noout", p.shape.noout)
	for i := range p.shape.nodes {
		w.addNode(i + 1)
	}
	for i, s := range p.shape.guests {
		w.addGuest(firstVMID+i, s)
	}
	w.ups = &ups{w: w, primary: w.nodes[p.shape.upsNode-1], output: true, charge: fullCharge}
	w.person = &person{work: p.work, w: w}
	switch last := w.nodes[len(w.nodes)-1]; p.work.obstacle {
	case brokenRepository:
		last.repositoryFails = true
	case newMajorVersion:
		last.updates[0].version = "10.0.1"
	}
	for _, n := range w.nodes {
		w.startCRM(n)
		w.startLRM(n)
		w.startUpsmon(n)
	}
	return w
}

func (w *world) addNode(id int) {
	n := &node{
		id: id, name: fmt.Sprintf("pve%d", id), bootTime: w.shape.bootTimes[id-1],
		powered: true, ssh: true, pmxcfs: true, api: true, member: true,
		stopped: map[string]bool{}, files: map[string]string{program: "quorate"}, watchdog: map[string]time.Duration{},
		written: map[string]time.Duration{}, packages: newPackages(w.shape.version, id <= 3),
	}
	n.units = map[string]*unit{guestsUnit: {name: guestsUnit, settings: n.loadUnit(guestsUnit), state: active}}
	w.nodes = append(w.nodes, n)
	if w.shape.ceph {
		w.ceph.hosts = append(w.ceph.hosts, &cephHost{node: n, hasMon: id <= 3, runs: true, up: true, in: true})
	}
}

func (w *world) addGuest(vmid int, s guestShape) {
	g := &guest{guestShape: s, vmid: vmid, node: w.nodes[s.home-1], running: !s.off, wasOff: s.off, maxRestart: 1, maxRelocate: 1}
	g.haState = g.firstHAState()
	if s.pinned {
		g.only = g.node
	}
	w.guests = append(w.guests, g)
	if g.running {
		w.addOldStart(g)
	}
}

func (g *guest) firstHAState() string {
	switch {
	case !g.ha:
		return ""
	case g.off:
		return "stopped"
	}
	return "started"
}

func (w *world) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

func (w *world) unix(t time.Duration) int64 { return w.epoch.Add(t).Unix() }

// clock is the time since the beginning of the work.
func (w *world) clock() string {
	t := max(w.now-workBegins, 0)
	return fmt.Sprintf("%3d:%02d", int(t.Minutes()), int(t.Seconds())%60)
}

// note adds a line to the diary.
func (w *world) note(format string, args ...any) {
	text := strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", "\n             ")
	w.diary = append(w.diary, "    "+w.clock()+" "+text)
}

func (w *world) trace(p *process, format string, args ...any) {
	if w.tracing {
		w.note("    "+p.String()+" "+format, args...)
	}
}

// playAll plays the plan. It must be called in a bubble of testing/synctest.
func (w *world) playAll() {
	done := false
	w.locked(func() {
		w.spawn(nil, func(a *activity) {
			w.direct(a)
			done = true
		})
	})
	for !done {
		time.Sleep(time.Second)
		w.locked(w.tick)
	}
	w.locked(func() {
		told := len(w.diary)
		for _, p := range w.processes {
			p.kill()
		}
		w.endActivities()
		w.diary = w.diary[:told]
	})
	w.goroutines.Wait()

	if !w.isReplay() {
		w.checkGuestsOff()
	}
}

// direct starts the work and the events, and waits until the cluster is in order after them.
func (w *world) direct(a *activity) {
	a.sleep(warmUp)
	for _, e := range w.events {
		w.spawn(nil, func(a *activity) { w.play(a, e) })
	}
	w.spawn(nil, w.person.watchPower)
	work := w.spawn(nil, w.person.do)
	calmSince, orderSince := w.now, w.now
	for w.now-orderSince < quietTime && w.now-calmSince < aftermath {
		a.sleep(10 * time.Second)
		if w.pendingEvents > 0 || work.runs() {
			calmSince = w.now
		}
		inOrder := w.guestsOff() == nil && !slices.ContainsFunc(w.leftovers(), w.counts)
		if calmSince == w.now || !w.isSteady() || w.operationRuns() || !inOrder {
			orderSince = w.now
		}
	}
	for _, v := range w.leftovers() {
		w.violate(v)
	}
	if w.guestsOff() != nil && !w.isReplay() {
		w.askStatus(a)
	}
}

func (w *world) tick() {
	w.now += time.Second
	w.ups.tick()
	w.ceph.tick()
	for _, n := range w.nodes {
		w.tickNode(n)
	}
	w.runActivities()
	w.watchStarts()
	w.watchIdleTime()
}

// isSteady reports whether all nodes run that can run.
func (w *world) isSteady() bool {
	return w.ups.mains() && !slices.ContainsFunc(w.nodes, func(n *node) bool { return n.stopping || !n.api && (n.powered || !n.broken) })
}

// running returns the processes that have not ended.
func (w *world) running() []*process {
	w.processes = slices.DeleteFunc(w.processes, (*process).hasEnded)
	return slices.Clone(w.processes)
}

// operationRuns reports whether a process runs, other than one that only stands by for a shutdown.
func (w *world) operationRuns() bool {
	return slices.ContainsFunc(w.processes, func(p *process) bool { return !p.ended && !slices.Contains(p.args, "--resume") })
}
