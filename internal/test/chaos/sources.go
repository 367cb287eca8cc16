package chaos

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/qemu"
)

// A viewpoint is the world as the daemons of one node report it, with the delays and the old values of the real ones.
type viewpoint struct {
	*world
	self *node
}

var errNoAnswer = errors.New("connection refused")

func (v viewpoint) sees(n *node) bool { return n == v.self || n.inRing && v.self.inRing }

func (v viewpoint) corosync(context.Context) (corosync.Snapshot, error) {
	if v.standalone() {
		return corosync.Snapshot{Standalone: true}, nil
	}
	if v.self.corosyncOff {
		return corosync.Snapshot{}, errNoAnswer
	}
	partition := where(v.members(), v.sees)
	present, expected := v.votes(len(partition))
	if !v.self.inRing {
		present = 1
	}
	s := corosync.Snapshot{
		Quorate:              v.hasQuorum(v.self),
		ExpectedVotes:        uint32(expected),
		HighestExpectedVotes: uint32(expected),
		ConfiguredVotes:      uint32(expected),
		TotalVotes:           uint32(present),
		QuorumVotes:          uint32(expected/2 + 1),
		SelfID:               uint32(v.self.id),
		Ring:                 corosync.Some(corosync.Ring{LeaderID: uint32(partition[0].id), Sequence: v.ringSequence}),
		ConfigVersion:        corosync.Some(v.configVersion),
		Totem: corosync.Totem{
			TokenLost:         corosync.Some(v.self.tokenLosses),
			ConsensusTimeouts: corosync.Some(v.self.tokenLosses),
			MembershipChanges: corosync.Some(1 + v.self.ringChanges),
		},
	}
	if v.shape.qdevice {
		s.QDevice = corosync.QDevice{Configured: true, Votes: 1, Registered: true, Alive: true, CastVote: present > len(partition)}
	}
	for _, n := range v.members() {
		s.Members = append(s.Members, corosync.Member{ID: uint32(n.id), Name: n.name, Up: v.sees(n), Votes: 1})
		if n != v.self {
			s.Links = append(s.Links, v.links(n)...)
		}
	}
	return s, nil
}

func (v viewpoint) links(peer *node) (all []corosync.Link) {
	for number := range v.shape.links {
		connected := peer.reachable() && v.self.reachable()
		downs := 1 + v.self.peerLosses[peer.id-1]
		if number == 1 {
			connected = connected && !peer.linkOff && !v.self.linkOff
			downs += v.self.linkDowns[peer.id-1]
		}
		all = append(all, corosync.Link{
			PeerID: uint32(peer.id), Peer: peer.name, Link: number,
			Enabled: corosync.Some(true), Connected: corosync.Some(connected), DownCount: corosync.Some(downs),
		})
	}
	return all
}

func known[T int | int64 | uint64](n T) pve.Int { return pve.Int{V: int64(n), Known: true} }

func (v viewpoint) membersFile(context.Context) (pve.Members, error) {
	m := pve.Members{Node: v.self.name}
	if !v.standalone() {
		m.Name = clusterName
		m.Quorate = v.hasQuorum(v.self)
		m.Version = known(v.configVersion)
	}
	for _, n := range v.members() {
		// Without its corosync, pmxcfs keeps each node online.
		m.Nodes = append(m.Nodes, pve.Member{Name: n.name, ID: known(n.id), Online: pve.Bool{V: v.sees(n) || v.self.corosyncOff, Known: true}})
	}
	return m, nil
}

func (v viewpoint) guestFiles(context.Context) (map[pve.GuestRef]bool, error) {
	all := map[pve.GuestRef]bool{}
	for _, g := range v.guestsOn(v.self) {
		all[pve.GuestRef{Type: g.kind, VMID: int64(g.vmid)}] = g.onBoot
	}
	return all, nil
}

// hasStatus returns whether Proxmox VE on this node has values of a node that are not too old.
func (v viewpoint) hasStatus(n *node) bool { return n == v.self || n.reports && v.self.reports }

