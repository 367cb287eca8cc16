package forecast

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func offer(node string, change func(*pve.NodeOffer)) func(*cluster.State) {
	return func(s *cluster.State) {
		o := s.Failover.Nodes[node]
		change(&o)
		s.Failover.Nodes[node] = o
	}
}

func has(name string, it bool, nodes ...string) func(*cluster.State) {
	return func(s *cluster.State) {
		for _, node := range nodes {
			s.Failover.Nodes[node].Has[name] = it
		}
	}
}

func replicas(lastSync int64, targets ...string) func(*cluster.State) {
	return offer("pve1", func(o *pve.NodeOffer) {
		o.Replicas = map[int][]pve.Replica{}
		for _, target := range targets {
			o.Replicas[100] = append(o.Replicas[100], pve.Replica{Target: target, LastSync: pve.Int{V: lastSync, Known: true}})
		}
	})
}

func TestWhatAGuestNeeds(t *testing.T) {
	type files = map[string]string
	const gpu = "gpu\n\tmap id=10de:1,node=pve1,path=0000:01:00\n\tmap id=10de:1,node=pve2,path=0000:02:00,iommugroup=7\n"
	for _, tt := range []struct {
		name   string
		config string
		files  files
		change func(*cluster.State)
		want   string
	}{
		{"shared disks", "scsi0: ceph:vm-100-disk-0\nnet0: virtio=AA,bridge=vmbr0\nide2: none,media=cdrom\nunused0: thin:x", nil, nil, "starts on pve2"},
		{"a local disk", "scsi0: thin:vm-100-disk-0,size=1G", nil, nil, "stays off: its local disk thin:vm-100-disk-0 (scsi0) is not replicated"},
		{"a local TPM", "tpmstate0: thin:vm-100-disk-1", nil, nil, "stays off: its local disk thin:vm-100-disk-1 (tpmstate0) is not replicated"},
		{"a local mount point", "mp3: volume=thin:vm-100-disk-1,mp=/srv", nil, nil, "stays off: its local disk thin:vm-100-disk-1 (mp3) is not replicated"},
		{"a local disk only in a snapshot", "scsi0: ceph:a\n\n[old]\nscsi0: thin:a", nil, nil, "starts on pve2"},
		{"a local disk that is pending", "\n[PENDING]\nscsi1: thin:a", nil, nil, "stays off: its local disk thin:a (scsi1) is not replicated"},
		{"a local disk whose removal is pending", "scsi1: thin:a\n[PENDING]\ndelete: !scsi1", nil, nil, "starts on pve2"},
		{"a local cloud-init disk", "ide2: thin:vm-100-cloudinit,media=cdrom", nil, nil, "starts on pve2"},
		{"a replica", "scsi0: zfs:a\nscsi1: zfs:b", nil, replicas(999_400, "pve2"), "starts on pve2: it loses the data of the last 10m 0s, the age of its replica"},
		{"a replica on the second node", "scsi0: zfs:a", nil, replicas(999_400, "pve3"), "stays off: its local disk zfs:a (scsi0) is not replicated to pve2"},
		{"a replica that never finished", "scsi0: zfs:a", nil, replicas(0, "pve2"), "may not start: its local disk zfs:a (scsi0) has no finished replication to pve2"},
		{"a disk that replication skips", "scsi0: zfs:a,replicate=0", nil, replicas(1, "pve2"), "stays off: its local disk zfs:a (scsi0) is not replicated"},
		{"replication was not read", "scsi0: zfs:a", nil, nil, "unknown: the replication jobs of pve1 were not read"},
		{"a storage of other nodes", "scsi0: only3:a", nil, nil, "stays off: storage only3 (scsi0) is not enabled on pve2"},
		{"a storage that is not active", "scsi0: nas:a", nil, func(s *cluster.State) {
			s.Storages = append(s.Storages, cluster.Storage{Name: "nas", Node: "pve2"})
		}, "may not start: storage nas (scsi0) is not active on pve2"},
		{"storages were not read", "scsi0: nas:a", nil, func(s *cluster.State) { s.Storages = nil }, "unknown: the state of storage nas on pve2 is not known"},
		{"a missing ISO image", "ide2: local:iso/a.iso,media=cdrom", nil, has("local:iso/a.iso", false, "pve2"), "stays off: local:iso/a.iso (ide2) does not exist on pve2"},
		{"an ISO image on each node", "ide2: local:iso/a.iso,media=cdrom", nil, has("local:iso/a.iso", true, "pve2"), "starts on pve2"},
		{"a snippet was not read", "cicustom: user=local:snippets/a", nil, nil, "unknown: it is not known whether pve2 has local:snippets/a"},
		{"a bridge of its node", "net0: bridge=vmbr1", nil, nil, "stays off: the bridge vmbr1 (net0) does not exist on pve2"},
		{"a bridge of the second node", "net0: bridge=vmbr3", nil, nil,
			"starts on pve3: it starts late, because HA tries pve2 first and the bridge vmbr3 (net0) does not exist on pve2"},
		{"the same without relocation", "net0: bridge=vmbr3", files{"ha/resources.cfg": "vm: 100\n\tmax_relocate 0\n"}, nil,
			"stays off: the bridge vmbr3 (net0) does not exist on pve2"},
		{"a mapped device", "hostpci0: mapping=gpu", files{"mapping/pci.cfg": gpu}, nil, "starts on pve2"},
		{"a mapping without other nodes", "usb0: mapping=key", files{"mapping/usb.cfg": "key\n\tmap id=1:2,node=pve1\n"}, nil,
			"stays off: the mapping usb/key (usb0) has no device on pve2"},
		{"a mapped device in use", "hostpci0: mapping=gpu", files{"mapping/pci.cfg": gpu}, func(s *cluster.State) {
			s.SetGuests(append(s.Guests, pve.Guest{VMID: 7, Node: "pve2", Status: "running"}, pve.Guest{VMID: 8, Node: "pve3", Status: "running"}))
			s.Failover.Guests[7] = s.Failover.Guests[100]
		}, "may not start: other guests use all devices of the mapping pci/gpu (hostpci0) on pve2"},
		{"a PCI device", "hostpci0: 0000:01:00,pcie=1", nil, nil, "starts on pve2"},
		{"a USB device", "usb0: host=1:2\nusb1: spice", nil, nil, "starts on pve2: the USB device 1:2 (usb0) stays on pve1"},
		{"a bind mount", "mp0: /srv,mp=/srv", nil, nil, "unknown: it is not known whether pve2 has /srv"},
		{"a shared bind mount", "mp0: /srv,mp=/srv,shared=1", nil, has("/srv", true, "pve2"), "starts on pve2"},
		{"a shared bind mount was not read", "mp0: /srv,mp=/srv,shared=1", nil, nil, "unknown: it is not known whether pve2 has /srv"},
		{"a missing bind mount", "mp0: /srv,mp=/srv,shared=1", nil, has("/srv", false, "pve2", "pve3"), "stays off: /srv (mp0) does not exist on pve2"},
		{"as many CPUs as threads", "sockets: 2\ncores: 4", nil, nil, "starts on pve2"},
		{"too many CPUs", "sockets: 3\ncores: 3\nvcpus: 1", nil, nil, "stays off: it has 9 virtual CPUs, and pve2 has only 8 threads"},
		{"a newer CPU", "cpu: x86-64-v3", nil, func(s *cluster.State) {
			offer("pve1", func(o *pve.NodeOffer) { o.CPU.Flags = []string{"aes", "avx2", "avx512f"} })(s)
			offer("pve2", func(o *pve.NodeOffer) { o.CPU.Flags = []string{"aes"} })(s)
			offer("pve3", func(o *pve.NodeOffer) { o.CPU.Flags = []string{"aes"} })(s)
		}, "stays off: it has the CPU type x86-64-v3, and the CPU of pve2 lacks avx2"},
		{"no watchdog", "", nil, offer("pve2", func(o *pve.NodeOffer) { o.NoWatchdog = true }),
			"stays off: watchdog-mux does not run on pve2, so its HA agent starts no guest"},
		{"a dead agent", "", nil, func(s *cluster.State) {
			s.HA.Updated = s.At
			s.HA.LRMs = []pve.HALRM{{Node: "pve2", Updated: s.At.Add(-time.Hour)}}
		}, "may not start: the HA agent of pve2 does not report"},
		{"HA ignores memory", "", nil, func(s *cluster.State) {
			s.Guests[0].Memory = 40 << 30
			s.Nodes[2].Memory = 128 << 30
		}, "may not start: HA chooses pve2, which does not have 40.0 GiB of free memory"},
		{"a strict rule", "", files{"ha/rules.cfg": "node-affinity: pin\n\tnodes pve1\n\tresources vm:100\n\tstrict\n"}, nil,
			"stays off: the HA rule or group pin allows it only on pve1"},
		{"a rule that avoids a node", "", files{"ha/rules.cfg": "node-affinity: not2\n\taffinity negative\n\tnodes pve2\n\tresources vm:100\n"}, nil, "starts on pve3"},
		{"another scheduler", "", files{"datacenter.cfg": "crs: ha=static\n"}, nil, "starts on one of pve2, pve3"},
		{"another scheduler, and one replica", "scsi0: zfs:a", files{"datacenter.cfg": "crs: ha=dynamic\n"}, replicas(1_000_000, "pve2"),
			"may not start: its local disk zfs:a (scsi0) is not replicated to pve3; it loses the data of the last 0s, the age of its replica"},
		{"the configuration was not read", "", nil, func(s *cluster.State) { s.Failover = nil }, "unknown: the configuration of the HA guests was not read"},
		{"the guest was not read", "", nil, func(s *cluster.State) { clear(s.Failover.Guests) }, "unknown: the configuration of vm:100 was not read"},
		{"HA is disarmed", "", nil, func(s *cluster.State) { s.HA.Arming = pve.HADisarmed }, "stays off: HA is disarmed and would not restart the guests of pve1"},
		{"Ceph needs the node", "scsi0: ceph:a", nil, func(s *cluster.State) { s.Ceph.Needed["pve1"] = true },
			"may not start: Ceph cannot lose the OSDs of pve1 (0): placement groups would go offline"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := clustertest.WithGuest(tt.config, tt.files)
			if tt.change != nil {
				tt.change(&s)
			}
			l := NodeLoss(s, "pve1")
			if got := l.Guests[0].Result(); got != tt.want {
				t.Errorf("got  %s\nwant %s", got, tt.want)
			}
			if tolerated := len(l.Reasons) == 0 && l.Unknown == ""; tolerated != strings.HasPrefix(tt.want, "starts") {
				t.Errorf("tolerated is %t: %+v", tolerated, l)
			}
		})
	}
}

