package chaos

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// tick is the step of the simulated time. Times of the model are durations since the epoch.
const tick = 5 * time.Second

func epoch() time.Time { return time.Date(2026, time.March, 2, 8, 0, 0, 0, time.UTC) }

// Times as measured on real clusters.
const (
	tokenTime     = 10 * time.Second // until corosync gives up a node
	watchdogTime  = 60 * time.Second
	exporterStart = 10 * time.Second // after a boot
	cephStart     = 20 * time.Second
	guestsStart   = 30 * time.Second
	statusLasts   = 5 * time.Minute  // Proxmox VE repeats the last status of a lost node for this time
	apiWaits      = 90 * time.Second // after a boot, for quorum
	longAgo       = -48 * time.Hour
)

// A world is what really happens. It imports nothing that judges a cluster.
type world struct {
	shape  shape
	origin time.Time  // at which now is 0
	wall   wait.Clock // of the product
	now    time.Duration
	nodes  []*node
	guests []*guest
	ceph   *cephCluster // nil without Ceph
	clusterState

	masterWroteAt time.Duration
	filesSyncedAt time.Duration // when a pmxcfs has last joined or left the others

	conditions []subject
	outside    pagerState // on a machine that is no node
	routerOff  bool

	faultCounter
	jobs  []job
	diary []entry
}

// clusterState, nodeState and guestState have all that an exporter can see. If they stay equal, so do the metrics.
type clusterState struct {
	quorate       bool
	qdeviceOff    bool
	cephSwitchOff bool
	ringSequence  uint64
	configVersion uint64
	master        *node // of HA
	masterWorks   bool
	changes       int // of all else that an exporter can see
}

type node struct {
	nodeState
	id    int
	name  string
	tasks []task

	oldFiles *clusterFiles // nil while it can write
	stamps   []stamp
	pager    pagerState
	journal  *nodeJournal

	failsNextBoot unit // "" if all units will start

	inRingAt, reachableAt, quorateAt time.Duration // the last times
	lrmWroteAt, lockRenewedAt        time.Duration
	joinedAt, exporterStartedAt      time.Duration
	statusSentAt                     time.Duration
	onlineForHAAt                    time.Duration
	corosyncStoppedAt                time.Duration // in good order, while the node ran on
	failedAfterStopAt                time.Duration // it failed in the minute after that
}

type nodeState struct {
	portState
	splitState
	unitState
	member        bool // in the configuration of the cluster
	on            bool
	boots         int
	bootedAt      time.Duration
	unpowered     bool
	planned       bool // it shuts down, is off or boots, because somebody asked for it
	forcedOff     bool // for its maintenance, without a shutdown
	joins         bool // it is new, and its services start
	overdue       bool // it does not come back from a planned reboot
	leaving       bool // corosync announces that it stops
	inRing        bool // for the nodes that reach each other
	corosyncOff   bool
	linkOff       bool // the last link
	flapping      bool
	linkDowns     [2][maxNodes]uint64 // by link and peer
	peerLosses    [maxNodes]uint64    // by peer, of all links
	tokenLosses   uint64
	ringChanges   uint64
	exporterOff   bool
	exporterRuns  bool
	exporterStart int // number of its starts
	apiOff        bool
	apiStarts     bool          // pveproxy waits for quorum after a boot
	starvedAt     time.Duration // the last time at which corosync got no CPU; 0 if never
	startedGuests bool          // those that start at boot
	reports       bool          // Proxmox VE has a status of it that is not too old
	taskChanges   int

	maintenance bool   // requested
	haState     string // in the HA manager
	lrmMode     string
	lrmLock     bool // then the watchdog is armed
	lrmWrites   bool
}

const (
	maxNodes      = 20
	maxGrownNodes = 9 // no node joins a cluster of this size
)

