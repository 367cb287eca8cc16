package acceptance

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	versioncollector "github.com/prometheus/client_golang/prometheus/collectors/version"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/text/measured"
)

// A madeUpCluster is a healthy cluster of any size, as the real collectors export it. A node has 10 OSDs, 11 SATA disks, 2 links,
// 4 storages and 8 sensors. Each second guest is under HA, and each one has a backup job.
type madeUpCluster struct {
	name          string
	nodes, guests int
	begun         time.Time
	smart         string // report of a disk
	noQuorum      atomic.Bool
}

const (
	osdsPerNode  = 10
	disksPerNode = 11
	linksPerPeer = 2
	cephPools    = 4
)

func newMadeUpCluster(t *testing.T, name string, nodes, guests int) *madeUpCluster {
	t.Helper()
	report, err := os.ReadFile("../../../collector/testdata/smartctl/intel-ssd.json")
	if err != nil {
		t.Fatal(err)
	}
	return &madeUpCluster{name: name, nodes: nodes, guests: guests, begun: time.Now(), smart: string(report)}
}

func nodeName(n int) string { return fmt.Sprint("pve", n+1) }

func guestID(g int) string { return fmt.Sprint("qemu/", 100+g) }

// start serves an exporter for each node until the test ends.
func (c *madeUpCluster) start(t *testing.T) (nodes []install.Node) {
	t.Helper()
	for n := range c.nodes {
		at, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		web := &http.Server{Handler: madeUpNode{c, n}.handler(t)}
		go func() { _ = web.Serve(at) }() // until Close
		t.Cleanup(func() { _ = web.Close() })
		nodes = append(nodes, install.Node{Name: nodeName(n), Addr: netip.MustParseAddr("127.0.0.1"), Port: at.Addr().(*net.TCPAddr).Port})
	}
	return nodes
}

type madeUpNode struct {
	*madeUpCluster
	self int
}

