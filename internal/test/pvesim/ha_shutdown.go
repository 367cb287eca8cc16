package pvesim

import (
	"maps"
	"time"
)

// guestShutdownTime is how long the LRM needs to stop its guests. It includes a round of the HA manager, which may have to freeze them.
const guestShutdownTime = 12 * time.Second

// followShutdownPolicy powers off a node on which HA guests run, as shutdown_request in LRM.pm does. It reports false for any other node.
func (n *node) followShutdownPolicy() bool {
	c := n.c
	if n.leaving != "" {
		return true
	}
	if !n.quorate || n.halted["pve-ha-lrm"] || c.live.ha.disarm != "" || !c.live.ha.lrm[n.name].hasLock() || !n.runsHAGuests() {
		return false
	}
	switch properties(n.own().options["ha"], "")["shutdown_policy"] {
	case "migrate":
		n.leaving = "maintenance"
	case "freeze":
		n.leaving = "restart"
	default: // failover, and conditional without a reboot
		n.leaving = "shutdown"
	}
	c.later(guestShutdownTime, n.stopLRM)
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
func (n *node) stopLRM() {
	if !n.up || n.leaving == "" {
		return
	}
	if n.leaving != "shutdown" && n.runsHAGuests() {
		n.c.later(time.Second, n.stopLRM)
		return
	}
	maps.DeleteFunc(n.c.running, func(_ int, p *process) bool { return p.node == n && !p.real })
	n.halt("pve-ha-lrm")
	n.c.live.ha.lrm[n.name].state = "wait_for_agent_lock"
	n.released = true
	n.c.later(5*time.Second, func() { n.endShutdown(false) })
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
