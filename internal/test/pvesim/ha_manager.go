package pvesim

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// tickCRM is a round of the HA manager on the master, every ten seconds.
func (c *Cluster) tickCRM() {
	if c.since(c.opt.Start)%c.paced(crmPeriod) != 0 {
		return
	}
	master := c.electMaster()
	if master == nil {
		return
	}
	h := &c.live.ha
	h.timestamp, h.renewed, h.released = c.unix(), c.now, false
	c.updateNodeStatus(master)
	c.runCommands()
	c.syncServices()
	for moved, round := true, 0; moved && round < 8; round++ { // until nothing moves, so recovery follows fencing at once
		moved = c.fenceNodes(master)
		for _, sid := range sortedKeys(h.services) {
			moved = c.manageService(h.services[sid]) || moved
		}
	}
	if h.disarm == "disarming" && !slices.ContainsFunc(c.members(), func(n *node) bool {
		l := h.lrm[n.name]
		return h.nodes[n.name] == "online" && l != nil && (l.mode != "disarm" || l.state != "wait_for_agent_lock")
	}) {
		h.disarm = "disarmed" // every LRM that is online has let go of its watchdog
	}
}

// paced is how long a time of the HA manager lasts with Options.HAPace.
func (c *Cluster) paced(d time.Duration) time.Duration {
	return max(d/time.Duration(max(c.opt.HAPace, 1)), time.Second)
}

// electMaster returns the node whose CRM manages. A new one has to wait until the lock of a dead master has run out.
func (c *Cluster) electMaster() *node {
	h := &c.live.ha
	if now := c.nodeByName(h.master); now != nil && now.canManage() && !h.released {
		if c.since(h.renewed) >= c.paced(cfsLockLifetime) { // it has lost its lock in an outage, and begins as a new master
			c.restartFenceDelays()
		}
		return now
	}
	n := first(c.nodes, func(n *node) bool { return n.inCluster() && n.canManage() })
	locked := h.master != "" && !h.released
	if n == nil || h.master == "" && !c.wantsHA || locked && c.since(latest(h.renewed, n.viewSince)) < c.paced(cfsLockLifetime) {
		return nil
	}
	h.master = n.name
	c.restartFenceDelays()
	return n
}

// restartFenceDelays gives every node the full delay again. NodeStatus.pm keeps these times only in the memory of the master.
func (c *Cluster) restartFenceDelays() {
	for _, n := range c.members() {
		n.lastOnline = c.now
	}
}

func latest(a, b time.Time) time.Time { return choose(a.After(b), a, b) }

func (c *Cluster) updateNodeStatus(master *node) {
	h := &c.live.ha
	for _, n := range c.members() {
		state := h.nodes[n.name]
		switch {
		case master.members[n.id]:
			n.lastOnline = c.now
			if state != "fence" { // it stays until its lock was taken
				l := h.lrm[n.name]
				h.nodes[n.name] = choose(l != nil && l.mode == "maintenance", "maintenance", "online")
			}
		case state == "maintenance" && h.lrm[n.name] != nil && h.lrm[n.name].mode == "maintenance":
			// The manager follows the last mode that the LRM has written, also if the node is lost.
		case state != "fence":
			h.nodes[n.name] = "unknown"
		}
	}
}

// fenceNodes confirms fencing by taking the lock of the dead node's LRM. pmxcfs gives it out 120 s after the membership changed.
func (c *Cluster) fenceNodes(master *node) (moved bool) {
	h := &c.live.ha
	for _, n := range c.members() {
		if h.nodes[n.name] != "fence" || !n.released && c.since(latest(n.agentRenewed, master.viewSince)) < c.paced(cfsLockLifetime) {
			continue
		}
		h.nodes[n.name] = "unknown" // also if it is back, so its services are recovered on other nodes
		for _, s := range h.services {
			if s.state == "fence" && s.node == n.name {
				moved = c.change(s, "recovery")
			}
		}
	}
	return moved
}

