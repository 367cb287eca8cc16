package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A LastSeen is what was known about a guest before its node stopped reporting. Proxmox VE forgets the name and the status of the guest
// five minutes later.
type LastSeen struct {
	VMID int    `json:"vmid"`
	Name string `json:"name"`
	Ran  bool   `json:"ran"`
	// Stopped is when the exporter saw it stop. It is zero if the guest runs, or if that is unknown.
	Stopped time.Time `json:"-"`
	// LostWith is set if another node has taken the guest over from a lost node. It names the lost node, and is cleared when that node is
	// back.
	LostWith string `json:"-"`
}

// notSeenRunning is the status of a guest on an offline node if no exporter remembers it as running. The guest may have been running
// anyway, because no exporter saw its status at the time of the loss.
const notSeenRunning = pve.StatusForgotten

// withLostGuests returns a copy of the state, completed with what the exporters and the pager remember of the guests. It restores their
// names. If a guest of an offline node was not seen running, its status becomes "stopped" if it is known to have been off, and otherwise
// notSeenRunning.
func (s State) withLostGuests() State {
	seen := map[int]LastSeen{}
	for _, g := range s.LastSeen {
		seen[g.VMID] = g
	}

	ranAtLoss := map[int]bool{}    // according to the pager
	witnessed := map[string]bool{} // nodes whose departure an exporter has seen, so that ranAtLoss has all their running guests
	if s.Pager != nil {
		for _, g := range slices.Concat(s.Pager.Ran, s.Pager.Lost) {
			seen[g.VMID] = g
			ranAtLoss[g.VMID] = true
		}
		for _, a := range s.Pager.Absences {
			witnessed[a.Node] = a.How != ""
		}
	}

	s.Guests = slices.Clone(s.Guests)
	for i := range s.Guests {
		g := &s.Guests[i]
		last, known := seen[g.VMID]
		g.Name = cmp.Or(g.Name, last.Name)
		if g.Activity() != pve.Unreported || !s.isOffline(g.Node) {
			continue
		}

		wasOff := known && !last.Ran
		if witnessed[g.Node] {
			wasOff = !ranAtLoss[g.VMID]
		}
		switch {
		case !witnessed[g.Node] && !last.Ran && s.missedLossOf(g.Node): // the guest can have started after it was last seen
			g.Status = notSeenRunning
		case wasOff:
			g.Status = pve.StatusStopped
		case !known && s.Pager != nil:
			g.Status = notSeenRunning
		}
	}
	return s
}

// missedLossOf reports whether a node is absent, and the exporter of Reader did not see it leave. The entries of LastSeen for that node can
// then be from long before the loss.
func (s State) missedLossOf(node string) bool {
	return slices.ContainsFunc(s.Absences, func(a Absence) bool { return a.Node == node && a.Since.IsZero() })
}

// guestIndex returns the index of a guest in Guests, which must be ordered by VMID.
func (s State) guestIndex(vmid int) (int, bool) {
	return slices.BinarySearchFunc(s.Guests, vmid, func(g pve.Guest, vmid int) int { return g.VMID - vmid })
}

// guestByID returns the guest with an ID such as vm:100.
func (s State) guestByID(id string) (pve.Guest, bool) {
	parsed, ok := pve.ParseGuestID(id)
	if !ok || parsed.Kind == "" { // a bare number is not accepted, because it can be the name of a node
		return pve.Guest{}, false
	}
	return s.Guest(parsed.VMID)
}

// NamedGuest returns an HA resource as people see it: vm:100 (mail). It is only the ID if the guest is not known.
func (s State) NamedGuest(sid string) string {
	g, _ := s.guestByID(sid)
	return Guest{ID: sid, Name: g.Name}.String()
}

