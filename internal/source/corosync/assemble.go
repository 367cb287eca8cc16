package corosync

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/source/corosync/votequorum"
)

// A daemon is a connection to corosync. If corosync hangs, its methods hang too. They are not called concurrently.
type daemon interface {
	quorum() (quorumView, error)
	// votes returns a voteInfo for each node.
	votes(nodeIDs []uint32) ([]voteInfo, error)
	// get returns a value for each key. The value of a key that does not exist has the kind missing.
	get(m keyMap, keys []string) ([]value, error)
	close()
}

type quorumView struct {
	quorate bool
	ring    Opt[Ring]
}

// voteInfo is the answer of votequorum about one node. Whichever node was asked for, total, quorum and the flags for options such as
// wait_for_all are those of the local node.
type voteInfo struct {
	known           bool // votequorum has seen the node since corosync started
	member          bool
	votes           uint32
	expected        uint32
	highestExpected uint32
	total           uint32
	quorum          uint32
	flags           uint32
	qdeviceVotes    uint32
}

// The bits of voteInfo.flags (VOTEQUORUM_INFO_* in votequorum.h).
const (
	flagWaitForAll        = 4
	flagLastManStanding   = 8
	flagAllowDownscale    = 32
	flagQDeviceRegistered = 64
	flagQDeviceAlive      = 128
	flagQDeviceCastVote   = 256
)

// A keyMap is one of corosync's two cmap databases: the configuration or the statistics.
type keyMap int

const (
	configMap keyMap = iota
	statsMap
)

// A value is the value of a cmap key. kind says which of n, f and s is set.
type value struct {
	kind valueKind
	n    uint64
	f    float64
	s    string
}

type valueKind uint8

const (
	missing valueKind = iota
	number
	float
	text
)

const (
	maxNodes = 128
	maxLinks = 8
)

// readSnapshot reads the whole state of corosync. The data about quorum and votes must be there. If another cmap key is missing, that is
// no error: its field in the Snapshot stays unknown.
func readSnapshot(d daemon) (Snapshot, error) {
	view, err := d.quorum()
	if err != nil {
		return Snapshot{}, fmt.Errorf("read quorum: %w", err)
	}

	s := Snapshot{Quorate: view.quorate, Ring: view.ring}
	if err := s.readConfig(d); err != nil {
		return Snapshot{}, fmt.Errorf("read settings: %w", err)
	}

	nodes, err := readNodes(d)
	if err != nil {
		return Snapshot{}, fmt.Errorf("read node list: %w", err)
	}
	if err := s.readVotes(d, nodes); err != nil {
		return Snapshot{}, fmt.Errorf("read votes: %w", err)
	}
	if err := s.readStats(d, nodes); err != nil {
		return Snapshot{}, fmt.Errorf("read statistics: %w", err)
	}
	return s, nil
}

// readConfig reads the node ID, the timeouts and the settings of the quorum from the running configuration.
func (s *Snapshot) readConfig(d daemon) error {
	const selfID = "runtime.votequorum.this_node_id"
	v, err := d.get(configMap, []string{
		selfID, "totem.config_version", "runtime.config.totem.token", "runtime.config.totem.consensus", "quorum.device.model", "quorum.device.votes",
	})
	if err != nil {
		return err
	}

	s.SelfID = v[0].u32()
	s.ConfigVersion = v[1].count()
	s.Totem.TokenTimeout = v[2].millis()
	s.Totem.ConsensusTimeout = v[3].millis()
	s.QDevice.Configured = v[4].kind == text && v[4].s != ""
	s.QDevice.Votes = v[5].u32()
	if s.SelfID == 0 {
		return fmt.Errorf("key %s is missing: set the quorum provider corosync_votequorum in corosync.conf", selfID)
	}
	s.Settings, err = readSettings(d)
	return err
}

func readSettings(d daemon) (votequorum.Settings, error) {
	keys := votequorum.Keys()
	values, err := d.get(configMap, keys)
	if err != nil {
		return nil, err
	}
	settings := votequorum.Settings{}
	for i, v := range values {
		switch v.kind {
		case text:
			settings[keys[i]] = v.s
		case number:
			settings[keys[i]] = strconv.FormatUint(v.n, 10)
		}
	}
	return settings, nil
}

