package pvesim

import "time"

// watchdogDeviceTimeout is the time from the last update by watchdog-mux to the reset.
const watchdogDeviceTimeout = 10 * time.Second

// killLRM ends the LRM with SIGKILL. If it had opened the watchdog, watchdog-mux stops its updates at once.
func (n *node) killLRM() {
	if n.own().ha.lrm[n.name].hasLock() {
		n.c.later(watchdogDeviceTimeout, func() { n.goDown(true) })
	}

	n.halt("pve-ha-lrm")
}

// freezeServices is what `systemctl stop pve-ha-lrm` waits for: the manager freezes the services of the node, and the LRM closes
// its watchdog. The guests continue to run.
func (n *node) freezeServices() {
	h := &n.own().ha
	l := h.lrm[n.name]
	if !n.quorate || !l.hasLock() || !n.runsHAGuests() {
		return
	}

	l.mode, l.state = "restart", "wait_for_agent_lock"
	for _, sid := range sortedKeys(h.services) {
		if s := h.services[sid]; s.node == n.name && s.canFreeze() {
			n.c.change(s, "freeze")
		}
	}
}

// canFreeze reports whether the manager freezes the service when its LRM has the mode "restart".
func (s *service) canFreeze() bool {
	return s.state == "started" || s.state == "stopped" || s.state == "request_stop"
}

// releaseManagerLock is the last action of a master that is stopped. Another CRM can then take over at once.
func (n *node) releaseManagerLock() {
	if h := &n.own().ha; n.quorate && h.master == n.name {
		h.released = true
	}
}

// canManage reports whether the CRM of the node can be the master.
func (n *node) canManage() bool { return n.running() && n.quorate && !n.halted["pve-ha-crm"] }
