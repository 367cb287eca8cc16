package nodefacts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// kill replaces the exporter by one that has only what is on the disk.
func (s *site) kill() {
	s.store = s.store.afterKill()
	s.restart()
}

func (s *site) setThinMetadata(percent int) {
	s.sim.SetThinPools(2, pvesim.ThinPool{Group: "pve", Name: "data", MetadataPercent: percent})
}

func TestReadsThatFindNothingNewDoNotWriteTheState(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "DEGRADED"})
	s.setThinMetadata(10)
	s.play(5 * time.Minute)

	saves, reads := s.store.saves, s.requests("disks/zfs")
	for i := range 3 {
		s.setThinMetadata(11 + i)
		s.play(10 * time.Minute)
	}
	want(t, "reads of the pools", s.requests("disks/zfs")-reads, 30)
	want(t, "writes of the state", s.store.saves-saves, 0)

	s.restart()
	want(t, "thin pools after a stop", fmt.Sprint(s.ThinPools.Recent()), "map[pve2:[{pve/data 0.13}]]")
}

func TestAKillLosesNoFaultAndNoRepair(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	for _, tt := range []struct {
		health   string
		metadata int
		want     string
	}{
		{"ONLINE", 79, "[{rpool online}] [{pve/data 0.79}]"},
		{"ONLINE", 81, "[{rpool online}] [{pve/data 0.81}]"},
		{"DEGRADED", 81, "[{rpool degraded}] [{pve/data 0.81}]"},
		{"DEGRADED", 95, "[{rpool degraded}] [{pve/data 0.95}]"},
		{"ONLINE", 40, "[{rpool online}] [{pve/data 0.4}]"},
	} {
		s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: tt.health})
		s.play(2 * time.Minute) // the first round after a start always writes
		s.setThinMetadata(tt.metadata)
		s.play(10 * time.Minute)
		s.kill()
		want(t, "the pools", fmt.Sprint(s.ZFSPools.Last()["pve2"].Value, s.ThinPools.Last()["pve2"].Value), tt.want)
	}

	s.play(5 * time.Minute)
	s.sim.FailService(2, pve.UnitHAManager)
	s.play(5 * time.Minute)
	s.kill()
	want(t, "the HA manager", s.Services[pve.UnitHAManager].Last()["pve2"].Value, pve.ServiceFailed)
}

func TestAKillInALaterRequestOfARoundLosesNoFault(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "DEGRADED"})
	want(t, "killed", s.killInRequest("disks/list"), true)
	want(t, "the pools", fmt.Sprint(s.ZFSPools.Last()["pve2"].Value), "[{rpool degraded}]")
}

func TestAKillWakesNoDisk(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.play(3 * time.Minute)
	s.scrape(13 * time.Hour)
	want(t, "reads of SMART", s.requests("disks/list"), 2)

	s.kill()
	s.play(3 * time.Minute)
	want(t, "reads of SMART after the kill", s.requests("disks/list"), 2)
}

func TestAfterAKillAValueFromBeforeABootIsNotRecent(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.node.Uptime = 60
	s.play(2 * time.Minute)

	s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/hosts", Status: 500, Reason: "not ready"})
	s.node.Uptime = 1
	s.scrape(time.Second)
	s.kill()
	want(t, "known pools", len(s.ZFSPools.Last()), 1)
	want(t, "recent pools", len(s.ZFSPools.Recent()), 0)
}

// A release that knows no note, such as 0.14.0 after a downgrade, must not repeat the request either.
func TestAHangIsInTheNoteAndInTheStateAndCountsOnce(t *testing.T) {
	for name, lose := range map[string]func(*memoryStore){
		"both":           func(*memoryStore) {},
		"only the state": func(m *memoryStore) { m.note = nil },
		"only the note":  func(m *memoryStore) { m.data = nil },
	} {
		s := hangingSite(t, "zpool")
		s.store = s.store.afterKill()
		lose(s.store)
		s.restart()
		s.play(4 * time.Minute)

		want(t, name+": requests", s.requests("disks/zfs"), 1)
		want(t, name+": the source of the services", s.source(nodefacts.OfSystemd), "up") // two holds would close it
	}
}