// NamedTask returns the type and the object of a task as people see them: qmstart vm:100 (mail).
func (s State) NamedTask(taskType, object string) string {
	if id, ok := pve.ParseGuestID(object); ok && pve.TaskType(taskType).IsAboutGuest() {
		if g, exists := s.Guest(id.VMID); exists {
			object = g.String()
		}
	}
	return strings.TrimSpace(taskType + " " + object)
}

// guestProblems returns the problems of guests without HA that were lost with their node or have crashed, and those of migrations.
func (s State) guestProblems() (all []Problem) {
	for _, n := range s.Nodes {
		if !n.Online && s.HA != nil && !s.lacksMajority() {
			all = slices.Concat(all, s.lostGuestProblems(n.Name), s.shutDownGuestProblems(n.Name), s.unseenGuestProblems(n.Name))
			all = append(all, s.unstartedGuestProblems(n)...)
		}
	}

	all = append(all, s.migrationProblems()...)
	if s.Unread[PartStopped] != nil {
		all = append(all, s.unread(PartStopped)...)
	}

	for _, g := range s.crashedGuests() {
		p := Problem{Code: GuestDown, Severity: Critical, Subject: g.SID(), Guests: []Guest{guestOf(g)}, otherAlerts: []Code{GuestStillDown}}
		p.Text = g.String() + " does not run"
		if s.hasRunSinceBoot(g) { // otherwise the shutdown of its node may have stopped it
			p.Text = g.String() + " does not run, although no task has stopped it"
		}
		p.Next = "it stays off until you start it"
		if g.Lock.IsSet() {
			p.Next = fmt.Sprintf("it has the lock %q, although no task runs; %s", g.Lock, g.LockAdvice())
		}
		// Report no crash until the start after `quorate shutdown` is complete. The guest's last start task is then from before the boot,
		// and does not show that it crashed.
		if s.Shutdown.IsZero() {
			all = append(all, p)
		}
	}
	return all
}

// hasRunSinceBoot reports whether a crashed guest is known to have run since the last boot of its node.
func (s State) hasRunSinceBoot(g pve.Guest) bool {
	n, _ := s.Node(g.Node)
	boot := s.At.Add(-n.uptime())
	if s.lastStarts[g.VMID].After(boot) {
		return true
	}

	// No task has started the guest since the boot. If it never ran, the tracker has had it as missing since about the boot. So a clearly
	// later time shows that it ran in between.
	end, _ := find(s.Missing, func(end GuestEnd) bool { return end.VMID == g.VMID })
	return end.At.After(boot.Add(guestStartupPeriod))
}

// taskListDelay is how long after the stop of a guest its stop task can take to end and to appear in the task lists.
const taskListDelay = 30 * time.Second

// crashedGuests returns Crashed, plus the crashed guests that only the tracker of faults knows. Crashed lacks these because their last task
// was a stop, although they have run since.
func (s State) crashedGuests() []pve.Guest {
	all := slices.Clone(s.Crashed)
	listed := map[int]bool{}
	for _, g := range all {
		listed[g.VMID] = true
	}

	for _, end := range s.Missing {
		g, _ := s.Guest(end.VMID)
		if !listed[g.VMID] && s.IsOff(g) && s.At.Sub(end.At) > taskListDelay {
			listed[g.VMID] = true
			all = append(all, g)
		}
	}

	return all
}

// lostGuestProblems returns one problem for the guests without HA on an offline node. It omits those that were, or may have been, off
// before the loss.
func (s State) lostGuestProblems(node string) []Problem {
	p := Problem{Code: NodeDown, Severity: Critical, Subject: node, Cause: nodeDown(node), otherAlerts: []Code{GuestDown, GuestStillDown}}
	for _, g := range s.Guests {
		if g.Node == node && g.Status != notSeenRunning && !g.Template && !g.IsOff() && !s.UnderHA(g) {
			p.Guests = append(p.Guests, guestOf(g))
		}
	}

	n := len(p.Guests)
	switch {
	case n == 0:
		return nil
	case s.lifeOf(node) == Alive:
		p.Severity = Warning
		p.Text = human.Count(n, "guest") + " without HA may still run, but cannot be managed"
		if len(s.HAGuests(node)) > 0 && !s.isDisarmed() {
			p.Next = "the reset of " + node + " stops " + human.Plural(n, "it", "them") + " too"
		}
	case s.hasOnlyOldSignsOfLife(node):
		p.Text = human.Count(n, "guest") + " without HA " + inUnknownState(n)
	default:
		p.Text = human.Count(n, "guest") + " without HA" + s.offPhrase(n, node)
		p.Next = s.restartHint(n, node)
	}
	return []Problem{p}
}

