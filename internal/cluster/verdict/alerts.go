package verdict

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// isReportedBy reports whether an alert is about the same fault as the problem. One problem can stand for several faults, such as all
// guests of a lost node.
func isReportedBy(p cluster.Problem, a cluster.Alert) bool {
	if a.Code != p.Code && !slices.Contains(p.OtherAlerts, a.Code) {
		return false
	}
	if !mayBeAbout(a, p.Object) {
		return false
	}
	subject := a.Subject()
	if subject == "" && p.Object == cluster.RootStorage { // a storage alert without a node is about a shared storage
		return false
	}

	isAboutAll := subject == ""
	isOfItsGuests := func(g cluster.Guest) bool { return g.ID == subject }
	return isAboutAll || subject == p.Subject || slices.Contains(p.OtherSubjects, subject) || slices.ContainsFunc(p.Guests, isOfItsGuests)
}

// prefersTimeOf reports whether the time of an alert should replace Since. A known start of the fault is better than the time at which it
// was first seen. Between two times of the same kind, the earlier one is better.
func prefersTimeOf(p cluster.Problem, a cluster.Alert) bool {
	isAboutOneOfItsGuests := a.Guest.ID != "" && a.Guest.ID != p.Subject
	isLossOfGuests := p.Guests != nil && p.Cause.Code == cluster.NodeDown

	switch {
	case isAboutOneOfItsGuests && a.Code != p.Code:
		// The alert is about only one of the problem's guests. That guest can have been off for longer than the others.
		return false
	case isLossOfGuests && a.Guest.ID == "" && a.OnlySeen:
		// The problem began when the guests were lost with their node. The alert has only the time at which a later fault was first seen.
		return false
	case p.Code == cluster.HAFailoverFailed && a.Code == cluster.HAServiceError:
		// The time of a failed failover is that since which its guest is off. With that of the error, it would later jump back.
		return false
	case a.Inhibited && a.Code != p.Code:
		// The alert is inhibited, so neither Problem.Note nor a message mentions it. Users could not tell where its time comes from.
		return false
	case p.Since.IsZero():
		return true
	case p.OnlySeen != a.OnlySeen:
		return p.OnlySeen
	}
	return a.Code == p.Code && a.Since.Before(p.Since)
}

// addAlert merges an alert into its problem. The problem takes the time of the alert if prefersTimeOf says so. If the alert fires and is not
// inhibited, it also sets the severity, the list of alerts and whether the problem is silenced.
func addAlert(p *cluster.Problem, a cluster.Alert) {
	if prefersTimeOf(*p, a) {
		p.Since = a.Since
		p.OnlySeen = a.OnlySeen
	}
	if !a.Firing || a.Inhibited {
		return
	}
	if !p.IsEffect() {
		p.Severity = cluster.Worst(p.Severity, a.Severity)
	}
	othersAreSilenced := p.Silenced || p.Alerts == nil
	p.Silenced = a.Silenced && othersAreSilenced
	if !slices.Contains(p.Alerts, a.Code) {
		p.Alerts = append(p.Alerts, a.Code)
	}
}

// withAlerts merges each alert of the pager into the problem or risk that it is about. An alert that matches none becomes a new problem,
// unless it is inhibited, accepted or outdated.
func withAlerts(s cluster.State, v Health) Health {
	for _, part := range []cluster.Part{cluster.PartPager, cluster.PartAlerts} {
		if s.Unread[part] != nil {
			v.Problems = append(v.Problems, s.UnreadProblems(part)...)
		}
	}
	if s.AlertState == nil {
		return v
	}

	var onlyInAlerts []cluster.Problem
	for _, a := range s.AlertState.Alerts {
		if a.Code == cluster.HAFailoverImpossible || a.Code == cluster.CephRebuildImpossible {
			v.Risks = addForecastAlert(s, v.Risks, a)
			continue
		}
		if p, is := eventRisk(s, a); is {
			v.Risks = append(v.Risks, p)
			continue
		}

		// If the alert is about a risk and about no problem, move that risk to the problems: a risk with an alert counts as a problem.
		isReported := func(p cluster.Problem) bool { return isReportedBy(p, a) }
		risk := slices.IndexFunc(v.Risks, isReported)
		if risk >= 0 && !a.Inhibited && !slices.ContainsFunc(v.Problems, isReported) {
			v.Problems = append(v.Problems, v.Risks[risk])
			v.Risks = slices.Delete(v.Risks, risk, risk+1)
		}

		switch i := indexOfReported(v.Problems, a); {
		case i >= 0:
			addAlert(&v.Problems[i], a)
		case !a.Inhibited && !isAccepted(s, a) && !isOutdated(s, a):
			onlyInAlerts = append(onlyInAlerts, alertProblem(s, a))
		}
	}

	v.Problems = append(v.Problems, onlyInAlerts...)
	v.Problems = append(v.Problems, unnamedGuestProblems(s, v.Problems)...)
	if s.AlertState.Broken != "" {
		text := "whether alerts are sent or silenced: " + s.AlertState.Broken
		v.Problems = append(v.Problems, cluster.Problem{
			Code:     cluster.NotRead,
			Severity: cluster.Unknown,
			Subject:  string(cluster.PartPager),
			Text:     text,
		})
	}
	return v
}

