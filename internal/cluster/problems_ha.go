package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// Usual times of the HA manager after the last sign of life of a node. Locks expire after 120 s, and a round takes 10 s.
const (
	masterTakeoverTime = 130 * time.Second // until another node is master, if the lost node was the master
	failoverTime       = 140 * time.Second // until the guests run on other nodes
	masterFailoverTime = 200 * time.Second // until the guests run on other nodes, if the lost node was the master
	failoverLimit      = 240 * time.Second // a longer failover is late, as in the alert HAFailoverSlow
)

func (s State) haProblems() []Problem {
	if s.HA == nil {
		return s.unread(PartHA)
	}

	all := s.failoverProblems()
	all = append(all, s.managerProblems()...)
	for _, v := range s.HA.Services {
		if v.IsUnlisted() {
			all = append(all, Problem{Code: NotRead, Severity: Unknown, Subject: v.SID, Guests: []Guest{s.haGuest(v)}, Text: s.unlistedHAState(v)})
			continue
		}

		what := s.notAsRequested(v)
		if what == "" || s.waitsForFailover(v) {
			continue
		}

		g := s.haGuest(v)
		p := Problem{Code: HAGuestNotAsRequested, Severity: Warning, Subject: v.SID, Guests: []Guest{g}, Cause: s.causeOn(v.Node)}
		p.Text = fmt.Sprintf("HA guest %s %s", g, what)
		switch {
		case v.State == pve.HAServiceError:
			p.Code = HAServiceError
			p.Severity = Critical
			p.Cause = Cause{} // the state error remains when the node is back, so the node is not its cause
			p.Text = fmt.Sprintf("HA guest %s is in state error on %s", g, v.Node)
			p.Next = "HA has given up, and ignores it until you disable it and start it again"
		case s.isDisarmed():
			p.Cause = Cause{Code: HADisarmed, Subject: "HA"}
		case s.waitsForAgent(v):
			p.Code = GuestDown
			p.Next = "the HA agent (pve-ha-lrm) of " + v.Node + " does not report, so HA cannot start it"
		case s.isStarting(v):
			p.Code = GuestDown
			if v.State == pve.HAServiceStarted {
				p.Next = "HA tries to start it"
			}
		}
		if from := s.failedFailoverFrom(v); from != "" {
			p = s.asFailedFailover(p, v, from)
		}
		all = append(all, p)
	}
	return all
}

// waitsForAgent reports whether a guest should be started, but the HA agent of its node does not report. Only that agent can start it.
func (s State) waitsForAgent(v pve.HAService) bool {
	lrm, known := find(s.HA.LRMs, func(l pve.HALRM) bool { return l.Node == v.Node })
	if !known || s.HA.Updated.Sub(lrm.Updated) <= pve.HAMasterTimeout {
		return false
	}

	if v.State == pve.HAServiceFreeze {
		g, _ := s.guestByID(v.SID)
		return v.Requested == pve.HARequestStarted && g.IsOff()
	}
	return v.State == pve.HAServiceStarted && s.isStarting(v)
}

// unlistedHAState returns the sentence for an HA resource whose state or requested state Quorate does not know.
func (s State) unlistedHAState(v pve.HAService) string {
	word := string(v.State)
	if v.Requested.IsUnlisted() {
		word = string(v.Requested)
	}
	return fmt.Sprintf("what HA does with %s: Quorate does not know the HA state %q", s.NamedGuest(v.SID), word)
}

func (s State) isDisarmed() bool {
	return s.HA.Arming == pve.HADisarmed || s.HA.Arming == pve.HADisarming
}

// haInactive says why no guest would fail over, "" if HA works or is not used.
func (s State) haInactive() string {
	switch {
	case s.isDisarmed():
		return "HA is " + s.HA.Arming
	case s.HA.Arming != pve.HAArmed && len(s.HA.Services) > 0:
		return "HA has no active master"
	}
	return ""
}