// restartHint says when the guests without HA of an offline node will start again. guests is their number.
func (s State) restartHint(guests int, node string) string {
	if !s.Shutdown.IsZero() {
		return "the guests that ran before `quorate shutdown` start when " + node + " is back"
	}
	return "nothing starts " + human.Plural(guests, "it", "them") + " before " + node + ` is back, and then only with "Start at boot"`
}

// unseenGuestProblems returns one problem for the guests without HA on an offline node that no exporter saw running. They may have been
// stopped on purpose before the loss.
func (s State) unseenGuestProblems(node string) []Problem {
	p := Problem{Code: NodeDown, Severity: Warning, Subject: node, Cause: nodeDown(node)}
	for _, g := range s.Guests {
		if g.Node == node && g.Status == notSeenRunning && !g.Template && !s.UnderHA(g) {
			p.Guests = append(p.Guests, guestOf(g))
		}
	}
	if p.Guests == nil {
		return nil
	}
	p.Text = human.Count(len(p.Guests), "guest") + " without HA may have been off before the loss"
	return []Problem{p}
}

func inUnknownState(guests int) string {
	return human.Plural(guests, "is", "are") + " in an unknown state"
}

// offPhrase returns the end of a sentence about the guests of a lost node, such as " are off". It says "probably off" unless the node is
// known to be dead or to have been reset.
func (s State) offPhrase(guests int, node string) string {
	if s.hasOnlyOldSignsOfLife(node) {
		return " " + inUnknownState(guests)
	}
	if life := s.lifeOf(node); life == Dead || life == Reset {
		return human.Plural(guests, " is", " are") + " off"
	}
	return human.Plural(guests, " is", " are") + " probably off"
}

// A GuestEnd is the time at which a guest stopped without a task: it crashed, or was shut down from inside. For a guest without the option
// "Start at boot", that can be on purpose.
type GuestEnd struct {
	VMID int       `json:"vmid"`
	At   time.Time `json:"at"`
}

// endedGuests returns when each guest in s.Ended or in the pager's Ended has stopped, by VMID. It omits guests that run again or have the
// tag no-alert, and guests that stopped so recently that their stop task may not be listed yet.
func (s State) endedGuests() map[int]time.Time {
	all := s.Ended
	if s.Pager != nil {
		all = slices.Concat(all, s.Pager.Ended)
	}
	ends := map[int]time.Time{}
	for _, end := range all {
		if g, _ := s.Guest(end.VMID); g.IsOff() && !hasNoAlertTag(g) && s.At.Sub(end.At) > taskListDelay {
			ends[end.VMID] = end.At
		}
	}
	return ends
}

// endRisks returns a risk for each guest that has stopped without a task, and does not start at boot. These are not problems, because the
// stop can be on purpose.
func (s State) endRisks() (all []Problem) {
	ends := s.endedGuests()
	for _, g := range s.Guests {
		if at, ended := ends[g.VMID]; ended {
			text := g.String() + " has crashed, or was shut down from inside"
			all = append(all, Problem{
				Code:     GuestEnded,
				Severity: Warning,
				Subject:  g.SID(),
				Since:    at,
				OnlySeen: true,
				Text:     text,
				Guests:   []Guest{guestOf(g)},
			})
		}
	}
	return all
}

