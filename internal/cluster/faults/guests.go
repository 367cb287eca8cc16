package faults

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A guest is what is known about a guest of any node.
type guest struct {
	Name string        `json:"name,omitempty"`
	Node string        `json:"node"`
	Ran  bool          `json:"ran,omitempty"` // in its last status
	HA   pve.HARequest `json:"ha,omitempty"`
	Off  outage        `json:"off,omitzero"`
	Own  intent        `json:"own,omitzero"` // only of a guest of this node

	Stopped time.Time `json:"stopped,omitzero"` // when Ran became false
}

// staysOn reports whether a guest is on a node, and HA does not move it. That node knows its state also without quorum.
func (g guest) staysOn(node string) bool { return g.Node == node && g.HA == "" }

// An outage is a time in which a guest does not run, although nobody has stopped it.
type outage struct {
	Since time.Time `json:"since"`
	Until time.Time `json:"until,omitzero"`
	Cause Cause     `json:"cause"`
	Due   time.Time `json:"due,omitzero"` // since when a guest that was off on purpose has waited for its start
}

func (o outage) isOngoing() bool { return o.Cause != "" && o.Until.IsZero() }

// A Cause says why a guest that is off counts.
type Cause string

// The causes.
const (
	UnderHA      Cause = "ha"          // HA should keep it running
	StartsAtBoot Cause = "onboot"      // it has the option "Start at boot"
	Killed       Cause = "oom_kill"    // the kernel has killed it
	Interrupted  Cause = "interrupted" // it ran when its node failed
	NodeLost     Cause = "node_lost"   // the same, as another node has seen it
	Ended        Cause = "ended"       // it has crashed, or was shut down from inside
)

const (
	// statusSettleTime is the time for which Proxmox VE can show an old status after a task, or after the return of a node.
	statusSettleTime = 45 * time.Second
	// guestStartTimeout is the time in which HA or a boot starts a guest, and Proxmox VE shows that.
	guestStartTimeout = 75 * time.Second
	// endedOutageRetention is the time for which an outage that is over stays among the facts, so that each Prometheus reads its end.
	endedOutageRetention = 10 * time.Minute
)

// observeGuests updates all guests.
func (t *Tracker) observeGuests(r Reading) {
	before := t.memory.Guests
	all, listed := t.listGuests(r)
	t.noteBackups(r)
	services := r.managedServices()

	for id, g := range all {
		service := services[id.String()]
		if r.HA != nil {
			g.HA = service.Requested
			if r.State.Guests == nil {
				g.Node = cmp.Or(service.Node, g.Node)
			}
		}

		status := t.statusOf(g, listed[id], r.State)
		if g.Node != r.State.Reader {
			g.Own = intent{}
		} else if r.Own != nil {
			g.Own = t.intentOf(id, status, r)
		}
		wasDisabled := before[id].HA != "" && before[id].HA != pve.HARequestStarted
		if wasDisabled && g.HA == pve.HARequestStarted && g.Own.Wish == wishStop { // a request to HA is not a task of this node
			g.Own.Wish = wishRun
		}

		g.Off = t.outageOf(g, before[id], status, service, r)
		g.Ran = t.hasRun(g, listed[id])
		if g.Ran {
			g.Stopped = time.Time{}
		} else if before[id].Ran {
			g.Stopped = r.State.At
		}
		all[id] = g
	}

	if r.Own != nil {
		t.noteBoot(r.Own)
		t.ownReadAt = r.State.At
	}

	if !maps.Equal(all, before) {
		t.changes++
	}
	t.memory.Guests = all
}

// managedServices returns the HA resources that HA does not ignore, by SID. It returns nil if the state of HA was not read.
func (r Reading) managedServices() map[string]pve.HAService {
	if r.HA == nil {
		return nil
	}

	services := make(map[string]pve.HAService, len(r.HA.Services))
	for _, v := range r.HA.Services {
		if v.Requested != pve.HARequestIgnored {
			services[v.SID] = v
		}
	}
	return services
}

// noteBoot records the boot time of this node if it has changed.
func (t *Tracker) noteBoot(own *OwnGuests) {
	if !t.bootDiffers(own) {
		return
	}

	// A reboot restarts the exporter. So if the boot time changes after the first reading, the clock was set, and the boot is the same.
	isSameBoot := !t.ownReadAt.IsZero()
	if isSameBoot && t.memory.JoinedBoot.Equal(t.memory.Boot) {
		t.memory.JoinedBoot = own.Boot
	}
	t.memory.Boot = own.Boot
	t.changes++
}

// listGuests returns the guests that exist now with their nodes and names, and what Proxmox VE shows of them.
func (t *Tracker) listGuests(r Reading) (all map[pve.GuestID]guest, listed map[pve.GuestID]pve.Guest) {
	all = make(map[pve.GuestID]guest, len(t.memory.Guests))
	listed = make(map[pve.GuestID]pve.Guest, len(r.State.Guests))
	if r.State.Guests == nil {
		maps.Copy(all, t.memory.Guests)
	}

	for _, shown := range r.State.Guests {
		if shown.Node == r.State.Reader && r.Own.hasNoReasonFor(shown.Lock) {
			shown.Lock = ""
		}
		listed[shown.ID()] = shown
		if shown.Template {
			continue
		}
		g := t.memory.Guests[shown.ID()]
		g.Name = cmp.Or(shown.Name, g.Name)
		g.Node = shown.Node
		all[shown.ID()] = g
	}

	if r.Own == nil {
		return all, listed
	}
	for id := range r.Own.Guests {
		if _, is := listed[id]; !is {
			g := t.memory.Guests[id]
			g.Node = r.State.Reader
			all[id] = g
		}
	}
	return all, listed
}

// A status is the state of a guest, as far as it is current.
type status int