// indexOfReported returns the index of the problem that an alert is about, or -1. A cause and its effects can have the same code and
// subject. The alert then belongs to the cause.
func indexOfReported(problems []cluster.Problem, a cluster.Alert) int {
	if i := slices.IndexFunc(problems, func(p cluster.Problem) bool { return isReportedBy(p, a) && !p.IsEffect() }); i >= 0 {
		return i
	}
	return slices.IndexFunc(problems, func(p cluster.Problem) bool { return isReportedBy(p, a) })
}

// unnamedGuestProblems returns a problem for each guest that the pager reports as off, unless one of the problems already names it. The
// state alone can miss such a guest, for example if it crashed before its node was lost.
func unnamedGuestProblems(s cluster.State, problems []cluster.Problem) (all []cluster.Problem) {
	named := GuestsNamedBy(problems)
	var unseen []cluster.Guest
	for _, seen := range s.AlertState.Lost {
		g, known := s.Guest(seen.VMID)
		if s.Guests == nil && !s.HasQuorum() && seen.Kind != "" { // after a boot, the API waits for quorum
			g = pve.Guest{VMID: seen.VMID, Kind: seen.Kind, Name: seen.Name}
			known = true
		}
		runsAgain := g.IsOn() && !s.IsOffline(g.Node)
		if !known || named[g.SID()] || runsAgain || !s.Shutdown.IsZero() {
			continue
		}
		if !s.HasQuorum() { // other nodes may have quorum, and may have started the guest
			unseen = append(unseen, cluster.GuestOf(g))
			continue
		}
		p := cluster.Problem{
			Code:     cluster.GuestDown,
			Severity: cluster.Warning,
			Subject:  g.SID(),
			Guests:   []cluster.Guest{cluster.GuestOf(g)},
		}
		p.Text = cluster.GuestOf(g).String() + " does not run" // the pager does not report why
		all = append(all, p)
	}

	if unseen != nil {
		text := human.Count(len(unseen), "guest") + " may still be off"
		all = append(all, cluster.Problem{
			Code:     cluster.GuestDown,
			Severity: cluster.Warning,
			Subject:  "cluster",
			Text:     text,
			Guests:   unseen,
		})
	}
	return all
}

// isOutdated reports whether an alert is about a halted VM that has since been lost with its node.
func isOutdated(s cluster.State, a cluster.Alert) bool {
	g, _ := s.GuestByID(a.Guest.ID)
	isAboutHaltedVM := a.Code == cluster.VMStoppedByError || a.Code == cluster.VMPausedAfterMigration
	return isAboutHaltedVM && s.IsOffline(g.Node) && s.LifeOf(g.Node) != cluster.Alive
}

// isAccepted reports whether an alert is about a health check of Ceph that is muted or accepted.
func isAccepted(s cluster.State, a cluster.Alert) bool {
	return s.Ceph.Runs() && slices.ContainsFunc(s.Ceph.Checks, func(k cluster.Check) bool {
		code, _ := checkAlert(k)
		return k.Muted && code == a.Code && mayBeAbout(a, checkObject(k))
	})
}

// alertProblem returns a new problem for an alert whose fault the state does not show.
func alertProblem(s cluster.State, a cluster.Alert) cluster.Problem {
	p := cluster.Problem{Code: a.Code, Severity: a.Severity, Subject: cmp.Or(a.Subject(), "cluster"), Text: a.Summary, Object: a.Object}
	p.OnlyAlert = true
	if !a.Since.Before(s.LostAt(a.Node)) { // the loss of a node cannot be the cause of an older alert
		p.Cause = causeOn(s, a.Node)
	}
	if a.Guest.ID != "" {
		g, _ := s.GuestByID(a.Guest.ID)
		p.Guests = []cluster.Guest{{ID: a.Guest.ID, Name: cmp.Or(g.Name, a.Guest.Name)}}
		p.Text = withGuestName(p.Text, p.Guests[0])
	}
	if a.Code == cluster.GuestDown && !s.Shutdown.IsZero() {
		p.Cause = afterShutdown(s)
		p.Text = p.Subject + " is not started yet"
	}
	addAlert(&p, a)
	return markIfMaybeOver(s, p, a)
}

// guestMention matches a guest in the summary of an alert, and the bracket before its name. The core rules write VM 100 for vm:100.
var guestMention = regexp.MustCompile(`\b(?:vm:|ct:|VM )(\d+)\b( \()?`)

