package vm_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/test/vm"
)

const diskRecordings = "../../source/hardware/testdata/"

// The steps build on each other, and the last one destroys the root file system.
func TestVMDisks(t *testing.T) {
	m := host.Start(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T, *vm.Machine)
	}{
		{"setup", addDisksInUse},
		{"uses", disksHaveTheirUses},
		{"removable drives", removableDrivesRaiseNothing},
		{"faults", failedDisksAreNamed},
		{"hang", aDiskThatHangsIsUnreadable},
		{"kinds of root", eachKindOfRootCanFail},
		{"dead boot disk", aDeadBootDiskIsNamed},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, m) }) {
			return
		}
	}
}

func diskInState(serial, state, use string) string {
	return fmt.Sprintf(`quorate_disk_state{serial=%q,state=%q,use=%q} 1`, serial, state, use)
}

// recordSMART records the answer of smartctl to the arguments of the exporter.
func recordSMART(t *testing.T, m *vm.Machine, name, device string) {
	m.Record(t, diskRecordings+"smartctl/"+name+".json",
		"smartctl --json=c --info --health --attributes --tolerance=verypermissive --format=brief --log=error "+device+" || true")
}

func addDisksInUse(t *testing.T, m *vm.Machine) {
	osd := m.Plug(t, vm.Disk{Serial: "OSD", Bus: vm.NVMe})
	m.Plug(t, vm.Disk{Serial: "WORN", Bus: vm.NVMe})
	m.Plug(t, vm.Disk{Serial: "BAD", Bus: vm.NVMe, BadSectors: []int64{1 << 20}})
	plain := m.Plug(t, vm.Disk{Serial: "PLAIN", Bytes: 32 << 20, Options: "vendor=TEST"})
	stick := m.Plug(t, vm.Disk{Serial: "STICK", Bytes: 32 << 20, Bus: vm.USB})
	m.Run(t, fmt.Sprintf(`vgcreate ceph-a %s; lvcreate -L 8M -n block ceph-a
		mkdir -p /var/lib/ceph/osd/ceph-4; ln -s /dev/ceph-a/block /var/lib/ceph/osd/ceph-4/block
		mdadm --create /dev/md0 --run --level 1 --raid-devices 2 --assume-clean --bitmap=none --size 32M /dev/disk/by-id/ata-*_SATA[12]
		mkfs.ext4 -q %[2]s; mount -m %[2]s /mnt/plain
		mkfs.ext4 -q %[3]s; mount -m %[3]s /mnt/stick`, osd, plain, stick))
}

func disksHaveTheirUses(t *testing.T, m *vm.Machine) {
	m.WaitMetrics(t, "disk",
		diskInState("ROOT", "ok", "file system /"),
		diskInState("SATA1", "ok", "md array md0"),
		diskInState("SATA3", "ok", ""),
		diskInState("OSD", "ok", "osd.4"),
		diskInState("PLAIN", "no_data", "file system /mnt/plain"),
		diskInState("STICK", "virtual", "file system /mnt/stick"),
		`quorate_disk_io_errors{serial="BAD"} 0`)
	m.WaitPage(t, "no health data file system /mnt/plain")

	recordSMART(t, m, "sata", m.Device(t, "ROOT"))
	recordSMART(t, m, "nvme", m.Device(t, "OSD"))
	recordSMART(t, m, "scsi-without-health", m.Device(t, "PLAIN"))
	recordSMART(t, m, "usb-stick", m.Device(t, "STICK"))
}

func removableDrivesRaiseNothing(t *testing.T, m *vm.Machine) {
	reader := m.Plug(t, vm.Disk{Serial: "READER", Bus: vm.USB, Options: "removable=on"})
	m.QMP(t, "eject", `{"device":"drive-READER","force":true}`)
	m.Run(t, "for drive in /dev/sr0 "+reader+"; do if head -c 1 $drive; then exit 1; fi; done; umount /mnt/stick")
	m.Pull(t, "STICK")

	m.WaitMetrics(t, "disk", diskInState("READER", "virtual", ""))
	vm.Eventually(t, func() error {
		if states := m.Metrics(t, "disk").By("quorate_disk_state", "serial"); states["STICK"] != 0 {
			return fmt.Errorf("the USB disk is still listed: %v", states)
		}
		return nil
	})
	m.WaitHealthy(t)
}

func failedDisksAreNamed(t *testing.T, m *vm.Machine) {
	offline := m.Device(t, "SATA3")
	m.QMP(t, "qom-set", `{"path":"/machine/peripheral/WORN","property":"smart_critical_warning","value":4}`)
	m.Run(t, "echo offline >/sys/block/"+filepath.Base(offline)+"/device/state")
	m.Run(t, "! dd if="+m.Device(t, "BAD")+" of=/dev/null skip=1048576 count=1 iflag=direct")
	m.Run(t, "mount "+m.Plug(t, vm.Disk{Serial: "STICK", Bytes: 32 << 20, Bus: vm.USB})+" /mnt/stick")
	m.WaitMetrics(t, "disk", diskInState("STICK", "virtual", "file system /mnt/stick"))
	for _, serial := range []string{"OSD", "PLAIN", "STICK"} {
		m.Pull(t, serial)
	}

	m.WaitMetrics(t, "disk",
		diskInState("OSD", "missing", "osd.4"),
		diskInState("PLAIN", "missing", "file system /mnt/plain"),
		diskInState("STICK", "missing", "file system /mnt/stick"),
		diskInState("SATA3", "unreadable", ""),
		`quorate_disk_failing{serial="WORN"} 1`,
		`quorate_disk_failing{serial="BAD"} 0`,
		`quorate_disk_io_errors{serial="BAD"} 1`,
		`quorate_disk_io_errors{serial="ROOT"} 0`)
	m.WaitPage(t, "serial OSD, used for osd.4) is missing", "is failing according to SMART")
	m.WaitProblem(t, cluster.DiskErrors, "serial BAD) has had 1 I/O error")
	m.Run(t, "journalctl -u quorate -g 'disk is unreadable.*"+offline+".*No such device'")
	recordSMART(t, m, "offline", offline)
}

