package opchaos

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// An actor is who starts or stops a guest.
type actor string

const (
	byQuorate   actor = "quorate"
	byHA        actor = "HA"
	byPVEGuests actor = "pve-guests"
	byMigration actor = "a migration"
	byPerson    actor = "a person"
	byNode      actor = "its node"
)

// A killCause is why a guest has ended without a shutdown, or why a node has lost power.
type killCause string

const (
	killedAtTimeout  killCause = "timeout"
	killedByStop     killCause = "stop"
	killedByHalt     killCause = "halt"
	killedByWatchdog killCause = "watchdog"
	killedByRecovery killCause = "recovery"
	killedByUPS      killCause = "the UPS switches off"
	killedByBattery  killCause = "empty battery"
	killedByCrash    killCause = "crash"
)

// history is what has really happened, as far as the checks need it.
type history struct {
	wantsOff     bool          // the newest request of a person or of the UPS
	wantedSince  time.Duration // of wantsOff
	offDeadline  time.Duration // the earliest of the requests that count; 0 for none
	offReserve   time.Duration // the part of that time which the nodes need
	offLastCall  time.Duration // the part of that time in which all guests shut down together
	interrupted  bool          // Ctrl-C has stopped the shutdown, until the next request
	idle         idleTime      // since wantedSince
	crashedAt    time.Duration // a node, or a process of quorate
	restartedAt  time.Duration // pmxcfs
	writes       int           // of operations, see wrote
	crashes      int           // of nodes
	upsNodeLost  bool          // it has crashed, was reset or has rebooted, on battery or during a shutdown; until the nodes are switched on
	requestLost  bool          // the only command that has asked to go off was killed in its first seconds
	cephFaults   int
	dead         *node  // never boots again
	lastResult   string // of a rolling update or a maintenance, which `quorate status` shows
	hasCommanded bool   // the person's first command has ended

	crashCostsQuorum  bool // a node that had crashed was still down when the quorum was last lost
	rebootCostsQuorum bool // a crash has ended the quorum while one other node was rebooting
	waitedForPerson   bool // a node has stayed off with the mains on

	happened []event           // with their times since the beginning of the work
	victims  map[crashOf][]int // the guests that ran on a node when it crashed

	violations []violation
	offReasons map[offReason]bool
	exempted   map[string]int // by the name of the exemption
}

// A crashOf is one crash of a node.
type crashOf struct {
	node int
	at   time.Duration
}

// guestHistory begins with the last start of a guest.
type guestHistory struct {
	startedAt     time.Duration
	stoppedAt     time.Duration
	ofQuorate     bool // Quorate has stopped it, or has changed what HA or the next boot does with it
	named         bool // by the result of the last operation, or by `quorate status` after it
	resetInReboot bool // a watchdog has reset its node because of rebootCostsQuorum
	interrupted   bool // its node has lost power while it ran
	forShutdown   bool // it has gone off while the cluster was wanted off
	couldRunSince time.Duration
	lockRemains   bool // its backup has ended during a restart of pmxcfs, and could not remove its lock
}

// noticeTime is what a program may need to notice a request or a fault.
const noticeTime = 30 * time.Second

func (w *world) processStarted(p *process) {
	line, err := parseArguments(p.args)
	switch {
	case err != nil:
		w.violate(violation{check: "model", code: "unknown flag", text: err.Error()})
	case line.command != opShutdown || line.resume:
	case line.undo:
		w.want(false)
	default:
		w.want(true)
		w.requestLost = false
		w.interrupted = false
		if end := w.now + line.within; line.within > 0 && (w.offDeadline == 0 || end < w.offDeadline) {
			w.offDeadline = end
			w.offReserve = min(90*time.Second, line.within/2)
			w.offLastCall = lastCall(line.within, w.offReserve)
		}
	}
}

func (w *world) want(off bool) {
	if w.wantsOff != off {
		w.wantsOff = off
		w.wantedSince = w.now
		w.idle = idleTime{waits: map[idleWait]time.Duration{}}
	}
	if off && w.wantedSince == w.now {
		w.offDeadline = 0
	}
}

// powerReturned is the request to start of a UPS that gives power again, or of a person who switches the nodes on.
func (w *world) powerReturned() {
	w.want(false)
	w.offDeadline = 0
}

// nodeChanged follows a node that goes off or on. When all have been off, a node that runs means that the cluster is wanted on,
// unless a command asks for off there.
func (w *world) nodeChanged() {
	if slices.ContainsFunc(w.running(), (*process).asksForOff) {
		return
	}
	on := count(w.nodes, func(n *node) bool { return n.powered })
	if on > 0 && on == count(w.nodes, func(n *node) bool { return n.powered && n.bootedAt > w.wantedSince }) && w.wantsOff {
		w.powerReturned()
	}
}

// asksForOff reports whether a process is `quorate shutdown` on a node that is on.
func (p *process) asksForOff() bool {
	line, _ := parseArguments(p.args) // processStarted has reported an error
	return line.command == opShutdown && !line.resume && !line.undo && p.node != nil && p.node.powered
}

