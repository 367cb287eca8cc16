package opchaos

import (
	"cmp"
	"maps"
	"time"
)

// lrmStatus is the file lrm_status of a node.
type lrmStatus struct {
	state   string // wait_for_agent_lock, active, maintenance, lost_agent_lock
	mode    string // active, maintenance, disarm, restart, shutdown
	written time.Duration
	results map[int]lrmResult // by uid
}

type lrmResult struct {
	guest *guest
	state string
	exit  int
}

// Exit codes of the resource agent.
const (
	exitSuccess   = 0
	exitError     = 1
	exitWrongNode = 3
)

// An lrm is the daemon pve-ha-lrm of a node.
type lrm struct {
	*activity
	lrmStatus
	w          *world
	n          *node
	stop       bool
	stopErrors int
	idleRounds int
	queued     []*guest // to stop, because the node shuts down
	workers    map[*guest]bool
	restarts   map[*guest]int
}

const (
	lrmWaits   = "wait_for_agent_lock"
	lrmLost    = "lost_agent_lock"
	idleRounds = 60
	workerWait = 8 * time.Second // in one round
)

func (w *world) startLRM(n *node) {
	if n.lrm != nil && n.lrm.runs() {
		return
	}
	l := &lrm{w: w, n: n, workers: map[*guest]bool{}, restarts: map[*guest]int{}}
	l.lrmStatus = lrmStatus{state: lrmWaits, mode: "active", results: map[int]lrmResult{}}
	n.lrm = l
	l.activity = w.spawn(n, func(a *activity) {
		for a.sleep(2 * time.Second); !l.write(); a.sleep(5 * time.Second) {
			if l.stop {
				return
			}
		}
		for l.work(a) {
			if l.state == "active" {
				a.sleep(haRound)
			} else {
				a.sleep(5 * time.Second)
			}
		}
	})
}

// stopLRM stops the daemon, which has no time limit. halt is "poweroff", "reboot", or "" if only the service stops.
func (w *world) stopLRM(a *activity, n *node, halt string) {
	l := n.lrm
	if l == nil || !l.runs() {
		return
	}
	if !l.stop {
		l.requestStop(halt)
	}
	a.until(func() bool { return !l.runs() })
}

func (l *lrm) requestStop(halt string) {
	policy := l.w.shape.policy
	if halt != "" && policy != "migrate" {
		for _, g := range l.w.guests {
			if s := l.w.ha.services[g]; s != nil && s.node == l.n {
				l.queued = append(l.queued, g)
			}
		}
	}
	switch {
	case l.mode == "maintenance":
	case halt == "", policy == "freeze", policy == "conditional" && halt == "reboot":
		l.mode = "restart"
	case policy == "migrate":
		l.mode = "maintenance"
	default:
		l.mode = "shutdown"
	}
	l.stop = true
	l.write()
}

func (l *lrm) write() bool {
	if !l.w.quorate(l.n) {
		return false
	}
	l.written = l.w.now
	status := l.lrmStatus
	status.results = maps.Clone(l.results)
	l.w.ha.lrms[l.n] = status
	return true
}

// services counts those of the node: all, and those for which it needs its lock.
func (l *lrm) services() (all, active int) {
	for _, s := range l.w.ha.services {
		if s.node == l.n {
			all++
		}
		idle := s.state == "stopped" || s.state == "freeze" || s.state == "error" || s.state == "request_start"
		if (s.node == l.n || s.target == l.n) && !idle {
			active++
		}
	}
	return all, active
}

func (l *lrm) takeLock() bool {
	if !l.w.takeLock(l.n, agentLock(l.n)) {
		return false
	}
	l.n.watchdog["lrm"] = l.w.now
	return true
}

func (l *lrm) releaseLock() {
	delete(l.n.watchdog, "lrm")
	l.w.releaseLock(l.n, agentLock(l.n))
}

// work is one round. It returns false when the daemon exits.
func (l *lrm) work(a *activity) bool {
	l.updateMode()
	l.updateState()
	if l.stop && (l.state == "active" || l.state == "maintenance") {
		for _, g := range l.queued {
			l.startWorker(g, service{state: "request_stop"})
		}
		l.queued = nil
		a.within(workerWait, func() bool { return len(l.workers) == 0 })
	}
	_, active := l.services()
	idle := len(l.workers) == 0
	exits := false
	switch l.state {
	case lrmWaits:
		if l.stop {
			return false
		}
	case lrmLost:
		if l.stop && active == 0 {
			delete(l.n.watchdog, "lrm")
			return false
		}
		return true
	case "active":
		exits = l.stop && idle && (l.mode != "restart" || active == 0)
		if exits && (l.mode == "restart" || l.stopErrors == 0) {
			l.releaseLock()
		}
		if !l.stop {
			l.manage()
		}
	case "maintenance":
		if active == 0 && idle {
			l.releaseLock()
			exits = l.stop
		}
		if !exits {
			l.manage()
		}
	}
	l.write()
	return !exits
}

