package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/corosync"
)

// A viewpoint is the world as the daemons of one node report it, with the delays and the old values of the real ones.
type viewpoint struct {
	*world
	self *node
}

var errNoAnswer = errors.New("connection refused")

func (v viewpoint) sees(n *node) bool {
	return n == v.self || (n.inRing && v.self.inRing) || v.sharesIsland(n)
}

var errNoClusterFiles = errors.New("/etc/pve is not mounted, or does not answer")

// listsOnline returns whether pmxcfs has a node as online. Without its corosync, it keeps the nodes that it had.
func (v viewpoint) listsOnline(n *node) bool {
	keepsOldList := v.self.corosyncOff && !v.self.bootedWithout(unitCorosync)
	return (v.sees(n) || keepsOldList) && !n.lacks(unitPmxcfs)
}

func (v viewpoint) sharesIsland(n *node) bool { return together(v.self, n) && talks(v.self, n) }

// quorate returns whether this node reports quorum.
func (v viewpoint) quorate() bool {
	return v.hasQuorum(v.self) || (v.self.forced && v.self.corosyncRuns())
}

// partitionVotes returns the votes of the nodes that this one reaches, and all votes.
func (v viewpoint) partitionVotes() (present, expected int) {
	partition := len(where(v.members(), v.sees))
	present, expected = v.votes(partition)
	if !v.self.inRing || !v.self.serves(unitQDevice) {
		return partition, expected
	}
	return present, expected
}

func (v viewpoint) corosync(context.Context) (corosync.Snapshot, error) {
	if v.standalone() {
		return corosync.Snapshot{Standalone: true}, nil
	}
	if v.self.hangs(unitCorosync) {
		return corosync.Snapshot{}, v.errOfHang()
	}
	if v.self.corosyncOff {
		return corosync.Snapshot{}, errNoAnswer
	}
	partition := where(v.members(), v.sees)
	present, expected := v.partitionVotes()
	configured, version := expected, v.configVersion
	if v.self.forced {
		expected = 1
	}
	if v.hasOn(v.self, oldConfig) {
		version--
	}
	s := corosync.Snapshot{
		Quorate:              v.quorate(),
		ExpectedVotes:        uint32(expected),
		HighestExpectedVotes: uint32(expected),
		ConfiguredVotes:      uint32(configured),
		TotalVotes:           uint32(present),
		QuorumVotes:          uint32(expected/2 + 1),
		SelfID:               uint32(v.self.id),
		Ring:                 corosync.Some(corosync.Ring{LeaderID: uint32(partition[0].id), Sequence: v.ringSequence}),
		ConfigVersion:        corosync.Some(version),
		Totem: corosync.Totem{
			TokenLost:         corosync.Some(v.self.tokenLosses),
			ConsensusTimeouts: corosync.Some(v.self.tokenLosses),
			MembershipChanges: corosync.Some(1 + v.self.ringChanges),
		},
	}
	if v.self.starvedAt > 0 {
		s.Totem.ScheduleMiss = corosync.Some(corosync.ScheduleMiss{At: v.clock(v.self.starvedAt), Delay: 2500 * time.Millisecond})
	}
	if v.shape.qdevice {
		s.QDevice = corosync.QDevice{Configured: true, Votes: 1, CastVote: present > len(partition)}
		s.QDevice.Registered = !v.self.bootedWithout(unitQDevice)
		s.QDevice.Alive = v.self.serves(unitQDevice)
	}
	for _, n := range v.members() {
		getsVote := v.sees(n) && n.serves(unitQDevice) && (s.QDevice.CastVote || !v.self.serves(unitQDevice))
		s.Members = append(s.Members, corosync.Member{ID: uint32(n.id), Name: n.name, Up: v.sees(n), Votes: 1, GetsDeviceVote: getsVote})
		if n != v.self {
			s.Links = append(s.Links, v.links(n)...)
		}
	}
	return s, nil
}

// errOfHang returns the error of a call to the unit that hangs. The first call times out, and the later ones find it stuck.
func (v viewpoint) errOfHang() error {
	if age := v.now - v.self.brokenAt; age >= source.StuckAfter {
		return &source.StuckError{For: age}
	}
	return context.DeadlineExceeded
}

