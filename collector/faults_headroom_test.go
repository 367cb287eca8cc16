package collector

import (
	"maps"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// twoFullContainers returns the state of the exporter on pve1. Each of two nodes has a full container without a backup job.
func twoFullContainers() cluster.State {
	s := cluster.State{
		SourceNode: "pve1",
		Quorate:    new(true),
		Nodes:      []cluster.Node{{Name: "pve1", Online: true, Memory: 100, MemoryUsed: 95}, {Name: "pve2", Online: true, Memory: 100, MemoryUsed: 95}},
		Headroom:   cluster.Headroom{ZFSCache: map[string]int64{"pve1": 20}, WithoutBackupJob: map[int]bool{200: true, 201: true}},
	}
	s.SetGuests([]pve.Guest{
		{VMID: 200, Kind: pve.KindContainer, Node: "pve1", Status: pve.StatusRunning, Memory: 100, MemoryUsed: 99},
		{VMID: 201, Kind: pve.KindContainer, Node: "pve2", Status: pve.StatusRunning, Memory: 100, MemoryUsed: 99},
		{VMID: 202, Kind: pve.KindContainer, Node: "pve1", Status: pve.StatusRunning, Memory: 100, MemoryUsed: 10},
	})
	return s
}

func TestAnExporterOnANodeReportsTheHeadroomOfThatNode(t *testing.T) {
	var m Metrics
	m.addHeadroom(twoFullContainers())

	if got, want := m.families.By(nodeMemoryUsed.Name, "node"), (map[string]float64{"pve1": 0.75}); !maps.Equal(got, want) {
		t.Errorf("nodes: got %v, want %v", got, want)
	}
	if got, want := m.families.By(containerMemoryUsed.Name, "id"), (map[string]float64{"lxc/200": 0.99}); !maps.Equal(got, want) {
		t.Errorf("containers: got %v, want %v", got, want)
	}
}

func TestALostNodeDoesNotEndTheLackOfABackupJob(t *testing.T) {
	s := twoFullContainers()
	want := func(what string, count float64, isKnown bool) {
		t.Helper()
		var m Metrics
		m.addGuestsNotBackedUp(s)
		if got, exists := m.families.One(guestsNotBackedUp.Name); got != count || exists != isKnown {
			t.Errorf("%s: got %g, %t; want %g, %t", what, got, exists, count, isKnown)
		}
	}

	want("both run", 2, true)
	s.Nodes[1].Online = false
	want("one is on a lost node", 1, true)
	s.Guests[0].Tags = "no-backup"
	want("the other needs no backup", 0, false)
	delete(s.Headroom.WithoutBackupJob, 201)
	want("the lost one has a job", 0, true)
	s.Headroom.WithoutBackupJob = nil
	want("the jobs were not read", 0, false)
}

func TestWithoutTheSizeOfTheCacheOnlyGuestsFillANode(t *testing.T) {
	for _, tt := range []struct {
		name   string
		guest  int64
		shared map[string]int64
		want   map[string]float64
	}{
		{"guests fill it", 93, map[string]int64{"pve2": 0}, map[string]float64{"pve1": 0.75, "pve2": 0.93}},
		{"the cache fills it", 40, map[string]int64{"pve2": 0}, map[string]float64{"pve1": 0.75, "pve2": 0.4}},
		{"KSM saves a third", 93, map[string]int64{"pve2": 31}, map[string]float64{"pve1": 0.75, "pve2": 0.62}},
		{"guests count more than the node", 120, map[string]int64{"pve2": 0}, map[string]float64{"pve1": 0.75, "pve2": 0.95}},
		{"KSM is not read, or the cache is", 93, map[string]int64{"pve1": 0}, map[string]float64{"pve1": 0.75}},
	} {
		s := twoFullContainers()
		s.Guests[1].MemoryUsed = tt.guest
		limitUnknownCaches(&s, tt.shared)

		var m Metrics
		m.addHeadroom(s)
		if got := m.families.By(nodeMemoryUsed.Name, "node"); !maps.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