// managerProblems returns a problem if HA is disarmed or has no working master. A master on an offline node is only a warning until
// failoverLimit, because another node takes over by itself.
func (s State) managerProblems() []Problem {
	p := Problem{Code: HAManagerDead, Severity: Critical, Subject: "HA", Text: s.haInactive()}
	age := s.At.Sub(s.HA.Updated)
	late := !s.HA.Updated.IsZero() && age > failoverLimit

	switch {
	case s.isDisarmed():
		p.Code = HADisarmed
		p.Severity = Warning
		p.Cause = s.afterShutdown()
		p.Text += ": no guest fails over"
	case s.isOffline(s.HA.Master) && len(s.HA.Services) > 0 && !late:
		p.Severity = Warning
		p.Cause = nodeDown(s.HA.Master)
		p.Text = "the HA master was on " + s.HA.Master
		p.Next = "another node becomes HA master"
		if !s.HA.Updated.IsZero() && age >= 0 && age < masterTakeoverTime {
			p.Next += " " + inAbout(masterTakeoverTime-age)
		}
	case p.Text == "":
		return nil
	default:
		if s.HA.Master == "" {
			p.Code = HANoMaster
		}
		p.Next = "guests fail over only when a node has become HA master, which usually takes up to 2 minutes"
	}
	return []Problem{p}
}

// waitsForFailover reports whether a guest should run, and its node is offline.
func (s State) waitsForFailover(v pve.HAService) bool {
	return v.Requested == pve.HARequestStarted && v.State != pve.HAServiceError && s.isOffline(v.Node)
}

// failoverProblems returns the problems of HA guests whose node is offline. The guests of one node with the same Outlook share a problem.
func (s State) failoverProblems() (all []Problem) {
	outlooks := s.Outlooks()
	for _, v := range s.HA.Services {
		o, waits := outlooks[v.SID]
		if !waits {
			continue
		}

		i := slices.IndexFunc(all, func(p Problem) bool { return p.Subject == v.Node && p.Next == o.next })
		if i < 0 {
			i = len(all)
			all = append(all, Problem{Code: o.code, Severity: Critical, Subject: v.Node, Cause: nodeDown(v.Node), Next: o.next})
			all[i].otherAlerts = []Code{HAFailoverSlow, HAFailoverFailed, HAFenceNotConfirmed, GuestDown}
		}
		all[i].Guests = append(all[i].Guests, s.haGuest(v))
	}

	for i, p := range all {
		n := len(p.Guests)
		all[i].Text = human.Count(n, "HA guest") + s.offPhrase(n, p.Subject)
		if s.lifeOf(p.Subject) == Alive {
			all[i].Text = human.Count(n, "HA guest") + human.Plural(n, " is on ", " are on ") + p.Subject + ", which resets itself if it still runs"
		}
		all[i].Next = fmt.Sprintf(p.Next, human.Plural(n, "it", "them"))
	}
	return all
}

// haGuest returns the guest of an HA resource, with its name if that is known.
func (s State) haGuest(v pve.HAService) Guest {
	g, _ := s.guestByID(v.SID)
	return Guest{ID: v.SID, Name: g.Name}
}

// isStarting reports whether HA should keep a guest running on a node that is online, but the guest does not run.
func (s State) isStarting(v pve.HAService) bool {
	hasTriedToStart := v.State == pve.HAServiceStarted || v.FailedNodes != 0
	if v.Requested != pve.HARequestStarted || !hasTriedToStart {
		return false
	}

	g, _ := s.guestByID(v.SID)
	// A guest with a lock is usually off only because a task works on it. But after a failed start, the lock is that of HA's relocation,
	// and the guest is really down.
	isBusy := g.Lock.IsSet() && v.FailedNodes == 0
	return g.IsOff() && !isBusy && !s.isOffline(g.Node)
}

// notAsRequested says how an HA guest differs from its requested state, or returns "". A stop or migration in progress does not count: the
// HA manager either finishes it, or sets another state.
func (s State) notAsRequested(v pve.HAService) string {
	switch {
	case !v.Requested.IsManaged():
		return ""
	case !v.Known:
		return fmt.Sprintf("should be %s, but the HA manager has not started to manage it", v.Requested)
	case v.Requested == pve.HARequestStarted && s.isOffline(v.Node):
		return fmt.Sprintf("should be started, but its node %s is offline (HA state %s)", v.Node, v.State)
	case v.State.Phase() == pve.HAHalted, v.State.Phase() == pve.HAFailingOver:
		return fmt.Sprintf("should be %s, but its HA state is %s on %s", v.Requested, v.State, v.Node)
	case s.isStarting(v):
		return "should be started, but does not run on " + cmp.Or(v.Node, "its node")
	}
	return ""
}

// NotAsRequested returns a line for each HA guest that is not in its requested state.
func (s State) NotAsRequested() (all []Line) {
	for _, v := range s.HA.Services {
		l := Line{Severity: Warning, Name: v.SID, Text: s.notAsRequested(v)}
		if v.State == pve.HAServiceError {
			l.Severity = Critical
		}
		if l.Text != "" {
			all = append(all, l)
		}
	}
	return all
}
