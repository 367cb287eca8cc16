package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// A Pager is what the pager of a cluster reports: the Prometheus and Alertmanager that run on a node. Its alerts add how long a fault has
// lasted, which a State of one moment does not show.
type Pager struct {
	Node     string         `json:"node,omitempty"` // where the pager runs; "" for the node that was read
	Alerts   []Alert        `json:"alerts"`
	Lost     []LastSeen     `json:"lostGuests,omitempty"` // guests that went down with their node
	Shutdown time.Time      `json:"shutdown,omitzero"`    // see State.Shutdown
	Boots    []Boot         `json:"boots,omitempty"`
	Failures []GuestFailure `json:"guestFailures,omitempty"`
	// Absences, RingChanged and Ended mean the same as in State, but combine the facts of all exporters.
	Absences    []Absence  `json:"absences,omitempty"`
	RingChanged time.Time  `json:"ringChanged,omitzero"`
	Ended       []GuestEnd `json:"endedGuests,omitempty"`
	Ran         []LastSeen `json:"ranGuests,omitempty"` // guests that ran on the absent nodes
	Sight       Sight      `json:"sight,omitzero"`
	// MayStayOff has the IDs of some HA guests in Ran. For each, the exporters forecast that HA will not or may not restart it.
	MayStayOff []string `json:"mayStayOff,omitempty"`
	// Broken is the error if Alertmanager cannot be read. The silences are unknown then, and this pager may be unable to send messages.
	Broken string `json:"broken,omitempty"`
}

// An Alert is an alert of the pager. It fires, or it is pending: something is down, but has not been down for long enough.
type Alert struct {
	Code     Code      `json:"name"`
	Severity Severity  `json:"severity"`
	Node     string    `json:"node,omitempty"`
	Daemon   string    `json:"daemon,omitempty"`  // the Ceph daemon that it is about
	Object   string    `json:"object,omitempty"`  // what it is about besides Node, Daemon and Guest: a disk, port, link, storage, …
	Detail   string    `json:"detail,omitempty"`  // the storage, local pool, health check or replication job that it is about
	Network  string    `json:"network,omitempty"` // the network that it is about
	Reason   string    `json:"reason,omitempty"`  // why that network is down, if it is known
	DiskUse  string    `json:"diskUse,omitempty"` // Disk.Use of the disk that it is about
	Guest    Guest     `json:"guest,omitzero"`
	Summary  string    `json:"summary"`
	Since    time.Time `json:"since"`
	OnlySeen bool      `json:"onlySeen,omitempty"` // Since is when the fault was first seen; it can be older
	Firing   bool      `json:"firing"`
	Silenced bool      `json:"silenced,omitempty"`
	// Inhibited is true if Alertmanager suppresses the alert as an effect of another one.
	Inhibited bool `json:"inhibited,omitempty"`
	// Topic is the value of the alert's label "subject", such as ceph, ha or hardware.
	Topic string `json:"topic,omitempty"`
	// Stale is true if Prometheus has not evaluated the alert for more than a minute, for example after its own restart.
	Stale bool `json:"stale,omitempty"`
	// Repaired is true if the alert is about a network that works again.
	Repaired bool `json:"repaired,omitempty"`
}

// subject returns the guest, daemon or node that the alert is about, or "" if it is about the whole cluster.
func (a Alert) subject() string { return cmp.Or(a.Guest.ID, a.Daemon, a.Node) }

// SetPager adds what the pager reports.
func (s *State) SetPager(p *Pager) {
	s.Pager = p
	if p != nil && s.Shutdown.IsZero() {
		s.Shutdown = p.Shutdown
	}
}

// isReportedBy reports whether an alert is about the same fault as the problem. One problem can stand for several faults, such as all
// guests of a lost node.
func (p Problem) isReportedBy(a Alert) bool {
	if a.Code != p.Code && !slices.Contains(p.otherAlerts, a.Code) {
		return false
	}
	if !a.mayBeAbout(p.object) {
		return false
	}
	subject := a.subject()
	if subject == "" && p.object == rootStorage { // a storage alert without a node is about a shared storage
		return false
	}

	isAboutAll := subject == ""
	isOfItsGuests := func(g Guest) bool { return g.ID == subject }
	return isAboutAll || subject == p.Subject || slices.Contains(p.otherSubjects, subject) || slices.ContainsFunc(p.Guests, isOfItsGuests)
}

