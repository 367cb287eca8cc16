package cluster

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Observed has the facts that need the exporters of all nodes, so that one node cannot read them. SetAlertState fills it.
type Observed struct {
	WithoutQuorum         []string      // nodes that answer while the whole cluster has lost quorum
	WithoutClusterService []string      // nodes whose pve-cluster does not work
	WithoutCeph           []string      // nodes that are cut off from Ceph
	DownNetworks          []DownNetwork // of Ceph
	LostDisks             []LostDisk
	FailedFailovers       map[string]string // the lost node of each HA guest whose failover has failed, by SID
	MayStayOff            []string          // see AlertState

	// The next facts have a counterpart in State, which stays what SourceNode has seen itself.
	absences    map[string]mergedAbsence // by node
	ranAtLoss   []LastSeen               // guests that ran when their node was lost
	ringChanged time.Time
	failures    []GuestFailure
}

// A DownNetwork is a network that is down on one node, or on all.
type DownNetwork struct {
	Name, Node string
	Everywhere bool
	Reason     string // "" if it is unknown
	HasLasted  bool   // long enough for an alert
}

// A LostDisk is a disk that is missing or cannot be read. Object and Use are those of its Disk.
type LostDisk struct{ Node, Object, Use string }

// A mergedAbsence is what SourceNode and the pager together report about a node.
type mergedAbsence struct {
	Absence
	isWitnessed bool // the pager has its departure, and so all guests that ran there
	answers     bool // its exporter has answered the pager's last scrape
	wasReset    bool // its exporter reports a boot since the loss
}

// SetAlertState merges what the pager reports into the state. p can be nil, and is not changed. Call it once, after the tracker
// has added its facts: later changes of p or of s.Absences are not merged.
func (s *State) SetAlertState(p *AlertState) {
	s.AlertState = p
	if p == nil {
		return
	}

	if s.Shutdown.IsZero() {
		s.Shutdown = p.Shutdown
	}
	s.Boots = slices.Concat(s.Boots, p.Boots)
	s.Ended = slices.Concat(s.Ended, p.Ended)
	s.Continuity = mergeContinuity(s.Continuity, p)

	s.Observed = Observed{
		FailedFailovers: map[string]string{},
		MayStayOff:      p.MayStayOff,
		absences:        mergeAbsences(s.Absences, p),
		ranAtLoss:       slices.Concat(p.Ran, p.Lost),
		ringChanged:     p.RingChanged,
		failures:        p.Failures,
	}
	for _, a := range p.Alerts {
		s.Observed.addFactOf(a, p.Sight)
	}
}

// HasAlertState reports whether a pager was read. Without one, a fact that Observed lacks is unknown.
func (s State) HasAlertState() bool { return s.AlertState != nil }

// addFactOf adds what an alert shows about the cluster.
func (o *Observed) addFactOf(a Alert, sight Sight) {
	isAboutNetwork := a.Code == CephNetworkDown || a.Code == CephNetworkOutage

	switch {
	case a.Code == ClusterQuorumLost && a.Firing:
		o.WithoutQuorum = sight.Answering
	case a.Code == NodeClusterServiceDown && a.Firing:
		o.WithoutClusterService = append(o.WithoutClusterService, a.Node)
	case a.Code == CephNodeCutOff:
		o.WithoutCeph = append(o.WithoutCeph, a.Node)
	case a.Code == DiskLost:
		o.LostDisks = append(o.LostDisks, LostDisk{Node: a.Node, Object: a.Object, Use: a.DiskUse})
	case a.Code == HAFailoverFailed && a.Firing:
		if _, known := o.FailedFailovers[a.Guest.ID]; !known {
			o.FailedFailovers[a.Guest.ID] = a.Node
		}
	case isAboutNetwork && !a.Repaired:
		o.DownNetworks = append(o.DownNetworks, DownNetwork{
			Name:       a.Network,
			Node:       a.Node,
			Everywhere: a.Code == CephNetworkOutage,
			Reason:     a.Reason,
			HasLasted:  a.Firing,
		})
	}
}

// mergeContinuity prefers the report of a node's own exporter, which the pager has, to what SourceNode has seen.
func mergeContinuity(own map[string]Continuity, p *AlertState) map[string]Continuity {
	all := map[string]Continuity{}
	maps.Copy(all, own)
	for _, node := range p.Sight.Reset {
		all[node] = WasOff
	}
	return all
}

// mergeAbsences returns an entry for each node about which SourceNode or the pager reports something.
func mergeAbsences(own []Absence, p *AlertState) map[string]mergedAbsence {
	nodes := slices.Concat(p.Sight.Answering, p.Sight.Reset)
	for _, a := range slices.Concat(own, p.Absences) {
		nodes = append(nodes, a.Node)
	}

	all := map[string]mergedAbsence{}
	for _, node := range nodes {
		fromPager := absenceIn(p.Absences, node)
		all[node] = mergedAbsence{
			Absence:     mergeAbsence(absenceIn(own, node), fromPager),
			isWitnessed: fromPager.How != "",
			answers:     slices.Contains(p.Sight.Answering, node),
			wasReset:    slices.Contains(p.Sight.Reset, node),
		}
	}
	return all
}

// mergeAbsence prefers the pager, which combines the facts of all exporters. That way, the status shows the same times
// whichever node it is read from. But a failure or a sign of life that SourceNode has seen itself always counts.
func mergeAbsence(own, fromPager Absence) Absence {
	a := Absence{
		Node:  cmp.Or(fromPager.Node, own.Node),
		Since: cmp.Or(fromPager.Since, own.Since),
		Start: fromPager.Start,
		How:   cmp.Or(fromPager.How, own.How),
		Life:  cmp.Or(fromPager.Life, own.Life),
	}

	if sawDeparture := own.How != ""; sawDeparture {
		a.Start = cmp.Or(a.Start, own.Since)
	}
	if own.How == Failed {
		a.How = Failed
	}
	if own.Life == Alive {
		a.Life = Alive
	}
	return a
}

// AbsenceOf returns what is known about an offline node, or zero.
func (s State) AbsenceOf(node string) Absence {
	if merged, known := s.Observed.absences[node]; known {
		return merged.Absence
	}
	return absenceIn(s.Absences, node)
}

// StartOfLoss returns when a node has left the cluster, or zero. With a pager, it prefers the start time of the alerts, so
// that the status and the messages show the same time.
func (s State) StartOfLoss(node string) time.Time {
	if s.HasAlertState() {
		return s.AbsenceOf(node).Start
	}
	return s.LostAt(node)
}

// LastRingChange returns when a node last joined or left the corosync ring, or zero. It prefers the time of the pager.
func (s State) LastRingChange() time.Time { return cmp.Or(s.Observed.ringChanged, s.RingChanged) }

// AllGuestFailures returns GuestFailures, followed by those that the pager reports. `quorate status` completes the former
// after SetAlertState, and only they have the text of the error.
func (s State) AllGuestFailures() []GuestFailure {
	return slices.Concat(s.GuestFailures, s.Observed.failures)
}
