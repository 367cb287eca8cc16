package hardware

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// files writes files and links below a new folder. A link has the content "-> TARGET", relative to the folder.
func files(t *testing.T, all map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range all {
		name = filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		err := error(nil)
		if target, link := strings.CutPrefix(text, "-> "); link {
			err = os.Symlink(filepath.Join(root, target), name)
		} else {
			err = os.WriteFile(name, []byte(text), 0o700)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestSensorsAreNamedAsInNodeExporter(t *testing.T) {
	root := files(t, map[string]string{
		"hwmon0/name": "coretemp\n", "hwmon0/device": "-> devices/platform/coretemp.0", "devices/platform/coretemp.0/x": "",
		"hwmon0/temp1_input": "45000\n", "hwmon0/temp1_crit": "100000\n", "hwmon0/temp1_label": "Package id 0\n", "hwmon0/temp1_crit_alarm": "0\n",
		"hwmon1/name": "nvme\n", "hwmon1/temp1_input": "35000\n",
		"hwmon2/name": "acpitz\n", "hwmon2/temp1_input": "27800\n", "hwmon2/fan1_label": "no value\n",
	})
	got, err := ReadSensors(root)
	want := []Sensor{
		{"platform_coretemp_0", "coretemp", "temp1", "Package id 0", map[string]float64{"temp_input": 45000, "temp_crit": 100000}},
		{"acpitz", "acpitz", "temp1", "", map[string]float64{"temp_input": 27800}},
	}
	if d := cmp.Diff(want, got); d != "" || err != nil {
		t.Errorf("%v %s", err, d)
	}
	if got, err := ReadSensors(root + "/none"); got != nil || err != nil {
		t.Errorf("without sensors: %v, %v", got, err)
	}
}

func TestDisksAreNamedByTheirUse(t *testing.T) {
	r := NewDiskReader("", "")
	r.root = files(t, map[string]string{
		// An OSD whose volume is encrypted.
		"sys/block/sda/dev": "8:0\n", "sys/block/sda/holders/dm-0": "", "sys/block/dm-0/dev": "253:0\n", "sys/block/dm-0/holders/dm-1": "", "sys/block/dm-1/dev": "253:1\n",
		"run/udev/data/b253:0": "E:DM_VG_NAME=ceph-1\n", "var/lib/ceph/osd/ceph-4/block": "-> dev/dm-1", "dev/dm-1": "",
		// A boot disk with ZFS.
		"sys/block/sdb/dev": "8:16\n", "sys/block/sdb/sdb2/dev": "8:18\n", "sys/block/sdb/sdb3/dev": "8:19\n",
		"run/udev/data/b8:18": "S:disk/by-id/x\nE:ID_PART_ENTRY_TYPE=" + efiPartition + "\n", "run/udev/data/b8:19": "E:ID_FS_LABEL=rpool\nE:ID_FS_TYPE=zfs_member\n",
		// LVM, and a guest that has ZFS on its volume.
		"sys/block/sdc/dev": "8:32\n", "sys/block/sdc/sdc1/dev": "8:33\n", "sys/block/sdc/sdc1/holders/dm-2": "", "sys/block/dm-2/dev": "253:2\n",
		"run/udev/data/b253:2": "E:DM_VG_NAME=pve\nE:ID_FS_TYPE=zfs_member\nE:ID_FS_LABEL=tank\n",
		// An NVMe disk with two paths, whose controller and namespace have different numbers.
		"sys/class/nvme/nvme1/nvme0c1n1/x": "", "sys/block/nvme0n1/dev": "259:0\n", "run/udev/data/b259:0": "E:ID_FS_TYPE=zfs_member\nE:ID_FS_LABEL=fast\n",
	})
	osds, err := r.findOSDs()
	if err != nil {
		t.Fatal(err)
	}
	for disk, want := range map[string]string{
		"sda": "osd.4", "sdb": "ZFS pool rpool, boot loader", "sdc": "LVM group pve", "nvme1": "ZFS pool fast", "bus_0_megaraid_1": "",
	} {
		if got, err := r.findUse(disk, osds, nil); got != want || err != nil {
			t.Errorf("%s is used for %q, %v; want %q", disk, got, err, want)
		}
	}
}

// fakeSmartctl logs its calls. The disk sda hangs: the process that has its output cannot be ended. sdb works, and falls
// asleep after the first call. sdc needs more rights.
const fakeSmartctl = `#!/bin/sh
echo "$@" >>"$0.calls"
case $* in
*--scan*) echo '{"devices":[{"name":"/dev/sda","type":"scsi"},{"name":"/dev/sdb","type":"scsi"},{"name":"/dev/bus/0","type":"megaraid,1"}]}' ;;
*/dev/sda) sleep 600 & echo $! >>"$0.hung"; wait ;;
*/dev/sdb) if [ -e "$0.asleep" ]; then echo '{"smartctl":{"exit_status":3}}'; exit 3; fi; touch "$0.asleep"; echo '{"smartctl":{"exit_status":64},"model_name":"M","smart_status":{"passed":true}}'; exit 64 ;;
*/dev/bus/0) echo '  Pending defect count:0{"smartctl":{"exit_status":0},"model_name":"R"}' ;;
esac
`

func TestADiskThatHangsCostsOnlyItself(t *testing.T) {
	root := files(t, map[string]string{"smartctl": fakeSmartctl, "sys/block/sdb/device/vendor": "ATA     \n", "sys/block/sdb/queue/rotational": "1\n"})
	r := NewDiskReader(filepath.Join(root, "smartctl"), "pve1")
	r.root, r.limit = root, 2*time.Second
	at := time.Now()
	r.now = func() time.Time { return at }
	t.Cleanup(func() {
		for _, pid := range strings.Fields(readText(root, "smartctl.hung")) {
			if n, err := strconv.Atoi(pid); err == nil {
				_ = syscall.Kill(n, syscall.SIGKILL)
			}
		}
	})
	for reading, state := range []DiskState{DiskOK, DiskAsleep, DiskAsleep} {
		disks, err := r.read(t.Context())
		want := []Disk{
			{
				Node: "pve1", Device: "sdb", Path: "/dev/sdb", Model: "M", State: state, ReadAt: at, Asleep: state == DiskAsleep,
				Report: []byte(`{"smartctl":{"exit_status":64},"model_name":"M","smart_status":{"passed":true}}` + "\n"),
			},
			{
				Node: "pve1", Device: "bus_0_megaraid_1", Path: "/dev/bus/0 -d megaraid,1", Model: "R", State: DiskNoData, ReadAt: at,
				Report: []byte(`{"smartctl":{"exit_status":0},"model_name":"R"}` + "\n"),
			},
			{Node: "pve1", Device: "sda", Path: "/dev/sda", Model: "unknown", State: DiskUnreadable},
		}
		if d := cmp.Diff(want, disks); d != "" || err != nil {
			t.Errorf("reading %d: %v %s", reading, err, d)
		}
	}
	calls := readText(root, "smartctl.calls")
	if n := strings.Count(calls, "/dev/sda"); n != 1 {
		t.Errorf("smartctl was started %d times for the disk that hangs", n)
	}
	if n := strings.Count(calls, "--nocheck=standby,3 --device=sat /dev/sdb"); n != 3 {
		t.Errorf("%d of 3 calls for sdb let it sleep:\n%s", n, calls)
	}
}

func TestAServiceWithoutAccessToDisksReportsIt(t *testing.T) {
	for name, c := range map[string]struct{ output, want string }{
		"hidden": {`{"devices":[]}`, "install the unit"},
		"denied": {`{"devices":[{"name":"/dev/sda","type":"scsi"}],"smartctl":{"exit_status":2,"messages":[{"string":"/dev/sda failed: Permission denied"}]}}`, "Permission denied"},
		"broken": {"Segmentation fault", "list the disks"},
	} {
		root := files(t, map[string]string{"smartctl": "#!/bin/sh\necho '" + c.output + "'\n", "sys/block/sda/dev": "8:0\n"})
		r := NewDiskReader(filepath.Join(root, "smartctl"), "pve1")
		r.root = root
		if disks, err := r.read(t.Context()); disks != nil || err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, %v; want %q", name, disks, err, c.want)
		}
	}
}