const (
	unknown status = iota
	running
	stopped
	locked // it does not run, or only for its backup
)

func (t *Tracker) statusOf(g guest, shown pve.Guest, s cluster.State) status {
	since, online := t.onlineSince[g.Node]
	// Just after the return of a node, "running" can be its status from before the loss. A status that has changed is never that old.
	hasSettled := online && s.At.Sub(since) >= statusSettleTime
	isRunningCurrent := !g.Ran || hasSettled

	switch {
	case !online && !g.staysOn(s.Reader):
		return unknown
	case shown.IsOff() && !shown.Lock.IsSet():
		return stopped
	case shown.IsOff(), t.runsForBackup(g, shown):
		return locked
	case shown.Activity() == pve.Unlisted, shown.Activity().WaitsForMigration():
		return unknown
	case shown.IsOn() && isRunningCurrent:
		return running
	}
	return unknown
}

func (t *Tracker) noteBackups(r Reading) {
	now := r.State.At
	maps.DeleteFunc(t.backupAt, func(_ pve.GuestID, at time.Time) bool { return now.Sub(at) > 2*statusSettleTime })
	for _, g := range r.State.Guests {
		if g.Lock.IsOfBackup() {
			t.backupAt[g.ID()] = now
		}
	}
}

// runsForBackup reports whether a guest may only seem to run. A backup starts a stopped VM in paused mode.
func (t *Tracker) runsForBackup(g guest, shown pve.Guest) bool {
	_, inBackup := t.backupAt[shown.ID()]
	return inBackup && !g.Ran
}

// hasRun reports whether a guest runs in its last status. A backup does not change that: in mode stop, it starts the guest again.
func (t *Tracker) hasRun(g guest, shown pve.Guest) bool {
	_, known := t.memory.Guests[shown.ID()]
	switch {
	case shown.IsOn():
		return !known || !t.runsForBackup(g, shown)
	case shown.IsOff() && !shown.Lock.IsOfBackup():
		return false
	}
	return g.Ran
}

// causeOf returns why a guest counts if it is off, or "". Each node knows that of an HA guest. Only its own node knows that of another one.
func (t *Tracker) causeOf(g guest, r Reading) Cause {
	switch {
	case r.isDisarmed() && g.Own.Wish == wishStop: // then people stop HA guests with tasks
		return ""
	case g.HA == pve.HARequestStarted:
		return UnderHA
	case g.HA != "":
		return ""
	case g.Node != r.State.Reader && t.isLostWithNode(g, r.State.At):
		return NodeLost
	}
	return g.Own.cause()
}

func (r Reading) isDisarmed() bool { return r.HA != nil && r.HA.Arming == pve.HADisarmed }

// mayBeStopped reports whether HA can have stopped a guest on purpose, or has let a task do that.
func (r Reading) mayBeStopped(g guest, service pve.HAService) bool {
	if r.isDisarmed() && g.HA != "" {
		return g.Own.Wish != wishRun
	}
	if service.State != pve.HAServiceFreeze {
		return service.State == pve.HAServiceStopped
	}
	// HA freezes its guests for a reboot of their node. That is over when its agent is active again.
	return !slices.ContainsFunc(r.HA.LRMs, func(l pve.HALRM) bool { return l.Node == g.Node && l.Mode == pve.LRMModeActive })
}

// outageOf returns the outage of a guest after a reading.
func (t *Tracker) outageOf(g, before guest, s status, service pve.HAService, r Reading) outage {
	now := r.State.At
	cause := t.causeOf(g, r)
	isMissing := cause != "" && s == stopped && !r.mayBeStopped(g, service)
	hasEnded := before.Ran || g.Own.EndedBy != ""

	o := g.Off
	o.Due = time.Time{}
	due := cmp.Or(g.Off.Due, now)
	isOver := s == running || cause == ""
	isOverdue := hasEnded || now.Sub(due) >= guestStartTimeout

	switch {
	case o.isOngoing() && isOver:
		// The outage ends.
		o.Until = now
	case o.isOngoing():
		// The outage continues. If the lost node was only cut off at first, the guest ran until the node stopped answering.
		o.Cause = cause
		if d := t.memory.Absent[g.Node]; cause == NodeLost && d.Fate == cluster.Alive && o.Since.Equal(d.At) {
			o.Since = cmp.Or(t.memory.Silent[g.Node], d.At)
		}
	case cause == Interrupted, cause == NodeLost, isMissing && isOverdue:
		// An outage begins.
		o = outage{Since: cmp.Or(t.lossTimeOf(before), g.Own.EndedAt, due), Cause: cause}
	case isMissing && r.State.HasQuorum():
		// The guest still has time to start. That time runs only with quorum, because no guest can start without it.
		o.Due = due
	case now.Sub(o.Until) > endedOutageRetention:
		// The last outage has been over for long enough to forget it.
		o = outage{}
	}
	return o
}

// isLostWithNode reports whether a guest has not run since the failure of its node, which can be back.
func (t *Tracker) isLostWithNode(g guest, now time.Time) bool {
	if g.Ran && t.memory.Absent[g.Node].How == cluster.Failed {
		return true
	}
	return g.Off.isOngoing() && g.Off.Cause == NodeLost && now.Sub(g.Off.Since) < guestEndRetention
}

// lossTimeOf returns when a running guest was lost with its node. It is zero if it was not, or if that is unknown.
func (t *Tracker) lossTimeOf(g guest) time.Time {
	if !g.Ran {
		return time.Time{}
	}
	return t.memory.Absent[g.Node].At
}

func (t *Tracker) runningOn(node string) (guests int) {
	for _, g := range t.memory.Guests {
		if g.Node == node && g.Ran {
			guests++
		}
	}
	return guests
}
