package nodefacts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestTheRepairOfAPoolShowsWithinAMinute(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "DEGRADED"})
	s.sim.SetThinPools(2, pvesim.ThinPool{Group: "pve", Name: "data", MetadataPercent: 100*cluster.ThinMetadataLimit + 1})
	s.play(2 * time.Minute)

	s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "ONLINE"})
	s.sim.SetThinPools(2, pvesim.ThinPool{Group: "pve", Name: "data", MetadataPercent: 40})
	s.play(time.Minute)
	want(t, "ZFS", fmt.Sprint(s.ZFSPools.Recent()), "map[pve2:[{rpool online}]]")
	want(t, "thin pools", fmt.Sprint(s.ThinPools.Recent()), "map[pve2:[{pve/data 0.4}]]")
}

func TestAFaultThatReturnsShowsWithinAMinute(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	for _, health := range []string{"DEGRADED", "ONLINE", "DEGRADED", "ONLINE"} {
		s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: health})
		s.play(2 * time.Minute)
		want(t, "the state", s.ZFSPools.Recent()["pve2"][0].State, strings.ToLower(health))
	}

	s.play(10 * time.Minute)
	before := s.requests("disks/zfs")
	s.play(10 * time.Minute)
	want(t, "requests in 10 quiet minutes", s.requests("disks/zfs")-before, 2)
}

func TestTheImportOfAMissingPoolShowsWithinFiveMinutes(t *testing.T) {
	for name, prepare := range map[string]func(*nodefacts.Node){
		"after a boot":     func(n *nodefacts.Node) { n.Uptime = 60 },
		"with its storage": func(n *nodefacts.Node) { n.Storages["zfspool"] = false },
	} {
		s := newSite(t, pvesim.Options{})
		prepare(&s.node)
		s.play(2 * time.Minute)

		s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "tank", Health: "DEGRADED"})
		s.play(5 * time.Minute)
		want(t, name, fmt.Sprint(s.ZFSPools.Recent()), "map[pve2:[{tank degraded}]]")
	}
}

func TestTheReplacementOfABadDiskShowsSoonAndOnlyThatWakesTheDisks(t *testing.T) {
	for name, bad := range map[string]pvesim.Disk{
		"failing":  {Dev: "/dev/sdx", Serial: "OLD", Type: "hdd", Health: "FAILED!"},
		"worn out": {Dev: "/dev/sdx", Serial: "OLD", Type: "nvme", Wearout: 15},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			lists := func(query string) (n int) {
				for _, call := range s.sim.Calls() {
					if call.Path == "/nodes/pve2/disks/list" && call.Query == query {
						n++
					}
				}
				return n
			}
			has := func(serial string) bool {
				return slices.ContainsFunc(s.Disks.Last()["pve2"].Value, func(d nodefacts.Disk) bool { return d.Serial == serial })
			}

			s.sim.AddDisk(2, bad)
			s.play(20 * time.Minute)
			want(t, "reads of SMART before", lists(""), 1)

			want(t, "the error of the simulator", s.sim.SetDisk(2, pvesim.Disk{Dev: bad.Dev, Serial: "NEW", Health: "PASSED", Wearout: 100}), nil)
			s.restart()
			s.play(7 * time.Minute)
			want(t, "the old disk is listed", has("OLD"), false)
			want(t, "the new disk is listed", has("NEW"), true)

			before := lists("skipsmart=1")
			s.play(20 * time.Minute)
			want(t, "reads of SMART afterwards", lists(""), 2)
			want(t, "further lists", lists("skipsmart=1")-before, 0)
		})
	}
}
