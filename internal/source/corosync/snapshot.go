package corosync

import (
	"time"

	"github.com/quorate/quorate/internal/source/corosync/votequorum"
)

// A Snapshot is the state of the local corosync. If the cluster is split, the nodes in other partitions have a different state.
type Snapshot struct {
	// Standalone means that this node is in no cluster. The other fields are not set then.
	Standalone bool

	Quorate              bool   // as reported by votequorum; with wait_for_all, it can be false although there are enough votes
	ExpectedVotes        uint32 // corosync calculates QuorumVotes from this number; `pvecm expected` changes it
	HighestExpectedVotes uint32
	TotalVotes           uint32 // the votes that are present, including those of the quorum device
	QuorumVotes          uint32 // the votes that are needed for quorum
	ConfiguredVotes      uint32 // the votes of all configured nodes and of the quorum device
	LastManStanding      bool   // last_man_standing or allow_downscale is set: the expected votes drop when nodes leave
	WaitForAll           bool   // wait_for_all is set: no quorum before all nodes have been online at the same time

	Settings votequorum.Settings

	SelfID        uint32
	Ring          Opt[Ring]
	ConfigVersion Opt[uint64] // config_version of the configuration that corosync has loaded

	Members []Member // all configured nodes, sorted by ID
	QDevice QDevice
	Links   []Link // the links to other nodes, sorted by node ID and link number
	Totem   Totem
}

// Opt is a value that may not be known.
type Opt[T any] struct {
	V     T
	Known bool
}

// Some returns a known value.
func Some[T any](v T) Opt[T] { return Opt[T]{V: v, Known: true} }

// Ring identifies the current membership of the totem ring. All nodes in a partition report the same value.
type Ring struct {
	LeaderID uint32 // the lowest node ID
	Sequence uint64 // increases with each change of membership
}

// A Member is a configured node. It need not be up.
type Member struct {
	ID    uint32
	Name  string // if the node has no name, the address of its link 0 or its ID
	Up    bool   // the node is in the same partition as this node
	Votes uint32

	GetsDeviceVote bool // the node is up, and the quorum device votes for it
}

// QDevice is the state of the quorum device.
type QDevice struct {
	Configured bool
	Votes      uint32
	Registered bool // corosync-qdevice runs here and is registered with votequorum
	Alive      bool // corosync-qdevice polls votequorum in time
	CastVote   bool // corosync-qnetd lets the device vote for this partition
}

// A Link is a knet link from this node to a peer. Its counters start at 0 when corosync starts.
type Link struct {
	PeerID uint32
	Peer   string // name of the peer
	Link   int

	Enabled, Connected Opt[bool]
	UpCount, DownCount Opt[uint64] // DownCount is already 1 before the link first comes up
	MTU                Opt[uint64] // bytes; only known while the link is connected
	PingPackets        Opt[uint64] // heartbeats sent
	PongPackets        Opt[uint64] // heartbeats answered
	SendErrors         Opt[uint64]
	LatencyAverage     time.Duration // mean over up to 2048 heartbeats
	HasLatency         bool          // the link is connected, and LatencyAverage is a measurement
}

// Totem is the state of the ring protocol. Its counters start at 0 when corosync starts.
type Totem struct {
	TokenLost         Opt[uint64] // token timeouts in all states of the protocol, not only in "operational"
	ConsensusTimeouts Opt[uint64]
	MembershipChanges Opt[uint64]
	Retransmits       Opt[uint64] // messages sent again

	SinceToken       Opt[time.Duration] // the time since this node last received the token
	TokenTimeout     Opt[time.Duration] // increases with the number of nodes
	ConsensusTimeout Opt[time.Duration]

	ScheduleMiss Opt[ScheduleMiss] // the last one since corosync started
}

// A ScheduleMiss is an event in which corosync did not get the CPU for too long.
type ScheduleMiss struct {
	At    time.Time
	Delay time.Duration
}