// ringOfCorosync adds the time since the last token. The token stops while the ring has a member that does not pass it on.
func (v viewpoint) ringOfCorosync(ctx context.Context) (corosync.Snapshot, error) {
	s, err := v.corosync(ctx)
	var waited time.Duration
	for _, n := range v.nodes {
		if n.inRing && v.self.inRing && !n.reachable() {
			waited = max(waited, v.now-n.reachableAt-tick)
		}
	}
	s.Totem.SinceToken = corosync.Some(waited)
	s.Totem.TokenTimeout = corosync.Some(tokenTime / 2)
	s.Totem.ConsensusTimeout = corosync.Some(tokenTime / 2)
	for _, n := range v.nodes { // a node that dies on an island leaves it at once, without the wait of a real one
		if together(v.self, n) && !n.corosyncRuns() && !n.leaving {
			s.Totem.SinceToken.Known = false
		}
	}
	return s, err
}

func (v viewpoint) hasLink(peer *node, number int) bool {
	if number == 0 {
		return talks(v.self, peer) && reaches(v.self, peer)
	}
	return talks(v.self, peer) && !peer.linkOff && !v.self.linkOff
}

func (v viewpoint) links(peer *node) (all []corosync.Link) {
	for number := range v.shape.links {
		connected := v.hasLink(peer, number)
		downs := 1 + v.self.peerLosses[peer.id-1] + v.self.linkDowns[number][peer.id-1]
		all = append(all, corosync.Link{
			PeerID: uint32(peer.id), Peer: peer.name, Link: number,
			Enabled: corosync.Some(true), Connected: corosync.Some(connected), DownCount: corosync.Some(downs),
		})
	}
	return all
}

func known[T int | int64 | uint64](n T) pve.Int { return pve.Int{V: int64(n), Known: true} }

func addressOf(n *node) string { return fmt.Sprint("192.0.2.", n.id) }

func (v viewpoint) membersFile(context.Context) (pve.Members, error) {
	if !v.self.serves(unitPmxcfs) {
		return pve.Members{}, errNoClusterFiles
	}

	m := pve.Members{Node: v.self.name}
	if !v.standalone() {
		m.Name = clusterName
		m.Quorate = v.quorate()
		m.Version = known(v.configVersion)
	}
	for _, n := range v.members() {
		m.Nodes = append(m.Nodes, pve.Member{Name: n.name, ID: known(n.id), IP: addressOf(n), Online: pve.Bool{V: v.listsOnline(n), Known: true}})
	}
	return m, nil
}

func (v viewpoint) guestFiles(context.Context) (map[pve.GuestID]bool, error) {
	if !v.self.serves(unitPmxcfs) {
		return nil, errNoClusterFiles
	}

	all := map[pve.GuestID]bool{}
	for _, g := range v.ownGuests() {
		all[pve.GuestID{Kind: g.kind, VMID: g.vmid}] = g.onBoot
	}
	return all, nil
}

func (v viewpoint) offlineGuestFiles(ctx context.Context) (map[pve.GuestID]bool, error) {
	members, err := v.membersFile(ctx)
	all := map[pve.GuestID]bool{}
	for _, g := range v.guests {
		if slices.Contains(members.Offline(), g.node.name) {
			all[pve.GuestID{Kind: g.kind, VMID: g.vmid}] = g.onBoot
		}
	}
	return all, err
}

func (v viewpoint) guestProcesses(context.Context) (map[pve.GuestID]bool, error) {
	all := map[pve.GuestID]bool{}
	for _, g := range v.guests {
		if g.node == v.self && g.running {
			all[pve.GuestID{Kind: g.kind, VMID: g.vmid}] = true
		}
	}
	return all, nil
}

// hasStatus returns whether Proxmox VE on this node has values of a node that are not too old.
func (v viewpoint) hasStatus(n *node) bool {
	if n.statusExpired || (n == v.self && n.bootedWithout(unitPvestatd)) {
		return false
	}
	return n == v.self || v.sharesIsland(n) || (n.reports && v.self.reports)
}

func (v viewpoint) resources() (all []pve.Resource) {
	for _, n := range v.members() {
		row := pve.Resource{ID: "node/" + n.name, Type: "node", Node: n.name, Status: "offline"}
		if v.sees(n) && !n.lacks(unitPmxcfs) {
			row.Status = "online"
			if !n.sendsStatus() && !v.hasStatus(n) {
				row.Status = "unknown"
			}
		}
		if v.hasStatus(n) {
			row.Uptime = v.uptime(n, n.bootedAt)
			row.MaxMem = known(256 << 30)
			row.Mem = known(32 << 30)
		}
		name, kind := v.guestStorage()
		all = append(all, row, v.storage(n, "local", "dir"), v.storage(n, name, kind))
	}
	for _, g := range v.guests {
		home, haState := v.filesOf(g)
		if home == nil || !home.member {
			continue
		}
		row := pve.Resource{ID: g.id(), Type: g.kind, VMID: known(g.vmid), Node: home.name, Status: "unknown", Lock: g.lock, HAState: haState}
		row.Tags = pve.Text(g.tags) // from the configuration, and so also without a status
		if v.hasStatus(home) {
			row.Name = pve.Text(g.name)
			row.Template = pve.Bool{Known: true}
			row.MaxMem = known(2 << 30)
			row.Status = "stopped"
			row.Uptime = known(0)
			if home == g.node && v.knowsRunning(g) {
				row.Status = v.qemuStatus(g)
				row.Uptime = v.uptime(g.node, g.startedAt)
			}
		}
		all = append(all, row)
	}
	return all
}

