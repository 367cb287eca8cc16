package alertconfig

import (
	"math"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestStoredChangesOfAlertsOpenWhole(t *testing.T) {
	config, err := Parse(stored.Read(t, "8a97bdc/quorate-alerts.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := config.Apply(metricname.DefaultNames(), nil)
	if err != nil {
		t.Fatal(err)
	}

	backups := string(files["backups.yaml"])
	if strings.Contains(backups, "alert: GuestNotBackedUp") {
		t.Error("GuestNotBackedUp is on")
	}
	for _, want := range []string{"quorate:storage_used:ratio > 0.95", "for: 12h"} {
		if !strings.Contains(backups, want) {
			t.Errorf("StorageNearFull lacks %q", want)
		}
	}
	if !strings.Contains(string(files[OwnFile]), "{{ $labels.id }} has little free memory") {
		t.Errorf("the user's rules are\n%s", files[OwnFile])
	}
}

func TestStoredLimitsAndExceptionsKeepTheirMeaning(t *testing.T) {
	s := readSettings(t, string(stored.Read(t, "b245259e/alerts.yaml")))
	s.Cluster = "lab"
	for _, c := range []struct {
		alert  string
		object normal.Object
		want   float64
	}{
		{"StorageNearFull", normal.Object{Storage: "nas"}, 0.95},
		{"StorageNearFull", normal.Object{Storage: "local-lvm"}, 0.8},
		{"ContainerDiskNearFull", normal.Object{VMID: 205, Tags: "cache"}, 0.97},
		{"ContainerDiskNearFull", normal.Object{VMID: 206, Tags: "cache;web"}, 0.6},
		{"ContainerDiskNearFull", normal.Object{VMID: 207, ResourcePool: "test"}, 0.6},
		{"NodeCertificateExpires", normal.Object{Node: "pve1"}, 2 * 86400},
	} {
		if got := s.Limit(c.alert, c.object); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%s has the limit %v for %+v, want %v", c.alert, got, c.object, c.want)
		}
	}

	for _, c := range []struct {
		alert  string
		object normal.Object
		want   bool
	}{
		{"CephPoolNearFull", normal.Object{Pool: "scratch"}, true},
		{"CephPoolNearFull", normal.Object{Pool: "vms"}, false},
		{"DiskFailing", normal.Object{Node: "pve1"}, true},
		{"DiskWearOut", normal.Object{Node: "pve1", Serial: "S00101"}, true},
		{"DiskWearOut", normal.Object{Node: "pve4", Serial: "S00401"}, true},
		{"DiskWearOut", normal.Object{Node: "pve1", Serial: "S00102"}, false},
	} {
		if got := s.Excuses(c.alert, c.object); got != c.want {
			t.Errorf("%s is excused for %+v: %t", c.alert, c.object, got)
		}
	}
	if !s.IsSpare("pve5") {
		t.Error("pve5 is no spare")
	}
}

func TestStoredObjectsOfOneNodeOrVMKeepTheirMeaning(t *testing.T) {
	s := readSettings(t, string(stored.Read(t, "1355c151/alerts.yaml")))
	s.Cluster = "lab"
	for object, want := range map[normal.Object]float64{
		{VMID: 100, MountPoint: "/data"}: 0.94,
		{VMID: 101, MountPoint: `D:\`}:   0.94,
		{VMID: 101, MountPoint: "/data"}: 0.9,
	} {
		if got := s.Limit("VMDiskNearFull", object); math.Abs(got-want) > 1e-9 {
			t.Errorf("%+v has the limit %v, want %v", object, got, want)
		}
	}
	if !s.Excuses("VMDiskFull", normal.Object{VMID: 102, MountPoint: "/boot"}) {
		t.Error("/boot is not excused in each VM")
	}

	for alert, object := range map[string]normal.Object{
		"ZFSPoolDegraded":    {Node: "pve2", Pool: "scratch"},
		"StorageUnavailable": {Node: "pve1", Storage: "usb"},
		"DiskWearOut":        {Node: "pve1", Serial: "S00101"},
		"NodeServiceDown":    {Node: "pve3", Service: "chrony"},
	} {
		elsewhere := object
		elsewhere.Node = "pve4"
		if !s.Excuses(alert, object) || s.Excuses(alert, elsewhere) {
			t.Errorf("%s is not excused for just %+v", alert, object)
		}
	}
}

func TestTheRulesTakeTheStoredLimitsAndLabels(t *testing.T) {
	config, err := Parse(stored.Read(t, "b245259e/alerts.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := config.Apply(metricname.DefaultNames(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"0.95", "local-lvm", "team: storage"} {
		if !strings.Contains(string(files["backups.yaml"]), want) {
			t.Errorf("StorageNearFull lacks %q", want)
		}
	}
}