type guest struct {
	guestState
	guestJournal
	vmid      int
	kind      string // qemu or lxc
	name      string
	haID      string // vm:100
	tags      string // separated by semicolons
	ha        bool
	onBoot    bool
	runs      []time.Duration // when it was started
	wasFenced bool            // HA has fenced its node, and it has not run since
	diedWith  *node           // its node was lost while it ran, and it has not run since
	diedAt    time.Duration
	resets    []time.Duration // when the watchdog of its node has ended it

	startsAfter    time.Duration // the start delays of the guests before it
	copyTime       time.Duration // of its memory in a migration, if that is longer than migrationTime
	startHasFailed bool          // at any time

	cannotMove, pausesLong, staysPaused bool // in its next migration

	crashes int
}

type guestState struct {
	node         *node
	wanted       bool // nobody has asked for it to be off
	excused      bool // it is off for a while because of normal work
	running      bool
	reported     bool // running, in the last status of its node
	startedAt    time.Duration
	halted       string // status of a QEMU process that does not run the guest
	haltedAt     time.Duration
	reportedHalt string // halted, when its node last sent its status
	lock         string
	broken       bool // each start fails
	waits        bool // for its start after the boot of its node

	haState     string
	haRequested string
	haTarget    *node
	haHome      *node // from which maintenance has moved it
	failedHere  int   // starts on this node
	failedNodes int
	busy        bool // a task starts or moves it
}

func (g *guest) id() string { return pve.GuestID{Kind: g.kind, VMID: g.vmid}.Label() }

func (g *guest) works() bool { return g.running && g.halted == "" }

type task struct {
	kind, status string // no status while it runs
	vmid         int
	start, end   time.Duration
	log          string
}

type job struct {
	at       time.Duration
	do       func()
	fault    int         // that has scheduled it; 0 for none
	isBroken func() bool // whether that fault still lasts; nil if it does until the job is done
}

// An entry is a line of the report of a sequence.
type entry struct {
	at   time.Duration
	text string
}

func newWorld(s shape, seed uint64) *world {
	w := &world{shape: s, origin: epoch(), wall: wait.WallClock{}}
	w.quorate = true
	w.configVersion = uint64(s.nodes)
	r := newRandom(seed, "guests")
	usesHA := false
	for range s.nodes {
		n := w.addNode()
		n.bootedAt = longAgo
		n.inRing = true
		n.joinedAt = longAgo
		n.startedGuests = true
		n.tasks = append(n.tasks, task{kind: "startall", status: "OK", start: longAgo, end: longAgo + tick})
		for range s.guestsPerNode {
			g := w.addGuest(n, oneOf(r, "qemu", "qemu", "lxc"))
			g.ha = s.ha && r.IntN(2) == 0
			g.onBoot = !g.ha && r.IntN(3) > 0
			g.wanted = g.ha || g.onBoot || r.IntN(3) > 0
			g.running = g.wanted
			g.startedAt = longAgo
			if g.running {
				n.tasks = append(n.tasks, task{kind: g.taskPrefix() + "start", status: "OK", vmid: g.vmid, start: longAgo, end: longAgo + time.Minute})
			}
			if g.ha {
				g.haState = "started"
				g.haRequested = "started"
				usesHA = true
			}
		}
	}
	if usesHA {
		w.master = w.nodes[s.master]
	}
	if s.osdsPerNode > 0 {
		w.ceph = newCeph(w, seed)
	}
	w.installPagers()
	return w
}

func (w *world) addNode() *node {
	n := &node{id: len(w.nodes) + 1, name: fmt.Sprintf("pve%d", len(w.nodes)+1)}
	n.member = true
	n.on = true
	n.lrmMode = "active"
	n.haState = "online"
	w.nodes = append(w.nodes, n)
	return n
}

func (w *world) addGuest(n *node, kind string) *guest {
	vmid := 100 + len(w.guests)
	g := &guest{vmid: vmid, kind: kind, name: fmt.Sprintf("srv-%c%c", 'a'+len(w.guests)/26, 'a'+len(w.guests)%26)}
	g.haID = pve.SIDOfLabel(g.id())
	g.node = n
	w.guests = append(w.guests, g)
	return g
}

