package verdict

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// withDisks is a cluster in which vm:100 on pve1 has a disk on nas, and vm:104 on pve3 has disks on rbd and zfs.
func withDisks() cluster.State {
	s := named()
	s.Failover = &pve.Failover{FailoverConfig: pve.ParseFailoverConfig(
		map[string]string{"storage.cfg": "nfs: nas\nrbd: rbd\nzfspool: zfs\n\tpool tank/vms\nlvmthin: thin\n\tvgname pve\n\tthinpool data\n"},
		map[pve.GuestID]pve.GuestNeeds{
			{Kind: "qemu", VMID: 100}: pve.NeedsOf("qemu", "pve1", pve.Settings{"scsi0": "nas:a", "scsi1": "thin:a", "unused0": "rbd:b"}),
			{Kind: "qemu", VMID: 104}: pve.NeedsOf("qemu", "pve3", pve.Settings{"scsi0": "rbd:a", "scsi1": "zfs:b", "ide2": "nas:iso/c"}),
			{Kind: "lxc", VMID: 105}:  pve.NeedsOf("lxc", "pve3", pve.Settings{"rootfs": "nas:d"}),
		})}
	s.Storages = nil
	for _, node := range s.NodeNames() {
		for name, kind := range map[string]string{"nas": "nfs", "rbd": "rbd", "zfs": "zfspool", "thin": "lvmthin"} {
			shared := kind == "nfs" || kind == "rbd"
			s.Storages = append(s.Storages, cluster.Storage{Name: name, Node: node, Type: kind, Content: "images", Shared: shared, Available: true})
		}
	}
	return s
}

func loseStorage(s *cluster.State, name string, nodes ...string) {
	for i, v := range s.Storages {
		if v.Name == name && strings.Contains(strings.Join(nodes, " "), v.Node) {
			s.Storages[i].Available = false
		}
	}
}

// badRows returns the problems, and the storages and guests that are neither good nor stopped.
func badRows(s cluster.State) string {
	text := "\n"
	problems := Problems(s)
	for _, p := range problems {
		if p.Code != cluster.NodeLossNotTolerated && !p.IsEffect() {
			text += fmt.Sprintf("%s %s: %s%v\n", p.Severity, p.Code, p.Sentence(), p.Alerts)
		}
	}
	for _, c := range StorageConditions(s) {
		if c.Severity != cluster.OK {
			text += fmt.Sprintf("- %s %s: %s\n", c.Severity, c.title(), c.Text)
		}
	}
	for _, g := range GuestConditions(s, problems) {
		if g.Severity != cluster.OK && g.Severity != "" {
			text += fmt.Sprintf("- %s %s: %s\n", g.Severity, g.SID(), g.Text)
		}
	}
	return strings.ReplaceAll(text, "[]", "")
}

