package hardware

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// A machine has disks whose answers a test sets, and a clock that advances with each reading.
type machine struct {
	t      *testing.T
	root   string
	reader *DiskReader
	now    time.Time
}

// answeringSmartctl prints the file that is named after the device. A file NAME.never is for calls that may wake the disk.
const answeringSmartctl = `#!/bin/sh
echo "$@" >>"$0.calls"
for last; do :; done
answer=${0%/*}/answers/${last##*/}
case $* in *=never*) [ ! -e "$answer.never" ] || answer=$answer.never ;; esac
exec cat "$answer"
`

const (
	standby     = `{"smartctl":{"exit_status":3,"messages":[{"string":"Device is in STANDBY mode, exit(3)"}]}}`
	noPowerMode = `{"smartctl":{"exit_status":3,"messages":[{"string":"Device is in SLEEP mode, exit(3)"}]}}`
	noDevice    = `{"smartctl":{"exit_status":2,"messages":[{"string":"Smartctl open device: /dev/sda failed: No such device"}]}}`
	smartArray  = `{"smartctl":{"exit_status":1,"messages":[{"string":"/dev/sda: requires option '-d cciss,N'"}]}}`
	percVolume  = `{"smartctl":{"exit_status":2,"messages":[{"string":"DELL or MegaRaid controller, please try adding '-d megaraid,N'"}]}}`
)

func healthy(serial string) string {
	return `{"model_name":"M 1","serial_number":"` + serial + `","smart_status":{"passed":true}}`
}

func newMachine(t *testing.T, more map[string]string) *machine {
	all := map[string]string{"smartctl": answeringSmartctl}
	for name, text := range more {
		all[name] = text
	}
	m := &machine{t: t, root: files(t, all), now: time.Unix(1e9, 0)}
	m.restart()
	return m
}

// restart starts a new exporter.
func (m *machine) restart() {
	m.reader = NewDiskReader(filepath.Join(m.root, "smartctl"), "pve1")
	m.reader.root = m.root
	m.reader.now = func() time.Time { return m.now }
	m.reader.RememberIn(filepath.Join(m.root, "state"))
}

func (m *machine) write(name, text string) {
	m.t.Helper()
	name = filepath.Join(m.root, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		m.t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		m.t.Fatal(err)
	}
}

// udev sets what udev knows of a disk.
func (m *machine) udev(device, facts string) {
	m.write("sys/block/"+device+"/dev", device)
	m.write("run/udev/data/b"+device, facts)
}