func (w *world) note(format string, args ...any) {
	w.diary = append(w.diary, entry{w.now, fmt.Sprintf(format, args...)})
}

func (w *world) after(d time.Duration, do func()) { w.repairAfter(d, nil, do) }

// afterOn is after for something that a node does. It is not done if the node goes off before.
func (w *world) afterOn(n *node, d time.Duration, do func()) {
	boots := n.boots
	stillRuns := func() bool { return n.on && n.boots == boots }
	w.repairAfter(d, stillRuns, func() {
		if stillRuns() {
			do()
		}
	})
}

func where[T any](all []T, is func(T) bool) (some []T) {
	for _, one := range all {
		if is(one) {
			some = append(some, one)
		}
	}
	return some
}

func (w *world) members() []*node { return where(w.nodes, func(n *node) bool { return n.member }) }

func (w *world) guestsOn(n *node) []*guest {
	return where(w.guests, func(g *guest) bool { return g.node == n })
}

func (w *world) standalone() bool { return w.shape.nodes == 1 }

// clock returns the time as the nodes have it.
func (w *world) clock(at time.Duration) time.Time { return w.origin.Add(at - w.shape.clockAhead) }

func (w *world) step() {
	for i := 0; i < len(w.jobs); i++ {
		if j := w.jobs[i]; j.at <= w.now {
			w.jobs = slices.Delete(w.jobs, i, i+1)
			i--
			w.currentFault = j.fault
			j.do()
			w.currentFault = 0
		}
	}
	w.stepConditions()
	w.stepCorosync()
	for _, n := range w.nodes {
		w.stepNode(n)
	}
	w.stepHA()
	if w.ceph != nil {
		w.ceph.step()
	}
	w.keepFiles()
	w.countFaults()
}

func (n *node) corosyncRuns() bool { return n.member && n.on && !n.corosyncOff }

func (n *node) reachable() bool { return n.corosyncRuns() && !n.cutOff }

// proxyAnswers returns whether pveproxy answers the requests that need no root. It needs pmxcfs to check a token.
func (n *node) proxyAnswers() bool {
	return n.on && !n.apiOff && !n.apiStarts && n.serves(unitPveproxy, unitPmxcfs)
}

func (n *node) apiAnswers() bool { return n.proxyAnswers() && n.serves(unitPvedaemon) }

// hasQuorum returns whether the node itself reports quorum.
func (w *world) hasQuorum(n *node) bool { return n.corosyncRuns() && n.inRing && w.quorate }

// votes returns the votes of some nodes that reach each other, and all votes. The device votes for at least half of the nodes.
func (w *world) votes(nodes int) (present, expected int) {
	present, expected = nodes, len(w.members())
	if w.shape.qdevice {
		if !w.qdeviceOff && 2*nodes >= expected {
			present++
		}
		expected++
	}
	return present, expected
}

func (w *world) ring() []*node { return where(w.nodes, func(n *node) bool { return n.inRing }) }

func (w *world) stepCorosync() {
	for _, n := range w.nodes {
		switch {
		case n.reachable() && !n.inRing:
			n.inRing = true
			n.joinedAt = w.now
			w.changeRing(nil)
			w.syncFiles(n)
		case !n.reachable() && n.inRing && (n.leaving || w.now-n.reachableAt > tokenTime):
			n.inRing = false
			w.changeRing(n)
			w.syncFiles(n)
		}
		if n.reachable() {
			n.reachableAt = w.now
		}
	}
	present, expected := w.votes(len(w.ring()))
	w.quorate = 2*present > expected
}

// syncFiles lets the nodes compare their files after n has joined or left. A node without pmxcfs is not in their process group.
func (w *world) syncFiles(n *node) {
	if !n.lacks(unitPmxcfs) {
		w.filesSyncedAt = w.now
	}
}