func (c *Cluster) runCommands() {
	h := &c.live.ha
	for _, cmd := range h.commands {
		s := h.services[cmd.sid]
		switch cmd.verb {
		case "migrate":
			if s != nil && (s.state == "started" || s.state == "stopped") && h.nodes[cmd.node] == "online" &&
				c.haBlockers(cmd.sid, cmd.node) == nil { // else it is ignored
				c.moveService(s, cmd.node)
			}
		case "stop": // the timeout is lost if the resource was already asked to stop
			if r := c.live.find(haResources, cmd.sid); s != nil && s.state == "started" && r != nil && wantsRunning(r) {
				r.set["state"] = "stopped"
				c.change(s, "request_stop")
				s.stopsAtOnce = true
			}
		case "enable", "disable":
			h.maintenance[cmd.node] = cmd.verb == "enable"
		case "disarm":
			if h.disarm == "" {
				h.disarm, h.disarmMode = "disarming", cmd.sid
			}
		case "arm":
			if h.disarmMode == "ignore" { // guests may have moved
				for sid, s := range h.services {
					s.node = c.live.guestBySID(sid).node.name
				}
			}
			h.disarm, h.disarmMode = "", ""
		}
	}
	h.commands = nil
}

// moveService sends a service to another node. A container cannot migrate while it runs: it is relocated.
func (c *Cluster) moveService(s *service, to string) bool {
	if to == "" || to == s.node {
		return false
	}
	c.change(s, choose(strings.HasPrefix(s.sid, "ct:"), "relocate", "migrate"))
	s.target = to
	return true
}

// syncServices takes up new resources and drops those that are gone or ignored.
func (c *Cluster) syncServices() {
	services := c.live.ha.services
	if c.live.ha.disarm != "" {
		return
	}
	for _, r := range c.live.objects[haResources] {
		if g := c.live.guestBySID(r.id); services[r.id] == nil && g != nil {
			services[r.id] = &service{sid: r.id, node: g.node.name}
			c.change(services[r.id], startState(r))
		}
	}
	for sid := range services {
		if r := c.live.find(haResources, sid); r == nil || r.set["state"] == "ignored" {
			delete(services, sid)
		}
	}
}

func wantsRunning(r *object) bool { return r.set["state"] == "started" || r.set["state"] == "enabled" }

func startState(r *object) string { return choose(wantsRunning(r), "started", "request_stop") }

// change enters a state. A new uid tells the LRM that there is work.
func (c *Cluster) change(s *service, state string) bool {
	s.state, s.uid, s.running, s.target = state, c.newUUID(), false, ""
	s.stopsAtOnce = false
	return true
}

// manageService moves one service a step. It returns whether something changed.
func (c *Cluster) manageService(s *service) bool {
	h := &c.live.ha
	if h.disarm != "" {
		s.running = false
		return h.disarmMode == "freeze" && s.state != "freeze" && c.change(s, "freeze")
	}
	if !slices.Contains([]string{"freeze", "error", "fence", "recovery"}, s.state) && c.condemnNode(s) {
		return true
	}
	if n := c.nodeByName(s.node); n != nil && n.leaving == "restart" && s.canFreeze() {
		return c.change(s, "freeze")
	}
	r := c.resource(s.sid)
	result, reported := lrmResult{}, false // of the LRM of the service's node
	if l := h.lrm[s.node]; l != nil {
		result, reported = l.results[s.uid]
	}
	switch s.state {
	case "error":
		if r.set["state"] == "disabled" {
			s.failedNodes = nil
			return c.change(s, "stopped")
		}
	case "recovery":
		to := c.selectNode(s, r, nil) // the lost node too, once it is back
		if to == "" {
			return false // tried again in every round
		}
		g := c.live.guestBySID(s.sid)
		if g.conf["lock"] == "migrate" { // fence_recovery_cleanup in Manager.pm
			g.change("lock", "")
		}
		g.move(c.nodeByName(to))
		s.node = to
		return c.change(s, startState(r))
	case "freeze":
		if l := h.lrm[s.node]; l != nil && l.mode == "restart" {
			return false
		}
		return c.change(s, startState(r))
	case "stopped":
		return wantsRunning(r) && c.change(s, "started")
	case "request_stop":
		return reported && result.exit == 0 && c.change(s, "stopped")
	case "migrate", "relocate":
		if !reported {
			return false
		}
		if result.exit == 0 {
			s.node = s.target
		} else {
			s.maintenanceNode = ""
		}
		return c.change(s, startState(r))
	case "started":
		return c.manageStarted(s, r, reported, result.exit != 0)
	}
	return false
}

