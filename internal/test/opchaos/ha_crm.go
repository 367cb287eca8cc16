package opchaos

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// haStatus is what the HA manager keeps in the cluster file system.
type haStatus struct {
	master      *node
	written     time.Duration
	nodes       map[*node]string // online, maintenance, unknown, fence
	maintenance map[*node]bool   // requests
	services    map[*guest]*service
	disarm      string // disarming, disarmed; "" while HA is armed
	disarmMode  string // freeze, ignore
	commands    []crmCommand
	lrms        map[*node]lrmStatus
	uids        int
}

type service struct {
	state        string
	node, target *node
	uid          int
	running      bool
	timeout      time.Duration // of request_stop
	command      *crmCommand
	failedNodes  []*node
	home         *node // that it has left for a maintenance
}

type crmCommand struct {
	verb    string // migrate, relocate, stop, enable, disable, disarm, arm
	guest   *guest
	node    *node
	mode    string
	timeout time.Duration
}

// A crm is the daemon pve-ha-crm of a node.
type crm struct {
	*activity
	stop       bool
	idleRounds int
	lastOnline map[*node]time.Duration // nil unless it is the master
}

const (
	haRound    = 10 * time.Second
	fenceDelay = 60 * time.Second

	crmIdleRounds = 90 // until a master without resources releases its lock and its watchdog
)

var errNoQuorum = errors.New("cluster not ready - no quorum?")

func agentLock(n *node) string { return "ha_agent_" + n.name + "_lock" }

// haManages reports whether the API passes requests for a guest to the HA manager.
func (w *world) haManages(g *guest) bool {
	return g.haState != "" && g.haState != "ignored" && w.ha.disarmMode != "ignore"
}

func (w *world) queueCommand(n *node, c crmCommand) error {
	if !w.quorate(n) {
		return errNoQuorum
	}
	w.ha.commands = append(w.ha.commands, c)
	for _, g := range w.guests {
		if c.verb == "disarm" || c.verb == "stop" && c.guest == g {
			w.haChanged(g)
		}
	}
	return nil
}

func (w *world) setHAState(n *node, g *guest, state string) error {
	if !w.quorate(n) {
		return errNoQuorum
	}
	if s := w.ha.services[g]; s != nil && s.state == "error" && state != "disabled" {
		return fmt.Errorf("service '%s' in error state, must be disabled and fixed first", g.sid())
	}
	if g.haState != state {
		w.note("%s: requested HA state %s", g.sid(), state)
		w.haChanged(g)
	}
	g.haState = state
	return nil
}

func (w *world) startCRM(n *node) {
	if n.crm != nil && n.crm.runs() {
		return
	}
	c := &crm{}
	n.crm = c
	c.activity = w.spawn(n, func(a *activity) {
		const lock = "ha_manager_lock"
		for a.sleep(time.Second); !c.stop; a.sleep(haRound) {
			if !(c.lastOnline != nil || w.crmHasWork(n)) || !w.takeLock(n, lock) {
				c.lastOnline = nil
				delete(n.watchdog, "crm")
				continue
			}
			c.idleRounds++
			if !w.haIsUnused() {
				c.idleRounds = 0
			}
			if c.idleRounds > crmIdleRounds {
				c.idleRounds = 0
				c.lastOnline = nil
				delete(n.watchdog, "crm")
				w.releaseLock(n, lock)
				continue
			}
			if c.lastOnline == nil {
				w.note("%s: HA master", n.name)
				c.lastOnline = map[*node]time.Duration{}
			}
			n.watchdog["crm"] = w.now
			manager{w, w.ha, n, c.lastOnline}.manage()
			if w.ha.disarm == "disarmed" {
				delete(n.watchdog, "crm")
			}
		}
		delete(n.watchdog, "crm")
		w.releaseLock(n, lock)
	})
}