func TestGuestsShareTheFaultsOfTheirStorages(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(s *cluster.State)
		want string
	}{
		{"all is well", func(*cluster.State) {}, "\n"},
		{"a storage is gone on all nodes", func(s *cluster.State) { loseStorage(s, "nas", "pve1", "pve2", "pve3") }, `
critical GuestStorageLost: storage nas is not available, and 1 running guest has disks there: vm:100 (web); such guests hang or get I/O errors, and HA does not move them
- critical storage nas: not available
- critical vm:100: storage nas: not available
`},
		{"it is gone on a node with only an ISO image and a stopped guest there", func(s *cluster.State) { loseStorage(s, "nas", "pve3") }, `
warning StorageUnavailable: storage nas is not available on pve3
- warning storage nas: not available on pve3
`},
		{"a node cannot reach Ceph, and the disks of its guests are unknown", func(s *cluster.State) {
			s.Failover = nil
			loseStorage(s, "rbd", "pve3")
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: cluster.CephNodeCutOff, Severity: cluster.Critical, Node: "pve3", Firing: true}}})
		}, `
critical GuestStorageLost: storage rbd is not available on pve3, and 1 running guest has disks there: vm:104 (db); such guests hang or get I/O errors, and HA does not move them[CephNodeCutOff]
- critical storage rbd: not available on pve3
- critical vm:104: storage rbd: not available on pve3
`},
		{"an OSD is full", func(s *cluster.State) { s.Ceph.Checks = []cluster.Check{{Code: "OSD_FULL"}} }, `
critical CephOSDFull: Ceph reports OSD_FULL: an OSD is full, and writes stop
- critical storage rbd: writes are blocked
- critical vm:104: storage rbd: writes are blocked
`},
		{"a pool is full", func(s *cluster.State) { s.Ceph.Checks = []cluster.Check{{Code: "POOL_FULL"}} }, `
critical CephPoolFull: Ceph reports POOL_FULL: a pool is full, and writes stop
- warning storage rbd: a pool in Ceph is full
- unknown vm:104: may hang
`},
		{"local pools fail", func(s *cluster.State) {
			s.LocalPools = []cluster.LocalPool{{Node: "pve3", Name: "tank", ZFSState: "suspended"}, {Node: "pve1", Name: "pve/data", ThinFailed: true}}
		}, `
critical ZFSPoolUnavailable: ZFS pool tank on pve3 is suspended: vm:104 (db)
critical ThinPoolMetadataFull: thin pool pve/data on pve1 has failed, or its metadata is full: vm:100 (web)
- critical storage thin on pve1: pool pve/data does not work
- critical storage zfs on pve3: pool tank does not work
- critical vm:100: storage thin: pool pve/data does not work
- critical vm:104: storage zfs: pool tank does not work
`},
		{"a thin pool is full before Proxmox VE shows it", func(s *cluster.State) {
			s.LocalPools = []cluster.LocalPool{{Node: "pve1", Name: "pve/data", NoSpace: true}}
		}, `
critical LocalPoolFull: pool pve/data on pve1 has no space left: vm:100 (web)
- critical storage thin on pve1: full
- critical vm:100: storage thin: full
`},
		{"arrays and ZFS pools have faults that stop no guest", func(s *cluster.State) {
			s.LocalPools = []cluster.LocalPool{
				{Node: "pve1", Name: "md0", ArrayState: "degraded"},
				{Node: "pve1", Name: "md1", ArrayState: "building"},
				{Node: "pve1", Name: "md127", ArrayState: "inactive"},
				{Node: "pve2", Name: "tank", ZFSState: "degraded", DeviceErrors: true},
				{Node: "pve3", Name: "tank", ZFSState: "online", DeviceErrors: true},
			}
		}, `
warning RAIDArrayDegraded: RAID array md0 on pve1 is degraded
warning ZFSPoolDegraded: ZFS pool tank on pve2 is degraded
warning ZFSPoolErrors: ZFS pool tank on pve3 has read, write or checksum errors
`},
		{"the root file system has only reserved blocks left", func(s *cluster.State) {
			s.Nodes[0].RootSize = 100 << 30
			s.Nodes[0].RootUsed = 95 << 30
			s.RootUse = map[string]float64{"pve1": 1}
		}, `
critical StorageFull: the root file system of pve1 is full: 100 % of 100.0 GiB are used
`},
		{"a local pool fails, and the disks of the guests are unknown", func(s *cluster.State) {
			s.Failover = nil
			s.LocalPools = []cluster.LocalPool{{Node: "pve3", Name: "tank", ZFSState: "suspended"}}
		}, `
critical ZFSPoolUnavailable: ZFS pool tank on pve3 is suspended
- unknown vm:104: may hang
`},
		{"two VMs do not answer", func(s *cluster.State) {
			s.Halted = []cluster.HaltedVM{{VMID: "100", Status: cluster.NoAnswer, Silent: time.Minute}, {VMID: "104", Status: cluster.NoAnswer, Silent: time.Hour}}
		}, `
critical VMStoppedByError: vm:104 (db) seems to hang: its QEMU does not answer, but Proxmox VE shows it as running
- unknown vm:100: does not answer
- critical vm:104: does not answer
`},
	} {
		s := withDisks()
		tt.do(&s)
		if got := badRows(s); got != tt.want {
			t.Errorf("%s: got%swant%s", tt.name, got, tt.want)
		}
	}
}

func TestLittleSpaceAloneAffectsNoGuest(t *testing.T) {
	for _, tt := range []struct {
		name     string
		free     int64
		lostOn   string
		metadata float64
		affected int
	}{
		{name: "300 GiB are free", free: 300 << 30},
		{name: "only the reserve of the file system is free", free: 16 << 20, affected: 1},
		{name: "300 GiB are free, and the node has lost the storage", free: 300 << 30, lostOn: "pve1", affected: 1},
		{name: "a thin pool has little metadata left", free: 10 << 40, metadata: 0.96},
		{name: "a thin pool has no metadata left", free: 10 << 40, metadata: 1, affected: 1},
	} {
		s := withDisks()
		s.SourceNode = "pve1"
		s.LocalPools = []cluster.LocalPool{{Node: "pve1", Name: "pve/data", ThinMetadata: tt.metadata}}
		for i, v := range s.Storages {
			if v.Name == "nas" {
				s.Storages[i].Size = 20 << 40
				s.Storages[i].Used = 20<<40 - tt.free
			}
		}
		loseStorage(&s, "nas", tt.lostOn)

		rows := badRows(s)
		if len(GuestsWithoutStorage(s)) != tt.affected || strings.Count(rows, "- critical vm:") != tt.affected {
			t.Errorf("%s: want %d affected guests:%s", tt.name, tt.affected, rows)
		}
		if !strings.HasPrefix(rows, "\ncritical ") {
			t.Errorf("%s: no problem is critical:%s", tt.name, rows)
		}
	}
}

func TestTooFewOSDsAreCriticalWithoutAManager(t *testing.T) {
	s := withDisks()
	s.Ceph.NoPGs = true
	s.Ceph.Pools = []pve.Pool{{Name: "rbd", Size: 3, MinSize: 2}}
	const blocked = "critical CephPGsInactive: guests cannot read or write: OSDs are down on more hosts than a pool in Ceph can lose"
	s.Ceph.OSDs[1] = pve.OSD{ID: 1, Node: "pve2"}
	if got := badRows(s); strings.Contains(got, blocked) {
		t.Errorf("with one host down:%s", got)
	}
	s.Ceph.OSDs[2].Up = false
	if got := badRows(s); !strings.Contains(got, blocked) || !strings.Contains(got, "critical vm:104: storage rbd: I/O is blocked") {
		t.Errorf("with two hosts down:%s", got)
	}
}