// condemnNode decides to fence the node of a service when it has been away for fenceDelay.
func (c *Cluster) condemnNode(s *service) bool {
	nodes, n := c.live.ha.nodes, c.nodeByName(s.node)
	switch state := nodes[s.node]; {
	case s.state == "stopped" && (state == "maintenance" || c.resource(s.sid).set["state"] == "disabled"):
		return false
	case (state == "unknown" || state == "maintenance") && c.since(n.lastOnline) >= c.paced(fenceDelay), state == "fence":
		nodes[s.node] = "fence"
		return c.change(s, "fence")
	}
	return false
}

func (c *Cluster) manageStarted(s *service, r *object, reported, failed bool) bool {
	state, home := c.live.ha.nodes[s.node], s.maintenanceNode
	switch {
	case !wantsRunning(r):
		return c.change(s, "request_stop")
	case state == "maintenance":
		if home == "" {
			home = s.node
		}
		moves := c.moveService(s, c.selectNode(s, r, []string{s.node}))
		if moves {
			s.maintenanceNode = home
		}
		return moves
	case state != "online":
		return false
	case reported && failed: // another node is tried until max_relocate is used up
		if !slices.Contains(s.failedNodes, s.node) {
			s.failedNodes = append(s.failedNodes, s.node)
		}
		return len(s.failedNodes) <= r.num("max_relocate", 1) && c.moveService(s, c.selectNode(s, r, s.failedNodes)) || c.change(s, "error")
	}
	confirmed := reported && !s.running
	if confirmed {
		s.running, s.failedNodes = true, nil
	}
	return s.running && c.moveBack(s, r) || confirmed
}

// moveBack returns a service after maintenance, or to a node of higher priority.
func (c *Cluster) moveBack(s *service, r *object) bool {
	home := s.maintenanceNode
	if home == "" {
		return r.set["failback"] != "0" && c.moveService(s, c.selectNode(s, r, nil))
	}
	if home != s.node && c.live.ha.nodes[home] != "online" {
		return false
	}
	s.maintenanceNode = ""
	return c.moveService(s, home)
}

// selectNode returns where a service should run: among the allowed nodes of the highest priority the present one, else the
// one with the lowest haLoad. It returns "" if there is none.
func (c *Cluster) selectNode(s *service, r *object, except []string) string {
	return c.selectNodeAfter(nil, s, r, except)
}

// selectNodeAfter is selectNode after some further services have arrived on the nodes.
func (c *Cluster) selectNodeAfter(arrived map[string]int, s *service, r *object, except []string) (best string) {
	h, fewest := &c.live.ha, 0
	online := slices.DeleteFunc(sortedKeys(h.nodes), func(name string) bool { return h.nodes[name] != "online" || slices.Contains(except, name) })
	allowed := c.followNodeAffinity(r, online)
	allowed = c.followResourceAffinity(r, allowed)
	if slices.Contains(allowed, s.node) {
		return s.node
	}
	for _, name := range allowed {
		if count := c.haLoad(name) + arrived[name]; best == "" || count < fewest {
			best, fewest = name, count
		}
	}
	return best
}

// haLoad is the load of a node for the basic scheduler. Proxmox VE 9.2 also counts the running guests without HA.
func (c *Cluster) haLoad(name string) (count int) {
	services := c.live.ha.services
	for _, s := range services {
		uses := s.state != "stopped" || c.opt.Version == V84
		count += bit(uses && (s.node == name || s.target == name))
	}
	if c.opt.Version == V84 {
		return count
	}
	for _, g := range c.live.guests {
		count += bit(services[g.sid()] == nil && g.node.name == name && c.runsOn(g, g.node))
	}
	return count
}

