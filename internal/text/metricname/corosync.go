package metricname

// Quorum and membership, as the exporter's node sees them.
const (
	PVEClusterQuorum    = "pve_cluster_quorum" // present also while corosync is stopped or hangs
	CorosyncQuorate     = "corosync_quorate"   // absent while corosync does not answer
	CorosyncMemberUp    = "corosync_member_up"
	RingChangeTimestamp = "quorate_ring_change_timestamp_seconds"
)

// Votes, and the settings that change how they count.
const (
	CorosyncExpectedVotes    = "corosync_expected_votes"
	CorosyncConfiguredVotes  = "corosync_configured_votes"
	CorosyncQuorumVotes      = "corosync_quorum_votes" // the votes that quorum needs
	CorosyncTwoNode          = "corosync_two_node"
	CorosyncTieBreakerNodeID = "corosync_tie_breaker_node_id"
)

// The quorum device.
const (
	CorosyncQDeviceConfigured = "corosync_qdevice_configured"
	CorosyncQDeviceCastVote   = "corosync_qdevice_cast_vote" // 1 if the device votes for the partition of this node
	CorosyncQDeviceFFSplit    = "corosync_qdevice_ffsplit"
	CorosyncQDeviceKeepsVote  = "corosync_qdevice_keeps_vote" // 1 if the vote stays when the device fails
)

// The links from the exporter's node to the others, by the labels peer and link.
const (
	CorosyncLinkConnected       = "corosync_link_connected"
	CorosyncLinkDownTotal       = "corosync_link_down_total"
	CorosyncLinkProbeRTTSeconds = "corosync_link_probe_rtt_seconds" // a histogram
	CorosyncLinkProbeSentTotal  = "corosync_link_probe_sent_total"
)