// prefersTimeOf reports whether the time of an alert should replace Since. A known start of the fault is better than the time at which it
// was first seen. Between two times of the same kind, the earlier one is better.
func (p Problem) prefersTimeOf(a Alert) bool {
	isAboutOneOfItsGuests := a.Guest.ID != "" && a.Guest.ID != p.Subject
	isLossOfGuests := p.Guests != nil && p.Cause.Code == NodeDown

	switch {
	case isAboutOneOfItsGuests && a.Code != p.Code:
		// The alert is about only one of the problem's guests. That guest can have been off for longer than the others.
		return false
	case isLossOfGuests && a.Guest.ID == "" && a.OnlySeen:
		// The problem began when the guests were lost with their node. The alert has only the time at which a later fault was first seen.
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

// add merges an alert into its problem. The problem takes the time of the alert if prefersTimeOf says so. If the alert fires and is not
// inhibited, it also sets the severity, the list of alerts and whether the problem is silenced.
func (p *Problem) add(a Alert) {
	if p.prefersTimeOf(a) {
		p.Since = a.Since
		p.OnlySeen = a.OnlySeen
	}
	if !a.Firing || a.Inhibited {
		return
	}
	if !p.IsEffect() {
		p.Severity = Worst(p.Severity, a.Severity)
	}
	othersAreSilenced := p.Silenced || p.Alerts == nil
	p.Silenced = a.Silenced && othersAreSilenced
	if !slices.Contains(p.Alerts, a.Code) {
		p.Alerts = append(p.Alerts, a.Code)
	}
}

// withAlerts merges each alert of the pager into the problem or risk that it is about. An alert that matches none becomes a new problem,
// unless it is inhibited, accepted or outdated.
func (s State) withAlerts(v Verdict) Verdict {
	for _, part := range []Part{PartPager, PartAlerts} {
		if s.Unread[part] != nil {
			v.Problems = append(v.Problems, s.unread(part)...)
		}
	}
	if s.Pager == nil {
		return v
	}

	var onlyInAlerts []Problem
	for _, a := range s.Pager.Alerts {
		if a.Code == HAFailoverImpossible || a.Code == CephRebuildImpossible {
			v.Risks = s.addForecastAlert(v.Risks, a)
			continue
		}
		if p, is := s.eventRisk(a); is {
			v.Risks = append(v.Risks, p)
			continue
		}

		// If the alert is about a risk and about no problem, move that risk to the problems: a risk with an alert counts as a problem.
		isReported := func(p Problem) bool { return p.isReportedBy(a) }
		risk := slices.IndexFunc(v.Risks, isReported)
		if risk >= 0 && !a.Inhibited && !slices.ContainsFunc(v.Problems, isReported) {
			v.Problems = append(v.Problems, v.Risks[risk])
			v.Risks = slices.Delete(v.Risks, risk, risk+1)
		}

		switch i := indexOfReported(v.Problems, a); {
		case i >= 0:
			v.Problems[i].add(a)
		case !a.Inhibited && !s.isAccepted(a) && !s.isOutdated(a):
			onlyInAlerts = append(onlyInAlerts, s.alertProblem(a))
		}
	}

	v.Problems = append(v.Problems, onlyInAlerts...)
	v.Problems = append(v.Problems, s.unnamedGuestProblems(v.Problems)...)
	if s.Pager.Broken != "" {
		text := "whether alerts are sent or silenced: " + s.Pager.Broken
		v.Problems = append(v.Problems, Problem{Code: NotRead, Severity: Unknown, Subject: string(PartPager), Text: text})
	}
	return v
}

// indexOfReported returns the index of the problem that an alert is about, or -1. A cause and its effects can have the same code and
// subject. The alert then belongs to the cause.
func indexOfReported(problems []Problem, a Alert) int {
	if i := slices.IndexFunc(problems, func(p Problem) bool { return p.isReportedBy(a) && !p.IsEffect() }); i >= 0 {
		return i
	}
	return slices.IndexFunc(problems, func(p Problem) bool { return p.isReportedBy(a) })
}

// unnamedGuestProblems returns a problem for each guest that the pager reports as off, unless one of the problems already names it. The
// state alone can miss such a guest, for example if it crashed before its node was lost.
func (s State) unnamedGuestProblems(problems []Problem) (all []Problem) {
	named := GuestsNamedBy(problems)
	var unseen []Guest
	for _, seen := range s.Pager.Lost {
		g, known := s.Guest(seen.VMID)
		runsAgain := g.IsOn() && !s.isOffline(g.Node)
		if !known || named[g.SID()] || runsAgain || !s.Shutdown.IsZero() {
			continue
		}
		if !s.HasQuorum() { // other nodes may have quorum, and may have started the guest
			unseen = append(unseen, guestOf(g))
			continue
		}
		p := Problem{Code: GuestDown, Severity: Warning, Subject: g.SID(), Guests: []Guest{guestOf(g)}}
		p.Text = guestOf(g).String() + " does not run" // the pager does not report why
		all = append(all, p)
	}

	if unseen != nil {
		text := human.Count(len(unseen), "guest") + " may still be off"
		all = append(all, Problem{Code: GuestDown, Severity: Warning, Subject: "cluster", Text: text, Guests: unseen})
	}
	return all
}

// isOutdated reports whether an alert is about a halted VM that has since been lost with its node.
func (s State) isOutdated(a Alert) bool {
	g, _ := s.guestByID(a.Guest.ID)
	isAboutHaltedVM := a.Code == VMStoppedByError || a.Code == VMPausedAfterMigration
	return isAboutHaltedVM && s.isOffline(g.Node) && s.lifeOf(g.Node) != Alive
}

// isAccepted reports whether an alert is about a health check of Ceph that is muted or accepted.
func (s State) isAccepted(a Alert) bool {
	return s.Ceph.Runs() && slices.ContainsFunc(s.Ceph.Checks, func(k Check) bool {
		code, _ := checkAlert(k)
		return k.Muted && code == a.Code && a.mayBeAbout(k.object())
	})
}

// alertProblem returns a new problem for an alert whose fault the state does not show.
func (s State) alertProblem(a Alert) Problem {
	p := Problem{Code: a.Code, Severity: a.Severity, Subject: cmp.Or(a.subject(), "cluster"), Text: a.Summary, object: a.Object}
	p.onlyAlert = true
	if !a.Since.Before(s.lostAt(a.Node)) { // the loss of a node cannot be the cause of an older alert
		p.Cause = s.causeOn(a.Node)
	}
	if a.Guest.ID != "" {
		g, _ := s.guestByID(a.Guest.ID)
		p.Guests = []Guest{{ID: a.Guest.ID, Name: cmp.Or(g.Name, a.Guest.Name)}}
		p.Text = p.Guests[0].String() + ": " + p.Text
	}
	if a.Code == GuestDown && !s.Shutdown.IsZero() {
		p.Cause = s.afterShutdown()
		p.Text = p.Subject + " is not started yet"
	}
	p.add(a)
	return s.markIfMaybeOver(p, a)
}

// alertSection counts the alerts that fire. It lists the inhibited ones, because the problems do not name them.
func (s State) alertSection() Section {
	c := Section{Title: "Alerts", Severity: OK}
	switch {
	case s.Unread[PartPager] != nil, s.Unread[PartAlerts] != nil:
		return Section{Title: c.Title, Severity: Unknown, Text: "unknown"}
	case s.Pager == nil:
		return Section{}
	}

	var firing, silenced int
	var inhibited []string
	for _, a := range s.Pager.Alerts {
		switch {
		case !a.Firing:
		case a.Inhibited:
			inhibited = append(inhibited, string(a.Code))
		default:
			firing++
			c.Severity = Worst(c.Severity, a.Severity)
			if a.Silenced {
				silenced++
			}
		}
	}

	c.Text = fmt.Sprintf("%d firing", firing)
	if silenced > 0 {
		c.Text += fmt.Sprintf(", %d of them silenced", silenced)
	}
	if s.Pager.Node != "" {
		c.Text += ", read from " + s.Pager.Node
	}
	if s.Pager.Broken != "" {
		c.Severity = Worst(c.Severity, Unknown)
	}

	if inhibited != nil {
		slices.Sort(inhibited)
		c.Lines = append(c.Lines, Line{Info, "inhibited", strings.Join(slices.Compact(inhibited), ", ")})
	}
	return c
}
