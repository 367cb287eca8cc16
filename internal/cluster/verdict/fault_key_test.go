package verdict

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// firingAlert returns a warning with labels such as "node=pve1;serial=A".
func firingAlert(code cluster.Code, pairs string) cluster.Alert {
	labels := map[string]string{"alertname": string(code), "severity": "warning"}
	for pair := range strings.SplitSeq(pairs, ";") {
		name, value, _ := strings.Cut(pair, "=")
		labels[name] = value
	}

	a := cluster.AlertOf(labels)
	a.Firing = true
	return a
}

func TestEachLostDiskHasItsOwnOSDAsEffect(t *testing.T) {
	for _, reader := range []string{"pve1", "pve2"} {
		s := inCeph()
		s.SourceNode = reader
		s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: 3, Node: "pve1", In: true})
		stopOSD(&s, 0)
		if reader == "pve1" {
			s.Disks = []cluster.Disk{{Node: "pve1", Serial: "A", Use: "osd.0", Lost: true}, {Node: "pve1", Serial: "B", Use: "osd.3", Lost: true}}
		}
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{
			firingAlert(cluster.DiskLost, "node=pve1;serial=A;use=osd.0"),
			firingAlert(cluster.DiskLost, "node=pve1;serial=B;use=osd.3"),
		}})

		for _, a := range s.AlertState.Alerts {
			effects := strings.Join(StoryOf(s, a).Lines, "; ")
			if !strings.Contains(effects, a.DiskUse) || strings.Count(effects, "osd.") != 1 {
				t.Errorf("read on %s, the effects of the disk of %s are: %s", reader, a.DiskUse, effects)
			}
		}
	}
}

// withTwoOfEachFault is a cluster in which each kind of object is broken twice.
func withTwoOfEachFault() cluster.State {
	s := named()
	high := pve.Float{V: 90, Known: true}
	for _, n := range []string{"1", "2"} {
		s.Disks = append(s.Disks,
			cluster.Disk{Node: "pve1", Device: "lost" + n, Lost: true},
			cluster.Disk{Node: "pve1", Device: "bad" + n, Serial: "S" + n, Failing: true, SpareLow: true, Pending: 40, Wear: high, Celsius: high,
				Limit: pve.Float{V: 70, Known: true}})
		s.LocalPools = append(s.LocalPools,
			cluster.LocalPool{Node: "pve1", Name: "degraded" + n, ZFSState: "degraded"},
			cluster.LocalPool{Node: "pve1", Name: "faulted" + n, ZFSState: "faulted"},
			cluster.LocalPool{Node: "pve1", Name: "errors" + n, ZFSState: "online", DeviceErrors: true},
			cluster.LocalPool{Node: "pve1", Name: "damaged" + n, ZFSState: "online", DataErrors: true, NoSpace: true},
			cluster.LocalPool{Node: "pve1", Name: "md" + n, ArrayState: "degraded"},
			cluster.LocalPool{Node: "pve1", Name: "md12" + n, ArrayState: "failed"},
			cluster.LocalPool{Node: "pve1", Name: "vg/tight" + n, ThinMetadata: 0.9},
			cluster.LocalPool{Node: "pve1", Name: "vg/full" + n, ThinMetadata: 1})
		s.Storages = append(s.Storages,
			cluster.Storage{Node: "pve1", Name: "away" + n},
			cluster.Storage{Node: "pve1", Name: "tight" + n, Content: "images", Available: true, Size: 100, Used: 95},
			cluster.Storage{Node: "pve1", Name: "full" + n, Content: "images", Available: true, Size: 100, Used: 100})
		s.BadPorts = append(s.BadPorts, cluster.BadPort{Node: "pve1", Name: "eno" + n, Of: "bond0"}, cluster.BadPort{Node: "pve1", Name: "ens" + n, Missing: true})
		s.Links = append(s.Links, cluster.Link{Peer: "pve2", Number: n})
		s.Undelivered = append(s.Undelivered, cluster.Undelivered{Node: "pve1", To: "phone" + n + " (ntfy): timeout"})
		s.Ceph.Checks = append(s.Ceph.Checks, cluster.Check{Code: "WARN" + n}, cluster.Check{Code: "ERROR" + n, Error: true})
		s.Ceph.Rebuilds = append(s.Ceph.Rebuilds, cluster.Rebuild{Class: "ssd" + n, Fill: 1, Limit: 0.9})
	}

	for _, code := range []string{"MON_DISK_LOW", "MON_DISK_BIG", "MGR_MODULE_DEPENDENCY", "MGR_MODULE_ERROR"} {
		s.Ceph.Checks = append(s.Ceph.Checks, cluster.Check{Code: code})
	}
	for _, name := range []string{cluster.CephPublicNetwork, cluster.CephClusterNetwork} {
		s.Networks = append(s.Networks, cluster.Network{Node: "pve1", Name: name, MTU: 1500}, cluster.Network{Node: "pve2", Name: name, MTU: 9000})
	}
	return s
}