func TestAnAlertJoinsOnlyTheProblemThatItIsAbout(t *testing.T) {
	s := named()
	s.Nodes[1].RootSize = 100
	s.Nodes[1].RootUsed = 100
	s.Ceph.Checks = []cluster.Check{{Code: "A"}}
	s.LocalPools = []cluster.LocalPool{{Node: "pve1", Name: "tank", ZFSState: "degraded"}}
	own := len(Problems(s))
	for _, tt := range []struct {
		alert cluster.Alert
		joins bool
	}{
		{cluster.Alert{Code: cluster.StorageFull, Object: "nas"}, false},
		{cluster.Alert{Code: cluster.StorageFull}, false},
		{cluster.Alert{Code: cluster.StorageFull, Node: "pve2", Object: "data"}, false},
		{cluster.Alert{Code: cluster.StorageFull, Node: "pve2", Object: "/"}, true},
		{cluster.Alert{Code: cluster.CephHealthWarning, Object: "B"}, false},
		{cluster.Alert{Code: cluster.CephHealthWarning, Object: "A"}, true},
		{cluster.Alert{Code: cluster.ZFSPoolDegraded, Node: "pve1", Object: "rpool"}, false},
		{cluster.Alert{Code: cluster.ZFSPoolDegraded, Node: "pve1", Object: "tank"}, true},
	} {
		tt.alert.Severity = cluster.Warning
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{tt.alert}})
		if joins := len(Problems(s)) == own; joins != tt.joins {
			t.Errorf("%+v:%s", tt.alert, lines(s))
		}
	}
}

func TestNoRestartIsPromisedThatTheForecastRulesOut(t *testing.T) {
	for config, want := range map[string]string{
		"":                    "; HA restarts it in about 160 s\n",
		"scsi0: local:100%\n": "; HA cannot start it on another node: its local disk local:100% (scsi0) is not replicated\n",
		"mp0: /srv,mp=/srv\n": "; HA restarts it when the node is fenced, if the next node has the same devices and paths\n",
	} {
		s := clustertest.WithGuest(config, nil)
		s.At = named().At
		s.HA.Updated = s.At
		s.HA.LRMs = []pve.HALRM{{Node: "pve2", Updated: s.At}, {Node: "pve3", Updated: s.At}}
		powerOff(&s, "pve1", 40*time.Second)
		if got := lines(s); !strings.Contains(got, want) {
			t.Errorf("%q: got%swant %s", config, got, want)
		}
	}
}

func TestOneOSDOnEachOfTwoHostsBlocksDataWithoutAManager(t *testing.T) {
	for _, tt := range []struct {
		name    string
		second  pve.OSD
		blocked bool
	}{
		{"another host", pve.OSD{ID: 4, Node: "pve2", Class: "ssd", In: true}, true},
		{"the same host", pve.OSD{ID: 4, Node: "pve1", Class: "ssd", In: true}, false},
		{"another class", pve.OSD{ID: 4, Node: "pve2", Class: "hdd", In: true}, false},
		{"it is out", pve.OSD{ID: 4, Node: "pve2", Class: "ssd"}, false},
	} {
		s := withDisks()
		s.SourceNode = "pve3"
		s.Ceph.NoPGs = true
		s.Ceph.Pools = []pve.Pool{{Name: "rbd", Size: 3, MinSize: 2}}
		s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: 3, Node: "pve1", Class: "ssd", In: true}, tt.second)

		rows := badRows(s)
		hasAffectedGuests := GuestsWithoutStorage(s) != nil
		if strings.Contains(rows, "critical CephPGsInactive") != tt.blocked || hasAffectedGuests != tt.blocked {
			t.Errorf("%s: want blocked data: %t; got:%s", tt.name, tt.blocked, rows)
		}
	}
}

func TestCephDoesNotDoWithoutOSDsThatItsDataMayNeed(t *testing.T) {
	for name, change := range map[string]func(*cluster.Ceph){
		"inactive placement groups": func(c *cluster.Ceph) { c.CountPGs("undersized+peered", 32) },
		"unknown placement groups":  func(c *cluster.Ceph) { c.UnknownPGs = 32 },
		"unfound objects":           func(c *cluster.Ceph) { c.Checks = []cluster.Check{{Code: "OBJECT_UNFOUND"}} },
		"no manager":                func(c *cluster.Ceph) { c.NoPGs = true },
	} {
		s := named()
		s.Ceph.OSDs[1] = pve.OSD{ID: 1, Node: "pve2"}
		change(s.Ceph)
		if got := lines(s); !strings.Contains(got, "osd.1 on pve2 is down and out\n") {
			t.Errorf("%s:%s", name, got)
		}
	}
}
