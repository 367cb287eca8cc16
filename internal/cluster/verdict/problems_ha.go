package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

func haProblems(s cluster.State) []cluster.Problem {
	if s.HA == nil {
		return s.UnreadProblems(cluster.PartHA)
	}

	all := failoverProblems(s)
	all = append(all, managerProblems(s)...)
	for _, v := range s.HA.Services {
		if v.IsUnlisted() {
			all = append(all, cluster.Problem{
				Code:     cluster.NotRead,
				Severity: cluster.Unknown,
				Subject:  v.SID,
				Guests:   []cluster.Guest{haGuest(s, v)},
				Text:     s.UnlistedHAState(v),
			})
			continue
		}

		what := notAsRequested(s, v)
		if what == "" || s.WaitsForFailover(v) {
			continue
		}

		g := haGuest(s, v)
		p := cluster.Problem{
			Code:     cluster.HAGuestNotAsRequested,
			Severity: cluster.Warning,
			Subject:  v.SID,
			Guests:   []cluster.Guest{g},
			Cause:    causeOn(s, v.Node),
		}
		p.Text = fmt.Sprintf("HA guest %s %s", g, what)
		switch {
		case v.State == pve.HAServiceError:
			p.Code = cluster.HAServiceError
			p.OtherAlerts = []cluster.Code{cluster.GuestDown}
			p.Severity = cluster.Critical
			p.Cause = cluster.Cause{} // the state error remains when the node is back, so the node is not its cause
			p.Text = fmt.Sprintf("HA guest %s is in state error on %s", g, haNodeName(v))
			p.Next = "HA has given up, and ignores it until you disable it and start it again"
		case s.IsDisarmed():
			p.Cause = cluster.Cause{Code: cluster.HADisarmed, Subject: "HA"}
		case waitsForAgent(s, v):
			p.Code = cluster.GuestDown
			if !hasJustBooted(s, v.Node) {
				p.Next = "the HA agent (pve-ha-lrm) of " + v.Node + " does not report, so HA cannot start it"
			}
		case isStarting(s, v):
			p.Code = cluster.GuestDown
			if v.State == pve.HAServiceStarted {
				p.Next = "HA tries to start it"
			}
		}
		if from := failedFailoverFrom(s, v); from != "" {
			p = asFailedFailover(s, p, v, from)
		}
		all = append(all, p)
	}
	return all
}

// waitsForAgent reports whether a guest should be started, but the HA agent of its node does not report. Only that agent can start it.
func waitsForAgent(s cluster.State, v pve.HAService) bool {
	lrm, known := lookup.First(s.HA.LRMs, func(l pve.HALRM) bool { return l.Node == v.Node })
	if !known || s.HA.Updated.Sub(lrm.Updated) <= pve.HAMasterTimeout {
		return false
	}

	if v.State == pve.HAServiceFreeze {
		g, _ := s.GuestByID(v.SID)
		return v.Requested == pve.HARequestStarted && g.IsOff()
	}
	return v.State == pve.HAServiceStarted && isStarting(s, v)
}

// hasJustBooted reports whether a node has booted so recently that its HA agent may not have started yet.
func hasJustBooted(s cluster.State, node string) bool {
	const startTime = 2 * time.Minute
	return slices.ContainsFunc(s.Boots, func(b cluster.Boot) bool { return b.Node == node && s.At.Sub(b.At) < startTime })
}

// managerProblems returns a problem if HA is disarmed or has no working master. A master on an offline node is only a warning until
// FailoverLimit, because another node takes over by itself.
func managerProblems(s cluster.State) []cluster.Problem {
	p := cluster.Problem{Code: cluster.HAManagerDead, Severity: cluster.Critical, Subject: "HA", Text: s.WhyHAIsInactive()}
	age := s.At.Sub(s.HA.Updated)
	late := !s.HA.Updated.IsZero() && age > forecast.FailoverLimit

	switch {
	case s.IsDisarmed():
		p.Code = cluster.HADisarmed
		p.Severity = cluster.Warning
		p.Cause = afterShutdown(s)
		p.Text += ": no guest fails over"
	case s.IsOffline(s.HA.Master) && len(s.HA.Services) > 0 && !late:
		p.Severity = cluster.Warning
		p.Cause = nodeDown(s.HA.Master)
		p.Text = "the HA master was on " + s.HA.Master
		if why, isCertain := forecast.WhyNoNewMaster(s); why != "" {
			if isCertain {
				p.Severity = cluster.Critical
				p.Next = why
			}
			break
		}
		p.Next = "another node becomes HA master"
		if !s.HA.Updated.IsZero() && age >= 0 && age < forecast.MasterTakeoverTime {
			p.Next += " " + forecast.InAbout(forecast.MasterTakeoverTime-age)
		}
	case p.Text == "":
		return nil
	default:
		if s.HA.Master == "" {
			p.Code = cluster.HANoMaster
		}
		p.Next = "guests fail over only when a node has become HA master, which usually takes up to 2 minutes"
	}
	return []cluster.Problem{p}
}