// followNodeAffinity keeps the nodes of the highest priority that are online. Without one, a rule that is not strict allows all.
func (c *Cluster) followNodeAffinity(r *object, online []string) []string {
	rule := c.live.find(haGroups, r.set["group"])
	for _, o := range c.live.objects[haRules] {
		if o.kind == "node-affinity" && !o.on("disable") && slices.Contains(o.list("resources"), r.id) {
			rule = o
		}
	}
	if rule == nil {
		return online
	}
	wanted, best := priorities(rule), -1
	if rule.set["affinity"] == "negative" { // it names the nodes to avoid
		avoided := wanted
		wanted = map[string]int{}
		for _, name := range online {
			if _, named := avoided[name]; !named {
				wanted[name] = 0
			}
		}
	}
	for _, name := range online {
		if priority, named := wanted[name]; named {
			best = max(best, priority)
		}
	}
	if best < 0 && !rule.on("strict") && !rule.on("restricted") {
		return online
	}
	return slices.DeleteFunc(online, func(name string) bool { priority, named := wanted[name]; return !named || priority != best })
}

// followResourceAffinity removes the nodes of services that this one has to stay away from. A service that has to be with
// others keeps only their nodes, once they have one.
func (c *Cluster) followResourceAffinity(r *object, online []string) []string {
	for _, rule := range c.live.objects[haRules] {
		if rule.kind != "resource-affinity" || rule.on("disable") || !slices.Contains(rule.list("resources"), r.id) {
			continue
		}
		held := func(name string) bool {
			return slices.ContainsFunc(rule.list("resources"), func(sid string) bool {
				s := c.live.ha.services[sid]
				return s != nil && sid != r.id && (s.node == name || s.target == name)
			})
		}
		together := rule.set["affinity"] == "positive"
		if !together || slices.ContainsFunc(online, held) {
			online = slices.DeleteFunc(online, func(name string) bool { return held(name) != together })
		}
	}
	return online
}

// tickLRM is the local HA manager of a node: it stamps its status every five seconds and looks at its services every ten.
// Without quorum it can write nothing.
func (c *Cluster) tickLRM(n *node) {
	period := c.paced(crmPeriod)
	round := c.since(c.opt.Start) % period
	work := round == 3*time.Second%period
	if !n.running() || n.halted["pve-ha-lrm"] || !n.quorate || !n.inCluster() || !work && round != 8*time.Second%period {
		return
	}
	h := &c.live.ha
	l := h.lrm[n.name]
	if l == nil {
		l = &lrmStatus{results: map[string]lrmResult{}}
		h.lrm[n.name] = l
	}
	if n.booted.After(time.Unix(l.timestamp, 0)) { // a new process holds no lock
		l.state, l.busy, l.restarts = "wait_for_agent_lock", map[string]bool{}, map[string]int{}
	}
	l.timestamp = c.unix()
	l.mode = choose(h.maintenance[n.name], "maintenance", "active")
	if n.leaving != "" {
		l.mode = n.leaving
	}
	if h.disarm != "" {
		l.mode = "disarm"
	}
	c.updateAgentLock(n, l)
	if !l.hasLock() {
		return
	}
	if n.agentRenewed = c.now; work && (n.leaving == "" || n.leaving == "maintenance") {
		c.serveHA(n, l)
	}
}

// updateAgentLock: an LRM holds its lock while it has services, and for some idle rounds after. On a node that is being fenced,
// it does not take the lock.
func (c *Cluster) updateAgentLock(n *node, l *lrmStatus) {
	l.empty++
	for _, s := range c.live.ha.services {
		if s.node == n.name && s.state == "fence" {
			l.state = "wait_for_agent_lock"
			return
		}
		if s.node == n.name && s.state != "freeze" && s.state != "stopped" {
			l.empty = 0
		}
	}
	switch {
	case l.mode == "disarm", l.empty > lrmIdleRounds:
		l.state = "wait_for_agent_lock"
	case l.mode == "maintenance":
		l.state = "maintenance"
	case l.empty == 0, l.state == "maintenance":
		l.state = "active"
	}
}