// hasCurrentStatus returns whether the status of a node reaches this one, even if that is outside of the ring.
func (v viewpoint) hasCurrentStatus(n *node) bool {
	return (n == v.self || v.sharesIsland(n)) && n.sendsStatus()
}

// knowsRunning returns whether a guest runs in the last status that this node has of it.
func (v viewpoint) knowsRunning(g *guest) bool {
	if v.hasCurrentStatus(g.node) {
		return g.running
	}
	return g.reported
}

// qemuStatus returns the last status that this node has of a guest with a process. pvestatd sends that of QEMU.
func (v viewpoint) qemuStatus(g *guest) string {
	halted := g.reportedHalt
	if v.hasCurrentStatus(g.node) {
		halted = g.halted
	}
	if halted == pausedByMigration {
		return "paused"
	}

	return cmp.Or(halted, "running")
}

// uptime returns the time since start in the last status of a node.
func (v viewpoint) uptime(n *node, start time.Duration) pve.Int {
	at := v.now
	if n != v.self && !v.sharesIsland(n) {
		at = min(n.inRingAt, v.self.inRingAt)
	}
	if !n.sendsStatus() {
		at = n.statusSentAt
	}
	return known(int64(max(at-start, time.Second).Seconds()))
}

func (v viewpoint) storage(n *node, name, kind string) pve.Resource {
	row := pve.Resource{
		ID: "storage/" + n.name + "/" + name, Type: "storage", Node: n.name, Storage: pve.Text(name), PluginType: kind,
		Content: "images,rootdir", Shared: pve.Bool{V: kind != "dir", Known: true}, Status: "unknown",
	}
	works := true
	switch kind {
	case "rbd":
		works = v.ceph.hasMajority() && v.reachesCeph(n)
	case "nfs":
		works = !v.has(storageAway) || n.hangs(unitPvestatd) // the last report is from before the hang
	}

	// pvestatd has sent the node and its guests before it hung in the storages, so their rows are one round older.
	hasExpired := n.hangs(unitPvestatd) && v.now-n.statusSentAt > statusLasts-usualInterval
	if v.hasStatus(n) && works && !hasExpired {
		row.Status = "available"
		row.MaxDisk = known(1 << 40)
		row.Disk = known(1 << 38)
		if kind == "dir" && v.hasOn(n, storageFull) {
			row.Disk = row.MaxDisk
		}
	}
	return row
}

func (v viewpoint) upid(t task) string {
	id := "" // of a task for several guests
	if t.vmid > 0 {
		id = fmt.Sprint(t.vmid)
	}
	return fmt.Sprintf("UPID:%s:%08X:00000001:%08X:%s:%s:root@pam:", v.self.name, t.vmid, v.clock(t.start).Unix(), t.kind, id)
}

// taskLog returns the log of the task whose UPID is in a path, or "".
func (v viewpoint) taskLog(path string) string {
	for _, t := range v.self.tasks {
		if t.log != "" && strings.Contains(path, v.upid(t)) {
			return t.log
		}
	}
	return ""
}

// Open implements fs.FS with the task lists and the uptime of the node.
func (v viewpoint) Open(name string) (fs.File, error) {
	var text []byte
	switch name {
	case "proc/uptime":
		text = fmt.Appendf(nil, "%.2f 0.00\n", (v.now - v.self.bootedAt).Seconds())
	case "var/log/pve/tasks/index":
		for _, t := range where(v.self.tasks, func(t task) bool { return t.status != "" }) {
			text = fmt.Appendf(text, "%s %08X %s\n", v.upid(t), v.clock(t.end).Unix(), t.status)
		}
	case "var/log/pve/tasks/active":
		for _, t := range where(v.self.tasks, func(t task) bool { return t.status == "" }) {
			text = fmt.Appendf(text, "%s 0\n", v.upid(t))
		}
	case "var/log/pve/tasks":
	default:
		if text = []byte(v.taskLog(name)); len(text) == 0 {
			return nil, fs.ErrNotExist
		}
	}
	return fstest.MapFS{name: {Data: text}}.Open(name)
}