// failoverProblems returns the problems of HA guests whose node is offline. The guests of one node with the same Outlook share a problem.
func failoverProblems(s cluster.State) (all []cluster.Problem) {
	outlooks := forecast.Outlooks(s)
	for _, v := range s.HA.Services {
		o, waits := outlooks[v.SID]
		if !waits {
			continue
		}

		i := slices.IndexFunc(all, func(p cluster.Problem) bool { return p.Subject == v.Node && p.Next == o.Next })
		if i < 0 {
			i = len(all)
			all = append(all, cluster.Problem{
				Code:     o.Code,
				Severity: cluster.Critical,
				Subject:  v.Node,
				Cause:    nodeDown(v.Node),
				Next:     o.Next,
			})
			all[i].OtherAlerts = []cluster.Code{
				cluster.HAFailoverSlow, cluster.HAFailoverFailed, cluster.HAFenceNotConfirmed, cluster.GuestDown,
			}
		}
		all[i].Guests = append(all[i].Guests, haGuest(s, v))
	}

	for i, p := range all {
		n := len(p.Guests)
		all[i].Text = human.Count(n, "HA guest") + offPhrase(s, n, p.Subject)
		if s.LifeOf(p.Subject) == cluster.Alive {
			all[i].Text = human.Count(n, "HA guest") + human.Plural(n, " is on ", " are on ") + p.Subject
			// An HA agent closes its watchdog once its guests are frozen, as in a reboot, and when HA is disarmed.
			if p.Code != cluster.HAServiceFrozenOnDeadNode && p.Code != cluster.HAFailoverDisarmed {
				all[i].Text += ", which resets itself if it still runs"
			}
		}
		all[i].Next = fmt.Sprintf(p.Next, human.Plural(n, "it", "them"))
	}
	return all
}

// haGuest returns the guest of an HA resource, with its name if that is known.
func haGuest(s cluster.State, v pve.HAService) cluster.Guest {
	g, _ := s.GuestByID(v.SID)
	return cluster.Guest{ID: v.SID, Name: g.Name}
}

// haNodeName returns the node of an HA resource for a sentence. The HA manager has none if it has lost its status, or if the guest was
// deleted.
func haNodeName(v pve.HAService) string { return cmp.Or(v.Node, "its node") }

// isStarting reports whether HA should keep a guest running on a node that is online, but the guest does not run.
func isStarting(s cluster.State, v pve.HAService) bool {
	hasTriedToStart := v.State == pve.HAServiceStarted || v.FailedNodes != 0
	if v.Requested != pve.HARequestStarted || !hasTriedToStart {
		return false
	}

	g, _ := s.GuestByID(v.SID)
	// A guest with a lock is usually off only because a task works on it. But after a failed start, the lock is that of HA's relocation,
	// and the guest is really down.
	isBusy := g.Lock.IsSet() && v.FailedNodes == 0
	return g.IsOff() && !isBusy && !s.IsOffline(g.Node)
}

// notAsRequested says how an HA guest differs from its requested state, or returns "". A stop or migration in progress does not count: the
// HA manager either finishes it, or sets another state.
func notAsRequested(s cluster.State, v pve.HAService) string {
	switch {
	case !v.Requested.IsManaged():
		return ""
	case !v.Known:
		return fmt.Sprintf("should be %s, but the HA manager has not started to manage it", v.Requested)
	case v.Requested == pve.HARequestStarted && s.IsOffline(v.Node):
		return fmt.Sprintf("should be started, but its node %s is offline (HA state %s)", v.Node, v.State)
	case v.State.Phase() == pve.HAHalted, v.State.Phase() == pve.HAFailingOver:
		return fmt.Sprintf("should be %s, but its HA state is %s on %s", v.Requested, v.State, haNodeName(v))
	case isStarting(s, v):
		return "should be started, but does not run on " + haNodeName(v)
	}
	return ""
}

// NotAsRequested returns a line for each HA guest that is not in its requested state.
func NotAsRequested(s cluster.State) (all []Line) {
	for _, v := range s.HA.Services {
		l := Line{Severity: cluster.Warning, Name: v.SID, Text: notAsRequested(s, v)}
		if v.State == pve.HAServiceError {
			l.Severity = cluster.Critical
		}
		if l.Text != "" {
			all = append(all, l)
		}
	}
	return all
}