// crmHasWork reports whether a CRM tries to become the master.
func (w *world) crmHasWork(n *node) bool {
	if w.ha.fences(n) {
		return false
	}
	for o, state := range w.ha.nodes {
		if state == "maintenance" && !w.ha.maintenance[o] {
			return true
		}
	}
	return len(w.ha.commands) > 0 || !w.haIsUnused()
}

// haIsUnused reports whether HA is armed, and has no resource.
func (w *world) haIsUnused() bool {
	hasResource := slices.ContainsFunc(w.guests, func(g *guest) bool { return g.haState != "" })
	return w.ha.disarm == "" && !hasResource && len(w.ha.services) == 0
}

// fences reports whether services wait for the fence of a node.
func (h *haStatus) fences(n *node) bool {
	for _, s := range h.services {
		if s.node == n && s.state == "fence" {
			return true
		}
	}
	return false
}

func (w *world) stopCRM(a *activity, n *node) {
	if c := n.crm; c != nil {
		c.stop = true
		a.until(func() bool { return !c.runs() })
	}
}

// A manager is one round of the master.
type manager struct {
	w *world
	*haStatus
	self       *node
	lastOnline map[*node]time.Duration
}

func (m manager) manage() {
	m.updateNodes()
	if state := m.nodes[m.self]; state != "online" && state != "maintenance" {
		return
	}
	m.master = m.self
	m.written = m.w.now
	if m.disarm == "" {
		m.updateServices()
	}
	m.runCommands()
	var guests []*guest
	for _, g := range m.w.guests {
		s := m.services[g]
		if s != nil && (m.disarm == "" || slices.Contains([]string{"fence", "recovery", "migrate", "relocate"}, s.state)) {
			guests = append(guests, g)
		}
	}
	if m.disarm != "" && guests == nil { // else these services defer it
		m.finishDisarm()
		return
	}
	for repeat := true; repeat; {
		repeat = false
		for _, g := range guests {
			s := m.services[g]
			before := s.state
			m.nextState(g, s)
			if m.lrms[s.node].mode == "restart" && slices.Contains([]string{"started", "stopped", "request_stop"}, s.state) {
				m.change(g, "freeze")
			}
			repeat = repeat || s.state != before
		}
		repeat = m.fenceNodes() || repeat
	}
}

func (m manager) updateNodes() {
	for _, n := range m.w.nodes {
		state := m.nodes[n]
		inMaintenance := m.lrms[n].mode == "maintenance"
		if n.member {
			m.lastOnline[n] = m.w.now
		}
		switch {
		case state == "fence", state == "maintenance" && inMaintenance:
		case !n.member:
			m.nodes[n] = "unknown"
		case state == "online" && inMaintenance:
			m.nodes[n] = "maintenance"
		default:
			m.nodes[n] = "online"
		}
	}
}

func (m manager) isOffline(n *node) bool {
	if _, seen := m.lastOnline[n]; !seen {
		m.lastOnline[n] = m.w.now
	}
	return m.nodes[n] != "online" && m.w.now-m.lastOnline[n] >= fenceDelay
}

func (m manager) updateServices() {
	for _, g := range m.w.guests {
		switch {
		case g.haState == "" || g.haState == "ignored":
			delete(m.services, g)
		case m.services[g] != nil:
		case g.haState == "started":
			m.services[g] = &service{state: "request_start", node: g.node, uid: m.newUID()}
		default:
			m.services[g] = &service{state: "request_stop", node: g.node, uid: m.newUID()}
		}
	}
}

func (m manager) newUID() int {
	m.uids++
	return m.uids
}

