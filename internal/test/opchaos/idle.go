package opchaos

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// An idleCause is the state of the cluster while a guest waits that could be asked to shut down.
type idleCause string

const (
	idleWithoutCause idleCause = "no cause"
	idleForHA        idleCause = "HA is being disarmed"
	idleForLock      idleCause = "an earlier run has the cluster lock"
	idleForMigration idleCause = "a migration runs"
	idleForHalt      idleCause = "a node is going off"
	idleForGuestLock idleCause = "a cancelled backup has left its lock"
	idleForCFS       idleCause = "pmxcfs has restarted"
	idleForService   idleCause = "API or SSH of a node fails"
	idleForCrash     idleCause = "a node or a process has crashed"
)

// idleTime is the time that one shutdown has not used.
type idleTime struct {
	total   time.Duration
	waits   map[idleWait]time.Duration
	tooLong bool // one of the waits is above idleLimit
}

type idleWait struct {
	guest *guest
	cause idleCause
}

// afterIdleTime is the code of a violation that is the result of idle time.
const afterIdleTime = "after idle time"

// idleLimit is how long a guest may wait for one cause. A shutdown needs that time to read the cluster and to save its state.
const idleLimit = 10 * time.Second

// stopByForceTime is what Proxmox VE may need to stop a guest that does not react.
const stopByForceTime = 15 * time.Second

// lastCall is the last part of --within, in which the order no longer applies.
func lastCall(within, reserve time.Duration) time.Duration {
	return reserve + stopByForceTime + min(time.Minute, max(within-reserve-stopByForceTime, 0)*2/3)
}

func (w *world) inLastCall() bool { return w.offDeadline != 0 && w.offDeadline-w.now <= w.offLastCall }

// guestTimeIsOver reports whether a guest was asked, and the nodes need the rest of --within.
func (w *world) guestTimeIsOver(g *guest) bool {
	limitApplies := w.wantsOff || w.now-w.wantedSince <= noticeTime // a shutdown needs time to notice --undo
	return limitApplies && g.askedAt != 0 && w.offDeadline != 0 && w.offDeadline-w.now <= w.offReserve+stopByForceTime
}

// watchIdleTime counts the seconds of a shutdown with a time limit in which a guest waits although it could be asked.
func (w *world) watchIdleTime() {
	if !w.wantsOff || w.offDeadline == 0 || w.interrupted {
		return
	}
	if w.requestLost && len(w.running()) == 0 { // nothing can act until the next command
		return
	}
	idle := false
	for _, g := range w.guests {
		if !g.running || g.askedAt != 0 || w.mustWait(g) {
			continue
		}
		idle = true
		cause := w.idleCause(g)
		wait := idleWait{g, cause}
		w.idle.waits[wait] += time.Second
		if w.idle.waits[wait] > idleLimit {
			w.idle.tooLong = true
			text := fmt.Sprintf("%s could be asked to shut down for more than %s; %s", g.sid(), idleLimit, w.timeLeft())
			w.violate(violation{check: "idle", code: string(cause), guest: g, text: text})
		}
		if cause != idleWithoutCause && w.idle.waits[wait] > knownIdleLimit {
			text := fmt.Sprintf("%s could be asked to shut down for more than %s; %s", g.sid(), knownIdleLimit, w.timeLeft())
			w.violate(violation{check: "idle", code: string(cause) + ", longer than known", guest: g, text: text})
		}
	}
	if idle {
		w.idle.total += time.Second
	}
}

// lacksIdleTime reports whether a guest that still runs would be off by now, if the shutdown had not been idle.
func (w *world) lacksIdleTime(g *guest) bool {
	needs := g.stopTime
	if g.askedAt != 0 {
		needs -= w.now - g.askedAt
	}
	return w.wantsOff && w.idle.tooLong && w.storageWorks(g) && needs <= w.idle.total
}

// idleTimeBreaksOrder reports whether the idle time would have been enough for all guests that shut down before g.
func (w *world) idleTimeBreaksOrder(g *guest) bool {
	return !slices.ContainsFunc(w.guests, func(o *guest) bool { return o.running && o.place() > g.place() && !w.lacksIdleTime(o) })
}

// mustWait reports whether a shutdown cannot ask a guest now, or has a reason from the manual not to.
func (w *world) mustWait(g *guest) bool {
	n := g.node
	switch {
	case !n.api || n.stopping || !n.pmxcfs:
		return true
	case n.sshDown && n.apiFault != apiWorks:
		return true
	case g.ha && w.haLetsGo():
		return true
	case w.inLastCall():
		return false
	}
	return w.laterGuestRuns(g) || w.tasksHaveTime()
}

// laterGuestRuns reports whether a guest that shuts down before g still has time for that.
func (w *world) laterGuestRuns(g *guest) bool {
	return slices.ContainsFunc(w.guests, func(o *guest) bool {
		overdue := o.askedAt != 0 && w.now-o.askedAt > o.timeout()+stopByForceTime
		return o.running && o.place() > g.place() && !overdue
	})
}

// tasksHaveTime reports whether a backup or migration runs, and the time is enough for the timeouts of all groups after it.
func (w *world) tasksHaveTime() bool {
	groups := map[int]time.Duration{}
	for _, g := range w.guests {
		if g.running {
			groups[g.place()] = max(groups[g.place()], g.timeout())
		}
	}
	left := w.offDeadline - w.offReserve - w.now
	for _, timeout := range groups {
		left -= timeout
	}
	return left > 0 && w.taskRuns("vzdump", "qmigrate", "vzmigrate")
}

func (w *world) taskRuns(kinds ...string) bool {
	return slices.ContainsFunc(w.tasks, func(t *task) bool { return t.worker.runs() && slices.Contains(kinds, t.kind) })
}

// haLetsGo reports whether HA was told to leave the guests alone, and has not done so yet.
func (w *world) haLetsGo() bool {
	if slices.ContainsFunc(w.ha.commands, func(c crmCommand) bool { return c.verb == "disarm" }) {
		return true
	}
	if w.ha.disarm == "disarming" {
		return slices.ContainsFunc(w.nodes, func(n *node) bool { return n.member && w.ha.lrms[n].state != lrmWaits })
	}
	return w.ha.disarm == "" && slices.ContainsFunc(w.guests, func(g *guest) bool { return g.haState == "ignored" && w.ha.services[g] != nil })
}

// idleCause names the fault that delays a shutdown. A fault that is over counts only for noticeTime.
func (w *world) idleCause(g *guest) idleCause {
	switch {
	case g.lock == "backup" && g.lockRemains:
		return idleForGuestLock
	case w.now-w.crashedAt <= noticeTime:
		return idleForCrash
	case w.now-w.restartedAt <= noticeTime:
		return idleForCFS
	case slices.ContainsFunc(w.nodes, func(n *node) bool { return n.powered && (n.apiFault != apiWorks || n.sshDown) }):
		return idleForService
	case slices.ContainsFunc(w.nodes, func(n *node) bool { return n.stopping }):
		return idleForHalt
	case w.taskRuns("qmigrate", "vzmigrate"):
		return idleForMigration
	case w.clusterLockIsStale():
		return idleForLock
	case w.haLetsGo():
		return idleForHA
	}
	return idleWithoutCause
}

// clusterLockIsStale reports whether the lock of Quorate is from before the shutdown, and was not renewed since.
func (w *world) clusterLockIsStale() bool {
	for dir, lock := range w.cfs.locks {
		if strings.Contains(dir, "quorate") && lock.renewed <= w.wantedSince && w.now-w.wantedSince <= noticeTime {
			return true
		}
	}
	return false
}