// processEnded checks the exit code of a command.
func (w *world) processEnded(p *process) {
	line, _ := parseArguments(p.args) // processStarted has reported an error
	if p.killed && w.wantsOff && p.began == w.wantedSince && w.now-p.began <= 3*time.Second {
		w.requestLost = true
	}
	if line.command == opShutdown && p.exit == exitInterrupted && p.gotCtrlC {
		w.interrupted = true
	}
	if p == w.person.terminal && !w.hasCommanded {
		w.hasCommanded = true
		w.checkRefusal(p)
	}
	if line.command == opShutdown && p.exit == 0 && strings.Contains(p.output, "runs again") {
		w.checkSuccess("start", func(g *guest) bool { return g.forShutdown && g.ofQuorate })
	}
	w.noteResult(line, p.exit, p.output)
}

// operationEnded checks the result of a rolling update or a maintenance, at the moment in which it is made.
func (w *world) operationEnded(p *process, command string, leave []int, exit int, output string) {
	if p.killed {
		return
	}
	w.lastResult = output
	if exit == 0 {
		w.checkSuccess(command, func(g *guest) bool {
			if command == "maintenance enable" && slices.Contains(leave, g.vmid) {
				return false
			}
			return g.stoppedAt > w.person.typedAt && (command == opRolling || g.home == w.work.node)
		})
	}
}

// checkSuccess checks that the guests run which an operation is responsible for.
func (w *world) checkSuccess(command string, concerns func(*guest) bool) {
	for _, g := range w.guests {
		if !g.off && !g.running && !w.wantsOff && concerns(g) {
			w.violate(violation{check: "exit 0", code: command, guest: g, text: g.sid() + " does not run"})
		}
	}
}

// checkRefusal checks that a rolling update has found what was wrong from the beginning, before it has changed a node.
func (w *world) checkRefusal(p *process) {
	obstacle := w.work.obstacle
	bound := slices.ContainsFunc(w.guests, func(g *guest) bool { return !g.off && g.home <= 3 && (g.passthrough || g.pinned) })
	if obstacle == "" && bound && !slices.Contains(p.args, "--leave") {
		obstacle = "a guest cannot move"
	}
	if w.work.operation != opRolling || obstacle == "" {
		return
	}
	if n := find(w.nodes, func(n *node) bool { return n.updates == nil || w.ha.maintenance[n] }); n != nil {
		w.violate(violation{check: "not checked first", code: obstacle, text: n.name + " was changed"})
	}
}

// checkRoom checks that a migration brings no large guest to a node that runs one. A guest that returns to its first node does not count.
func (w *world) checkRoom(g *guest, to *node, by actor) {
	if g.large && g.running && to.id != g.home && w.usedMemory(to)+largeMemory > nodeMemory {
		w.violate(violation{check: "no room", code: "by " + string(by), guest: g, text: g.sid() + " moves to " + to.name})
	}
}

// wrote counts a write of an operation to the cluster, and kills its process if the plan says so. The writes that install its unit, and
// those to the unit's own files, do not count.
func (w *world) wrote(c connection) {
	p := c.p
	if c.local || p == w.person.terminal {
		return
	}
	if w.writes++; w.writes == w.work.killedAt {
		w.note("FAULT: %s is killed after write %d", p, w.writes)
		w.crashedAt = w.now
		p.kill()
	}
}

func (w *world) guestStarted(g *guest, by actor) {
	w.note("%s starts on %s (%s)", g.sid(), g.node.name, by)
	switch {
	case g.wasOff:
		w.violate(violation{check: "stopped guest starts", code: "by " + string(by), guest: g, by: by, text: g.sid() + " was off"})
	case w.wantsOff && g.forShutdown && w.now-w.wantedSince > noticeTime:
		w.violate(violation{check: "starts while off is wanted", code: "by " + string(by), guest: g, by: by, text: g.sid() + " starts"})
	}
	g.running = true
	g.wasOff = false
	g.guestHistory = guestHistory{startedAt: w.now}
}

// guestAsked checks the order: the guests that are later in the startup order must be off.
func (w *world) guestAsked(g *guest, by actor) {
	if g.askedAt != 0 {
		return
	}
	w.note("%s is asked to shut down (%s)", g.sid(), by)
	asked := w.now
	g.askedAt = asked
	later := find(w.guests, func(o *guest) bool { return w.stopsBefore(o, g) })
	if w.wantsOff && by == byQuorate && later != nil {
		text := fmt.Sprintf("%s is asked while %s runs; %s", g.sid(), later.sid(), w.timeLeft())
		v := violation{check: "order", code: "shutdown", guest: g, text: text}
		if w.inLastCall() && w.idleTimeBreaksOrder(g) {
			v.code = afterIdleTime
		}
		w.violate(v)
		w.after(nil, sameRound+time.Second, func() { w.checkReverseOrder(g, asked) })
	}
}

