package pvesim

import "time"

// guestShutdownTime is how long the LRM needs to stop its guests. It includes a round of the HA manager, which may have to freeze them.
const guestShutdownTime = 12 * time.Second

// stopAll begins the shutdown of a node, as pve-guests.service does: the task stopall shuts down each guest that HA does not manage.
func (n *node) stopAll() {
	all := n.startTask("stopall", "", "root@pam", 0, func(*task) {})
	n.shutDownGuests(n.isWithoutHA)
	n.c.endTask(all, "")
}

// isWithoutHA reports whether a guest is no HA resource, or one with the state ignored (service_is_ha_managed in PVE::HA::Config).
func (n *node) isWithoutHA(g *guestConf) bool {
	r := n.view().find(haResources, g.sid())
	return r == nil || r.set["state"] == "ignored"
}

// shutDownGuests shuts down some of the guests that run on a node, each with a task. A real process ends with its machine.
func (n *node) shutDownGuests(selects func(*guestConf) bool) {
	for _, g := range n.view().sortedGuests() {
		if !n.c.runsOn(g, n) || !selects(g) {
			continue
		}

		n.c.endTask(n.startTask(g.taskPrefix()+"shutdown", g.vmid, "root@pam", 0, func(*task) {}), "")
		if !n.c.running[g.vmid].real {
			delete(n.c.running, g.vmid)
		}
	}
}

func everyGuest(*guestConf) bool { return true }

// followShutdownPolicy powers off or reboots a node on which HA guests run, as shutdown_request in LRM.pm does. It reports false for any other node.
func (n *node) followShutdownPolicy(reboot bool) bool {
	c := n.c
	if n.leaving != "" {
		return true
	}
	if !n.quorate || n.halted["pve-ha-lrm"] || c.live.ha.disarm != "" || !c.live.ha.lrm[n.name].hasLock() || !n.runsHAGuests() {
		return false
	}
	policy := properties(n.own().options["ha"], "")["shutdown_policy"]
	if c.live.ha.lrm[n.name].mode == "maintenance" { // the LRM ignores the policy, and waits until it has no active service
		policy = "migrate"
	}
	switch policy {
	case "migrate":
		n.leaving = "maintenance"
	case "freeze":
		n.leaving = "restart"
	case "failover":
		n.leaving = "shutdown"
	default: // conditional
		n.leaving = choose(reboot, "restart", "shutdown")
	}
	c.later(guestShutdownTime, func() { n.stopLRM(reboot) })
	return true
}

// runsHAGuests reports whether the LRM has a service to stop or to move.
func (n *node) runsHAGuests() bool {
	for _, s := range n.c.live.ha.services {
		if s.node == n.name && (s.state == "started" || s.state == "migrate" || s.state == "relocate") {
			return true
		}
	}
	return false
}

// stopLRM waits without a time limit until the services have moved or are frozen. Then the LRM releases its lock, and the node goes off.
func (n *node) stopLRM(reboot bool) {
	if !n.up || n.leaving == "" {
		return
	}
	if n.leaving != "shutdown" && n.runsHAGuests() {
		n.c.later(time.Second, func() { n.stopLRM(reboot) })
		return
	}
	n.shutDownGuests(everyGuest)
	n.halt("pve-ha-lrm")
	n.c.live.ha.lrm[n.name].state = "wait_for_agent_lock"
	n.released = true
	n.c.later(5*time.Second, func() { n.endShutdown(reboot) })
}

// stopIdleLRM ends an LRM that has no service to stop. Its last status has the mode of the shutdown.
func (n *node) stopIdleLRM(mode string) {
	l := n.c.live.ha.lrm[n.name]
	if l == nil || l.mode != "active" || !n.quorate || n.halted["pve-ha-lrm"] || n.runsHAGuests() {
		return
	}
	l.mode = mode
	n.halt("pve-ha-lrm")
}
