package pvesim

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
)

// watched is a cluster with Ceph, and with a VM on each of its first two nodes.
func watched(t *testing.T) *Cluster {
	t.Helper()
	c := spread(t)
	for _, err := range []error{
		c.AddStorage("vm-storage", "rbd", 0, 0),
		c.AddVM(Guest{VMID: 100, Node: 1, Storage: "vm-storage", DiskBytes: 1 << 30}),
		c.AddVM(Guest{VMID: 101, Node: 2, Storage: "vm-storage", DiskBytes: 1 << 30}),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	c.WatchOutages()
	return c
}

func wantOutages(t *testing.T, c *Cluster, want ...string) {
	t.Helper()
	c.Advance(10 * time.Second)
	var got []string
	for o := range c.Outages() {
		got = append(got, o.String())
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("outages %q, want %q", got, want)
	}
}

// On Ceph 16.2.15, 0 of 16 writes ended without racks, and 12 of 16 with one of three hosts in a rack.
func TestARuleWithoutItsRacksStopsIOWhileCephIsHealthy(t *testing.T) {
	for racks, unmapped := range map[int]int{0: 128, 1: 38, 3: 0} {
		c := watched(t)
		for i := 1; i <= racks; i++ {
			said(t, c, 1, 0, fmt.Sprintf("ceph osd crush move pve%d root=default rack=r%[1]d", i))
		}
		said(t, c, 1, 0, "ceph osd crush rule create-replicated by_rack default rack")
		said(t, c, 1, 0, "ceph osd pool set vm-storage crush_rule by_rack")

		if got := c.ceph.unmappedPGs(c.ceph.pools[0]); got != unmapped {
			t.Errorf("%d racks: %d PGs have no OSD, want %d", racks, got, unmapped)
		}
		if health, _ := c.ceph.currentHealth(c.Now()); health != "HEALTH_OK" {
			t.Errorf("%d racks: %s", racks, health)
		}
		if tree, _ := said(t, c, 1, 0, "ceph osd tree --format json"); strings.Count(tree, `"rack"`) != racks {
			t.Errorf("%d racks: %s", racks, tree)
		}
		if unmapped == 0 {
			wantOutages(t, c)
		} else {
			wantOutages(t, c, "vm-storage has inactive PGs", "vm:100 hangs", "vm:101 hangs")
		}
	}
}

func TestGuestsHangOnANodeThatDoesNotReachCeph(t *testing.T) {
	c := watched(t)
	if err := c.SetCephNetwork(c.nodes[0].spec.Address); err != nil {
		t.Fatal(err)
	}
	c.Advance(time.Second)
	c.SetSwitchPort(1, "eno1", SwitchPort{NoLink: true})
	wantOutages(t, c, "vm:100 hangs")

	said(t, c, 2, 0, "ceph osd pool set vm-storage min_size 3")
	wantOutages(t, c, "vm-storage has inactive PGs", "vm:100 hangs", "vm:101 hangs")
}

func TestARetentionKeepsTheNewestBackupOfEachPeriod(t *testing.T) {
	for _, tt := range []struct{ retention, want string }{
		{"keep-all=1", "12-22 12-23 12-24 12-25 12-26 12-27 12-28 12-29 12-30 12-31 01-01"},
		{"keep-last=2", "12-31 01-01"},
		{"keep-daily=2,keep-weekly=1", "12-28 12-31 01-01"},
		{"keep-monthly=2", "12-31 01-01"},
	} {
		c := watched(t)
		c.AddBackups("local", 100, 10)
		c.AddBackupJob("nightly", "02:00", "local", true, 100)
		root(t, c).do(1, "PUT", "/cluster/backup/nightly", url.Values{"prune-backups": {tt.retention}})

		var days []string
		for _, b := range c.BackupsAfterJobs(c.Now()) {
			days = append(days, b.Made.Format("01-02"))
		}
		if got := strings.Join(days, " "); got != tt.want {
			t.Errorf("%s keeps %s, want %s", tt.retention, got, tt.want)
		}
	}
}
