package collector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	clusterQuorum = NewGauge(metricname.PVEClusterQuorum,
		"1 if this node's partition has quorum, or if the node is not in a cluster. 0 if there is no quorum, or if corosync is stopped, "+
			"refuses access or has not answered for 10 s. Absent during a shorter delay. From an exporter that is not on a node: 1 if a node "+
			"that answers has quorum, and absent if none answers.")
	corosyncMemberUp = NewGauge(metricname.CorosyncMemberUp,
		"1 if the configured node is a member of this node's partition.", "node_id", "node")
	corosyncMemberVotes = NewGauge("corosync_member_votes",
		"Votes of the node.", "node_id", "node")
)

var corosyncVotes = newFields(nil, []field[corosync.Snapshot]{
	{metricname.CorosyncQuorate, func(s corosync.Snapshot) reading { return truth(s.Quorate) },
		"1 if this node's partition has quorum, as reported by votequorum."},
	{metricname.CorosyncExpectedVotes, func(s corosync.Snapshot) reading { return number(s.ExpectedVotes) },
		"Expected votes, from which the quorum is calculated. Lower than corosync_configured_votes after the command pvecm expected."},
	{"corosync_highest_expected_votes", func(s corosync.Snapshot) reading { return number(s.HighestExpectedVotes) },
		"Highest number of expected votes of all members of the partition."},
	{"corosync_total_votes", func(s corosync.Snapshot) reading { return number(s.TotalVotes) },
		"Votes present in this node's partition, including the vote of the quorum device."},
	{metricname.CorosyncQuorumVotes, func(s corosync.Snapshot) reading { return number(s.QuorumVotes) },
		"Votes needed for quorum."},
	{metricname.CorosyncConfiguredVotes, func(s corosync.Snapshot) reading { return number(s.ConfiguredVotes) },
		"Votes of all nodes and of the quorum device in the configuration."},
	{"corosync_last_man_standing", func(s corosync.Snapshot) reading { return truth(s.LastManStanding) },
		"1 if last_man_standing or allow_downscale is on. Corosync then lowers the expected votes itself when nodes leave."},
	{"corosync_wait_for_all", func(s corosync.Snapshot) reading { return truth(s.WaitForAll) },
		"1 if wait_for_all is on. After a start of the cluster there is then no quorum until all nodes have been online at the same time."},
})

var corosyncRing = newFields(nil, []field[corosync.Snapshot]{
	{"corosync_ring_leader_node_id", func(s corosync.Snapshot) reading { return optional(float64(s.Ring.V.LeaderID), s.Ring.Known) },
		"Lowest node ID in the ring. If nodes report different values at the same time, the cluster is split."},
	{"corosync_ring_sequence", func(s corosync.Snapshot) reading { return optional(float64(s.Ring.V.Sequence), s.Ring.Known) },
		"Sequence number of the ring. It increases with each change of membership."},
	{"corosync_config_version", func(s corosync.Snapshot) reading { return corosyncCount(s.ConfigVersion) },
		"config_version of the configuration that corosync has loaded."},
	{metricname.CorosyncQDeviceConfigured, func(s corosync.Snapshot) reading { return truth(s.QDevice.Configured) },
		"1 if a quorum device is configured."},
	{"corosync_qdevice_registered", func(s corosync.Snapshot) reading { return truth(s.QDevice.Registered) },
		"1 if corosync-qdevice is registered with the local votequorum."},
	{"corosync_qdevice_alive", func(s corosync.Snapshot) reading { return truth(s.QDevice.Alive) },
		"1 if corosync-qdevice polls the local votequorum in time."},
	{metricname.CorosyncQDeviceCastVote, func(s corosync.Snapshot) reading { return truth(s.QDevice.CastVote) },
		"1 if the quorum device votes for this node's partition. 0 while its server does not answer."},
})

// corosyncLinks has the metrics of a knet link from this node to another one.
var corosyncLinks = newFields([]string{"peer", "link"}, []field[corosync.Link]{
	{metricname.CorosyncLinkConnected, func(l corosync.Link) reading { return corosyncTruth(l.Connected) },
		"1 if the peer answers heartbeats on the link."},
	{"corosync_link_enabled", func(l corosync.Link) reading { return corosyncTruth(l.Enabled) },
		"1 if the link is enabled in the configuration."},
	{"corosync_link_up_total", func(l corosync.Link) reading { return corosyncCount(l.UpCount) },
		"Number of times that the link came up since corosync started."},
	{metricname.CorosyncLinkDownTotal, func(l corosync.Link) reading { return corosyncCount(l.DownCount) },
		"Number of times that the link went down since corosync started. A link that has never been up has the value 1."},
	{"corosync_link_mtu_bytes", func(l corosync.Link) reading { return corosyncCount(l.MTU) },
		"Largest packet size that works on the link, as measured by knet. Absent while the link is down."},
	{"corosync_link_ping_packets_total", func(l corosync.Link) reading { return corosyncCount(l.PingPackets) },
		"Heartbeats sent on the link."},
	{"corosync_link_pong_packets_total", func(l corosync.Link) reading { return corosyncCount(l.PongPackets) },
		"Heartbeats that the peer answered on the link."},
	{"corosync_link_send_errors_total", func(l corosync.Link) reading { return corosyncCount(l.SendErrors) },
		"Packets that could not be sent on the link."},
	{"corosync_link_latency_average_seconds", func(l corosync.Link) reading { return optional(l.LatencyAverage.Seconds(), l.HasLatency) },
		"Mean round-trip time of up to 2048 knet heartbeats. It shows a change after half an hour or never: " +
			"use corosync_link_probe_rtt_seconds instead. Absent while the link is down."},
})