// stopsBefore reports whether o still runs, and has to shut down before g.
func (w *world) stopsBefore(o, g *guest) bool {
	return o.running && o.place() > g.place() && o.node.api && o.startedAt < w.wantedSince
}

// inReverse is the code for a guest that is asked before one that has to shut down earlier. No lack of time explains that.
const inReverse = "in reverse"

// sameRound is the time by which requests that are sent together can differ at their guests.
const sameRound = time.Second

// checkReverseOrder checks that the guests which shut down before g were asked with it at the latest, unless a fault has delayed
// their request.
func (w *world) checkReverseOrder(g *guest, asked time.Duration) {
	skipped := find(w.guests, func(o *guest) bool {
		delayed := o.node.apiFault != apiWorks || o.node.sshDown || w.now-w.restartedAt <= noticeTime
		return w.stopsBefore(o, g) && !delayed && (o.askedAt == 0 || o.askedAt > asked+sameRound)
	})
	if w.wantsOff && skipped != nil {
		text := fmt.Sprintf("%s was asked before %s; %s", g.sid(), skipped.sid(), w.timeLeft())
		w.violate(violation{check: "order", code: inReverse, guest: g, text: text})
	}
}

func (w *world) timeLeft() string {
	if w.offDeadline == 0 {
		return "there is no time limit"
	}
	return fmt.Sprintf("%s are left", w.offDeadline-w.now)
}

func (w *world) guestStopped(g *guest) {
	w.note("%s has shut down", g.sid())
	w.guestOff(g, false)
}

func (w *world) guestKilled(g *guest, cause killCause, by actor) {
	if !g.running {
		return
	}
	w.note("%s is killed (%s, %s)", g.sid(), cause, by)
	asked := "was never asked to shut down"
	if g.askedAt != 0 {
		asked = fmt.Sprintf("has had %s of its %s", w.now-g.askedAt, g.timeout())
	}
	if cause != killedByCrash {
		text := fmt.Sprintf("%s %s; %s", g.sid(), asked, w.timeLeft())
		v := violation{check: "killed", code: string(cause), guest: g, by: by, text: text}
		if w.guestTimeIsOver(g) && w.lacksIdleTime(g) {
			v.code = afterIdleTime
		}
		w.violate(v)
	}
	g.resetInReboot = cause == killedByWatchdog && w.rebootCostsQuorum
	g.interrupted = by == byNode && cause != killedByHalt
	w.guestOff(g, slices.Contains([]killCause{killedByCrash, killedByBattery, killedByWatchdog, killedByRecovery}, cause))
}

// guestOff notes the end of a guest. Unless a fault has ended it, that is the work of Quorate: nobody else in a sequence stops or
// moves a guest that runs, or tells a node with guests to go off.
func (w *world) guestOff(g *guest, byFault bool) {
	g.forShutdown = w.wantsOff && (w.now-w.wantedSince > noticeTime || g.node.api)
	_, prepared := g.node.files[shutdownDropIn]
	takenFromHA := g.ha && (g.haState != "started" || w.ha.disarm != "")
	g.ofQuorate = !byFault || g.askedAt != 0 || takenFromHA || prepared && g.forShutdown

	g.running = false
	g.askedAt = 0
	g.shutsDown.kill()
	g.stoppedAt = w.now
}

// haChanged notes that Quorate changes what HA does with a guest. For one that runs, guestOff decides.
func (w *world) haChanged(g *guest) {
	g.ofQuorate = g.ofQuorate || g.ha && !g.running
}

// canRun reports whether the node and the storage of a guest work.
func (w *world) canRun(g *guest) bool {
	n := g.node
	return n.api && !n.stopping && w.quorate(n) && w.storageWorks(g) && !g.cannotStart
}

// isBackedUp reports whether a backup that runs has the lock of a guest.
func (w *world) isBackedUp(g *guest) bool {
	return g.lock == "backup" && slices.ContainsFunc(w.tasks, func(t *task) bool {
		return t.kind == "vzdump" && t.id == fmt.Sprint(g.vmid) && t.worker.runs()
	})
}

// startLimit is how long a guest may stay off after a shutdown, although it can run.
const startLimit = 5 * time.Minute

// startsAfterShutdown reports whether a guest is off since a shutdown, and Quorate or Proxmox VE can know that it has to start.
func (g *guest) startsAfterShutdown() bool { return g.forShutdown && (g.ofQuorate || g.ha || g.onBoot) }

func (w *world) watchStarts() {
	disturbed := slices.ContainsFunc(w.nodes, func(n *node) bool { return n.apiFault != apiWorks || n.sshDown })
	for _, g := range w.guests {
		switch {
		case g.off || !g.startsAfterShutdown() || w.wantsOff || disturbed || !w.ups.mains() || !w.canRun(g) || w.isBackedUp(g):
			g.couldRunSince = w.now
		case w.now-g.couldRunSince == startLimit:
			w.violate(violation{check: "late", code: "start", guest: g, text: fmt.Sprintf("%s could run for %s", g.sid(), startLimit)})
		}
	}
}