func (w *world) changeRing(lost *node) {
	w.ringSequence += 4
	for _, n := range w.nodes {
		if !n.inRing && n != lost {
			continue
		}
		n.ringChanges++
		if lost == nil || together(n, lost) {
			continue
		}
		n.peerLosses[lost.id-1]++
		lost.peerLosses[n.id-1]++
	}
	if lost != nil && !lost.leaving {
		w.countLostToken(lost)
	}
}

// countLostToken lets the lost node and one survivor count. The others get the join message of that survivor before their own timeout.
func (w *world) countLostToken(lost *node) {
	lost.tokenLosses++
	if survivors := w.ring(); len(survivors) > 0 {
		oneOf(newRandom(uint64(w.now), "token"), survivors...).tokenLosses++
	}
}

func (w *world) stepNode(n *node) {
	if n.inRing && n.on {
		n.inRingAt = w.now
	}
	n.reports = w.now-n.inRingAt <= statusLasts
	w.stepUnits(n)
	runs := n.on && n.member && !n.exporterOff && w.now-n.bootedAt >= exporterStart
	if runs && !n.exporterRuns {
		n.exporterStart++
		n.exporterStartedAt = w.now
	}
	n.exporterRuns = runs
	if !n.on {
		return
	}
	if w.writes(n) {
		n.quorateAt = w.now
	}
	n.forced = n.forced && w.quorate // it would be the right thing to do then, and the node would be the cluster
	n.apiStarts = n.apiStarts && !w.hasQuorum(n) && w.now-n.bootedAt < apiWaits
	if n.lrmLock && w.now-n.quorateAt > watchdogTime {
		w.resetByWatchdog(n)
		return
	}
	if !n.startedGuests && w.hasQuorum(n) && n.serves(unitPmxcfs) && w.now-n.bootedAt >= guestsStart {
		w.startAll(n)
	}
	for _, g := range w.guests {
		if g.node == n && n.inRing && n.reachable() && n.sendsStatus() {
			g.reported = g.running
			g.reportedHalt = g.halted
		}
		if g.node == n && !n.planned && g.haState == "freeze" && !g.busy && g.lock == "" { // a reboot is over, and HA does not start it
			g.excused = false
		}
	}
}

func (w *world) resetByWatchdog(n *node) {
	w.note("the watchdog resets %s", n.name)
	for _, g := range where(w.guestsOn(n), func(g *guest) bool { return g.running }) {
		g.resets = append(g.resets, w.now)
	}
	w.crash(n)
	w.bootLater(n)
}

// crash switches a node off without a shutdown.
func (w *world) crash(n *node) {
	if n.corosyncOff && w.now-n.corosyncStoppedAt < time.Minute {
		n.failedAfterStopAt = w.now
	}
	for _, g := range w.guestsOn(n) {
		if g.running {
			g.diedWith = n
			g.diedAt = w.now
		}
		g.excused = g.excused && !g.running && n.planned
		g.running = false
		g.halted = ""
		g.lock = ""
		g.busy = false
	}
	for i := range n.tasks {
		if n.tasks[i].status == "" {
			n.tasks[i].status = "unexpected status"
			n.tasks[i].end = w.now
		}
	}
	n.planned = false
	w.switchOff(n)
}

func (w *world) switchOff(n *node) {
	n.on = false
	n.boots++
	n.forced = false
	n.lrmLock = false
	n.exporterRuns = false
	for _, g := range w.guestsOn(n) {
		g.waits = g.onBoot
		if g.busy { // its task ends with the node
			g.busy = false
			g.lock = ""
		}
	}
}

func (w *world) bootLater(n *node) {
	boots := n.boots
	w.after(w.shape.bootTime, func() {
		if n.boots == boots && !n.unpowered && n.member {
			w.boot(n)
		}
	})
}