func hasNoAlertTag(g pve.Guest) bool { return slices.Contains(strings.Split(g.Tags, ";"), "no-alert") }

// A GuestCondition is the state of a guest for people.
type GuestCondition struct {
	pve.Guest
	Condition
}

// A Condition is the state of one thing in a few words.
type Condition struct {
	Severity Severity // "" if the state is neither good nor bad
	Text     string
}

// GuestConditions returns the state of each guest that is not a template. It takes the problems of the Verdict, so that the two agree.
func (s State) GuestConditions(problems []Problem) []GuestCondition {
	s = s.withLostGuests()
	affected := map[string]Problem{}
	for _, p := range problems {
		for _, g := range p.Guests {
			if p.Severity == Critical || affected[g.ID].Code == "" {
				affected[g.ID] = p
			}
		}
	}

	critical := s.criticalStorages()
	ends := s.endedGuests()
	all := make([]GuestCondition, 0, len(s.Guests))
	for _, g := range s.Guests {
		if g.Template {
			continue
		}

		var p Problem
		if len(affected) > 0 {
			p = affected[g.SID()]
		}
		c := s.guestCondition(g, p)

		// A guest that runs can still hang on its storage, or on the network of Ceph.
		if disks, hasDiskFault := s.diskCondition(g, critical); hasDiskFault && c.Severity == OK {
			c = disks
		}
		if c.Severity == OK {
			c = cmp.Or(s.cutOffCondition(g, problems), c)
		}
		if _, ended := ends[g.VMID]; ended && c.Severity == "" {
			c = Condition{Warning, "crashed or shut down from inside"}
		}
		all = append(all, GuestCondition{Guest: g, Condition: c})
	}
	return all
}

// guestCondition returns the state of a guest. p is the problem that affects the guest, or zero.
func (s State) guestCondition(g pve.Guest, p Problem) Condition {
	vm, halted := find(s.Halted, func(vm HaltedVM) bool { return vm.id().VMID == g.VMID })

	switch {
	case vm.Status == NoAnswer:
		return Condition{cmp.Or(p.Severity, Unknown), "does not answer"}
	case p.Code == VMStoppedByError:
		return Condition{Critical, "stopped by an error"}
	case p.Code == VMPausedAfterMigration:
		return Condition{Critical, "paused"}
	case !s.HasQuorum():
		return Condition{Unknown, "unknown"}
	case p.Code == HAServiceError, slices.Contains(p.otherAlerts, HAServiceError):
		return Condition{Critical, "HA error"}
	case s.isOffline(g.Node) && g.IsOff() && p.Code == "":
		return Condition{Text: "stopped"}
	case s.isOffline(g.Node):
		return Condition{Critical, "node is offline"}
	case g.IsOff() || p.Code == GuestDown || p.Code == GuestStillDown:
		return Condition{p.Severity, "stopped"}
	case g.Activity() == pve.Unreported, g.Activity() == pve.Unlisted:
		return Condition{Unknown, "unknown"}
	case halted:
		return Condition{Text: string(vm.Status)}
	case g.Activity() != pve.Running:
		return Condition{Text: string(g.Status)}
	}
	return Condition{OK, "running"}
}

// NodeCondition returns the state of a node.
func (s State) NodeCondition(n Node) Condition {
	switch {
	case !s.HasQuorum() && !n.Online:
		return Condition{Critical, "not reached"}
	case !s.HasQuorum():
		return Condition{Unknown, "no quorum"}
	case s.lacksClusterService(n):
		return Condition{Critical, "no pve-cluster"}
	case !n.Online:
		return Condition{Critical, "offline"}
	case n.HA == pve.HANodeMaintenance:
		return Condition{Warning, "maintenance"}
	case n.Silent:
		return Condition{Warning, "no values"}
	}
	return Condition{OK, "online"}
}