func TestTwoNodesFailTogether(t *testing.T) {
	l := Of(clustertest.WithGuest("scsi0: nas:a", nil), Failure{Nodes: []string{"pve1", "pve2"}, Needed: pve.Bool{V: true, Known: true}})
	var codes []cluster.Code
	for _, p := range l.Reasons {
		codes = append(codes, p.Code)
	}
	if want := []cluster.Code{cluster.QuorumWouldBeLost, cluster.MonitorQuorumWouldBeLost, cluster.PGsWouldGoOffline}; !slices.Equal(codes, want) {
		t.Errorf("got %v, want %v", codes, want)
	}
	if g := l.Guests[0]; g.Outcome != StaysOff || g.Target != "" || len(g.Reasons) != 1 {
		t.Errorf("got %+v, want that the guest stays off only for lack of quorum", g)
	}
}

// A migration can copy a local disk, but it cannot create a bridge.
func TestPlannedLoss(t *testing.T) {
	for config, want := range map[string]int{"scsi0: thin:a": 0, "net0: bridge=vmbr1": 1} {
		if got := PlannedLoss(clustertest.WithGuest(config, nil), "pve1").Reasons; len(got) != want {
			t.Errorf("%s: got %+v", config, got)
		}
	}
}

// largeCluster has 20 nodes. All guests are under HA, each has a node rule, and some are kept apart.
func largeCluster(guests int) cluster.State {
	s := clustertest.WithGuest("scsi0: nas:a\nefidisk0: nas:b\nnet0: bridge=vmbr0\ncores: 2", nil)
	s.Nodes = nil
	s.HA.Services = nil
	s.Ceph = &cluster.Ceph{Absent: true}
	for i := range 20 {
		name := fmt.Sprint("pve", i+1)
		s.Nodes = append(s.Nodes, cluster.Node{Name: name, Online: true, Memory: 1 << 40, CPUs: 8})
		s.Storages = append(s.Storages, cluster.Storage{Name: "nas", Node: name, Available: true})
		s.Failover.Nodes[name] = s.Failover.Nodes["pve1"]
	}
	var all []pve.Guest
	for i := range guests {
		g := pve.Guest{VMID: 100 + i, Kind: "qemu", Node: s.Nodes[i%20].Name, Status: "running", Memory: 1 << 30}
		all = append(all, g)
		s.HA.Services = append(s.HA.Services, pve.HAService{SID: g.SID(), Node: g.Node, State: "started", Requested: "started"})
		s.Failover.Guests[g.VMID] = s.Failover.Guests[100]
		rule := pve.HARule{Type: "node-affinity", Resources: pve.List{g.SID()}, Nodes: pve.Weights{g.Node: 0, s.Nodes[(i+7)%20].Name: 0}}
		s.Failover.Rules = append(s.Failover.Rules, rule)
		if i%10 == 1 {
			s.Failover.Rules = append(s.Failover.Rules, pve.HARule{Affinity: "negative", Resources: pve.List{g.SID(), all[i-1].SID()}})
		}
	}
	s.SetGuests(all)
	return s
}