// read reads the disks, which are pairs of a device and its answer, and returns "DEVICE SERIAL STATE" for each.
func (m *machine) read(answers ...string) (string, error) {
	var list smartctlAnswer
	for pair := range slices.Chunk(answers, 2) {
		device := scannedDevice{Name: "/dev/" + pair[0], Type: "scsi"}
		if strings.HasPrefix(pair[0], "bus/") {
			device.Type = "megaraid,0"
		}
		list.Devices = append(list.Devices, device)
		m.write("answers/"+filepath.Base(pair[0]), pair[1])
	}
	scan, _ := json.Marshal(list)
	m.write("answers/--scan", string(scan))
	m.now = m.now.Add(diskInterval)
	disks, err := m.reader.read(m.t.Context())
	var lines []string
	for _, d := range disks {
		line := fmt.Sprintf("%s %s %s", d.Device, d.Serial, d.State)
		if d.Report != nil && d.State != DiskOK {
			line += " with report"
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return strings.Join(lines, ", "), err
}

func (m *machine) expect(want string, answers ...string) {
	m.t.Helper()
	if got, err := m.read(answers...); got != want || err != nil {
		m.t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestADiskThatStopsAnsweringIsUnreadable(t *testing.T) {
	for name, answer := range map[string]string{
		"it cannot be opened":               noDevice,
		"it does not report its power mode": noPowerMode,
		"each command fails":                `{"smartctl":{"exit_status":4}}`,
		"it has only its name":              `{"smartctl":{"exit_status":4},"model_name":"M 1","serial_number":"A"}`,
		"it has lost its serial number":     `{"smartctl":{"exit_status":4},"model_name":"SATAFIRM S11"}`,
		"smartctl crashes":                  "",
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t, nil)
			m.expect("sda A ok, sdb B ok", "sda", healthy("A"), "sdb", healthy("B"))
			m.expect("sda A unreadable, sdb B ok", "sda", answer, "sdb", healthy("B"))
			m.expect("sda A missing, sdb B ok", "sdb", healthy("B"))
			m.expect("sdb B ok, sdc A ok", "sdb", healthy("B"), "sdc", healthy("A"))
		})
	}
}

func TestAMissingDiskIsReportedAfterARebootUntilItsFileIsRemoved(t *testing.T) {
	m := newMachine(t, nil)
	m.expect("sda A ok, sdb B ok", "sda", healthy("A"), "sdb", healthy("B"))
	readAt := m.now
	m.restart()
	m.expect("sda A missing, sda B ok", "sda", healthy("B"))
	m.restart()
	m.expect("sda A missing, sda B ok", "sda", healthy("B"))
	if e := m.reader.inventory.entries[0]; !e.disk().ReadAt.Equal(readAt) {
		t.Errorf("the last report of %s is of %v, want %v", e.Serial, e.disk().ReadAt, readAt)
	}
	for _, name := range []string{"M_1_A", "M_1_B"} {
		if err := os.Remove(filepath.Join(m.root, "state", name)); err != nil {
			t.Fatal(err)
		}
	}
	m.expect("sda B ok", "sda", healthy("B"))
	m.restart()
	m.expect("sda B missing")
}

func TestANewDiskReplacesOneMissingDiskWithTheSameUse(t *testing.T) {
	const member = "E:ID_FS_TYPE=zfs_member\nE:ID_FS_LABEL=tank\n"
	m := newMachine(t, nil)
	for _, device := range []string{"sda", "sdb", "sdc"} {
		m.udev(device, member)
	}
	m.expect("sda A ok, sdb B ok, sdc C ok", "sda", healthy("A"), "sdb", healthy("B"), "sdc", healthy("C"))
	m.expect("sda A missing, sdb B missing, sdc C ok", "sdc", healthy("C"))
	m.udev("sda", "")
	m.expect("sda A missing, sda N ok, sdb B missing, sdc C ok", "sda", healthy("N"), "sdc", healthy("C"))
	m.udev("sda", member)
	m.expect("sda N ok, sdb B missing, sdc C ok", "sda", healthy("N"), "sdc", healthy("C"))
	m.restart()
	m.expect("sda N ok, sdb B missing, sdc C ok", "sda", healthy("N"), "sdc", healthy("C"))
}

func TestADiskThatDoesNotAnswerIsFoundByTheSerialNumberOfTheKernel(t *testing.T) {
	m := newMachine(t, nil)
	m.udev("sda", "E:ID_SERIAL_SHORT=A\n")
	m.udev("sdb", "E:ID_SERIAL_SHORT=B\n")
	m.expect("sda A ok, sdb B ok", "sda", healthy("A"), "sdb", healthy("B"))
	m.restart()
	m.udev("sda", "E:ID_SERIAL_SHORT=B\n")
	m.expect("sda A missing, sda B asleep", "sda", standby)
}

func TestTheReportOfASleepingDiskIsShownForADay(t *testing.T) {
	m := newMachine(t, nil)
	m.expect("sda  asleep", "sda", standby)
	m.expect("sda A ok", "sda", healthy("A"))
	m.expect("sda A asleep with report", "sda", standby)
	m.now = m.now.Add(maxSleepingAge)
	m.expect("sda A asleep", "sda", standby)
	if calls := readText(m.root, "smartctl.calls"); strings.Contains(calls, "never") || !strings.Contains(calls, "--log=devstat") {
		t.Errorf("the disk was woken, or not asked for its statistics:\n%s", calls)
	}
	m.write("answers/sda.never", healthy("A")) // an adapter that does not pass the request for the power mode on
	m.expect("sda A ok", "sda", noPowerMode)
}

func TestDisksWithoutHealthDataAreNamed(t *testing.T) {
	const lun = `{"smartctl":{"exit_status":4},"scsi_model_name":"LUN","serial_number":"L"}`
	m := newMachine(t, map[string]string{
		"sys/devices/pci0/host2/target2:2:0/sdb/dev": "", "sys/block/sdb": "-> sys/devices/pci0/host2/target2:2:0/sdb",
		"sys/devices/host7/session1/target7:0:0/sdc/dev": "", "sys/block/sdc": "-> sys/devices/host7/session1/target7:0:0/sdc",
		"sys/devices/pci0/usb1/host8/sdd/size": "0", "sys/block/sdd": "-> sys/devices/pci0/usb1/host8/sdd",
		"sys/devices/pci0/usb2/host9/sde/size": "9", "sys/block/sde": "-> sys/devices/pci0/usb2/host9/sde",
	})
	m.expect("sda  no_data, sdb  no_data", "sda", smartArray, "sdb", percVolume)
	m.expect("bus_2_megaraid_0 A ok, sda  no_data, sdb  virtual, sdc L virtual with report, sdd  virtual, sde U ok",
		"sda", smartArray, "sdb", percVolume, "bus/2", healthy("A"), "sdc", lun, "sdd", noDevice, "sde", healthy("U"))
	// The LUN and the USB disk may go, the disk behind the controller may not.
	m.expect("bus_2_megaraid_0 A missing, sda  no_data, sdb  no_data", "sda", smartArray, "sdb", percVolume)
}

func TestADiskWithTwoPathsIsInTheInventoryOnce(t *testing.T) {
	m := newMachine(t, nil)
	m.expect("sda A ok", "sda", healthy("A"), "bus/0", healthy("A"))
	m.expect("bus_0_megaraid_0 A ok", "bus/0", healthy("A"))
}

func TestTroubleWithTheFilesOfTheInventoryIsAnError(t *testing.T) {
	m := newMachine(t, map[string]string{"state/M_1_B": "{"})
	for range 2 {
		if got, err := m.read("sda", healthy("A")); got != "sda A ok" || err == nil || !strings.Contains(err.Error(), "M_1_B (remove this file)") {
			t.Errorf("with a damaged file: %q, %v", got, err)
		}
	}
	m = newMachine(t, map[string]string{"state": "-> nowhere"})
	for _, want := range []string{"sda A ok", "sda A missing"} {
		var answers []string
		if want == "sda A ok" {
			answers = []string{"sda", healthy("A")}
		}
		if got, err := m.read(answers...); got != want || err == nil || !strings.Contains(err.Error(), "save the known disks") {
			t.Errorf("if files cannot be written: %q, %v; want %q", got, err, want)
		}
	}
}

func TestAnOldReadingIsNotShown(t *testing.T) {
	m := newMachine(t, nil)
	m.reader.last.Store(&result{disks: []Disk{{Device: "sda", State: DiskOK, Report: []byte("{}")}}, at: m.now})
	m.now = m.now.Add(time.Hour)
	disks, err := m.reader.Disks(t.Context())
	if len(disks) != 1 || disks[0].State != DiskUnknown || disks[0].Report != nil || err == nil || !strings.Contains(err.Error(), "for 1h") {
		t.Errorf("%v, %v", disks, err)
	}
}

func TestADiskThatWasAddedWhileAnotherOneSleptHasNotReplacedIt(t *testing.T) {
	const member = "E:ID_FS_TYPE=zfs_member\nE:ID_FS_LABEL=tank\n"
	m := newMachine(t, nil)
	m.udev("sda", member)
	m.udev("sdb", member)
	m.expect("sda A ok", "sda", healthy("A"))
	m.expect("sda A asleep with report, sdb B ok", "sda", standby, "sdb", healthy("B"))
	m.restart()
	m.expect("sda A missing, sdb B ok", "sdb", healthy("B"))
	m.expect("sda N ok, sdb B ok", "sda", healthy("N"), "sdb", healthy("B"))
}

func TestAUSBDiskWithTheNameOfALostDiskHasNotReplacedIt(t *testing.T) {
	m := newMachine(t, map[string]string{"sys/devices/pci0/usb2/host9/sda/size": "9", "sys/block/other": ""})
	m.expect("sda A ok", "sda", healthy("A"))
	if err := os.Symlink(filepath.Join(m.root, "sys/devices/pci0/usb2/host9/sda"), filepath.Join(m.root, "sys/block/sda")); err != nil {
		t.Fatal(err)
	}
	m.expect("sda A missing, sda U ok", "sda", healthy("U"))
}

func TestALUNWithAHealthStatusMayGo(t *testing.T) {
	m := newMachine(t, map[string]string{
		"sys/devices/host7/session1/target7:0:0/sdc/dev": "", "sys/block/sdc": "-> sys/devices/host7/session1/target7:0:0/sdc",
		"sys/class/nvme/nvme1/transport": "tcp\n", "sys/class/nvme/nvme0/transport": "pcie\n",
	})
	m.expect("nvme0 A ok, nvme1 N virtual with report, sdc L virtual with report",
		"nvme0", healthy("A"), "nvme1", healthy("N"), "sdc", healthy("L"))
	m.expect("nvme0 A ok", "nvme0", healthy("A"))
}

func TestADirectoryThatCannotBeReadIsAnErrorAndChangesNoUse(t *testing.T) {
	for _, dir := range []string{"var/lib/ceph/osd", "var/lib/ceph/osd/ceph-4", "sys/block/sda/holders"} {
		m := newMachine(t, map[string]string{
			"sys/block/sda/holders/dm-0": "", "sys/block/dm-0/dev": "253:0\n", "run/udev/data/b253:0": "E:DM_VG_NAME=ceph-1\n",
			"var/lib/ceph/osd/ceph-4/block": "-> dev/dm-0", "dev/dm-0": "", "var/lib/ceph/osd/ceph-4.tar": "",
		})
		m.expect("sda A ok", "sda", healthy("A"))
		if err := os.RemoveAll(filepath.Join(m.root, dir)); err != nil {
			t.Fatal(err)
		}
		m.write(dir, "root can read every directory, but no file as a directory")
		m.restart()
		got, err := m.read("sda", healthy("A"))
		if use := m.reader.inventory.entries[0].Use; got != "sda A ok" || use != "osd.4" || err == nil || !strings.Contains(err.Error(), dir) {
			t.Errorf("%s: %q with the use %q, %v", dir, got, use, err)
		}
	}
	if got, err := newMachine(t, map[string]string{"sys/block": ""}).read(); err == nil {
		t.Errorf("neither smartctl nor the kernel lists disks: %q without an error", got)
	}
}

func TestAKnownDiskStaysInTheListWithoutAccess(t *testing.T) {
	var inv inventory
	read := probe{Disk: Disk{Path: "/dev/sda", Serial: "A", State: DiskOK, Report: []byte("{}")}}
	if _, err := inv.update([]probe{read}, KernelErrors{}, time.Unix(100, 0)); err != nil {
		t.Fatal(err)
	}
	denied := probe{Disk: Disk{Path: "/dev/sda", State: DiskUnreadable}, denied: "Permission denied"}
	disks, err := inv.update([]probe{denied}, KernelErrors{}, time.Unix(400, 0))
	if err != nil || len(disks) != 1 || disks[0].State != DiskDenied || disks[0].Serial != "A" {
		t.Errorf("got %+v, %v", disks, err)
	}
}

func TestTheLastDiskOfANodeCanBeMissing(t *testing.T) {
	m := newMachine(t, nil)
	m.expect("sda A ok", "sda", healthy("A"))
	m.expect("sda A missing")
}

func TestOnlyAChangeOfDisksOrOSDsIsAReasonToReadEarly(t *testing.T) {
	for dir, want := range map[string]bool{
		"sys/block/sda": true, "sys/block/nvme0n1": true, "sys/block/rbd0": false,
		`sys/fs/cgroup/system.slice/system-ceph\x2dosd.slice/ceph-osd@5.service`: true,
	} {
		m := newMachine(t, nil)
		m.write(dir+"/file", "")
		before := m.reader.watchedNames()
		if err := os.RemoveAll(filepath.Join(m.root, dir)); err != nil {
			t.Fatal(err)
		}
		if got := !slices.Equal(before, m.reader.watchedNames()); got != want {
			t.Errorf("without %s: %t, want %t", dir, got, want)
		}
	}
}

func TestADiskThatWasAddedInTheFutureReplacesNoOther(t *testing.T) {
	const member = "E:ID_FS_TYPE=zfs_member\nE:ID_FS_LABEL=tank\n"
	m := newMachine(t, nil)
	m.udev("sda", member)
	m.udev("sdb", member)
	m.expect("sda A ok", "sda", healthy("A"))
	m.now = m.now.AddDate(1, 0, 0)
	m.expect("sda A ok, sdb B ok", "sda", healthy("A"), "sdb", healthy("B"))

	m.now = m.now.AddDate(-1, 0, 0)
	m.restart()
	m.expect("sda A ok, sdb B ok", "sda", healthy("A"), "sdb", healthy("B"))
	m.expect("sda A missing, sdb B ok", "sdb", healthy("B"))
}

func TestAFileWithoutADiskIsAnError(t *testing.T) {
	m := newMachine(t, map[string]string{"state/M_1_A": "{}"})
	if _, err := m.read("sdb", healthy("B")); err == nil || !strings.Contains(err.Error(), "M_1_A") {
		t.Errorf("error %v", err)
	}
}

func TestAnOlderDiskDoesNotReplaceOneThatWasAddedInTheFuture(t *testing.T) {
	const member = "E:ID_FS_TYPE=zfs_member\nE:ID_FS_LABEL=tank\n"
	m := newMachine(t, nil)
	m.udev("sda", member)
	m.udev("sdb", member)
	m.expect("sda A ok", "sda", healthy("A"))
	m.now = m.now.Add(24 * time.Hour)
	m.expect("sda A ok, sdb  unreadable", "sda", healthy("A"), "sdb", noDevice)

	m.now = m.now.Add(-2 * time.Hour)
	m.expect("sda A ok, sdb  missing", "sda", healthy("A"))
}

func TestOnlyItsOwnerCanReadTheFileOfADisk(t *testing.T) {
	m := newMachine(t, nil)
	m.expect("sda A ok", "sda", healthy("A"))

	info, err := os.Stat(filepath.Join(m.root, "state", "M_1_A"))
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode() != 0o600 {
		t.Errorf("mode %v", info.Mode())
	}
}