// hasLock reports whether the LRM holds its lock. Then the watchdog of its node is armed.
func (l *lrmStatus) hasLock() bool {
	return l != nil && (l.state == "active" || l.state == "maintenance")
}

// serveHA does what the manager wants for the services of a node.
func (c *Cluster) serveHA(n *node, l *lrmStatus) {
	services := c.live.ha.services
	present := map[string]bool{}
	for _, sid := range sortedKeys(services) {
		s, g := services[sid], c.live.guestBySID(sid)
		if s.node != n.name {
			continue
		}
		present[s.uid] = true
		_, done := l.results[s.uid]
		// LRM.pm repeats only the command stopped, which this simulator leaves out. Only a master gives a started service a new
		// uid, in each of its rounds. An LRM that has started since the last of these rounds has forgotten its results.
		lastRound := c.live.ha.renewed
		renewed := s.state == "started" && (c.since(lastRound) <= c.paced(crmPeriod) || n.booted.After(lastRound))
		if g == nil || l.busy[s.uid] || done && !renewed {
			continue
		}
		uid, state := s.uid, s.state
		report := func(status string) {
			delete(l.busy, uid)
			l.results[uid] = lrmResult{sid, state, bit(status != "OK")}
		}
		switch {
		case state == "started":
			c.keepRunning(n, l, s, g)
		case state == "migrate" && g.conf["lock"] == "migrate": // by a migration that has died with the node
			if len(s.failedNodes) > 0 { // Manager.pm counts each failed start, also on the same node, so the attempts end
				s.failedNodes = append(s.failedNodes, n.name)
			}
			report("VM is locked (migrate)")
		case state == "migrate" || state == "relocate":
			l.busy[uid] = true
			c.migrate(n, c.nodeByName(s.target), g, rootUser, report)
		case state == "request_stop" && c.runsOn(g, n):
			l.busy[uid] = true
			verb, lasts := c.stopTaskOf(s, g)
			n.startTask(g.taskPrefix()+verb, g.vmid, rootUser, lasts, func(*task) {
				delete(c.running, g.vmid)
				report("OK")
			})
		case state == "request_stop" || state == "error":
			report("OK")
		}
	}
	maps.DeleteFunc(l.results, func(uid string, _ lrmResult) bool { return !present[uid] })
}

// stopTaskOf returns the task with which an LRM stops a service, and its duration. A guest that does not react is stopped after a minute.
func (c *Cluster) stopTaskOf(s *service, g *guestConf) (verb string, lasts time.Duration) {
	switch {
	case s.stopsAtOnce:
		return "stop", 2 * time.Second
	case c.deaf[g.vmid]:
		return "shutdown", time.Minute + 2*time.Second
	}
	return "shutdown", 2 * time.Second
}

// keepRunning starts a service that does not run. It tries max_restart times more, once in a round, and then gives up.
func (c *Cluster) keepRunning(n *node, l *lrmStatus, s *service, g *guestConf) {
	uid, sid := s.uid, s.sid
	if c.runsOn(g, n) {
		l.results[uid] = lrmResult{sid, "started", 0}
		delete(l.restarts, uid)
		return
	}
	if l.results[uid].exit != 0 {
		return
	}
	delete(l.results, uid)
	t := n.startTask(g.taskPrefix()+"start", g.vmid, rootUser, time.Second, func(*task) { c.startGuest(g, n) })
	t.ended = func() {
		l.restarts[uid] += bit(t.failed())
		if r := c.live.find(haResources, sid); !t.failed() || r != nil && l.restarts[uid] > r.num("max_restart", 1) {
			l.results[uid] = lrmResult{sid, "started", bit(t.failed())}
		}
	}
}