func TestTheCostOfTheForecastGrowsWithTheGuests(t *testing.T) {
	allocations := func(guests int) float64 {
		s := largeCluster(guests)
		return testing.AllocsPerRun(1, func() { Losses(s) })
	}
	if small, large := allocations(500), allocations(5000); large > 12*small {
		t.Errorf("%.0f allocations with 500 guests, and %.0f with 5,000", small, large)
	}
}

func BenchmarkLosses(b *testing.B) {
	for _, guests := range []int{500, 5000} {
		b.Run(fmt.Sprint(guests), func(b *testing.B) {
			s := largeCluster(guests)
			b.ReportAllocs()
			for b.Loop() {
				Losses(s)
			}
		})
	}
}

func TestAnHAGuestThatIsNotListedIsUnknown(t *testing.T) {
	s := clustertest.WithGuest("scsi0: ceph:a", nil)
	s.SetGuests(nil)
	if l := NodeLoss(s, "pve1"); l.Unknown != "the configuration of vm:100 was not read" {
		t.Errorf("unknown is %q, and the guests are %+v", l.Unknown, l.Guests)
	}
}

func TestALackOfMemoryDoesNotHideWhatIsUnknown(t *testing.T) {
	s := clustertest.WithGuest("cicustom: user=local:snippets/a", nil)
	s.Guests[0].Memory = 1 << 50
	if l := NodeLoss(s, "pve1"); len(l.Reasons) == 0 || !strings.Contains(l.AlsoUnknown, "local:snippets/a") {
		t.Errorf("the reasons are %+v, and unknown is %q", l.Reasons, l.AlsoUnknown)
	}
}