var corosyncTotem = newFields(nil, []field[corosync.Totem]{
	{"corosync_token_lost_total", func(t corosync.Totem) reading { return corosyncCount(t.TokenLost) },
		"Number of times that the token did not arrive in time since corosync started, in any state of the protocol. A node that joins or leaves cleanly does not increase it."},
	{"corosync_consensus_timeouts_total", func(t corosync.Totem) reading { return corosyncCount(t.ConsensusTimeouts) },
		"Number of times that the nodes did not agree on a new membership in time since corosync started."},
	{"corosync_membership_changes_total", func(t corosync.Totem) reading { return corosyncCount(t.MembershipChanges) },
		"Changes of membership since corosync started, including its own start."},
	{"corosync_retransmits_total", func(t corosync.Totem) reading { return corosyncCount(t.Retransmits) },
		"Messages that were sent again since corosync started. If the cluster has traffic, an increase is the first sign of packet loss."},
	{"corosync_token_last_received_seconds", func(t corosync.Totem) reading { return corosyncSeconds(t.SinceToken) },
		"Time since the last token was received."},
	{"corosync_token_timeout_seconds", func(t corosync.Totem) reading { return corosyncSeconds(t.TokenTimeout) },
		"Time without a token after which a node starts to form a new membership. It increases with the number of nodes."},
	{"corosync_consensus_timeout_seconds", func(t corosync.Totem) reading { return corosyncSeconds(t.ConsensusTimeout) },
		"Time limit for the nodes to agree on a new membership. A dead node is removed from the membership after the token timeout plus this time."},
	{"corosync_schedule_miss_last_timestamp_seconds", func(t corosync.Totem) reading {
		return optional(unixSeconds(t.ScheduleMiss.V.At), t.ScheduleMiss.Known)
	},
		"Time of the last schedule miss: corosync did not get the CPU in time. Absent if there was none since corosync started."},
	{"corosync_schedule_miss_last_delay_seconds", func(t corosync.Totem) reading {
		return optional(t.ScheduleMiss.V.Delay.Seconds(), t.ScheduleMiss.Known)
	},
		"Time that corosync waited for the CPU at the last schedule miss. Absent if there was none since corosync started."},
})

// CorosyncSpec returns the collector of the local corosync.
func CorosyncSpec() Spec {
	return Spec{
		Name: "corosync", Scope: Node, Cgo: true,
		Help: "Quorum, membership, links and token statistics of the local corosync.",
		Families: slices.Concat([]*Family{clusterQuorum}, corosyncVotes.families, []*Family{corosyncMemberUp, corosyncMemberVotes, corosyncMemberDevice},
			corosyncForecast.families, []*Family{quorumAtRisk, qdeviceLost}, corosyncRing.families, corosyncLinks.families, corosyncTotem.families),
		Has:   func(s Sources) bool { return s.Corosync != nil },
		Lacks: "this program was built without corosync support: use the Debian package",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			q, err := s.Corosync(ctx)
			switch {
			case err == nil && q.Standalone && s.OffNode:
			case err == nil:
				addCorosync(m, q)
			case isLate(err): // the quorum is unknown; addHungCorosync reports a delay that lasts
			case errors.Is(err, corosync.ErrNotBuilt), errors.Is(err, corosync.ErrNoLibrary): // corosync was not asked
			default:
				m.Add(clusterQuorum, 0) // if corosync does not run, report no quorum, so that the alerts still fire
			}
			return err
		},
	}
}

// corosyncHangsAfter is the age of an unanswered call from which corosync counts as hung. A busy node can delay one read by seconds
// without a change of membership. The limit is below the scrape interval, so the second scrape reports a hang.
const corosyncHangsAfter = 10 * time.Second

// isLate reports whether a read has failed only because its answer did not arrive in time.
func isLate(err error) bool {
	reason := source.Reason(err)
	return reason == "timeout" || reason == "stuck"
}

// addHungCorosync reports no quorum if corosync hangs. err is the result of the collector corosync, and status that of its source.
func (m *Metrics) addHungCorosync(err error, status source.Status) {
	if isLate(err) && status.Stuck >= corosyncHangsAfter {
		m.Add(clusterQuorum, 0)
	}
}

func addCorosync(m *Metrics, s corosync.Snapshot) {
	m.Add(clusterQuorum, boolean(s.Standalone || s.Quorate))
	if s.Standalone {
		return
	}
	m.ring = newRing(s)
	corosyncVotes.add(m, s)
	m.addQuorumForecast(s)
	corosyncRing.add(m, s)
	corosyncTotem.add(m, s.Totem)
	for _, n := range s.Members {
		m.Add(corosyncMemberUp, boolean(n.Up), fmt.Sprint(n.ID), n.Name)
		m.Add(corosyncMemberVotes, float64(n.Votes), fmt.Sprint(n.ID), n.Name)
	}
	for _, l := range s.Links {
		corosyncLinks.add(m, l, l.Peer, fmt.Sprint(l.Link))
	}
}