// readNodes reads nodelist.node.0, 1, … until one is missing: corosync numbers them without gaps.
func readNodes(d daemon) (nodes []Member, err error) {
	for i := range maxNodes {
		v, err := d.get(configMap, []string{nodeKey(i, "nodeid"), nodeKey(i, "name"), nodeKey(i, "ring0_addr"), nodeKey(i, "quorum_votes")})
		if err != nil {
			return nodes, err
		}
		id, name, address, votes := v[0], v[1], v[2], v[3]
		if id.kind != number {
			return nodes, nil
		}

		n := Member{ID: id.u32(), Name: cmp.Or(name.s, address.s, strconv.FormatUint(id.n, 10)), Votes: 1}
		if votes.kind == number {
			n.Votes = votes.u32()
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// ringAddressKeys returns the cmap keys ringX_addr of the node at an index of the nodelist, by link number.
func ringAddressKeys(index int) []string {
	names := make([]string, maxLinks)
	for l := range names {
		names[l] = nodeKey(index, "ring"+strconv.Itoa(l)+"_addr")
	}
	return names
}

func nodeKey(index int, field string) string {
	return "nodelist.node." + strconv.Itoa(index) + "." + field
}

// readVotes reads the votes of the cluster, and which nodes are members.
func (s *Snapshot) readVotes(d daemon, nodes []Member) error {
	// Ask for this node first, and then for each configured node.
	ids := make([]uint32, 0, len(nodes)+1)
	ids = append(ids, s.SelfID)
	for _, n := range nodes {
		ids = append(ids, n.ID)
	}
	infos, err := d.votes(ids)
	if err != nil {
		return err
	}
	self := infos[0]
	if !self.known {
		return fmt.Errorf("votequorum has no entry for this node (ID %d)", s.SelfID)
	}

	s.ExpectedVotes, s.HighestExpectedVotes = self.expected, self.highestExpected
	s.TotalVotes, s.QuorumVotes = self.total, self.quorum
	s.WaitForAll = self.flags&flagWaitForAll != 0
	s.LastManStanding = self.flags&(flagLastManStanding|flagAllowDownscale) != 0
	s.QDevice.Registered = self.flags&flagQDeviceRegistered != 0
	s.QDevice.Alive = self.flags&flagQDeviceAlive != 0
	s.QDevice.CastVote = self.flags&flagQDeviceCastVote != 0

	for i, n := range nodes {
		s.ConfiguredVotes += n.Votes
		if info := infos[i+1]; info.known {
			n.Up = info.member
			if info.member {
				n.Votes = info.votes
				n.GetsDeviceVote = info.flags&flagQDeviceCastVote != 0
			}
		}
		s.Members = append(s.Members, n)
	}
	slices.SortFunc(s.Members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })

	s.countQDevice(self)
	return nil
}

// countQDevice sets the votes of the quorum device, and adds them to ConfiguredVotes. It takes the votes from the configuration. If they
// are 0 there, it takes those that votequorum reports. If these are 0 too, it takes the default of corosync-qdevice(8): the votes of all
// nodes minus one.
func (s *Snapshot) countQDevice(self voteInfo) {
	q := &s.QDevice
	if !q.Configured {
		q.Votes = 0
		return
	}
	q.Votes = cmp.Or(q.Votes, self.qdeviceVotes)
	if q.Votes == 0 && s.ConfiguredVotes > 0 {
		q.Votes = s.ConfiguredVotes - 1
	}
	s.ConfiguredVotes += q.Votes
}

// totemKeys are the keys of the statistics map about the ring. Each has the function that stores its value in a Totem.
var totemKeys = []struct {
	key string
	set func(*Totem, value)
}{
	{"stats.srp.operational_token_lost", addTokenLost},
	{"stats.srp.gather_token_lost", addTokenLost},
	{"stats.srp.commit_token_lost", addTokenLost},
	{"stats.srp.recovery_token_lost", addTokenLost},
	{"stats.srp.consensus_timeouts", func(t *Totem, v value) { t.ConsensusTimeouts = v.count() }},
	{"stats.srp.operational_entered", func(t *Totem, v value) { t.MembershipChanges = v.count() }},
	{"stats.srp.mcast_retx", func(t *Totem, v value) { t.Retransmits = v.count() }},
	// Before corosync 3.1.9, this value is 2^32 ms too high for each 49.7 days of uptime. So only its low 32 bits are used.
	{"stats.srp.time_since_token_last_received", func(t *Totem, v value) {
		v.n &= math.MaxUint32
		t.SinceToken = v.millis()
	}},
	// corosync keeps a list of the times at which it did not get the CPU for too long. Entry 0 is the newest.
	{"stats.schedmiss.0.timestamp", func(t *Totem, v value) {
		if v.kind == number && v.n <= math.MaxInt64 {
			t.ScheduleMiss = Some(ScheduleMiss{At: time.UnixMilli(int64(v.n))})
		}
	}},
	{"stats.schedmiss.0.delay", func(t *Totem, v value) {
		if v.kind == float {
			t.ScheduleMiss.V.Delay = time.Duration(v.f * float64(time.Millisecond))
		} else {
			t.ScheduleMiss = Opt[ScheduleMiss]{}
		}
	}},
}

func addTokenLost(t *Totem, v value) {
	if c := v.count(); c.Known {
		t.TokenLost = Some(t.TokenLost.V + c.V)
	}
}

// linkKeys are the keys below stats.knet.nodeN.linkL. Each has the function that stores its value in a Link. The order matters, because
// later functions read the fields that earlier ones have set.
var linkKeys = []struct {
	key string
	set func(*Link, value)
}{
	{"connected", func(l *Link, v value) { l.Connected = v.boolean() }},
	{"enabled", func(l *Link, v value) { l.Enabled = v.boolean() }},
	{"up_count", func(l *Link, v value) { l.UpCount = v.count() }},
	{"down_count", func(l *Link, v value) { l.DownCount = v.count() }},
	{"tx_ping_packets", func(l *Link, v value) { l.PingPackets = v.count() }},
	{"rx_pong_packets", func(l *Link, v value) { l.PongPackets = v.count() }},
	{"tx_total_errors", func(l *Link, v value) { l.SendErrors = v.count() }},
	{"mtu", func(l *Link, v value) {
		if l.Connected.V {
			l.MTU = v.count()
		}
	}},
	{"latency_ave", func(l *Link, v value) {
		l.LatencyAverage = time.Duration(v.n) * time.Microsecond
		l.HasLatency = v.kind == number && l.Connected.V
	}},
	// Until the first heartbeat is answered, latency_min is the largest uint32. The average is no measurement then, and is discarded.
	{"latency_min", func(l *Link, v value) {
		if !l.HasLatency || v.kind != number || v.n == math.MaxUint32 {
			l.LatencyAverage, l.HasLatency = 0, false
		}
	}},
}

// readStats reads the statistics of the ring and of all links.
func (s *Snapshot) readStats(d daemon, nodes []Member) error {
	if err := s.Totem.read(d); err != nil {
		return err
	}

	links, err := s.possibleLinks(d, nodes)
	if err != nil {
		return err
	}
	keys := make([]string, 0, len(links)*len(linkKeys))
	for _, l := range links {
		prefix := "stats.knet.node" + strconv.FormatUint(uint64(l.PeerID), 10) + ".link" + strconv.Itoa(l.Link) + "."
		for _, k := range linkKeys {
			keys = append(keys, prefix+k.key)
		}
	}
	vals, err := d.get(statsMap, keys)
	if err != nil {
		return err
	}

	for _, l := range links {
		for i, k := range linkKeys {
			k.set(&l, vals[i])
		}
		vals = vals[len(linkKeys):]
		// If corosync has neither the key "connected" nor "enabled", the peer is not configured with this link.
		if l.Connected.Known || l.Enabled.Known {
			s.Links = append(s.Links, l)
		}
	}
	return nil
}

// possibleLinks returns the links that can exist, without statistics. For each link number on which this node has an address, it returns
// one Link to each other node.
func (s *Snapshot) possibleLinks(d daemon, nodes []Member) ([]Link, error) {
	self := slices.IndexFunc(nodes, func(n Member) bool { return n.ID == s.SelfID })
	if self < 0 {
		return nil, nil
	}
	rings, err := d.get(configMap, ringAddressKeys(self))
	if err != nil {
		return nil, err
	}
	var links []Link
	for _, m := range s.Members {
		for l, v := range rings {
			if m.ID != s.SelfID && v.kind != missing {
				links = append(links, Link{PeerID: m.ID, Peer: m.Name, Link: l})
			}
		}
	}
	return links, nil
}

func (v value) u32() uint32 { return uint32(min(v.n, math.MaxUint32)) }

func (v value) count() Opt[uint64] { return Opt[uint64]{V: v.n, Known: v.kind == number} }

func (v value) boolean() Opt[bool] { return Opt[bool]{V: v.n != 0, Known: v.kind == number} }

// millis returns a number of milliseconds as a duration. It is unknown if it does not fit into one.
func (v value) millis() Opt[time.Duration] {
	const maxMillis = math.MaxInt64 / uint64(time.Millisecond)
	if v.kind != number || v.n > maxMillis {
		return Opt[time.Duration]{}
	}
	return Some(time.Duration(v.n) * time.Millisecond)
}
