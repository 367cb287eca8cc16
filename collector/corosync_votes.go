package collector

import (
	"fmt"

	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
	"github.com/quorate/quorate/internal/text/metricname"
)

var corosyncMemberDevice = NewGauge("corosync_member_qdevice_votes",
	"Votes that the member gets from the quorum device. Absent without a quorum device.", "node_id", "node")

// These two are the same facts with a token and on a node.
var (
	quorumAtRisk = NewGauge("quorate_quorum_at_risk",
		"1 if the vote of a node or of the quorum device is missing, and one more failure can end the quorum, else 0. Absent without quorum.")
	qdeviceLost = NewGauge("quorate_qdevice_lost",
		"1 if an online node does not get the vote of the quorum device, else 0. Absent without quorum.")
)

// addVoteRisks adds what the votes of a partition with quorum lack. configured are the votes of all nodes and of the quorum device.
func (m *Metrics) addVoteRisks(v votequorum.Votes, configured int) {
	m.Add(quorumAtRisk, boolean(v.Present < configured && v.AtRisk()))
	m.Add(qdeviceLost, boolean(v.Without().NoDevice != nil))
}

var corosyncForecast = newFields(nil, []field[corosync.Snapshot]{
	{metricname.CorosyncTwoNode, func(s corosync.Snapshot) reading { return optional(1, s.Settings.TwoNode()) },
		"1 if two_node is in effect, else absent."},
	{metricname.CorosyncQDeviceFFSplit, func(s corosync.Snapshot) reading { return optional(1, s.Settings.FiftyFifty()) },
		"1 if a quorum device uses the algorithm ffsplit, else absent."},
	{metricname.CorosyncQDeviceKeepsVote, func(s corosync.Snapshot) reading { return optional(1, s.Settings.KeepsVote()) },
		"1 if the vote of the quorum device stays when the device fails, as with lms and wait_for_all, else absent."},
	{metricname.CorosyncTieBreakerNodeID, func(s corosync.Snapshot) reading { return optional(s.TieBreaker(), s.Settings.BreaksTies()) },
		"ID of the node that decides a tie: if the votes split in half, its side keeps quorum. 0 without quorum, " +
			"or if no node of auto_tie_breaker_node is online. Absent unless auto_tie_breaker is in effect."},
	{"corosync_quorum_at_risk", func(s corosync.Snapshot) reading { return optional(boolean(s.Votes().AtRisk()), s.Quorate) },
		"1 if the failure of one member or of the quorum device can end the quorum. Absent without quorum."},
})

// addQuorumForecast adds whether one more failure can end the quorum. It also adds the settings that MetricSet.votes needs to compute the
// quorum after the loss of a node.
func (m *Metrics) addQuorumForecast(s corosync.Snapshot) {
	corosyncForecast.add(m, s)
	if s.Quorate {
		m.addVoteRisks(s.Votes(), int(s.ConfiguredVotes))
	}

	for _, n := range s.Members {
		if n.Up && s.QDevice.Configured {
			m.Add(corosyncMemberDevice, boolean(n.GetsDeviceVote)*float64(s.QDevice.Votes), fmt.Sprint(n.ID), n.Name)
		}
	}
}

// votes rebuilds corosync's votes and quorum settings from the metrics. members says which nodes are in the ring. The result is nil if
// corosync was not read.
func (f MetricSet) votes(members map[string]bool) *votequorum.Votes {
	expected, known := f.One(metricname.CorosyncExpectedVotes)
	if !known {
		return nil
	}

	needed, _ := f.One(metricname.CorosyncQuorumVotes)
	v := &votequorum.Votes{
		Expected:   int(expected),
		Majority:   int(needed),
		QDevice:    f.Is(metricname.CorosyncQDeviceConfigured, 1),
		FiftyFifty: f.Is(metricname.CorosyncQDeviceFFSplit, 1),
		KeepsVote:  f.Is(metricname.CorosyncQDeviceKeepsVote, 1),
		TwoNode:    f.Is(metricname.CorosyncTwoNode, 1),
	}
	if f.Is(metricname.CorosyncQDeviceCastVote, 1) {
		// The quorum device has the configured votes that belong to no node.
		v.Device = f.Sum(metricname.CorosyncConfiguredVotes) - f.Sum(corosyncMemberVotes.Name)
	}

	tieBreaker := fmt.Sprint(f.Sum(metricname.CorosyncTieBreakerNodeID))
	fromDevice := f.By(corosyncMemberDevice.Name, "node")
	var nodes []votequorum.Node
	for m, votes := range f.Each(corosyncMemberVotes.Name) {
		name := m.Label("node")
		n := votequorum.Node{Name: name, Votes: int(votes), Online: members[name], Device: v.Device}
		if device, known := fromDevice[name]; known { // the metric is absent for a member that is down
			n.Device = int(device)
		}
		if m.Label("node_id") == tieBreaker {
			v.TieBreaker = name
		}
		nodes = append(nodes, n)
	}
	v.SetNodes(nodes)
	return v
}