func aDiskThatHangsIsUnreadable(t *testing.T, m *vm.Machine) {
	const settings = "cd /sys/bus/pseudo/drivers/scsi_debug; "
	m.Run(t, "modprobe scsi_debug; udevadm settle")
	m.WaitMetrics(t, "disk", `quorate_disk_state{model="Linux scsi_debug",state="ok"}`)

	m.Run(t, settings+"echo 4 >opts; echo -1 >every_nth; umount /mnt/stick") // the unmount starts a reading
	m.WaitMetrics(t, "disk",
		`quorate_disk_state{model="Linux scsi_debug",state="unreadable"}`,
		diskInState("ROOT", "ok", "file system /"))
	m.Run(t, settings+"echo 0 >opts; echo 0 >every_nth")
}

// otherRoot lets the exporter's unit see /mnt/root as its root file system. So one boot is enough to break several.
const otherRoot = `[Service]
RootDirectory=/mnt/root
BindReadOnlyPaths=/usr /etc/ld.so.cache
ExecStart=
ExecStart=/usr/bin/quorate serve --no-collector.disk --no-collector.boot
`

func eachKindOfRootCanFail(t *testing.T, m *vm.Machine) {
	const dropIn = "/run/systemd/system/quorate.service.d/root.conf"
	m.WriteFile(t, dropIn, []byte(otherRoot))
	m.Run(t, "systemctl daemon-reload")

	for _, tt := range []struct{ name, mkfs, fault string }{
		{"ext4-read-only", "mkfs.ext4", "mount -o remount,ro /mnt/root"},
		{"ext4-error", "mkfs.ext4 -e remount-ro", "echo test >/sys/fs/ext4/$disk/trigger_fs_error"},
		{"ext4-continues", "mkfs.ext4 -e continue", "echo test >/sys/fs/ext4/$disk/trigger_fs_error"},
		{"xfs-dead", "mkfs.xfs", "echo offline >/sys/block/$disk/device/state"},
		{"btrfs-dead", "mkfs.btrfs", "echo offline >/sys/block/$disk/device/state"},
	} {
		t.Log(tt.name)
		withDisk := "disk=" + filepath.Base(m.Plug(t, vm.Disk{Serial: tt.name, Bytes: 320 << 20})) + "; "
		m.Run(t, withDisk+tt.mkfs+` -q /dev/$disk; mount -m /dev/$disk /mnt/root
			mkdir -p /mnt/root/etc/pve; cp -a --parents /etc/passwd /lib /lib64 /mnt/root`)
		m.RestartExporter(t)
		m.WaitMetrics(t, "pools", "quorate_root_filesystem_failed 0")

		m.Run(t, withDisk+tt.fault+"; touch /mnt/root/file && sync -f /mnt/root || true")
		m.WaitMetrics(t, "pools", "quorate_root_filesystem_failed 1")
		recordRootMount(t, m, tt.name)
		m.Run(t, "systemctl stop quorate; umount /mnt/root")
		m.Pull(t, tt.name)
	}

	// A full root file system has not failed.
	m.Run(t, "rm "+dropIn+"; systemctl daemon-reload; systemctl start quorate; ! fallocate -l 17G /full")
	m.RestartExporter(t)
	m.WaitMetrics(t, "pools", "quorate_root_filesystem_failed 0")
	recordRootMount(t, m, "ext4-full")
	m.Run(t, "rm /full")
}

// recordRootMount records the mount of the root file system as the exporter sees it.
func recordRootMount(t *testing.T, m *vm.Machine, name string) {
	line := m.Record(t, diskRecordings+"mountinfo/"+name, "grep ' / / ' /proc/$(systemctl show -P MainPID quorate)/mountinfo")
	if kind, _, _ := strings.Cut(name, "-"); !slices.Contains(strings.Fields(line), kind) {
		t.Errorf("the exporter's root is not %s: %s", kind, line)
	}
}

func aDeadBootDiskIsNamed(t *testing.T, m *vm.Machine) {
	stays := []string{diskInState("OSD", "missing", "osd.4"), `quorate_disk_io_errors{serial="BAD"} 1`}
	m.WaitMetrics(t, "disk", stays...)

	// As on a node that has run for weeks, the cache has only what is in use. The exporter then reads its own program again.
	m.Run(t, `sync; echo 3 >/proc/sys/vm/drop_caches
		io=/proc/$(pgrep -f "half=[r]oot")/io
		read -r _ before <$io
		until read -r _ now <$io; ((now - before >= $(stat -c %s /usr/bin/quorate))); do sleep 3; done`)
	disk := filepath.Base(m.Device(t, "ROOT"))
	m.Run(t, "(sleep 3; echo offline >/sys/block/"+disk+"/device/state; echo test >/file) </dev/null &>/dev/null &")
	m.WaitMetrics(t, "pools", "quorate_root_filesystem_failed 1")

	m.QMP(t, "device_del", `{"id":"READER"}`) // this starts a reading
	m.WaitMetrics(t, "", append(stays, diskInState("SATA1", "unknown", "md array md0"), "quorate_root_filesystem_failed 1")...)
	m.WaitPage(t,
		"root file system of pve1 is read-only or has errors",
		"the disks of pve1: the collector disk fails",
		"serial OSD, used for osd.4) is missing")
}
