package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
)

// withTwoOSDs gives each node a second OSD.
func withTwoOSDs(site sites.Site) sites.Site {
	for i, n := range site.Nodes {
		second := where(n.Disks, func(d sites.Disk) bool { return d.OSD })[0]
		second.Device = "nvme1"
		site.Nodes[i].Disks = append(slices.Clone(n.Disks), second)
	}
	return site
}

func TestADeadDiskAndItsOSDAreOneMessage(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const (
		dies     = 90 * time.Minute
		repaired = dies + 40*time.Minute
		within   = 5 * time.Minute // the wait of CephOSDDown
	)
	for _, tt := range []struct {
		name   string
		site   sites.Site
		beside func(*week)
		others []string // a part of each further message
	}{
		{"the only OSD of a node, so that Ceph cannot restore the copies", sites.MiniPCs(), func(*week) {}, []string{
			"CRITICAL Guests hang", "Placement groups in Ceph are degraded",
			"Solved: the data in Ceph no longer lacks a spare copy", "Solved: Ceph no longer reports degraded placement groups",
		}},
		{"one of two OSDs", withTwoOSDs(sites.MiniPCs()), func(*week) {}, nil},
		{"just after a message about another disk", withTwoOSDs(sites.MiniPCs()), func(k *week) {
			k.after(dies-9*time.Minute, func() {
				k.site.Nodes[1].Disks[0].Reallocated += 16
				k.changes++
			})
		}, []string{"DiskErrors"}},
		{"the other OSD fails later", withTwoOSDs(sites.MiniPCs()), func(k *week) {
			other := where(k.ceph.osds, func(o *daemon) bool { return o.node == k.nodes[0] })[1]
			k.after(dies+15*time.Minute, func() { other.failed = true })
			k.after(repaired-10*time.Minute, func() { other.failed = false })
		}, []string{"All OSDs of", "Solved: node pve1 has an OSD that is up again"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			k := playWeek(t, tt.site, outsideWithRelay, repaired+25*time.Minute, func(k *week) error {
				osd := k.ceph.osds[0]
				k.after(dies, func() {
					k.lostDisks = []string{osd.name}
					osd.failed = true
				})
				k.after(repaired, func() {
					k.lostDisks = nil
					k.changes++
				})
				k.after(repaired+time.Minute, func() { osd.failed = false })
				tt.beside(k)
				return k.planBackups()
			})
			var disk, others []entry
			for _, m := range k.sequence.messages {
				t.Logf("at %s: %s", m.at, m.text)
				if strings.Contains(m.text, "Disk of osd.0") {
					disk = append(disk, m)
				} else {
					others = append(others, m)
				}
			}
			if len(disk) != 2 || disk[0].at > dies+within || !strings.Contains(disk[0].text, "osd.0 is down") || disk[1].at < repaired {
				t.Errorf("want a message about the disk and its OSD until %s, and an end after %s", dies+within, repaired)
			}
			if !slices.EqualFunc(others, tt.others, func(m entry, want string) bool { return strings.Contains(m.text, want) }) {
				t.Errorf("want the further messages %q", tt.others)
			}
		})
	}
}