func (m manager) runCommands() {
	for _, c := range m.commands {
		switch s := m.services[c.guest]; c.verb {
		case "migrate", "relocate", "stop":
			if s != nil && (c.verb == "stop" || m.nodes[c.node] == "online" && c.node != s.node) {
				s.command = &c
			}
		case "enable":
			if m.disarm == "" && m.nodes[c.node] == "online" {
				m.w.note("%s: maintenance mode is requested", c.node.name)
				m.maintenance[c.node] = true
			}
		case "disable":
			m.w.note("%s: maintenance mode is no longer requested", c.node.name)
			delete(m.maintenance, c.node)
		case "disarm":
			if m.disarm == "" {
				m.w.note("HA is disarming (%s)", c.mode)
				m.disarm = "disarming"
				m.disarmMode = c.mode
			}
		case "arm":
			m.arm()
		}
	}
	m.commands = nil
}

func (m manager) arm() {
	if m.disarm != "" {
		m.w.note("HA is armed")
	}
	for g, s := range m.services {
		if m.disarmMode == "ignore" {
			s.node = g.node
		}
	}
	m.disarm = ""
	m.disarmMode = ""
}

func (m manager) finishDisarm() {
	for _, g := range m.w.guests {
		if s := m.services[g]; s != nil {
			*s = service{state: s.state, node: s.node, uid: s.uid, home: s.home}
			if m.disarmMode == "freeze" && s.state != "freeze" && s.state != "error" {
				m.change(g, "freeze")
			}
		}
	}
	if !slices.ContainsFunc(m.w.nodes, func(n *node) bool { return m.nodes[n] == "online" && m.lrms[n].mode != "disarm" }) {
		m.disarm = "disarmed"
	}
}

func (m manager) change(g *guest, state string) *service {
	s := m.services[g]
	*s = service{state: state, node: s.node, uid: m.newUID(), failedNodes: s.failedNodes, home: s.home}
	if state == "error" || state == "fence" || state == "freeze" {
		m.w.note("%s: HA state %s", g.sid(), state)
	}
	return s
}

// resume enters the state that the configuration asks for.
func (m manager) resume(g *guest) *service {
	if g.haState == "started" {
		return m.change(g, "started")
	}
	return m.change(g, "request_stop")
}

func (m manager) result(s *service) (r lrmResult, ok bool) {
	for _, n := range m.w.nodes {
		if r, ok = m.lrms[n].results[s.uid]; ok {
			break
		}
	}
	return r, ok
}

func (m manager) nextState(g *guest, s *service) {
	r, reported := m.result(s)
	switch s.state {
	case "started":
		m.nextAfterStarted(g, s)
	case "stopped":
		s.node = g.node
		c := s.command
		s.command = nil
		switch {
		case c != nil && c.verb != "stop" && m.nodes[c.node] == "online":
			m.change(g, c.verb).target = c.node
		case g.haState == "disabled":
		case m.isOffline(s.node) && m.nodes[s.node] != "maintenance":
			m.change(g, "fence")
		case g.haState == "started":
			m.change(g, "request_start")
		}
	case "request_start":
		m.change(g, "started")
	case "request_stop":
		switch {
		case reported && r.exit == exitSuccess:
			m.change(g, "stopped")
		case reported:
			m.change(g, "error")
		case m.isOffline(s.node):
			m.change(g, "fence")
		}
	case "migrate", "relocate":
		switch target := s.target; {
		case reported && r.exit == exitSuccess:
			m.resume(g).node = target
		case reported && r.exit == exitWrongNode:
			m.change(g, "error")
		case reported:
			m.resume(g)
		case m.isOffline(s.node):
			m.change(g, "fence")
		}
	case "freeze":
		if m.lrms[s.node].mode == "active" {
			m.resume(g)
		}
	case "error":
		if g.haState == "disabled" {
			m.change(g, "stopped").failedNodes = nil
		}
	case "recovery":
		m.recoverService(g, s)
	}
}

