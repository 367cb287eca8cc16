package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
)

// An Absence is what exporters have observed of a node that is not in the cluster. A field is zero if its value is unknown.
type Absence struct {
	Node  string    `json:"node"`
	Since time.Time `json:"since,omitzero"`
	// Start is the start of the loss as the alerts show it. Only the pager sets it. It can differ from the pager's Since, which can be an
	// estimate.
	Start time.Time `json:"start,omitzero"`
	How   Departure `json:"how,omitempty"`
	Life  Life      `json:"life,omitempty"`
}

// A Departure is how a node has left the cluster.
type Departure string

// The departures.
const (
	ShutDown Departure = "shutdown"
	Failed   Departure = "failure"
)

// A Life says whether a node still runs.
type Life string

// The known states of a node.
const (
	Alive Life = "alive"
	Dead  Life = "dead"
	// Reset means that the node has rebooted since its loss, and has not been online since. It answers, but its guests are off.
	Reset Life = "reset"
)

// LifeOf returns whether a node runs according to its monitor and OSDs, or "" if they do not show that. If the monitor of the node is down
// and its OSDs are up, the result is "": after the death of a node, Ceph notices the loss of the OSDs 20 s later than that of the monitor.
func (c *Ceph) LifeOf(node string) Life {
	switch {
	case !c.Runs():
		return ""
	case slices.Contains(c.MonNodes, node):
		return Alive
	case c.KeepsUp(c.UpOSDs(node)): // with the flag nodown, the OSDs of a dead node stay up
		return ""
	case c.UpOSDs(node) != nil && c.hasMonitorDownOn(node):
		return ""
	case c.UpOSDs(node) != nil:
		return Alive
	case slices.ContainsFunc(c.OSDs, func(o pve.OSD) bool { return o.Node == node }):
		return Dead
	}
	return ""
}

func (c *Ceph) hasMonitorDownOn(node string) bool {
	return slices.ContainsFunc(c.MonsDown, func(m Monitor) bool { return m.Node == node })
}

// absenceIn returns the absence of a node from a list, or zero.
func absenceIn(all []Absence, node string) Absence {
	a, _ := lookup.First(all, func(a Absence) bool { return a.Node == node })
	return a
}

// LostAt returns the time of the last sign of life of an offline node, or zero. That is usually the time at which it left the corosync
// ring. If no exporter with quorum saw the loss, that time can be too early. So if the node's HA agent wrote a status clearly later, the
// time of that status is returned.
func (s State) LostAt(node string) time.Time {
	a := s.AbsenceOf(node)
	if s.HA == nil {
		return a.Since
	}

	lrm, _ := lookup.First(s.HA.LRMs, func(l pve.HALRM) bool { return l.Node == node })
	// The time of the status is from the clock of another node, so a small difference or a time in the future means nothing.
	isClearlyLater := lrm.Updated.Sub(a.Since) >= pve.HADeadAfter
	if !isClearlyLater || lrm.Updated.After(s.At) {
		return a.Since
	}
	return lrm.Updated
}

const (
	// lossPrecision is how long a node can still have run after the recorded time of its loss, which is the time of corosync's last token.
	lossPrecision = 5 * time.Second
	// maxReportLag is how long Ceph and Prometheus can still show a dead node as running.
	maxReportLag = time.Minute
)

// PrecedesLoss reports whether an answer of a node may have been sent before the node was lost. It is true if either time is unknown.
func PrecedesLoss(answer, loss time.Time) bool {
	return answer.IsZero() || loss.IsZero() || answer.Before(loss.Add(lossPrecision))
}

// HasOldAnswer reports whether the probes still show an offline node as reachable, although its last answer to a probe may be from before
// the loss of that node.
func (s State) HasOldAnswer(p NetworkPeer) bool {
	node, _ := s.Node(p.Node)
	return !node.Online && !p.Unreachable && PrecedesLoss(p.Answered, cmp.Or(s.AbsenceOf(p.Node).Since, s.RingChanged))
}

// LifeOf returns whether a lost node still runs, or "" if that is unknown. A sign of life counts only if it is newer than the loss.
func (s State) LifeOf(node string) Life {
	if s.HasOnlyOldSignsOfLife(node) {
		return ""
	}
	return s.reportedLife(node)
}

// HasOnlyOldSignsOfLife reports whether a lost node still looks alive, but only from reports or probes that may be from before its loss.
// For a node that is only in corosync, it reports that nothing shows whether the node has booted since its guests were last seen.
func (s State) HasOnlyOldSignsOfLife(node string) bool {
	if s.IsOnlyInCorosync(node) {
		return s.Continuity[node] == ""
	}

	switch s.reportedLife(node) {
	case Dead, Reset:
		return false
	case Alive:
		n, _ := s.Node(node)
		answer, _ := lookup.First(s.Answers, func(a Answer) bool { return a.Node == node })
		own := absenceIn(s.Absences, node)
		isCurrent := n.Online || answer.API || answer.SSH || own.Life == Alive
		return !isCurrent && s.At.Sub(s.LostAt(node)) < maxReportLag
	}

	// Nothing reports the node as alive or dead. But the network probes can still show it as reachable, because of an answer from before
	// its loss.
	for _, n := range s.Networks {
		if slices.ContainsFunc(n.Peers, func(p NetworkPeer) bool { return p.Node == node && s.HasOldAnswer(p) }) {
			return true
		}
	}
	return false
}

// reportedLife returns whether a lost node runs according to the latest reports of the pager, the node itself, the exporters and Ceph. It
// does not check their age.
func (s State) reportedLife(node string) Life {
	if s.IsOnlyInCorosync(node) {
		return s.Continuity[node].life()
	}
	observed := s.Observed.absences[node]
	if observed.wasReset {
		return Reset
	}
	answer, _ := lookup.First(s.Answers, func(a Answer) bool { return a.Node == node })
	if answer.API || answer.SSH || observed.answers {
		return Alive
	}

	a := s.AbsenceOf(node)
	inCeph := s.Ceph.LifeOf(node)
	if inCeph == Dead && !a.Since.IsZero() {
		// OSDs that are down do not prove that the node is dead, so ignore Ceph here. The exporters saw the loss, and a.Life has their
		// better answer: they call a node dead only if Ceph and corosync lost it at the same time.
		return a.Life
	}
	return cmp.Or(a.Life, inCeph)
}

// WasShutDown reports whether an offline node was shut down or rebooted, and did not fail. It is false for a node that still runs, because
// then only its corosync was stopped.
func (s State) WasShutDown(node string) bool {
	return s.AbsenceOf(node).How == ShutDown && s.LifeOf(node) != Alive
}
