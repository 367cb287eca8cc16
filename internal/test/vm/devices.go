package vm

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	disksDir     = "vm-disks"
	driveOptions = "if=none,format=raw,cache=unsafe,discard=unmap,rerror=report,werror=report"
)

// A Bus is how a disk is connected.
type Bus string

// The buses to which a disk can be added while the machine runs.
const (
	SCSI Bus = "scsi-hd,bus=scsi.0"
	NVMe Bus = "nvme"
	USB  Bus = "usb-storage,bus=usb.0"
)

// A Disk is a sparse file of the host.
type Disk struct {
	Serial     string  // also its ID in QEMU
	Bus        Bus     // default: SCSI
	Bytes      int64   // default: 1 GiB
	BadSectors []int64 // sectors of 512 bytes that cannot be read
	Options    string  // further properties of QEMU's device, such as "removable=on"
}

// Plug adds a disk, and returns its device, such as /dev/sde. A disk that was pulled still has its content.
func (m *Machine) Plug(t testing.TB, d Disk) string {
	t.Helper()
	file := m.diskFile(t, d)
	if len(d.BadSectors) > 0 {
		var rules []byte
		for _, sector := range d.BadSectors {
			rules = fmt.Appendf(rules, "[inject-error]\nevent = \"read_aio\"\niotype = \"read\"\nsector = \"%d\"\n", sector)
		}
		check(t, os.WriteFile(file+".errors", rules, 0o600))
		file = "blkdebug:" + file + ".errors:" + file
	}
	if out := m.monitor(t, fmt.Sprintf("drive_add 0 %s,id=drive-%s,file=%s", driveOptions, d.Serial, file)); out != "OK" {
		t.Fatalf("add the drive of %s: %s", d.Serial, out)
	}

	device := fmt.Sprintf("%s,id=%[2]s,serial=%[2]s,drive=drive-%[2]s,%s", cmp.Or(d.Bus, SCSI), d.Serial, d.Options)
	if out := m.monitor(t, "device_add "+strings.TrimSuffix(device, ",")); out != "" {
		t.Fatalf("add the disk %s: %s", d.Serial, out)
	}
	return m.Device(t, d.Serial)
}

// Pull removes a disk that Plug has added, and waits until the kernel has lost it.
func (m *Machine) Pull(t testing.TB, serial string) {
	t.Helper()
	name := filepath.Base(m.Device(t, serial))
	m.QMP(t, "device_del", fmt.Sprintf(`{"id":%q}`, serial))
	m.Run(t, "while [ -e /sys/block/"+name+" ]; do sleep 1; done")
	Eventually(t, func() error {
		if strings.Contains(string(m.QMP(t, "qom-list", `{"path":"/machine/peripheral"}`)), `"`+serial+`"`) {
			return fmt.Errorf("QEMU still has the disk %s", serial)
		}
		return nil
	})
	m.monitor(t, "drive_del drive-"+serial) // QEMU has removed it already, unless the disk was an NVMe
}

// Device waits for the disk with a serial number, and returns its device.
func (m *Machine) Device(t testing.TB, serial string) (device string) {
	t.Helper()
	Eventually(t, func() error {
		// The link of a USB disk ends with its LUN.
		device = strings.TrimSpace(m.Run(t, "for link in /dev/disk/by-id/*_"+serial+`{,-0:0}; do [ ! -b "$link" ] || exec realpath "$link"; done`))
		if device == "" {
			return fmt.Errorf("the machine has no disk with the serial number %s", serial)
		}
		return nil
	})
	return device
}

func (m *Machine) diskFile(t testing.TB, d Disk) string {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(m.dir, disksDir, d.Serial), os.O_CREATE|os.O_WRONLY, 0o600)
	check(t, err)
	defer file.Close()

	check(t, file.Truncate(cmp.Or(d.Bytes, 1<<30)))
	return file.Name()
}

// Cables returns arguments for Start that add pairs of ports. Cable N, from 1, connects the port with the MAC address 52:54:00:00:00:0N to
// that with 52:54:00:00:01:0N, which the test can make the port of a switch.
func Cables(count int) []string {
	var args []string
	for n := 1; n <= count; n++ {
		for side, id := range cableEnds(n) {
			args = append(args, "-netdev", fmt.Sprintf("hubport,id=to-%s,hubid=%d", id, n),
				"-device", fmt.Sprintf("e1000,id=%[1]s,netdev=to-%[1]s,mac=52:54:00:00:%02x:%02x,romfile=", id, side, n))
		}
	}
	return args
}

// SetCable plugs a cable in, or pulls it.
func (m *Machine) SetCable(t testing.TB, n int, up bool) {
	t.Helper()
	for _, id := range cableEnds(n) {
		m.QMP(t, "set_link", fmt.Sprintf(`{"name":%q,"up":%t}`, id, up))
	}
}

func cableEnds(n int) []string { return []string{fmt.Sprint("nic", n), fmt.Sprint("sw", n)} }