func (v viewpoint) resources() (all []pve.Resource) {
	for _, n := range v.members() {
		row := pve.Resource{ID: "node/" + n.name, Type: "node", Node: n.name, Status: "offline"}
		if v.sees(n) {
			row.Status = "online"
		}
		if v.hasStatus(n) {
			row.Uptime = v.uptime(n, n.bootedAt)
			row.MaxMem = known(256 << 30)
			row.Mem = known(32 << 30)
		}
		all = append(all, row, v.storage(n, "local", "dir"))
		if v.ceph != nil {
			all = append(all, v.storage(n, "rbd", "rbd"))
		}
	}
	for _, g := range v.guests {
		row := pve.Resource{ID: g.id(), Type: g.kind, VMID: known(g.vmid), Node: g.node.name, Status: "unknown", Lock: g.lock, HAState: g.haState}
		if v.hasStatus(g.node) {
			row.Name = pve.Text(g.name)
			row.Template = pve.Bool{Known: true}
			row.MaxMem = known(2 << 30)
			row.Status = "stopped"
			row.Uptime = known(0)
			if g.node == v.self && g.running || g.node != v.self && g.reported {
				row.Status = "running"
				row.Uptime = v.uptime(g.node, g.startedAt)
			}
		}
		all = append(all, row)
	}
	return all
}

// uptime returns the time since start in the last status of a node.
func (v viewpoint) uptime(n *node, start time.Duration) pve.Int {
	at := v.now
	if n != v.self {
		at = min(n.inRingAt, v.self.inRingAt)
	}
	return known(int64(max(at-start, time.Second).Seconds()))
}

func (v viewpoint) storage(n *node, name, kind string) pve.Resource {
	row := pve.Resource{
		ID: "storage/" + n.name + "/" + name, Type: "storage", Node: n.name, Storage: pve.Text(name), PluginType: kind,
		Content: "images,rootdir", Shared: pve.Bool{V: kind == "rbd", Known: true}, Status: "unknown",
	}
	if v.hasStatus(n) && (kind != "rbd" || v.ceph.hasMajority() && v.onCephNetwork(n)) {
		row.Status = "available"
		row.MaxDisk = known(1 << 40)
		row.Disk = known(1 << 38)
	}
	return row
}

func (v viewpoint) haStatus() pve.HA {
	h := pve.HA{At: v.clock(v.now), Quorate: v.hasQuorum(v.self), Arming: pve.HAStandby}
	if v.master == nil {
		return h
	}
	// A node outside of the ring has the files of the time when it left.
	h.Master = v.master.name
	h.Updated = v.clock(min(v.masterWroteAt, v.self.inRingAt))
	if h.At.Sub(h.Updated) <= 30*time.Second {
		h.Arming = pve.HAArmed
	}
	for _, n := range v.nodes {
		h.Nodes = append(h.Nodes, pve.HANode{Name: n.name, State: n.haState})
		if !n.member {
			continue
		}
		lrm := pve.HALRM{Node: n.name, State: "wait_for_agent_lock", Mode: n.lrmMode, Updated: v.clock(min(n.lrmWroteAt, v.self.inRingAt))}
		if n.lrmLock {
			lrm.State = "active"
		}
		h.LRMs = append(h.LRMs, lrm)
	}
	for _, g := range v.guests {
		if !g.ha {
			continue
		}
		s := pve.HAService{SID: g.haID, Known: true, State: g.haState, Node: g.node.name, Requested: g.haRequested, FailedNodes: g.failedNodes}
		s.Running = g.haState == "started" && g.reported
		if g.haTarget != nil {
			s.Target = g.haTarget.name
		}
		h.Services = append(h.Services, s)
	}
	return h
}

func (v viewpoint) qemuView() qemu.View {
	view := qemu.View{Halted: map[int]string{}, Stopped: map[int]time.Duration{}}
	for _, g := range v.guestsOn(v.self) {
		switch {
		case g.halted == pausedByMigration:
			view.Stopped[g.vmid] = v.now - g.haltedAt
		case g.halted != "":
			view.Halted[g.vmid] = g.halted
		case g.lock == "migrate" && g.kind == "qemu":
			view.Running = append(view.Running, qemu.Running{VMID: g.vmid, Status: "active"})
		}
	}
	return view
}