func (m madeUpNode) handler(t *testing.T) http.Handler {
	t.Helper()
	links := collector.NewLinkMeter()
	tracker, _ := faults.New(nil, time.Now()) // only a saved memory can be wrong
	sources := collector.Sources{
		Faults:   tracker,
		Corosync: func(context.Context) (corosync.Snapshot, error) { return m.corosync(links), nil },
		Links:    links,
		Ceph:     func(context.Context) (ceph.Snapshot, error) { return m.ceph() },
		HA:       func(context.Context) (hawatch.View, error) { return m.ha(), nil },
		PVE:      &collector.PVESource{API: madeUpAPI{node: m}},
		PVENode: &collector.PVENodeSource{
			Members: madeUpAPI{node: m}.ClusterStatus,
			Guests:  func(context.Context) (map[pve.GuestID]bool, error) { return m.onBoot(), nil },
		},
		Failover:  func(context.Context) (*pve.Failover, error) { return m.failover(), nil },
		Tasks:     func(context.Context) (watch.TaskCounts, error) { return m.tasks(), nil },
		Schedules: func(context.Context) ([]watch.GuestSchedule, error) { return m.schedules(), nil },
		Disks:     func(context.Context) ([]hardware.Disk, error) { return m.disks(), nil },
		Sensors:   func(context.Context) ([]hardware.Sensor, error) { return m.sensors(), nil },

		Migrations: func(context.Context) (collector.Migrations, error) { return collector.Migrations{}, nil },
	}
	specs := slices.DeleteFunc(collector.Specs(), func(s collector.Spec) bool {
		return s.Has == nil || !s.Has(sources)
	})
	statuses := map[string][]func() source.Status{}
	for name, of := range map[string]string{"corosync": "corosync", "pve": "pve", "ha": "ha", "ceph": "ceph", "ceph_mgr": "ceph", "qmp": "migration"} {
		statuses[of] = append(statuses[of], func() source.Status { return source.Status{Name: name, Configured: true, Up: true} })
	}
	log := slog.New(slog.DiscardHandler)
	e, err := collector.NewExporter(specs, sources, collector.Options{Clusters: collector.ScopeAll, Statuses: statuses, Timeout: 10 * time.Second, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	self := prometheus.NewRegistry()
	self.MustRegister(versioncollector.NewCollector("quorate"), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	s, err := server.New(server.Config{Scraper: e, Self: self, DefaultTimeout: 10 * time.Second, MaxRequests: 8, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	return s.Handler()
}

func (m madeUpNode) seconds() int64 { return int64(time.Since(m.begun).Seconds()) }

func whole(n int64) pve.Int { return pve.Int{V: n, Known: true} }

// ownGuests returns the numbers of the guests on this node.
func (m madeUpNode) ownGuests() (all []int) {
	for g := m.self; g < m.guests; g += m.nodes {
		all = append(all, g)
	}
	return all
}

// corosync also counts a probe on each link.
func (m madeUpNode) corosync(probes *collector.LinkMeter) corosync.Snapshot {
	votes := uint32(m.nodes)
	none := corosync.Some(uint64(0))
	s := corosync.Snapshot{
		Quorate: !m.noQuorum.Load(), ExpectedVotes: votes, HighestExpectedVotes: votes, ConfiguredVotes: votes, TotalVotes: votes, QuorumVotes: votes/2 + 1,
		SelfID: uint32(m.self + 1), Ring: corosync.Some(corosync.Ring{LeaderID: 1, Sequence: 8}),
		Totem: corosync.Totem{TokenLost: none, ConsensusTimeouts: none, MembershipChanges: none, Retransmits: none},
	}
	for n := range m.nodes {
		s.Members = append(s.Members, corosync.Member{ID: uint32(n + 1), Name: nodeName(n), Up: true, Votes: 1})
		for link := 0; n != m.self && link < linksPerPeer; link++ {
			once, packets := corosync.Some(uint64(1)), corosync.Some(uint64(m.seconds()))
			s.Links = append(s.Links, corosync.Link{
				PeerID: uint32(n + 1), Peer: nodeName(n), Link: link, Enabled: corosync.Some(true), Connected: corosync.Some(true),
				UpCount: once, DownCount: once, MTU: corosync.Some(uint64(1397)), PingPackets: packets, PongPackets: packets, SendErrors: none,
				LatencyAverage: 200 * time.Microsecond, HasLatency: true,
			})
			probes.Known(nodeName(n), link)
			probes.RTT(nodeName(n), link, 180*time.Microsecond)
		}
	}
	return s
}

type madeUpAPI struct {
	collector.PVEAPI // the requests that are not part of a scrape
	node             madeUpNode
}

func (a madeUpAPI) ClusterStatus(context.Context) (pve.Members, error) {
	m := pve.Members{Node: nodeName(a.node.self), Name: a.node.name, Quorate: true, Version: whole(20)}
	for n := range a.node.nodes {
		m.Nodes = append(m.Nodes, pve.Member{Name: nodeName(n), ID: whole(int64(n + 1)), Online: pve.Bool{V: true, Known: true}})
	}
	return m, nil
}

func (a madeUpAPI) Resources(context.Context) (all []pve.Resource, _ error) {
	m, now := a.node, a.node.seconds()
	busy := func(id, kind, node, status string, memory int64) pve.Resource {
		return pve.Resource{
			ID: id, Type: kind, Node: node, Status: status, Uptime: whole(1e6 + now),
			CPU: pve.Float{V: float64((now*7919+int64(len(all)))%1000) / 7001, Known: true}, MaxCPU: pve.Float{V: 4, Known: true},
			Mem: whole(memory/4 + now%97<<12), MaxMem: whole(memory), Disk: whole(9 << 30), MaxDisk: whole(100 << 30),
		}
	}
	for n := range m.nodes {
		all = append(all, busy("node/"+nodeName(n), "node", nodeName(n), "online", 4<<40))
		for name, kind := range map[string]string{"local": "dir", "local-zfs": "zfspool", "ceph": "rbd", "backup": "pbs"} {
			all = append(all, pve.Resource{
				ID: "storage/" + nodeName(n) + "/" + name, Type: "storage", Node: nodeName(n), Storage: pve.Text(name), PluginType: kind, Status: "available",
				Content: "images,backup", Shared: pve.Bool{V: kind == "rbd" || kind == "pbs", Known: true}, Disk: whole(1<<38 + now<<12), MaxDisk: whole(1 << 40),
			})
		}
	}
	for g := range m.guests {
		r := busy(guestID(g), "qemu", nodeName(g%m.nodes), "running", 4<<30)
		r.VMID = whole(int64(100 + g))
		r.Name = pve.Text(fmt.Sprint("guest-", g))
		r.Template = pve.Bool{Known: true}
		r.NetIn = whole(now * now * 31)
		r.NetOut = whole(now * now * 17)
		r.DiskRead = whole(now * 4096)
		r.DiskWrite = whole(now * now * 512)
		all = append(all, r)
	}
	return all, nil
}

func (m madeUpNode) ha() hawatch.View {
	now := time.Now()
	v := hawatch.View{
		HA:     pve.HA{At: now, Quorate: true, Arming: pve.HAArmed, Master: nodeName(0), Updated: now},
		Counts: hawatch.Counts{Fences: map[string]uint64{}, Failovers: map[string]uint64{}, Failed: map[string]uint64{}},
	}
	for n := range m.nodes {
		name := nodeName(n)
		v.HA.Nodes = append(v.HA.Nodes, pve.HANode{Name: name, State: "online"})
		v.HA.LRMs = append(v.HA.LRMs, pve.HALRM{Node: name, State: "active", Mode: "active", Updated: now})
		v.Counts.Fences[name] = 0
		v.Counts.Failovers[name] = 0
		v.Counts.Failed[name] = 0
	}
	for g := 0; g < m.guests; g += 2 {
		v.HA.Services = append(v.HA.Services, pve.HAService{
			SID: fmt.Sprint("vm:", 100+g), Known: true, State: "started", Requested: "started", Node: nodeName(g % m.nodes), Running: true,
			MaxRestart: whole(1), MaxRelocate: whole(1),
		})
	}
	return v
}

func (m madeUpNode) failover() *pve.Failover {
	f := &pve.Failover{}
	f.DisksOn = map[pve.GuestID][]string{}
	f.Resources = map[string]pve.HAResource{}
	f.Guests = map[int]pve.GuestNeeds{}
	f.Nodes = map[string]pve.NodeOffer{}
	f.Complete = true
	for g := range m.guests {
		f.DisksOn[pve.GuestID{Kind: "qemu", VMID: 100 + g}] = []string{"ceph"}
		if g%2 == 0 {
			f.Resources[fmt.Sprint("vm:", 100+g)] = pve.HAResource{}
			f.Guests[100+g] = pve.GuestNeeds{}
		}
	}
	for n := range m.nodes {
		f.Nodes[nodeName(n)] = pve.NodeOffer{Has: map[string]bool{}, CPU: pve.CPU{Architecture: pve.X86}}
	}
	return f
}

func (m madeUpNode) onBoot() map[pve.GuestID]bool {
	all := map[pve.GuestID]bool{}
	for _, g := range m.ownGuests() {
		all[pve.GuestID{Kind: "qemu", VMID: 100 + g}] = true
	}
	return all
}

func (m madeUpNode) tasks() watch.TaskCounts {
	none := map[string]uint64{"vzdump": 0, "qmstart": 0, "vzstart": 0, "hamigrate": 0, "replication": 0}
	t := watch.TaskCounts{
		Boot: time.Unix(1_700_000_000, 0),
		Node: nodeName(m.self), Total: none, Failed: none,
		Started: map[string]time.Time{}, Backups: map[string]watch.Backups{}, Stored: map[watch.StoredGuest]time.Time{},
	}
	for _, g := range m.ownGuests() {
		saved := m.begun.Add(-time.Hour)
		t.Started[guestID(g)] = m.begun.Add(-240 * time.Hour)
		t.Backups[guestID(g)] = watch.Backups{Last: saved, Interval: 24 * time.Hour}
		t.Stored[watch.StoredGuest{ID: guestID(g), Storage: "backup"}] = saved
	}
	return t
}

func (m madeUpNode) schedules() (all []watch.GuestSchedule) {
	for _, g := range m.ownGuests() {
		created := m.begun.Add(-1000 * time.Hour)
		due := watch.DueBackup{Storage: "backup", At: m.begun.Add(-2 * time.Hour), Since: created}
		all = append(all, watch.GuestSchedule{ID: guestID(g), Jobs: 1, Created: created, Due: []watch.DueBackup{due}})
	}
	return all
}

func (m madeUpNode) disks() (all []hardware.Disk) {
	for d := range disksPerNode {
		device, serial := fmt.Sprintf("sd%c", 'a'+d), fmt.Sprintf("N%dD%d", m.self, d)
		report := strings.Replace(m.smart, `"serial_number": "`, `"serial_number": "`+serial, 1)
		all = append(all, hardware.Disk{
			Node: nodeName(m.self), Device: device, Path: "/dev/" + device, Use: pve.OSDID(m.self*osdsPerNode + d).String(), Model: "SSD", Serial: serial,
			State: hardware.DiskOK, ReadAt: m.begun, Report: []byte(report),
		})
	}
	return all
}

func (m madeUpNode) sensors() (all []hardware.Sensor) {
	for i := range 8 {
		values := map[string]float64{"temp_input": float64(45000 + m.seconds()%5*1000), "temp_max": 80000, "temp_crit": 100000}
		all = append(all, hardware.Sensor{Chip: "platform_coretemp_0", ChipName: "coretemp", Name: fmt.Sprint("temp", i+1), Label: fmt.Sprint("Core ", i), Values: values})
	}
	return all
}

func (m madeUpNode) ceph() (ceph.Snapshot, error) {
	s := ceph.Snapshot{HasMon: true, HasMgr: true}
	s.Mon.Status.Health = ceph.Health{Status: "HEALTH_OK"}
	s.Mon.MonMap = &ceph.MonMap{Daemons: map[string]ceph.Daemon{}}
	s.Mon.MgrMap = &ceph.MgrMap{Available: true, Active: nodeName(0), Daemons: s.Mon.MonMap.Daemons}
	for n := range 3 {
		s.Mon.MonMap.Mons = append(s.Mon.MonMap.Mons, ceph.Mon{Rank: n, Name: nodeName(n)})
		s.Mon.MonMap.Daemons[nodeName(n)] = ceph.Daemon{Name: nodeName(n), Hostname: nodeName(n)}
		s.Mon.Status.Quorum = append(s.Mon.Status.Quorum, n)
	}
	s.Mon.OSDMap = &ceph.OSDMap{FullRatio: 0.95, NearfullRatio: 0.85, Metadata: map[int]ceph.OSDMetadata{}}
	s.Mgr.Survivable = map[string]int{"host": 1, "osd": 1}
	s.Mgr.PoolPGs = map[int64]map[string]int{}
	for id := range m.nodes * osdsPerNode {
		const address = "192.0.2.1:6800/1"
		s.Mon.OSDMap.OSDs = append(s.Mon.OSDMap.OSDs, ceph.OSD{ID: id, Up: true, In: true, Weight: 1, PublicAddr: address, ClusterAddr: address})
		s.Mon.OSDMap.Metadata[id] = ceph.OSDMetadata{ID: id, Hostname: nodeName(id / osdsPerNode), Store: "bluestore", Data: fmt.Sprint("/dev/dm-", id%osdsPerNode)}
		s.Mgr.OSDUsage = append(s.Mgr.OSDUsage, ceph.OSDUsage{ID: id, KB: 1 << 30, KBUsed: measured.Number(1<<28 + m.seconds()), PGs: 100, Status: "up"})
		latency := ceph.OSDLatency{ID: id}
		latency.Stats.CommitMS = measured.Number(1 + id%3) // constant, so that a store that lags shows the same as a pager
		s.Mgr.Latencies = append(s.Mgr.Latencies, latency)
	}
	var pools []string
	for id := range int64(cephPools) {
		s.Mon.OSDMap.Pools = append(s.Mon.OSDMap.Pools, ceph.Pool{ID: id + 1, Name: fmt.Sprint("pool", id), Type: 1, Size: 3, MinSize: 2})
		s.Mgr.PoolPGs[id+1] = map[string]int{"active+clean": 1024}
		pools = append(pools, fmt.Sprintf(`{"id":%d,"stats":{"stored":1e12,"objects":1e6,"percent_used":0.2,"max_avail":4e12,"quota_bytes":0,`+
			`"quota_objects":0,"rd":%[2]d,"rd_bytes":%[2]d,"wr":%[2]d,"wr_bytes":%[2]d}}`, id+1, m.seconds()))
	}
	err := json.Unmarshal([]byte(`{"stats":{"total_bytes":2e14,"total_used_bytes":5e13},"pools":[`+strings.Join(pools, ",")+`]}`), &s.Mgr.Usage)
	return s, err
}