// withGuestName returns the summary of an alert, with the ID and the name of its guest exactly once.
func withGuestName(summary string, g cluster.Guest) string {
	found := guestMention.FindStringSubmatch(summary)
	switch {
	case found == nil || !strings.HasSuffix(g.ID, ":"+found[1]):
		return g.String() + ": " + summary
	case found[2] != "":
		return summary
	}
	return strings.Replace(summary, found[0], g.String(), 1)
}

// alertSection counts the alerts that fire. It lists the inhibited ones, because the problems do not name them.
func alertSection(s cluster.State) Section {
	section, _, _ := describeAlerts(s)
	return section
}

// describeAlerts returns the section of the alerts, and the two parts of its text.
func describeAlerts(s cluster.State) (c Section, count string, notes []string) {
	c = Section{Title: "Alerts", Severity: cluster.OK}
	switch {
	case s.Unread[cluster.PartPager] != nil, s.Unread[cluster.PartAlerts] != nil:
		return Section{Title: c.Title, Severity: cluster.Unknown, Text: "unknown"}, "unknown", nil
	case s.AlertState == nil:
		return Section{}, "", nil
	}

	var firing, silenced int
	var inhibited []string
	for _, a := range s.AlertState.Alerts {
		switch {
		case !a.Firing:
		case a.Inhibited:
			inhibited = append(inhibited, string(a.Code))
		default:
			firing++
			c.Severity = cluster.Worst(c.Severity, a.Severity)
			if a.Silenced {
				silenced++
			}
		}
	}

	count = fmt.Sprintf("%d firing", firing)
	if silenced > 0 {
		notes = append(notes, fmt.Sprintf("%d of them silenced", silenced))
	}
	if s.AlertState.Node != "" {
		notes = append(notes, "read from "+s.AlertState.Node)
	}
	c.Text = strings.Join(append([]string{count}, notes...), ", ")
	if s.AlertState.Broken != "" {
		c.Severity = cluster.Worst(c.Severity, cluster.Unknown)
	}

	if inhibited != nil {
		slices.Sort(inhibited)
		c.Lines = append(c.Lines, Line{cluster.Info, "inhibited", strings.Join(slices.Compact(inhibited), ", ")})
	}
	return c, count, notes
}

// addForecastAlert merges an alert about a forecast into its risk, or adds a new risk. Unlike other alerts, it does not turn the risk into
// a problem, because nothing is broken yet.
func addForecastAlert(s cluster.State, risks []cluster.Problem, a cluster.Alert) []cluster.Problem {
	i := slices.IndexFunc(risks, func(p cluster.Problem) bool { return isReportedBy(p, a) && !p.Accepted })
	switch {
	case i >= 0:
		addAlert(&risks[i], a)
	case a.Firing && !a.Inhibited:
		p := alertProblem(s, a)
		p.Cause = cluster.Cause{}
		risks = append(risks, p)
	}
	return risks
}

// eventRisk returns the risk for an alert about a past event, such as an unexpected reboot. The second result is false for other alerts.
func eventRisk(s cluster.State, a cluster.Alert) (p cluster.Problem, is bool) {
	if !slices.Contains([]cluster.Code{cluster.GuestKilledForMemory, cluster.NodeRebootedUnexpectedly, cluster.WatchdogNearlyExpired}, a.Code) {
		return p, false
	}
	p = cluster.Problem{Code: a.Code, Severity: a.Severity, Subject: a.Subject(), Text: a.Summary}
	if a.Guest.ID != "" {
		p.Text = "the kernel of " + a.Node + " killed " + s.NamedGuest(a.Guest.ID) + " for lack of memory"
	}

	switch at := a.EventAt.In(s.At.Location()).Format(time.TimeOnly); {
	case a.EventAt.IsZero():
	case a.Code == cluster.NodeRebootedUnexpectedly:
		p.Text += "; it booted at " + at
	default:
		p.Text += "; this last happened at " + at
	}

	addAlert(&p, a)
	return p, true
}

// mayBeAbout reports whether the alert can be about an object. The object "" stands for all objects, on either side.
func mayBeAbout(a cluster.Alert, object string) bool {
	return a.Object == "" || object == "" || a.Object == object
}

// worstAlert returns the most serious firing alert for which matches is true. It considers only warnings and critical alerts.
func worstAlert(s cluster.State, matches func(cluster.Alert) bool) (worst cluster.Alert, fires bool) {
	if s.AlertState == nil {
		return worst, false
	}
	for _, a := range s.AlertState.Alerts {
		isFirstWarning := a.Severity == cluster.Warning && !fires
		isWorstSoFar := a.Severity == cluster.Critical || isFirstWarning
		if a.Firing && isWorstSoFar && matches(a) {
			worst, fires = a, true
		}
	}
	return worst, fires
}
