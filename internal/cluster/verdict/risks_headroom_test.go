package verdict

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// roomyState returns a cluster without an early warning. Its VM uses all its memory.
func roomyState() cluster.State {
	at := time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC)
	s := cluster.State{
		At:       at,
		Quorate:  new(true),
		Nodes:    []cluster.Node{{Name: "pve1", Online: true, Memory: 100 << 30, MemoryUsed: 85 << 30}},
		Storages: []cluster.Storage{{Name: "fast", Node: "pve1", Type: "rbd", Content: "images"}},
		Ceph:     &cluster.Ceph{Pools: []pve.Pool{{Name: "fast"}, {Name: "k8s"}}},
		Headroom: cluster.Headroom{
			ZFSCache:         map[string]int64{"pve1": 0},
			ContainerDisks:   map[int]cluster.ContainerDisk{200: {Size: 8 << 30, Used: 0.7}},
			WithoutBackupJob: map[int]bool{},
			CertificateEnds:  map[string]time.Time{"pve1": at.Add(15 * 24 * time.Hour)},
		},
	}
	s.SetGuests([]pve.Guest{
		{VMID: 100, Kind: pve.KindVM, Name: "db", Node: "pve1", Status: pve.StatusRunning, Memory: 8 << 30, MemoryUsed: 8 << 30},
		{VMID: 200, Kind: pve.KindContainer, Name: "dns", Node: "pve1", Status: pve.StatusRunning, Memory: 1 << 30, MemoryUsed: 900 << 20},
	})
	return s
}

func TestEarlyWarningsAreRisks(t *testing.T) {
	fillNode := func(s *cluster.State) { s.Nodes[0].MemoryUsed = 98 << 30 }
	fillContainer := func(s *cluster.State) {
		s.Guests[1].MemoryUsed = 1 << 30
		s.Headroom.ContainerDisks[200] = cluster.ContainerDisk{Size: 8 << 30, Used: 0.96} // on ZFS
	}
	fillPools := func(s *cluster.State) {
		for i := range s.Ceph.Pools {
			s.Ceph.Pools[i].UsedShare = pve.Measured{V: 0.91, Known: true}
		}
	}
	dropJobs := func(s *cluster.State) { s.Headroom.WithoutBackupJob = map[int]bool{100: true, 200: true} }

	type changes []func(*cluster.State)
	for _, tt := range []struct {
		name    string
		changes changes
		want    []string
	}{
		{"enough of everything", nil, nil},
		{"a full node", changes{fillNode}, []string{
			"pve1 is short of memory: 98 % of 100.0 GiB are used; the kernel kills a guest when no memory is left",
		}},
		{"a full cache of ZFS", changes{fillNode, func(s *cluster.State) { s.Headroom.ZFSCache["pve1"] = 30 << 30 }}, nil},
		{"an unknown cache of ZFS", changes{fillNode, func(s *cluster.State) { s.Headroom.ZFSCache = nil }}, nil},
		{"a full container", changes{fillContainer}, []string{
			"ct:200 (dns) on pve1 is short of memory: 100 % of 1.0 GiB are used", "the root disk of ct:200 (dns) on pve1 is 96 % full",
		}},
		{"a stopped container", changes{fillContainer, func(s *cluster.State) { s.Guests[1].Status = pve.StatusStopped }}, nil},
		{"the old values of a lost node", changes{fillNode, fillContainer, dropJobs, func(s *cluster.State) { s.Nodes[0].Online = false }}, nil},
		{"only the pool without a storage", changes{fillPools}, []string{"Ceph pool k8s is 91 % full"}},
		{"a storage with another name than its pool", changes{fillPools, func(s *cluster.State) {
			s.Failover = &pve.Failover{}
			s.Failover.Storages = map[string]pve.Storage{"fast": {Type: "rbd", Pool: "k8s"}}
		}}, []string{"Ceph pool fast is 91 % full"}},
		{"guests without a job", changes{dropJobs}, []string{"no enabled backup job saves 2 running guests: vm:100 (db), ct:200 (dns)"}},
		{"guests that need no job", changes{dropJobs, func(s *cluster.State) {
			s.Guests[0].Tags = "lab;no-backup"
			s.Guests[1].Status = pve.StatusStopped
		}}, nil},
		{"a dead agent", changes{func(s *cluster.State) { s.Headroom.DeadAgents = []string{"pve1"} }}, []string{
			"the HA agent (pve-ha-lrm) of pve1 does not report; HA cannot start guests on pve1",
		}},
		{"an agent on a node that reports nothing at all", changes{func(s *cluster.State) {
			s.Headroom.DeadAgents = []string{"pve1"}
			s.Nodes[0].Silent = true
		}}, nil},
		{"a certificate", changes{func(s *cluster.State) { s.At = s.At.Add(10 * 24 * time.Hour) }}, []string{
			"the certificate of pve1 expires in 5d 0h",
		}},
		{"a wrong clock", changes{func(s *cluster.State) { s.ClockErrors = map[string]time.Duration{"pve1": 10 * time.Minute} }}, []string{
			"the clock of pve1 differs from the others by 10m 0s; logins can fail, and its jobs run at the wrong time",
		}},
		{"a clock that is nearly right", changes{func(s *cluster.State) { s.ClockErrors = map[string]time.Duration{"pve1": 20 * time.Second} }}, nil},
		{"an expired certificate", changes{func(s *cluster.State) { s.At = s.At.Add(20 * 24 * time.Hour) }}, []string{
			"the certificate of pve1 has expired",
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := roomyState()
			for _, change := range tt.changes {
				change(&s)
			}

			if got, _ := cluster.Sentences(headroomRisks(s)); !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestAFullContainerDiskIsACriticalProblemAndNoRisk(t *testing.T) {
	s := roomyState()
	s.Headroom.ContainerDisks[200] = cluster.ContainerDisk{Size: 498138 * 4096, Used: 0.939} // an ext4 of 2 GiB that refuses further writes

	all := Problems(s)
	i := slices.IndexFunc(all, func(p cluster.Problem) bool { return p.Code == cluster.ContainerDiskFull })
	if i < 0 || all[i].Severity != cluster.Critical || all[i].Text != "the root disk of ct:200 (dns) on pve1 is 94 % full" {
		t.Errorf("problems: %+v", all)
	}
	if risks := headroomRisks(s); risks != nil {
		t.Errorf("risks: %+v", risks)
	}
}
