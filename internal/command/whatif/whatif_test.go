package whatif

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func run(t *testing.T, l *operatelab.Lab, names ...string) *Report {
	t.Helper()
	c := *l.Cluster
	c.Nodes = nodes.ReadOnly(c.Nodes)
	r, err := Run(t.Context(), &c, names)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func wantText(t *testing.T, r *Report, want string) {
	t.Helper()
	if got := r.Text(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestWhatIf(t *testing.T) {
	for _, v := range []pvesim.Version{pvesim.V84, pvesim.V92} {
		l := operatelab.New(t, v)
		if r := run(t, l); !r.OK() || len(r.Forecasts) != 3 || r.NotRead != nil {
			t.Errorf("%s: a cluster without obstacles:\n%s", v, r.Text())
		}
		l.Fake.FillCeph(0.5)
		l.Fake.AddNodeAffinity("pin", map[string]int{"pve2": 0}, true, "vm:101")
		r := run(t, l, "pve2")
		wantText(t, r, `If pve2 fails: the cluster does NOT survive
  vm:101 (web)    stays off: the HA rule or group pin allows it only on pve2
  vm:200 (build)  stays off: it is not under HA
  Ceph            all data stays available
  Ceph            class ssd: no other place for the copies of vm-storage; they are missing until the repair
`)
		if r.OK() {
			t.Error("the loss counts as tolerated")
		}
		wantText(t, run(t, l, "osd.1"), `If osd.1 fails: the cluster survives
  Ceph  all data stays available
  Ceph  class ssd: NO room to rebuild: an OSD would be 100 % full, and Ceph stops at 90 %
`)
		if text := run(t, l, "pve3", "osd.0").Text(); !strings.Contains(text, "Ceph cannot lose pve3, osd.0") || !strings.Contains(text, "NOT available") {
			t.Errorf("a node and an OSD of another:\n%s", text)
		}
	}
}

func TestWhatGuestsNeedIsReadWithAndWithoutSSH(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	zfs := pve.Params{"storage": "zfs", "type": "zfspool", "pool": "rpool"}
	if err := l.Cluster.Nodes.API("pve1").Do(t.Context(), "POST", "/storage", zfs, nil); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(20 * time.Second)
	l.Fake.SetConfig(110, "mp0", "zfs:subvol-110-disk-1,mp=/srv")
	l.Fake.AddReplication(110, 3, l.Fake.Now().Add(-time.Hour).Unix())
	l.Fake.SetConfig(100, "net0", "virtio,bridge=vmbr0")
	l.Fake.SetConfig(100, "ide2", "local:iso/a.iso,media=cdrom")
	l.Fake.SetFile(1, "/var/lib/vz/template/iso/a.iso", "")
	for range 2 {
		guests := run(t, l, "pve1").Forecasts[0].Guests
		for i, want := range []string{"starts on pve3: it loses the data of the last 1h 0m, the age of its replica", "stays off: local:iso/a.iso (ide2) does not exist on pve3"} {
			if got := guests[i].Result(); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		l.Fake.Inject(pvesim.Rule{Command: "tar", Status: 2, Reason: "tar: Error"})
	}
	l.Fake.Inject(pvesim.Rule{Path: "/cluster/ha/rules", Status: 403, Reason: "Permission check failed"})
	if r := run(t, l, "pve1"); r.OK() || r.Forecasts[0].Tolerated || !strings.Contains(r.Forecasts[0].Unknown, "Permission check failed") {
		t.Errorf("the rules cannot be read:\n%s", r.Text())
	}
}

func TestWrongNames(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	l.LoseNode(3)
	for name, want := range map[string]string{
		"pve9":   "the cluster has no node pve9",
		"pve3":   "pve3 is offline already",
		"osd.99": "osd.99 does not exist",
		"osd.x":  "write an OSD as osd.N",
		"5":      "osd.5 is down already",
		"osd.5":  "osd.5 is down already",
	} {
		if _, err := Run(t.Context(), l.Cluster, []string{name}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

func TestDevicesAreReadOnEachNode(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	l.Fake.SetFile(1, "/etc/pve/mapping/usb.cfg", "zigbee\n\tmap node=pve3,id=10c4:ea60\n")
	l.Fake.SetFile(1, "/etc/pve/mapping/pci.cfg", "gpu\n\tmap node=pve3,id=8086:3e92,path=0000:00:02.0,iommugroup=0\n")
	l.Fake.SetConfig(110, "dev0", "/dev/dri/renderD128")
	l.Fake.SetConfig(100, "usb0", "mapping=zigbee")
	l.Fake.SetConfig(100, "hostpci0", "mapping=gpu")
	l.Fake.SetConfig(100, "machine", "pc-q35-9.0")
	want := func(results ...string) {
		t.Helper()
		guests := run(t, l, "pve1").Forecasts[0].Guests
		for i, want := range results {
			if got := guests[i].Result(); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
	want("stays off: /dev/dri/renderD128 (dev0) does not exist on pve3",
		"stays off: the mapping pci/gpu (hostpci0) does not match what pve3 has; the device of the mapping usb/zigbee (usb0) is not found on pve3")
	l.Fake.SetFile(3, "/dev/dri/renderD128", "")
	l.Fake.SetFile(3, "/sys/bus/usb/devices/1-2/idVendor", "10c4\n")
	l.Fake.SetFile(3, "/sys/bus/usb/devices/1-2/idProduct", "ea60\n")
	l.Fake.SetFile(3, "/sys/bus/pci/devices/0000:00:02.0/vendor", "0x8086\n")
	l.Fake.SetFile(3, "/sys/bus/pci/devices/0000:00:02.0/device", "0x3e92\n")
	want("starts on pve3", "starts on pve3")
}

func TestTheLossOfTheMasterIsNotSurvivedWithoutAStandbyManager(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	l.Fake.FailService(2, "pve-ha-crm")
	if r := run(t, l, "pve1"); !r.OK() {
		t.Errorf("with one standby manager:\n%s", r.Text())
	}

	l.Fake.FailService(3, "pve-ha-crm")
	if r := run(t, l, "pve1"); r.OK() || !strings.Contains(r.Text(), "pve-ha-crm does not run on pve2, pve3") {
		t.Errorf("without one:\n%s", r.Text())
	}
}