func TestAnOldReplicaHasItsNodeAlsoIfNoFailoverIsPossible(t *testing.T) {
	s := clustertest.WithGuest("scsi0: zfs:a", nil)
	replicas(s.At.Add(-7*24*time.Hour).Unix(), "pve2", "pve3")(&s)
	s.HA.Arming = pve.HADisarmed

	risks := FailoverRisks(s, []Loss{NodeLoss(s, "pve1")})
	if len(risks) != 1 || risks[0].Text != "the replica of vm:100 on pve2 is 7d 0h old" {
		t.Errorf("got %+v", risks)
	}
}

func TestOnlyALiveMigrationNeedsTheRunningMachineVersion(t *testing.T) {
	for machine, obstacles := range map[string]int{
		"":                     0,
		"pc":                   0,
		"pc-i440fx-9.2+pve1":   0,
		"pc-q35-4.0.1+pve0":    0,
		"pc-q35-10.0+pve0":     0,
		"pc-q35-10.0+pve1":     1,
		"pc-q35-10.0+pve1.pxe": 1,
		"pc-i440fx-10.1":       1,
		"virt-11.0+pve0":       1,
	} {
		s := clustertest.WithGuest("", nil)
		offer("pve2", func(o *pve.NodeOffer) { o.Machine = []int{10, 0} })(&s)
		needs := s.Failover.Guests[100]
		needs.RunningMachine = machine
		s.Failover.Guests[100] = needs

		if got := StartOn(s, s.Guests[0], "pve2").Obstacles; len(got) != obstacles {
			t.Errorf("%s: a migration has the obstacles %+v", machine, got)
		}
		if got := PlannedLoss(s, "pve1").Reasons; len(got) != obstacles {
			t.Errorf("%s: a maintenance has the reasons %+v", machine, got)
		}
		if got := NodeLoss(s, "pve1").Guests[0]; got.Outcome != Starts {
			t.Errorf("%s: after a failover, the guest %s", machine, got.Result())
		}
	}
}
