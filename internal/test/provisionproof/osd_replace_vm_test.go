package provisionproof

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/vm"
)

// A diskLayout is how osd.0 lies on the disks of the machine.
type diskLayout struct {
	name, script  string // see diskFunctions
	db, encrypted bool
	dead          bool // the script takes the disk from the kernel, and the OSD has crashed
	refusal       string
}

// TestVMReplaceOnRealDisks runs the command lines of `osd replace` on real LVM, udev, dm-crypt and ceph-volume. The volumes have
// no BlueStore data.
func TestVMReplaceOnRealDisks(t *testing.T) {
	m := host.Start(t)
	m.Run(t, stopDaemons)
	t.Run("plug", func(t *testing.T) {
		const size = 900 << 30
		m.Plug(t, vm.Disk{Serial: "S00101", Bytes: size, Options: "scsi-id=1"})
		m.Plug(t, vm.Disk{Serial: "S00102", Bytes: size, Options: "scsi-id=0"})
		m.Plug(t, vm.Disk{Serial: "S00103", Bytes: size, Bus: vm.NVMe})
	})

	for _, l := range []diskLayout{
		{name: "DB on a disk, encrypted", script: "data_on $data; db_on $db", db: true, encrypted: true},
		{name: "dead, DB on a full shared disk, encrypted", script: "data_on $data; db_on $db; neighbour ceph-db db; die", db: true, encrypted: true, dead: true},
		{name: "OSD on a partition", script: "partitions $data 8300; data_on $data-part2", refusal: "the disk of the OSD also has the partition"},
	} {
		t.Run(l.name, func(t *testing.T) {
			r := l.build(t, m)
			run := r.with(replace(0, "/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_S00102"))
			if l.refusal != "" {
				l.proveRefused(t, r, run)
			} else {
				l.proveReplaced(t, r, run)
			}
		})
	}
}

func (l diskLayout) build(t *testing.T, m *vm.Machine) *realDisks {
	osd := fmt.Sprint("byId: ata-FAKE_SSD_S00N01, encrypted: ", l.encrypted)
	if l.db {
		osd += ", db: /dev/sdd, dbSize: 60G"
	}
	r := newRealDisks(t, m, "{"+osd+"}")
	_, err := r.forOSD(l.encrypted, "empty_disks; "+l.script)
	must(t, err)

	if l.dead {
		must(t, r.w.Fake.CrashOSD(0, false))
		r.w.Fake.Advance(time.Minute)
	}
	return r
}

func (l diskLayout) proveRefused(t *testing.T, r *realDisks, run command) {
	before, err := r.forOSD(false, "writes")
	must(t, err)
	refused(t, r.w, run, "this layout is not supported: "+l.refusal, "Replace the disk by hand")
	if after, err := r.forOSD(false, "writes"); err != nil || after != before {
		t.Errorf("written sectors: %q before, %q after; %v", before, after, err)
	}
}

func (l diskLayout) proveReplaced(t *testing.T, r *realDisks, run command) {
	before, err := nodes.ReadOSDVolumes(t.Context(), r)
	must(t, err)
	expect(t, r.w, run, operation.ExitOK)
	if (r.created["encrypted"] != nil) != l.encrypted || (r.created["db_dev"] != nil) != l.db {
		t.Errorf("the new OSD has other settings: %v", r.created)
	}
	after, err := nodes.ReadOSDVolumes(t.Context(), r)
	must(t, err)
	for _, old := range before {
		left := slices.ContainsFunc(after, func(v nodes.OSDVolume) bool { return v.UUID == old.UUID })
		if left != (old.OSD != 0) {
			t.Errorf("%+v is left: %t", old, left)
		}
		if old.OSD == 0 && old.Kind == "db" && r.created["db_dev"] != strings.Join(old.Devices, ",") {
			t.Errorf("the DB was on %s, and is on %s", old.Devices, r.created["db_dev"])
		}
	}
	disks, err := r.list(t.Context(), true)
	must(t, err)
	for _, d := range disks {
		if d.Serial == "S00101" && l.dead {
			t.Errorf("the dead disk is still there: %+v", d)
		}
		if d.Serial == "S00101" && d.Used != "" {
			t.Errorf("the old disk is not empty: %+v", d)
		}
		if d.Serial == "S00102" && d.Dev != r.created["dev"] {
			t.Errorf("the new OSD is on %s, want %s", r.created["dev"], d.Dev)
		}
	}
}
