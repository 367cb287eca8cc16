package hardware

import (
	"testing"
	"time"
)

// expectErrors reads the disk with the serial number A while the kernel's log has these errors.
func (m *machine) expectErrors(want int, device string, logged KernelErrors) {
	m.t.Helper()
	m.reader.CountErrorsFrom(func() KernelErrors { return logged })
	if _, err := m.read(device, healthy("A")); err != nil {
		m.t.Fatal(err)
	}
	if got := m.reader.inventory.disks()[0].IOErrors; got != want {
		m.t.Errorf("%s has %d I/O errors, want %d", device, got, want)
	}
}

// bootWithErrors returns the log of a boot that begins now.
func (m *machine) bootWithErrors(device string, uptimes ...time.Duration) KernelErrors {
	return KernelErrors{Boot: m.now.String(), Booted: m.now, Uptimes: map[string][]time.Duration{device: uptimes}}
}

func TestIOErrorsStayWithTheirDiskForAWeek(t *testing.T) {
	m := newMachine(t, nil)
	first := m.bootWithErrors("sda", time.Minute, 2*time.Minute)
	m.expectErrors(2, "sda", first)
	m.restart()
	m.expectErrors(2, "sda", first)

	m.restart()
	m.expectErrors(2, "sdb", m.bootWithErrors("sda", time.Minute))
	last := m.bootWithErrors("sdb", time.Second)
	m.expectErrors(3, "sdb", last)

	m.now = m.now.AddDate(0, 0, 6)
	m.expectErrors(3, "sdb", last)
	m.now = m.now.AddDate(0, 0, 1)
	m.expectErrors(0, "sdb", last)
}

func TestRemovingTheFileOfADiskEndsItsIOErrors(t *testing.T) {
	m := newMachine(t, map[string]string{"sys/class/nvme/nvme1/nvme0c1n1/size": "9"})
	logged := m.bootWithErrors("nvme0c1n1", time.Minute)
	m.expectErrors(1, "nvme1", logged)
	m.remove("state/M_1_A")
	m.expectErrors(0, "nvme1", logged)
	m.restart()
	m.expectErrors(0, "nvme1", logged)
}

func TestANewDiskDoesNotGetTheIOErrorsOfItsName(t *testing.T) {
	m := newMachine(t, nil)
	m.udev("sda", "I:90000000\n")
	m.expectErrors(1, "sda", m.bootWithErrors("sda", time.Minute, 2*time.Minute))
}

func TestIOErrorsOfLUNsDoNotCount(t *testing.T) {
	const lun = "sys/devices/host7/session1/target7:0:0/sdb"
	withLUN := newMachine(t, map[string]string{lun + "/dev": "", "sys/block/sdb": "-> " + lun})
	withLUN.udev("sdb", backupPool)
	withArray := newMachine(t, map[string]string{
		"sys/block/sdb/holders/dm-0": "", "sys/block/dm-0/dm/uuid": "mpath-36", "sys/block/sdb/device/access_state": "standby",
	})
	for _, m := range []*machine{withArray, withLUN} {
		m.expectErrors(0, "sdb", m.bootWithErrors("sdb", time.Minute))
	}
}

func TestWithoutTheKernelsLogOnlyEarlierIOErrorsAreKnown(t *testing.T) {
	m := newMachine(t, nil)
	m.reader.last.Store(&result{disks: []Disk{{State: DiskOK}, {State: DiskOK, IOErrors: 1}}, at: m.now})
	if disks, err := m.reader.Disks(t.Context()); err != nil || disks[0].IOErrorsKnown || !disks[1].IOErrorsKnown {
		t.Errorf("got %+v, %v", disks, err)
	}
}

func TestIOErrorsOfAnUnusedUSBDeviceCountOnlyIfItHasHealthData(t *testing.T) {
	m := withUSBDisk(t, "")
	logged := m.bootWithErrors("sdb", time.Minute)
	m.expectErrors(1, "sdb", logged)

	m = withUSBDisk(t, "")
	m.reader.CountErrorsFrom(func() KernelErrors { return logged })
	m.expect("sdb  virtual", "sdb", unknownBridge)
	if got := m.reader.inventory.disks()[0].IOErrors; got != 0 {
		t.Errorf("a card reader has %d I/O errors", got)
	}
}

func TestADiskThatWasGoneForAMomentKeepsItsIOErrors(t *testing.T) {
	for _, newName := range []string{"sda", "sdb"} {
		m := newMachine(t, nil)
		m.expectErrors(0, "sda", KernelErrors{})
		m.udev(newName, "I:90000000\n")
		m.expectErrors(0, newName, KernelErrors{}) // the journal is read later
		m.expectErrors(1, newName, m.bootWithErrors("sda", time.Minute))
	}
}
