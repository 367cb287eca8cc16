// Package clustertest builds the states with which the tests of the forecast and of the verdict begin.
package clustertest

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
)

// Healthy is a cluster of three nodes with Ceph. vm:100 is under HA on pve1.
func Healthy() cluster.State {
	yes := true
	s := cluster.State{Name: "lab", SourceNode: "pve1", Quorate: &yes, Votes: VotesOf("pve1", "pve2", "pve3")}
	s.HA = &pve.HA{Master: "pve1", Arming: pve.HAArmed, Services: []pve.HAService{{SID: "vm:100", Known: true, State: "started", Node: "pve1", Running: true, Requested: "started"}}}
	s.Ceph = &cluster.Ceph{Node: "pve1", Health: "HEALTH_OK", Monitors: 3, PGs: 32, Needed: map[string]bool{}}
	s.Ceph.Pools = []pve.Pool{{Name: "rbd", Size: 3, MinSize: 2}}
	for i, name := range []string{"pve1", "pve2", "pve3"} {
		s.Nodes = append(s.Nodes, cluster.Node{Name: name, Online: true, HA: pve.HANodeOnline, Memory: 32 << 30})
		s.Ceph.Quorum, s.Ceph.MonNodes = append(s.Ceph.Quorum, name), append(s.Ceph.MonNodes, name)
		s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: i, Node: name, Up: true, In: true})
		s.Ceph.Needed[name] = false
	}
	s.SetGuests([]pve.Guest{{VMID: 100, Kind: "qemu", Node: "pve1", Status: "running", Memory: 1 << 30}})
	s.Failover = &pve.Failover{FailoverConfig: pve.FailoverConfig{Guests: map[int]pve.GuestNeeds{100: {}, 101: {}, 102: {}}}}
	return s
}

// VotesOf returns the votes of a cluster in which all nodes are online.
func VotesOf(names ...string) *pve.Votes {
	var nodes []votequorum.Node
	for _, name := range names {
		nodes = append(nodes, votequorum.Node{Name: name, Votes: 1, Online: true})
	}
	v := &pve.Votes{Expected: len(names), Majority: len(names)/2 + 1}
	v.SetNodes(nodes)
	return v
}

// StorageFile is the storage.cfg of WithGuest.
const StorageFile = `rbd: ceph
	pool rbd

nfs: nas
	server 192.0.2.1

dir: only3
	path /mnt/only3
	shared 1
	nodes pve1,pve3

lvmthin: thin
	vgname pve

zfspool: zfs
	pool rpool
`

// WithGuest is a healthy cluster in which vm:100 on pve1 has a configuration. HA chooses pve2, and then pve3. All nodes have the bridge vmbr0, and
// only pve1 has vmbr1; pve1 and pve3 have vmbr3. Each has two GPUs.
func WithGuest(config string, files map[string]string) cluster.State {
	s := Healthy()
	s.At = time.Unix(1_000_000, 0)
	all := map[string]string{"storage.cfg": StorageFile, "ha/resources.cfg": "vm: 100\n"}
	for name, text := range files {
		all[name] = text
	}
	needs := map[pve.GuestID]pve.GuestNeeds{{Kind: "qemu", VMID: 100}: pve.NeedsOf("qemu", "pve1", pve.ParseGuestFile(config))}
	s.Failover = &pve.Failover{FailoverConfig: pve.ParseFailoverConfig(all, needs)}
	s.Failover.Version.Version = "9.2.11"
	s.Failover.Nodes = map[string]pve.NodeOffer{}
	for i, n := range s.Nodes {
		gpus := pve.PCIDevices{"0000:01:00.0": {ID: "10de:1"}, "0000:02:00.0": {ID: "10de:1", IOMMUGroup: "7"}}
		s.Nodes[i].CPUs = 8
		s.Failover.Nodes[n.Name] = pve.NodeOffer{Has: map[string]bool{"vmbr0": true, "vmbr1": i == 0, "vmbr3": i != 1}, PCI: gpus,
			CPU: pve.CPU{Architecture: pve.X86}}
		for id := range s.Failover.Storages {
			s.Storages = append(s.Storages, cluster.Storage{Name: id, Node: n.Name, Available: true})
		}
	}
	return s
}

// RuleOf returns a CRUSH rule that chooses num failure domains below item.
func RuleOf(item, domain string, num int) []crush.Step {
	return []crush.Step{{Op: "take", Item: item}, {Op: "chooseleaf_firstn", Num: num, Type: domain}, {Op: "emit"}}
}

// AddOSDs adds OSDs of 1 TB to each of some hosts, and a pool with three copies on them.
func AddOSDs(l *crush.Layout, class string, fill float64, perHost ...int) {
	l.BackfillFull = 0.9
	pool := crush.Pool{Name: class, Parts: crush.Parts(RuleOf("default~"+class, "host", 0), 3)}
	for host, n := range perHost {
		for range n {
			buckets := []crush.Bucket{{Type: "host", Name: fmt.Sprint("pve", host+1)}, {Type: "root", Name: "default"}}
			l.OSDs = append(l.OSDs, crush.OSD{ID: len(l.OSDs), Class: class, Buckets: buckets, Up: true, Weight: 1, Size: 1e12, Used: fill * 1e12})
			pool.Used += fill * 1e12
		}
	}
	l.Pools = append(l.Pools, pool)
}