func (v viewpoint) upid(t task) string {
	return fmt.Sprintf("UPID:%s:%08X:00000001:%08X:%s:%d:root@pam:", v.self.name, t.vmid, v.clock(t.start).Unix(), t.kind, t.vmid)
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

func (c *cephCluster) snapshot() (ceph.Snapshot, error) {
	if !c.answers {
		return ceph.Snapshot{}, &ceph.Error{Kind: ceph.ErrNoQuorum, Msg: "the monitors have no quorum"}
	}
	s := ceph.Snapshot{HasMon: true, Mon: c.monPart()}
	if !c.mgrRuns {
		return s, &ceph.Error{Kind: ceph.ErrNoManager, Msg: "no active manager"}
	}
	s.HasMgr = true
	s.Mgr = c.mgrPart()
	return s, nil
}

func (c *cephCluster) monPart() (p ceph.MonPart) {
	p.MonMap = &ceph.MonMap{Daemons: map[string]ceph.Daemon{}}
	for _, m := range c.mons {
		p.MonMap.Mons = append(p.MonMap.Mons, ceph.Mon{Rank: m.number, Name: m.node.name})
		p.MonMap.Daemons[m.node.name] = ceph.Daemon{Name: m.node.name, Hostname: m.node.name}
		if m.up {
			p.Status.Quorum = append(p.Status.Quorum, m.number)
		}
	}
	p.MgrMap = &ceph.MgrMap{Available: c.mgr.up, Daemons: p.MonMap.Daemons}
	for _, m := range where(c.mgrs, isUp) {
		if m == c.mgr {
			p.MgrMap.Active = m.node.name
		} else {
			p.MgrMap.Standbys = append(p.MgrMap.Standbys, struct{ Name string }{m.node.name})
		}
	}
	p.OSDMap = &ceph.OSDMap{Metadata: map[int]ceph.OSDMetadata{}, Pools: []ceph.Pool{{ID: 1, Name: "rbd", Type: 1, Size: poolSize, MinSize: poolMinSize}}}
	if c.noout {
		p.OSDMap.Flags = []string{"noout"}
	}
	for _, o := range c.existingOSDs() {
		const address = "192.0.2.1:6800/1"
		p.OSDMap.OSDs = append(p.OSDMap.OSDs, ceph.OSD{ID: o.number, Up: ceph.Flag(o.up), In: ceph.Flag(o.in), PublicAddr: address, ClusterAddr: address})
		p.OSDMap.Metadata[o.number] = ceph.OSDMetadata{ID: o.number, Hostname: o.node.name}
	}
	p.Status.Health = ceph.Health{Status: "HEALTH_OK", Checks: map[string]ceph.HealthCheck{}}
	for _, name := range c.healthChecks() {
		p.Status.Health.Status = "HEALTH_WARN"
		p.Status.Health.Checks[name] = ceph.HealthCheck{Severity: "HEALTH_WARN"}
	}
	return p
}

func (c *cephCluster) existingOSDs() []*daemon {
	return where(c.osds, func(o *daemon) bool { return !o.destroyed })
}

func (c *cephCluster) healthChecks() (names []string) {
	raise := func(name string, is bool) {
		if is {
			names = append(names, name)
		}
	}
	raise("MON_DOWN", len(where(c.mons, isUp)) < len(c.mons))
	raise("MGR_DOWN", !c.mgr.up)
	raise("OSD_DOWN", slices.ContainsFunc(c.osds, func(o *daemon) bool { return o.in && !o.up })) // not after it is out
	raise("OSDMAP_FLAGS", c.noout)
	raise("PG_DEGRADED", c.fewestCopies(c.osdsThat(isUp)) < poolSize)
	raise("PG_AVAILABILITY", c.fewestCopies(c.osdsThat(isUp)) < poolMinSize)
	return names
}

func (c *cephCluster) fewestCopies(osds uint32) int {
	fewest := poolSize
	for _, pg := range c.pgs {
		fewest = min(fewest, pg.copies(osds))
	}
	return fewest
}

// needs returns whether a placement group would be inactive without the OSDs of a node.
func (c *cephCluster) needs(n *node) bool {
	return c.fewestCopies(c.osdsThat(func(o *daemon) bool { return o.up && o.node != n })) < poolMinSize
}

func (c *cephCluster) mgrPart() (p ceph.MgrPart) {
	up := c.osdsThat(isUp)
	states := map[string]int{}
	for _, pg := range c.pgs {
		copies := pg.copies(up)
		state := []string{"stale+undersized+degraded+peered", "undersized+degraded+peered", "active+undersized+degraded", "active"}[copies]
		p.PGs.Degraded += int64(poolSize-copies) * 1000
		if pg.backfills {
			state += "+remapped+backfilling"
			p.PGs.RecoveryBytesPerSec = 100 << 20
		} else if copies == poolSize {
			state += "+clean"
		}
		states[state]++
	}
	p.PoolPGs = map[int64]map[string]int{1: states}
	p.Survivable = map[string]int{"host": c.fewestCopies(up) - poolMinSize, "osd": c.fewestCopies(up) - poolMinSize}
	p.HostsNeeded = map[string]bool{}
	for _, o := range where(c.osds, isUp) {
		p.HostsNeeded[o.node.name] = c.needs(o.node)
	}
	return p
}
