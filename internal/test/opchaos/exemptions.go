package opchaos

import (
	"slices"
	"time"
)

// An exemption is a case in which a check does not apply.
type exemption struct {
	name    string
	checks  []string
	reason  string
	applies func(*world, violation) bool
}

func (w *world) exemption(v violation) *exemption {
	for _, e := range exemptions() {
		if slices.Contains(e.checks, v.check) && e.applies(w, v) {
			return &e
		}
	}
	return nil
}

// exemptions are all of them.
func exemptions() []exemption {
	return []exemption{
		{
			name: "its timeout is over", checks: []string{"killed"},
			reason: "The guest has had its whole shutdown timeout. It was too slow, or a fault has taken its storage.",
			applies: func(w *world, v violation) bool {
				g := v.guest
				had := w.now - g.askedAt
				return g.askedAt != 0 && had >= g.timeout()-5*time.Second && (g.stopTime >= had-2*peeringTime || w.cephFaults > 0)
			},
		},
		{
			name: "the time is over", checks: []string{"killed"},
			reason:  "The guest was asked, and the nodes need the rest of --within. Idle time of the shutdown has made no difference.",
			applies: func(w *world, v violation) bool { return w.guestTimeIsOver(v.guest) && v.code != afterIdleTime },
		},
		{
			name: "HA has its own timeout", checks: []string{"killed"},
			reason: "HA gives a container that it moves, and a guest whose node reboots, 60 s. No setting changes that.",
			applies: func(w *world, v violation) bool {
				return v.code == string(killedAtTimeout) && (v.by == byMigration || v.by == byHA && !w.wantsOff)
			},
		},
		{
			name: "the battery gave no time", checks: []string{"killed"},
			reason: "The battery was empty before the end of the shortest shutdown, counted from the power cut or from the boot.",
			applies: func(w *world, v violation) bool {
				since := max(w.ups.cutAt, w.ups.primary.bootedAt+w.ups.primary.bootTime)
				return v.code == string(killedByBattery) && w.now-since < 2*time.Minute+noticeTime
			},
		},
		{
			name: "nothing reads the UPS", checks: []string{"killed"},
			reason: "The node with the cable of the UPS was broken before the power failed.",
			applies: func(w *world, v violation) bool {
				return v.code == string(killedByBattery) && !w.wantsOff && !w.ups.primary.api
			},
		},
		{
			name: "a crash has ended the quorum", checks: []string{"killed"},
			reason: "The watchdog of HA resets a node without quorum. A node that had crashed was still down when the quorum was lost.",
			applies: func(w *world, v violation) bool {
				return v.code == string(killedByWatchdog) && w.lacksQuorumAfterCrash(v.guest.node)
			},
		},
		{
			name: "the order needs too long", checks: []string{"order"},
			reason: "In the last minute of their time, all guests shut down together. The earlier ones were asked already, " +
				"and idle time of the shutdown has made no difference.",
			applies: func(w *world, v violation) bool {
				return w.inLastCall() && v.code != afterIdleTime && v.code != inReverse
			},
		},
		{
			name: "the request has died", checks: []string{"starts while off is wanted"},
			reason:  "The command was killed in its first 3 s, before the nodes could continue it. HA works as before.",
			applies: func(w *world, v violation) bool { return w.requestLost && v.by == byHA },
		},
		{
			name: "the node has booted too late", checks: []string{"starts while off is wanted", "killed", "idle"},
			reason: "The nodes that run were still booting when the shutdown had to end. No node with the request could reach them.",
			applies: func(w *world, v violation) bool {
				last := min(w.wantedSince+time.Minute, w.offDeadline-w.offReserve)
				if w.offDeadline == 0 {
					last = w.wantedSince + time.Minute
				}
				reached := slices.ContainsFunc(w.nodes, func(n *node) bool { return n.api && !n.stopping && n.bootedAt+n.bootTime < last-10*time.Second })
				isNew := v.guest.startedAt > w.wantedSince
				switch v.check {
				case "killed":
					return w.wantsOff && !reached && isNew && v.code == string(killedByUPS)
				case "idle":
					return w.wantsOff && !reached && isNew
				}
				return w.wantsOff && !reached
			},
		},
		{
			name: "onboot", checks: []string{"stopped guest starts"},
			reason: "Proxmox VE starts a guest with onboot when its node boots. Quorate prevents that only if it has switched the node off. " +
				"If a shutdown interrupts such a boot, the start after it does the same.",
			applies: func(_ *world, v violation) bool {
				return v.by == byPVEGuests && v.guest.node.haltedBy != byQuorate || v.by == byQuorate && v.guest.dueAtBoot
			},
		},
		{
			name: "nothing switches the UPS", checks: []string{"off with mains on"},
			reason: "The node with the cable of the UPS was lost on battery or during a shutdown, and is still off. " +
				"No other node can switch the UPS, and no node runs that could use Wake-on-LAN.",
			applies: func(w *world, _ violation) bool {
				canWake := w.shape.wakeOnLAN && slices.ContainsFunc(w.nodes, func(n *node) bool { return n.api })
				return w.upsNodeLost && !w.ups.primary.api && !canWake
			},
		},
		{
			name: "it has just crashed", checks: []string{"exit 0"},
			reason: "The node of a guest has lost power less than 30 s before the end of the command, which cannot see that yet.",
			applies: func(w *world, v violation) bool {
				return !v.guest.ofQuorate && w.now-v.guest.stoppedAt < noticeTime
			},
		},
	}
}