func TestASilenceAndAStartStayWithTheirObject(t *testing.T) {
	for _, tt := range []struct {
		code   cluster.Code
		labels string
		want   string // a part of the text of the only problem that gets the alert
	}{
		{cluster.DiskLost, "node=pve1;device=lost2;pool=rpool", "lost2"},
		{cluster.DiskDamaged, "node=pve1;serial=S2;device=bad1", "bad2"}, // the disks have swapped their names at a boot
		{cluster.DiskFailing, "node=pve1;serial=S2", "bad2"},
		{cluster.DiskHot, "node=pve1;serial=S2", "bad2"},
		{cluster.DiskSpareLow, "node=pve1;serial=S2", "bad2"},
		{cluster.DiskWearOut, "node=pve1;serial=S2", "bad2"},
		{cluster.ZFSPoolDegraded, "node=pve1;pool=degraded2", "degraded2"},
		{cluster.ZFSPoolUnavailable, "node=pve1;pool=faulted2", "faulted2"},
		{cluster.ZFSPoolErrors, "node=pve1;pool=errors2;type=device", "errors2"},
		{cluster.ZFSPoolErrors, "node=pve1;pool=damaged2;type=data", "damaged2"},
		{cluster.LocalPoolFull, "node=pve1;pool=damaged2", "damaged2"},
		{cluster.RAIDArrayDegraded, "node=pve1;pool=md2", "md2"},
		{cluster.RAIDArrayFailed, "node=pve1;pool=md122", "md122"},
		{cluster.ThinPoolMetadataNearFull, "node=pve1;pool=vg/tight2", "vg/tight2"},
		{cluster.ThinPoolMetadataFull, "node=pve1;pool=vg/full2", "vg/full2"},
		{cluster.StorageUnavailable, "node=pve1;storage=away2", "away2"},
		{cluster.StorageNearFull, "node=pve1;storage=tight2", "tight2"},
		{cluster.StorageFull, "node=pve1;storage=full2", "full2"},
		{cluster.NetworkPortDown, "node=pve1;device=eno2", "eno2"},
		{cluster.NetworkPortMissing, "node=pve1;device=ens2", "ens2"},
		{cluster.CorosyncLinkDown, "node=pve2;link=2", "link 2"},
		{cluster.CephNetworkMTUWrong, "node=pve1;network=ceph-cluster", "cluster network"},
		{cluster.AlertsNotDelivered, "to=phone2;kind=ntfy", "phone2"},
		{cluster.CephHealthWarning, "name=WARN2", "WARN2"},
		{cluster.CephHealthError, "name=ERROR2", "ERROR2"},
		{"CephMonDiskLow", "name=MON_DISK_BIG", "MON_DISK_BIG"},
		{"CephMgrModuleFailed", "name=MGR_MODULE_ERROR", "MGR_MODULE_ERROR"},
		{cluster.CephRebuildImpossible, "device_class=ssd2", "ssd2"},
	} {
		s := withTwoOfEachFault()
		a := firingAlert(tt.code, tt.labels)
		a.Silenced = true
		a.Since = s.At.Add(-240 * time.Hour)
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{a}})

		var got []string
		v := Of(s)
		for _, p := range slices.Concat(v.Problems, v.Risks) {
			if p.Silenced || p.Since.Equal(a.Since) {
				got = append(got, p.Text)
			}
		}
		if len(got) != 1 || !strings.Contains(got[0], tt.want) {
			t.Errorf("%s %s: the silence or the start is at %q", tt.code, tt.labels, got)
		}
	}
}

func TestAMutedCheckHidesOnlyItsOwnAlert(t *testing.T) {
	s := named()
	s.Ceph.Checks = []cluster.Check{{Code: "MUTED", Muted: true}}
	for name, want := range map[string]int{"MUTED": 0, "OTHER": 1} {
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{firingAlert(cluster.CephHealthWarning, "name="+name)}})
		if len(Problems(s)) != want {
			t.Errorf("with an alert for %s:%s", name, lines(s))
		}
	}
}