// boot starts all services of a node, also those that had crashed.
func (w *world) boot(n *node) {
	w.note("%s has booted", n.name)
	n.on = true
	n.bootedAt = w.now
	n.quorateAt = w.now
	n.leaving = false
	n.forcedOff = false
	n.overdue = false
	n.joins = false
	n.corosyncOff = false
	n.exporterOff = false
	n.apiOff = false
	n.apiStarts = true
	n.starvedAt = 0
	n.startedGuests = false
	n.resetCounters()
	n.unitState = unitState{}
	if n.failsNextBoot != "" {
		w.breakUnit(n, n.failsNextBoot, failsAtBoot)
		n.failsNextBoot = ""
	}
	if n.planned {
		w.afterOn(n, guestsStart+3*tick, func() { n.planned = false })
	}
}

// resetCounters is for a start of corosync.
func (n *node) resetCounters() {
	n.linkDowns = [2][maxNodes]uint64{}
	n.peerLosses = [maxNodes]uint64{}
	n.tokenLosses = 0
	n.ringChanges = 0
}

func (w *world) startAll(n *node) {
	n.startedGuests = true
	for _, g := range w.guestsOn(n) {
		if g.onBoot && !g.running {
			g.excused = g.excused || !g.wanted
			g.wanted = true
			w.startInTurn(g)
		}
	}

	if !slices.Contains(n.tasks, task{kind: "startall", start: w.now}) { // it runs on only if guests wait for their turn
		n.tasks = append(n.tasks, task{kind: "startall", status: "OK", start: w.now, end: w.now})
		n.taskChanges++
	}
}

// startInTurn starts a guest after the start delays of the others. The task startall runs until then.
func (w *world) startInTurn(g *guest) {
	if g.startsAfter == 0 {
		w.start(g)
		return
	}
	n := g.node
	running := task{kind: "startall", start: w.now}
	if !slices.Contains(n.tasks, running) {
		n.tasks = append(n.tasks, running)
	}
	w.afterOn(n, g.startsAfter, func() {
		w.start(g)
		isLater := func(other *guest) bool { return other.onBoot && other.startsAfter > g.startsAfter }
		if i := slices.Index(n.tasks, running); i >= 0 && !slices.ContainsFunc(w.guestsOn(n), isLater) {
			n.tasks[i].status = "OK"
			n.tasks[i].end = w.now
		}
	})
}

func (g *guest) taskPrefix() string {
	if g.kind == "lxc" {
		return "vz"
	}
	return "qm"
}

// endTask adds a task that ends now to the list of a node.
func (w *world) endTask(n *node, kind string, g *guest, status string) {
	n.tasks = append(n.tasks, task{kind: kind, status: status, vmid: g.vmid, start: w.now - tick, end: w.now})
	n.taskChanges++
}

func (w *world) run(g *guest) {
	g.running = true
	g.startedAt = w.now
	g.runs = append(g.runs, w.now)
	g.diedWith = nil
	g.wasFenced = false
	g.failedHere = 0
	g.failedNodes = 0
}

// shutDown stops a guest with a task.
func (w *world) shutDown(g *guest) {
	if g.running {
		w.endTask(g.node, g.taskPrefix()+"shutdown", g, "OK")
	}
	g.running = false
	g.halted = ""
}

// powerDown shuts a node down in good order, and calls off when it is off.
func (w *world) powerDown(n *node, off func()) {
	n.planned = true
	if !n.maintenance {
		n.lrmMode = "restart" // the default policy freezes HA guests for a reboot
	}
	w.afterOn(n, 4*tick, func() {
		for _, g := range w.guestsOn(n) {
			g.excused = g.excused || g.running || w.now-g.diedAt <= 30*time.Second // a crash at the start of a shutdown changes nothing
			g.wanted = g.wanted && (g.ha || g.onBoot || !g.running)
			g.lock = ""
			w.shutDown(g)
		}
		w.endTask(n, "stopall", &guest{}, "OK")
	})
	w.afterOn(n, 8*tick, func() {
		n.leaving = n.reachable()
		n.lockRenewedAt = longAgo // the lock is released
		w.switchOff(n)
		off()
	})
}