func (l *lrm) updateMode() {
	switch ha := l.w.ha; {
	case l.stop:
	case ha.maintenance[l.n]:
		l.mode = "maintenance"
	case ha.disarm != "":
		l.mode = "disarm"
	default:
		l.mode = "active"
	}
}

func (l *lrm) updateState() {
	all, active := l.services()
	fenced := l.w.ha.fences(l.n) || l.w.ha.nodes[l.n] == "fence"
	idle := len(l.workers) == 0
	switch l.state {
	case lrmWaits:
		if l.mode != "disarm" && !fenced && active > 0 && l.takeLock() {
			l.state = "active"
		}
	case lrmLost:
		if !fenced && l.takeLock() {
			l.state = "active"
		}
	case "active":
		l.idleRounds++
		if all > 0 || !idle {
			l.idleRounds = 0
		}
		switch {
		case fenced || !l.takeLock():
			l.state = lrmLost
		case l.mode == "maintenance":
			l.state = "maintenance"
		case l.mode == "disarm" && idle, l.idleRounds > idleRounds:
			l.releaseLock()
			l.state = lrmWaits
		}
	case "maintenance":
		switch busy := active > 0 || !idle; {
		case fenced:
			l.state = lrmLost
		case l.mode == "disarm" && !busy:
			l.releaseLock()
			l.state = lrmWaits
		case !busy && l.mode == "maintenance":
		case !l.takeLock():
			l.state = lrmLost
		case !busy:
			l.state = "active"
		}
	}
}

// manage starts a worker for each service that has no result.
func (l *lrm) manage() {
	for _, g := range l.w.guests {
		s := l.w.ha.services[g]
		if s == nil || s.node != l.n || s.state == "recovery" || s.state == "freeze" || s.state == "request_start" {
			continue
		}
		if _, done := l.results[s.uid]; !done || s.state == "stopped" {
			l.startWorker(g, *s)
		}
	}
}

// startWorker runs the resource agent. A service without a uid is a stop for the shutdown of the node.
func (l *lrm) startWorker(g *guest, s service) {
	if l.workers[g] {
		return
	}
	if g.node == l.n && (s.state == "started" && g.status() == "running" || s.state == "stopped" && g.status() == "stopped") {
		l.finish(g, s, exitSuccess)
		return
	}
	l.workers[g] = true
	l.w.spawn(l.n, func(a *activity) {
		exit := l.runAgent(a, g, s)
		delete(l.workers, g)
		l.finish(g, s, exit)
	})
}

func (l *lrm) finish(g *guest, s service, exit int) {
	if s.uid == 0 {
		l.stopErrors += exit
		return
	}
	if s.state == "started" && exit == exitError && l.restarts[g] < g.maxRestart {
		l.restarts[g]++
		return
	}
	delete(l.restarts, g)
	maps.DeleteFunc(l.results, func(_ int, r lrmResult) bool { return r.guest == g })
	l.results[s.uid] = lrmResult{guest: g, state: s.state, exit: exit}
	l.write()
}

func (l *lrm) runAgent(a *activity, g *guest, s service) int {
	w := l.w
	var done bool
	switch {
	case s.state == "error":
		return exitSuccess
	case g.node != l.n:
		return exitWrongNode
	case s.state == "started":
		if w.quorate(l.n) {
			a.until(w.startGuest(g, byHA).ended)
		}
		done = g.running
	case s.state == "migrate" || s.state == "relocate":
		if s.state == "relocate" {
			a.until(w.shutDownGuest(g, stopRequest{timeout: apiStopTimeout, force: true, by: byMigration}).ended)
		}
		a.until(w.migrateGuest(g, s.target, stopallTimeout, byHA).ended)
		done = g.node != l.n
	default:
		if g.status() == "running" {
			a.until(w.shutDownGuest(g, stopRequest{timeout: cmp.Or(s.timeout, apiStopTimeout), force: true, by: byHA}).ended)
		}
		done = g.status() == "stopped"
	}
	if !done {
		return exitError
	}
	return exitSuccess
}
