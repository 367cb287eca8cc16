package faults

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A guest is what the tracker remembers about a guest, on any node of the cluster.
type guest struct {
	Name string        `json:"name,omitempty"`
	Node string        `json:"node"`
	Ran  bool          `json:"ran,omitempty"` // it was running in its last known status
	HA   pve.HARequest `json:"ha,omitempty"`
	Off  outage        `json:"off,omitzero"`
	Own  intent        `json:"own,omitzero"` // set only for a guest of this node

	Stopped  time.Time `json:"stopped,omitzero"`   // when Ran became false
	LostWith string    `json:"lostWith,omitempty"` // see cluster.LastSeen
	NoAlert  bool      `json:"noAlert,omitempty"`  // it has the tag no-alert
}

// staysOn reports whether the guest is on a node and is not under HA. Nothing moves such a guest away, so that node knows its state even
// without quorum.
func (g guest) staysOn(node string) bool { return g.Node == node && g.HA == "" }

// failsOnNewNode reports whether the guest was taken over from a lost node, and has not run although a task has tried to start it.
func (g guest) failsOnNewNode(s cluster.State) bool {
	return g.Off.isWithLostNode() && g.Own.cause() == NodeLost && !s.IsOffline(g.Node)
}

func (g guest) hasOwnAlert(s cluster.State) bool {
	return g.Off.isOngoing() && g.Off.Cause.IsFault() || g.failsOnNewNode(s)
}

// An outage is a time in which a guest does not run, although nobody has stopped it.
type outage struct {
	Since time.Time `json:"since"`
	Until time.Time `json:"until,omitzero"`
	Cause Cause     `json:"cause"`
	// Name is the first name that the guest had in this outage. It is a label of the alert, which would end with a new name.
	Name string `json:"name,omitempty"`
	// Due is set before an outage begins, for a guest that was off on purpose and should run again. It is the time since which the guest
	// has been waiting for its start.
	Due time.Time `json:"due,omitzero"`
}

func (o outage) isOngoing() bool { return o.Cause != "" && o.Until.IsZero() }

func (o outage) isWithLostNode() bool { return o.isOngoing() && o.Cause == NodeLost }

// A Cause says why it is reported that a guest is off: why the guest should run, or how it has ended.
type Cause string

// The causes.
const (
	UnderHA      Cause = "ha"          // HA should keep it running
	StartsAtBoot Cause = "onboot"      // it has the option "Start at boot"
	Killed       Cause = "oom_kill"    // the kernel has killed it for lack of memory
	Interrupted  Cause = "interrupted" // it ran when this node failed, and has not started since the boot
	NodeLost     Cause = "node_lost"   // it ran on another node when that node failed
	Ended        Cause = "ended"       // it has crashed, or was shut down from inside
)

const (
	// statusSettleTime is how long Proxmox VE can show the old status of a guest after a task, or after the return of its node.
	statusSettleTime = 45 * time.Second
	// guestStartTimeout is how long HA or a boot may take to start a guest, including the time until Proxmox VE shows it as running.
	guestStartTimeout = 75 * time.Second
	// lockDelay is how long after its stop by a task a guest can first be seen with the lock of that task, with a scrape each minute.
	lockDelay = 75 * time.Second
	// agentTimeout is the age of its last status at which Proxmox VE calls an HA agent dead.
	agentTimeout = 30 * time.Second
	// endedOutageRetention is how long an outage stays in the TrackerResult after its end, so that each Prometheus scrapes that end.
	endedOutageRetention = 10 * time.Minute
)

