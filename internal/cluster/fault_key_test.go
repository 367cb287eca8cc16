package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// firingAlert returns a warning with labels such as "node=pve1;serial=A".
func firingAlert(code Code, pairs string) Alert {
	labels := map[string]string{"alertname": string(code), "severity": "warning"}
	for pair := range strings.SplitSeq(pairs, ";") {
		name, value, _ := strings.Cut(pair, "=")
		labels[name] = value
	}

	a := AlertOf(labels)
	a.Firing = true
	return a
}

func TestEachLostDiskHasItsOwnOSDAsEffect(t *testing.T) {
	for _, reader := range []string{"pve1", "pve2"} {
		s := inCeph()
		s.Reader = reader
		s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: 3, Node: "pve1", In: true})
		stopOSD(&s, 0)
		if reader == "pve1" {
			s.Disks = []Disk{{Node: "pve1", Serial: "A", Use: "osd.0", Lost: true}, {Node: "pve1", Serial: "B", Use: "osd.3", Lost: true}}
		}
		s.SetPager(&Pager{Alerts: []Alert{
			firingAlert(DiskLost, "node=pve1;serial=A;use=osd.0"),
			firingAlert(DiskLost, "node=pve1;serial=B;use=osd.3"),
		}})

		for _, a := range s.Pager.Alerts {
			effects := strings.Join(s.Story(a).Lines, "; ")
			if !strings.Contains(effects, a.DiskUse) || strings.Count(effects, "osd.") != 1 {
				t.Errorf("read on %s, the effects of the disk of %s are: %s", reader, a.DiskUse, effects)
			}
		}
	}
}

// withTwoOfEachFault is a cluster in which each kind of object is broken twice.
func withTwoOfEachFault() State {
	s := named()
	high := pve.Float{V: 90, Known: true}
	for _, n := range []string{"1", "2"} {
		s.Disks = append(s.Disks,
			Disk{Node: "pve1", Device: "lost" + n, Lost: true},
			Disk{Node: "pve1", Device: "bad" + n, Serial: "S" + n, Failing: true, SpareLow: true, Pending: 40, Wear: high, Celsius: high,
				Limit: pve.Float{V: 70, Known: true}})
		s.LocalPools = append(s.LocalPools,
			LocalPool{Node: "pve1", Name: "degraded" + n, ZFSState: "degraded"},
			LocalPool{Node: "pve1", Name: "faulted" + n, ZFSState: "faulted"},
			LocalPool{Node: "pve1", Name: "errors" + n, ZFSState: "online", DeviceErrors: true},
			LocalPool{Node: "pve1", Name: "damaged" + n, ZFSState: "online", DataErrors: true, NoSpace: true},
			LocalPool{Node: "pve1", Name: "md" + n, ArrayState: "degraded"},
			LocalPool{Node: "pve1", Name: "md12" + n, ArrayState: "failed"},
			LocalPool{Node: "pve1", Name: "vg/tight" + n, ThinMetadata: 0.9},
			LocalPool{Node: "pve1", Name: "vg/full" + n, ThinMetadata: 1})
		s.Storages = append(s.Storages,
			Storage{Node: "pve1", Name: "away" + n},
			Storage{Node: "pve1", Name: "tight" + n, Content: "images", Available: true, Size: 100, Used: 95},
			Storage{Node: "pve1", Name: "full" + n, Content: "images", Available: true, Size: 100, Used: 100})
		s.BadPorts = append(s.BadPorts, BadPort{Node: "pve1", Name: "eno" + n, Of: "bond0"}, BadPort{Node: "pve1", Name: "ens" + n, Missing: true})
		s.Links = append(s.Links, Link{Peer: "pve2", Number: n})
		s.Undelivered = append(s.Undelivered, Undelivered{Node: "pve1", To: "phone" + n + " (ntfy): timeout"})
		s.Ceph.Checks = append(s.Ceph.Checks, Check{Code: "WARN" + n}, Check{Code: "ERROR" + n, Error: true})
		s.Ceph.Rebuilds = append(s.Ceph.Rebuilds, Rebuild{Class: "ssd" + n, Fill: 1, Limit: 0.9})
	}

	for _, code := range []string{"MON_DISK_LOW", "MON_DISK_BIG", "MGR_MODULE_DEPENDENCY", "MGR_MODULE_ERROR"} {
		s.Ceph.Checks = append(s.Ceph.Checks, Check{Code: code})
	}
	for _, name := range []string{CephPublicNetwork, CephClusterNetwork} {
		s.Networks = append(s.Networks, Network{Node: "pve1", Name: name, MTU: 1500}, Network{Node: "pve2", Name: name, MTU: 9000})
	}
	return s
}