func (m manager) nextAfterStarted(g *guest, s *service) {
	if m.nodes[s.node] != "online" {
		if m.isOffline(s.node) {
			m.change(g, "fence")
		}
		if m.nodes[s.node] != "maintenance" {
			return
		}
		s.home = s.node
	}
	c := s.command
	s.command = nil
	switch {
	case g.haState == "stopped" || g.haState == "disabled":
		m.change(g, "request_stop")
	case g.haState != "started":
	case c != nil && c.verb == "stop":
		m.change(g, "request_stop").timeout = max(c.timeout, time.Second)
		m.w.note("%s: requested HA state stopped", g.sid())
		g.haState = "stopped"
	case c != nil:
		if m.nodes[c.node] == "online" && c.node != s.node {
			m.change(g, c.verb).target = c.node
		}
	default:
		m.place(g, s)
	}
}

// place follows the result of a start, and moves a service whose node is not the right one.
func (m manager) place(g *guest, s *service) {
	r, reported := m.result(s)
	var tried []*node
	if reported && r.exit == exitSuccess {
		s.failedNodes = nil
		s.running = true
	} else if reported {
		s.running = false
		s.failedNodes = append(s.failedNodes, s.node)
		if len(s.failedNodes) > g.maxRelocate {
			m.change(g, "error")
			return
		}
		tried = s.failedNodes
	}
	to := m.selectNode(g, tried, tried == nil)
	if to == nil || to == s.node {
		if s.home == s.node && m.nodes[s.node] == "online" {
			s.home = nil
		}
		if reported {
			s.uid = m.newUID()
		}
		return
	}
	if to == s.home || s.node != s.home {
		s.home = nil
	}
	if g.container {
		m.change(g, "relocate").target = to
	} else {
		m.change(g, "migrate").target = to
	}
}

// selectNode is the scheduler "basic". It returns nil if no node is allowed.
func (m manager) selectNode(g *guest, except []*node, stay bool) (best *node) {
	s := m.services[g]
	allowed := func(n *node) bool {
		return m.nodes[n] == "online" && (g.only == nil || g.only == n) && !slices.Contains(except, n)
	}
	switch {
	case s.home != nil && allowed(s.home):
		return s.home
	case stay && allowed(s.node):
		return s.node
	}
	load := m.load()
	for _, n := range m.w.nodes {
		if allowed(n) && (best == nil || load[n] < load[best]) {
			best = n
		}
	}
	return best
}

// load counts the guests of each node. Proxmox VE 9.2 leaves out stopped services, and counts running guests without HA.
func (m manager) load() map[*node]int {
	load := map[*node]int{}
	for _, g := range m.w.guests {
		switch s := m.services[g]; {
		case s == nil && m.w.shape.version == version9:
			load[g.node] += bit(g.running)
		case s == nil:
		case m.w.shape.version == version9 && (s.state == "stopped" || s.state == "request_start"):
		default:
			load[s.node]++
			load[s.target]++
		}
	}
	return load
}

// fenceNodes takes the locks of lost nodes, and reports whether it has got one.
func (m manager) fenceNodes() (fenced bool) {
	for _, n := range m.w.nodes {
		if !m.fences(n) && m.nodes[n] != "fence" {
			continue
		}
		m.nodes[n] = "fence"
		if !m.w.takeLock(m.self, agentLock(n)) {
			continue
		}
		fenced = true
		m.nodes[n] = "unknown"
		for _, g := range m.w.guests {
			if s := m.services[g]; s != nil && s.node == n && s.state == "fence" {
				m.change(g, "recovery")
			}
		}
	}
	return fenced
}

func (m manager) recoverService(g *guest, s *service) {
	to := m.selectNode(g, nil, false)
	if to == nil {
		if g.haState == "disabled" {
			m.change(g, "stopped").failedNodes = nil
		}
		return
	}
	if g.node == s.node {
		m.w.note("%s is recovered from %s to %s", g.sid(), g.node.name, to.name)
		if g.node != to {
			m.w.guestKilled(g, killedByRecovery, byHA)
		}
		g.lock = ""
		g.node = to
	}
	m.resume(g).node = g.node
}
