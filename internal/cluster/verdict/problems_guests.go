package verdict

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// guestProblems returns the problems of guests without HA that were lost with their node or have crashed, and those of migrations.
func guestProblems(s cluster.State) (all []cluster.Problem) {
	for _, n := range s.Nodes {
		if !n.Online && s.HA != nil && !lacksMajority(s) {
			all = slices.Concat(all, lostGuestProblems(s, n.Name), shutDownGuestProblems(s, n.Name), unseenGuestProblems(s, n.Name))
			all = append(all, unstartedGuestProblems(s, n)...)
		}
	}

	all = append(all, migrationProblems(s)...)
	if s.Unread[cluster.PartStopped] != nil {
		all = append(all, s.UnreadProblems(cluster.PartStopped)...)
	}

	for _, g := range s.CrashedGuests() {
		p := cluster.Problem{
			Code:        cluster.GuestDown,
			Severity:    cluster.Critical,
			Subject:     g.SID(),
			Guests:      []cluster.Guest{cluster.GuestOf(g)},
			OtherAlerts: []cluster.Code{cluster.GuestStillDown},
		}
		p.Text = g.String() + " does not run"
		if s.HasRunSinceBoot(g) { // otherwise the shutdown of its node may have stopped it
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

// lostGuestProblems returns one problem for the guests without HA on an offline node. It omits those that were, or may have been, off
// before the loss.
func lostGuestProblems(s cluster.State, node string) []cluster.Problem {
	p := cluster.Problem{
		Code:        cluster.NodeDown,
		Severity:    cluster.Critical,
		Subject:     node,
		Cause:       nodeDown(node),
		OtherAlerts: []cluster.Code{cluster.GuestDown, cluster.GuestStillDown},
	}
	for _, g := range s.Guests {
		if g.Node == node && g.Status != cluster.NotSeenRunning && !g.Template && !g.IsOff() && !s.UnderHA(g) {
			p.Guests = append(p.Guests, cluster.GuestOf(g))
		}
	}

	n := len(p.Guests)
	switch {
	case n == 0:
		return nil
	case s.LifeOf(node) == cluster.Alive:
		p.Severity = cluster.Warning
		p.Text = human.Count(n, "guest") + " without HA may still run, but cannot be managed"
		if len(s.HAGuests(node)) > 0 && !s.IsDisarmed() {
			p.Next = "the reset of " + node + " stops " + human.Plural(n, "it", "them") + " too"
		}
	case s.HasOnlyOldSignsOfLife(node):
		p.Text = human.Count(n, "guest") + " without HA " + inUnknownState(n)
	default:
		p.Text = human.Count(n, "guest") + " without HA" + offPhrase(s, n, node)
		p.Next = restartHint(s, n, node)
	}
	return []cluster.Problem{p}
}

// restartHint says when the guests without HA of an offline node will start again. guests is their number.
func restartHint(s cluster.State, guests int, node string) string {
	if !s.Shutdown.IsZero() {
		return "the guests that ran before `quorate shutdown` start when " + node + " is back"
	}
	return "nothing starts " + human.Plural(guests, "it", "them") + " before " + node + ` is back, and then only with "Start at boot"`
}

// unseenGuestProblems returns one problem for the guests without HA on an offline node that no exporter saw running. They may have been
// stopped on purpose before the loss.
func unseenGuestProblems(s cluster.State, node string) []cluster.Problem {
	p := cluster.Problem{Code: cluster.NodeDown, Severity: cluster.Warning, Subject: node, Cause: nodeDown(node)}
	for _, g := range s.Guests {
		if g.Node == node && g.Status == cluster.NotSeenRunning && !g.Template && !s.UnderHA(g) {
			p.Guests = append(p.Guests, cluster.GuestOf(g))
		}
	}
	if p.Guests == nil {
		return nil
	}
	p.Text = human.Count(len(p.Guests), "guest") + " without HA may have been off before the loss"
	return []cluster.Problem{p}
}

func inUnknownState(guests int) string {
	return human.Plural(guests, "is", "are") + " in an unknown state"
}

// offPhrase returns the end of a sentence about the guests of a lost node, such as " are off". It says "probably off" unless the node is
// known to be dead or to have been reset.
func offPhrase(s cluster.State, guests int, node string) string {
	if s.HasOnlyOldSignsOfLife(node) {
		return " " + inUnknownState(guests)
	}
	if life := s.LifeOf(node); life == cluster.Dead || life == cluster.Reset {
		return human.Plural(guests, " is", " are") + " off"
	}
	return human.Plural(guests, " is", " are") + " probably off"
}

// endRisks returns a risk for each guest that has stopped without a task, and does not start at boot. These are not problems, because the
// stop can be on purpose.
func endRisks(s cluster.State) (all []cluster.Problem) {
	ends := s.EndedGuests()
	for _, g := range s.Guests {
		if at, ended := ends[g.VMID]; ended {
			text := g.String() + " has crashed, or was shut down from inside"
			all = append(all, cluster.Problem{
				Code:     cluster.GuestEnded,
				Severity: cluster.Warning,
				Subject:  g.SID(),
				Since:    at,
				OnlySeen: true,
				Text:     text,
				Guests:   []cluster.Guest{cluster.GuestOf(g)},
			})
		}
	}
	return all
}

// addGuestReasons appends the latest GuestFailure to the text of each problem that is about a single guest that does not run.
func addGuestReasons(s cluster.State, problems []cluster.Problem) {
	aboutOneGuest := []cluster.Code{
		cluster.GuestDown, cluster.GuestStillDown, cluster.HAServiceError, cluster.HAFailoverFailed, cluster.HAGuestNotAsRequested,
	}

	all := s.AllGuestFailures()
	for i, p := range problems {
		if !slices.Contains(aboutOneGuest, p.Code) {
			continue
		}
		g, _ := s.GuestByID(p.Subject)
		var last cluster.GuestFailure
		for _, f := range all {
			if f.Guest == p.Subject && f.Node == g.Node && !g.IsOn() && f.At.After(last.At) {
				last = f
			}
		}
		if last.Guest == "" {
			continue
		}

		if last.Error == "" && last.Cause != cluster.OutOfMemory {
			last.Error = forecastReason(s, g, last)
		}
		problems[i].Text += " (" + failureSentence(last) + ")"
	}
}

// forecastReason returns the reason that the forecast gives for the failed start of an HA guest, or "".
func forecastReason(s cluster.State, g pve.Guest, f cluster.GuestFailure) string {
	if s.HA == nil || !s.UnderHA(g) {
		return ""
	}
	v, _ := s.HA.Service(g.SID())
	return forecast.WhyStartFails(s, g, failedFailoverFrom(s, v), f.Cause)
}

func failureSentence(f cluster.GuestFailure) string {
	switch {
	case f.Cause == cluster.OutOfMemory:
		return "the kernel of " + f.Node + " killed it for lack of memory"
	case f.Error != "":
		return "its start on " + f.Node + " failed: " + f.Error
	case f.Cause == pve.OtherStartError:
		return "its start on " + f.Node + " failed"
	}
	return "its start on " + f.Node + " failed, class of the error: " + f.Cause
}