// observeGuests updates what the tracker remembers about each guest from a reading: its node, its intent, its outage and whether it runs.
func (t *Tracker) observeGuests(r Reading) {
	before := t.memory.Guests
	all, listed := t.listGuests(r)
	t.noteBackups(r)
	services := r.managedServices()
	clear(t.excuses)

	for id, g := range all {
		service := services[id.String()]
		if r.HA != nil {
			g.HA = service.Requested
			if r.State.Guests == nil {
				g.Node = cmp.Or(service.Node, g.Node)
			}
		}

		g.LostWith = t.lostWith(g, before[id])

		shown := listed[id]
		if r.lacksTasksOf(g) && shown.IsOff() { // only the tasks tell a stop from a crash, so keep the last status until they are read
			shown.Status = pve.StatusUnknown
		}

		status := t.statusOf(g, shown, r.State)
		switch {
		case !r.State.Watches(g.Node):
			g.Own = intent{}
		case r.ownOf(g.Node) != nil:
			g.Own = t.intentOf(id, g.Node, status, r)
			if status != running && t.wasShutDownUnseen(g, r) {
				g.Ran = false
			}
		case g.Node != before[id].Node && r.State.Remote:
			g.Own = t.intentBefore(id, g.Node, r)
		}
		wasDisabled := before[id].HA != "" && before[id].HA != pve.HARequestStarted
		if wasDisabled && g.HA == pve.HARequestStarted && g.Own.Wish == wishStop {
			// The guest was enabled in HA again. Such a request creates no start task on this node, so the intent would miss it.
			g.Own.Wish = wishRun
		}

		cause, whyAllowed := t.causeOf(id, g, status, r)
		g.Off = t.outageOf(id, g, before[id], cause, status, service, r)
		switch {
		case status == running, shown.IsOn() && status == unknown, g.hasOwnAlert(r.State):
		case cause == "":
			t.excuses[id] = whyAllowed
		default:
			t.excuses[id] = r.whyNotDown(g, cause, status, service)
		}

		g.Ran = t.hasRun(g, shown)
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
	t.noteRemoteBoots(r)

	if !maps.Equal(all, before) {
		t.changes++
	}
	t.memory.Guests = all
}

// lostWith returns the new value of guest.LostWith. before is the record of the guest from the last reading.
func (t *Tracker) lostWith(g, before guest) string {
	_, wasOnAbsentNode := t.memory.Absent[before.Node]
	if wasOnAbsentNode && g.Node != before.Node {
		return before.Node
	}
	if _, isStillAbsent := t.memory.Absent[before.LostWith]; isStillAbsent {
		return before.LostWith
	}
	return ""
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

	// A reboot restarts the exporter, so only its first reading can show a new boot. If the boot time changes later, only the clock was
	// set, and it is still the same boot.
	isSameBoot := !t.ownReadAt.IsZero()
	if isSameBoot && t.memory.JoinedBoot.Equal(t.memory.Boot) {
		t.memory.JoinedBoot = own.Boot
	}
	t.memory.Boot = own.Boot
	t.changes++
}

// listGuests returns the remembered record of each guest that exists now, with its current node and name. The result listed has the guests
// as Proxmox VE shows them, except that a left-over lock on this node is removed. If the list of guests was not read, all remembered guests
// are kept, and the status of those of this node comes from their processes.
func (t *Tracker) listGuests(r Reading) (all map[pve.GuestID]guest, listed map[pve.GuestID]pve.Guest) {
	all = make(map[pve.GuestID]guest, len(t.memory.Guests))
	listed = make(map[pve.GuestID]pve.Guest, len(r.State.Guests))
	if r.State.Guests == nil {
		maps.Copy(all, t.memory.Guests)
	}

	for _, shown := range r.State.Guests {
		if r.ownOf(shown.Node).hasNoReasonFor(shown.Lock) {
			shown.Lock = ""
		}
		listed[shown.ID()] = shown
		if shown.Template {
			continue
		}
		g := t.memory.Guests[shown.ID()]
		g.Name = cmp.Or(shown.Name, g.Name)
		g.Node = shown.Node
		g.NoAlert = cluster.HasNoAlertTag(shown)
		all[shown.ID()] = g
	}

	if r.Own == nil {
		return all, listed
	}
	for id := range r.Own.Guests {
		if _, is := listed[id]; is {
			continue
		}

		g := t.memory.Guests[id]
		g.Node = r.State.SourceNode
		all[id] = g
		if shown, known := r.Own.shownByProcess(id, g); known && r.State.Guests == nil {
			listed[id] = shown
		}
	}
	return all, listed
}

// A status is the current state of a guest. It is unknown if what Proxmox VE shows can be outdated.
type status int

const (
	unknown status = iota
	running
	stopped
	locked // the guest is off and has a lock, or runs only for its backup
)

// statusOf returns the current status of a guest. g is its remembered record, and shown is what Proxmox VE shows of it.
func (t *Tracker) statusOf(g guest, shown pve.Guest, s cluster.State) status {
	since, online := t.onlineSince[g.Node]
	// Just after the return of a node, "running" can still be the status from before its loss. So trust it only after the node has settled,
	// or if the guest was not running before: the status has then changed, and must be new.
	hasSettled := online && s.At.Sub(since) >= statusSettleTime
	isRunningCurrent := !g.Ran || hasSettled

	switch {
	case !online && !g.staysOn(s.SourceNode):
		return unknown
	case shown.IsOff() && g.Name == "" && !g.Ran: // it can be a template: without pvestatd, Proxmox VE shows neither that nor the name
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

// noteBackups records which guests have the lock of a backup. A guest stays in the record for a while after its lock is gone, because
// Proxmox VE updates the status later than the lock.
func (t *Tracker) noteBackups(r Reading) {
	now := r.State.At
	maps.DeleteFunc(t.backupAt, func(_ pve.GuestID, at time.Time) bool { return now.Sub(at) > 2*statusSettleTime })
	for _, g := range r.State.Guests {
		if g.Lock.IsOfBackup() {
			t.backupAt[g.ID()] = now
		}
	}
}

// runsForBackup reports whether a guest was off before its backup, and so may only seem to run. To back up a stopped VM, Proxmox VE starts
// it in paused mode.
func (t *Tracker) runsForBackup(g guest, shown pve.Guest) bool {
	_, inBackup := t.backupAt[shown.ID()]
	return inBackup && !g.Ran
}

// hasRun returns the new value of guest.Ran. A backup does not change it: in the mode "stop" it stops a running guest only for a short
// time, and it starts a stopped VM only in paused mode.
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

// causeOf returns the Cause to report if the guest is off, or else why it is allowed to be off. Each node can decide that for an HA
// guest, and for a guest that was lost with its node. For other guests, only their own node can.
func (t *Tracker) causeOf(id pve.GuestID, g guest, s status, r Reading) (Cause, Reason) {
	switch {
	case r.hasLeft(id, g):
		return "", reasonLeftNode
	case r.isDisarmed() && g.Own.Wish == wishStop: // while HA is disarmed, a task can stop an HA guest on purpose
		return "", reasonStoppedDisarmed
	case g.HA == pve.HARequestStarted:
		return UnderHA, ""
	case g.HA != "":
		return "", reasonNotRequested
	case g.Node != r.State.SourceNode && t.isLostWithNode(g, r.State.At) && !r.knowsEndOf(g, s):
		return NodeLost, ""
	case g.Own.cause() != "":
		return g.Own.cause(), ""
	}
	return "", r.whyMayBeOff(id, g)
}

func (r Reading) isDisarmed() bool { return r.HA != nil && r.HA.Arming == pve.HADisarmed }

// mayBeStopped reports whether an HA guest can be off on purpose: HA has stopped or frozen it, or HA is disarmed and a task can have
// stopped it.
func (r Reading) mayBeStopped(g guest, service pve.HAService) bool {
	if r.isDisarmed() && g.HA != "" {
		return g.Own.Wish != wishRun
	}
	if service.State != pve.HAServiceFreeze {
		return service.State == pve.HAServiceStopped
	}
	// HA freezes the guests of a node for its reboot.
	return !slices.ContainsFunc(r.HA.LRMs, func(l pve.HALRM) bool { return l.Node == g.Node && r.isRebootOver(g, l) })
}

// isRebootOver reports whether the node of a frozen guest is back from a reboot. Usually its HA agent is active again then. Otherwise, only
// the node itself can tell, from the time of its boot.
func (r Reading) isRebootOver(g guest, agent pve.HALRM) bool {
	own := r.ownOf(agent.Node)
	switch {
	case agent.Mode == pve.LRMModeActive:
		return true
	case own == nil || own.Boot.IsZero() || agent.Updated.IsZero():
		return false
	case agent.Updated.Before(own.Boot): // the agent has not started
		return true
	}

	// An agent that exits with an error, for example without watchdog-mux, leaves the same status as before a reboot. But before a reboot,
	// the guest has run.
	hasExited := r.State.At.Sub(agent.Updated) > agentTimeout
	hasRunInThisBoot := g.Ran || latest(g.Own.Since, g.Own.EndedAt).After(own.Boot)
	return hasExited && !hasRunInThisBoot
}

// outageOf returns the outage of a guest after a reading. g is the guest's updated record, before its record from the last reading, cause
// the result of causeOf, and s its current status.
func (t *Tracker) outageOf(id pve.GuestID, g, before guest, cause Cause, s status, service pve.HAService, r Reading) outage {
	now := r.State.At
	isMissing := cause != "" && s == stopped && !r.mayBeStopped(g, service)
	hasEnded := g.Ran || g.Own.EndedBy != "" || cause == StartsAtBoot && r.wasStartedLongAgo(g)
	hasFailed := r.evidenceOf(id, g, service) == StartFailed

	o := g.Off
	o.Due = time.Time{}
	due := cmp.Or(g.Off.Due, now)
	isOver := s == running || cause == "" || t.wasStoppedForLock(id, before, s, service, now)
	isOverdue := hasEnded || hasFailed || now.Sub(due) >= guestStartTimeout && !(cause == StartsAtBoot && r.awaitsStartAll(g))

	switch {
	case o.isOngoing() && isOver:
		// The outage ends.
		o.Until = now
	case o.isOngoing():
		// The outage continues. If the lost node was at first only cut off, the guest kept running there. So move the start of the outage
		// to the time at which the node stopped answering.
		o.Cause = cause
		if d := t.memory.Absent[g.Node]; cause == NodeLost && d.Fate == cluster.Alive && o.Since.Equal(d.At) {
			o.Since = cmp.Or(t.memory.Silent[g.Node], d.At)
		}
	case cause == Interrupted && !g.Own.hasStartAfterEnd(), cause == NodeLost, isMissing && isOverdue:
		// An outage begins.
		o = outage{Since: cmp.Or(t.lossTimeOf(before), g.Own.EndedAt, due), Cause: cause}
	case isMissing && r.State.HasQuorum():
		// The guest still has time to start. That time runs only with quorum, because no guest can start without it.
		o.Due = due
	case now.Sub(o.Until) > endedOutageRetention:
		// The last outage has been over for long enough to forget it.
		o = outage{}
	}

	if o.isOngoing() {
		o.Name = cmp.Or(o.Name, g.Name)
	}
	return o
}

// wasStoppedForLock reports whether a guest has got a lock just after it was seen off. The migration of a container and a rollback stop
// the guest before they lock it. A backup locks first, so its lock explains no earlier stop. Nor does the lock with which HA
// relocates a guest that cannot start.
func (t *Tracker) wasStoppedForLock(id pve.GuestID, before guest, s status, service pve.HAService, now time.Time) bool {
	hasJustRun := now.Sub(before.Stopped) < lockDelay
	if !hasJustRun || service.FailedNodes > 0 {
		return false
	}

	switch before.Off.Cause {
	case UnderHA, StartsAtBoot, Ended:
		isInBackup := t.backupAt[id].Equal(now)
		return s == locked && !isInBackup && now.Sub(before.Off.Since) < lockDelay
	}
	return false
}

// isLostWithNode reports whether a guest went down with its node, and has not run since. After the node is back, the result stays true
// until the guest runs, but at most for guestEndRetention after the loss.
func (t *Tracker) isLostWithNode(g guest, now time.Time) bool {
	if g.Ran && t.memory.Absent[g.Node].How == cluster.Failed {
		return true
	}
	return g.Off.isWithLostNode() && now.Sub(g.Off.Since) < guestEndRetention
}

// lossTimeOf returns when a running guest was lost with its node. It returns zero if the guest was not lost, or if the time is unknown.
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