func TestASilenceAndAStartStayWithTheirObject(t *testing.T) {
	for _, tt := range []struct {
		code   Code
		labels string
		want   string // a part of the text of the only problem that gets the alert
	}{
		{DiskLost, "node=pve1;device=lost2;pool=rpool", "lost2"},
		{DiskDamaged, "node=pve1;serial=S2;device=bad1", "bad2"}, // the disks have swapped their names at a boot
		{DiskFailing, "node=pve1;serial=S2", "bad2"},
		{DiskHot, "node=pve1;serial=S2", "bad2"},
		{DiskSpareLow, "node=pve1;serial=S2", "bad2"},
		{DiskWearOut, "node=pve1;serial=S2", "bad2"},
		{ZFSPoolDegraded, "node=pve1;pool=degraded2", "degraded2"},
		{ZFSPoolUnavailable, "node=pve1;pool=faulted2", "faulted2"},
		{ZFSPoolErrors, "node=pve1;pool=errors2;type=device", "errors2"},
		{ZFSPoolErrors, "node=pve1;pool=damaged2;type=data", "damaged2"},
		{LocalPoolFull, "node=pve1;pool=damaged2", "damaged2"},
		{RAIDArrayDegraded, "node=pve1;pool=md2", "md2"},
		{RAIDArrayFailed, "node=pve1;pool=md122", "md122"},
		{ThinPoolMetadataNearFull, "node=pve1;pool=vg/tight2", "vg/tight2"},
		{ThinPoolMetadataFull, "node=pve1;pool=vg/full2", "vg/full2"},
		{StorageUnavailable, "node=pve1;storage=away2", "away2"},
		{StorageNearFull, "node=pve1;storage=tight2", "tight2"},
		{StorageFull, "node=pve1;storage=full2", "full2"},
		{NetworkPortDown, "node=pve1;device=eno2", "eno2"},
		{NetworkPortMissing, "node=pve1;device=ens2", "ens2"},
		{CorosyncLinkDown, "node=pve2;link=2", "link 2"},
		{CephNetworkMTUWrong, "node=pve1;network=ceph-cluster", "cluster network"},
		{AlertsNotDelivered, "to=phone2;kind=ntfy", "phone2"},
		{CephHealthWarning, "name=WARN2", "WARN2"},
		{CephHealthError, "name=ERROR2", "ERROR2"},
		{"CephMonDiskLow", "name=MON_DISK_BIG", "MON_DISK_BIG"},
		{"CephMgrModuleFailed", "name=MGR_MODULE_ERROR", "MGR_MODULE_ERROR"},
		{CephRebuildImpossible, "device_class=ssd2", "ssd2"},
	} {
		s := withTwoOfEachFault()
		a := firingAlert(tt.code, tt.labels)
		a.Silenced = true
		a.Since = s.At.Add(-240 * time.Hour)
		s.SetPager(&Pager{Alerts: []Alert{a}})

		var got []string
		v := s.Verdict()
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
	s.Ceph.Checks = []Check{{Code: "MUTED", Muted: true}}
	for name, want := range map[string]int{"MUTED": 0, "OTHER": 1} {
		s.SetPager(&Pager{Alerts: []Alert{firingAlert(CephHealthWarning, "name="+name)}})
		if len(s.Problems()) != want {
			t.Errorf("with an alert for %s:%s", name, lines(s))
		}
	}
}
