package provisionproof

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/vm"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

//go:embed testdata/disk_uses.sh
var useFunctions string

// recordedAnswers has the outputs of the machine for diskUses, by command.
const recordedAnswers = "testdata/disk_answers.json"

// A diskUse is a disk of the machine, with a part of the plan for an OSD with `wipe: true` on it.
type diskUse struct{ serial, plan string }

const isEmpty = "pve1: create an OSD on"

func diskUses() []diskUse {
	return []diskUse{
		{"ROOT", "the operating system uses this disk"},
		{"EMPTY", isEmpty},
		{"GPT", isEmpty},
		{"FILES1", "is destroyed: ext4 on FILES1"},
		{"FILES2", "is destroyed: ext4 on FILES2"},
		{"UNSEEN", "is destroyed: swap on UNSEEN"},
		{"MDSTOPPED", "is destroyed: linux_raid_member on MDSTOPPED"},
		{"ZFSEXPORTED", "is destroyed: ZFS on ZFSEXPORTED"},
		{"ZFS", "the disk is in use (ZFS)"},
		{"ZFSSPARE", "the disk is in use (ZFS)"},
		{"ZFSCACHE", "the disk is in use (ZFS)"},
		{"MD", "the disk is in use (linux_raid_member)"},
		{"MOUNTED", "the disk is in use (ext4)"},
		{"SWAP", "the disk is in use (swap)"},
		{"LUKS", "the disk is in use (crypto_LUKS)"},
		{"LOOP", "the disk is in use (data of a kernel driver)"},
		{"OPEN", `the program "sleep" uses this disk`},
		{"GUEST", "guest 900 uses this disk"},
		{"PCI", "guest 901 uses this disk"},
		{"PCIMAPPED", "guest 902 uses this disk"},
		{"LVM", "the volume group guests on this disk has volumes that belong to no OSD"},
		{"MIXED", "the volume group ceph-mixed on this disk has volumes that belong to no OSD"},
		{"WIDE1", "the volume group ceph-wide is on this disk and on"},
		{"WIDE2", "the volume group ceph-wide is on this disk and on"},
		{"PLAINDB", "osd.0 of this cluster uses this disk"},
		{"OSD", "[]"},
	}
}

// TestVMOnlyUnusedDisksAreErased runs the disk checks of provision and `osd replace` on disks with real uses.
func TestVMOnlyUnusedDisksAreErased(t *testing.T) {
	m := host.Start(t)
	m.Run(t, stopDaemons)
	r := newRealDisks(t, m, oneOSD)
	call := func(t *testing.T, script string) {
		t.Helper()
		_, err := r.forOSD(false, useFunctions+script)
		must(t, err)
	}
	step := func(name string, run func(*testing.T)) {
		if !t.Run(name, run) {
			t.FailNow()
		}
	}

	step("plug", func(t *testing.T) {
		uses := diskUses()[1:]
		for i, use := range uses { // a boot finds them in the opposite order
			disk := vm.Disk{Serial: use.serial, Bytes: 8 << 30, Options: fmt.Sprint("scsi-id=", len(uses)-i)}
			if strings.HasPrefix(use.serial, "PCI") {
				disk = vm.Disk{Serial: use.serial, Bus: vm.NVMe}
			}
			m.Plug(t, disk)
		}
	})
	step("monitor", func(t *testing.T) { call(t, "start_monitor") })
	step("prepare", func(t *testing.T) { call(t, "prepare_osd") })
	step("format", func(t *testing.T) { call(t, "format_disks; use_disks") })
	step("ZFS", func(t *testing.T) {
		m.LoadZFS(t)
		call(t, "create_pools")
	})
	step("checks", func(t *testing.T) {
		r.checkUses(t)
		if os.Getenv("QUORATE_VM_RECORD") != "" {
			text, err := json.MarshalIndent(r.answers, "", " ")
			must(t, err)
			must(t, os.WriteFile(recordedAnswers, append(text, '\n'), 0o644))
		}
	})

	step("saved plan", func(t *testing.T) {
		saved := r.planWipe(t, "FILES1")
		dev := r.disk(t, "FILES1").Dev
		m.Pull(t, "FILES1")
		m.Pull(t, "FILES2")
		if now := m.Plug(t, vm.Disk{Serial: "FILES2", Bytes: 8 << 30}); now != dev {
			t.Fatalf("FILES2 is %s, want %s", now, dev)
		}
		m.Plug(t, vm.Disk{Serial: "FILES1", Bytes: 8 << 30})
		clear(r.answers)
		refused(t, r.w, r.with(applyOSDs(saved)), engine.ErrChanged.Error())
	})
	step("boot", func(t *testing.T) {
		before := r.disk(t, "OSD").Dev
		m.Reboot(t)
		call(t, stopDaemons+"; udevadm settle; use_disks; modprobe zfs; zpool import -d ${d}ZFS-part1 imported")
		if r.disk(t, "OSD").Dev == before {
			t.Fatalf("the OSD is still on %s", before)
		}
		r.checkUses(t)
	})
	step("zap", r.checkFormerOSDIsErased)
	step("same ID", func(t *testing.T) {
		const advice = "vgremove ceph-former"
		call(t, "share_id")
		r.checkUse(t, diskUse{"GPT", "run `" + advice + "` on pve1"})
		call(t, "yes | "+advice)
		r.checkUse(t, diskUse{"GPT", "is destroyed: LVM on GPT"})
	})
	step("hang", func(t *testing.T) {
		files := r.disk(t, "FILES1").Dev
		call(t, "add_hanging_device")
		probes, err := nodes.ProbeDisks(t.Context(), r, "/dev/mapper/hanging", files)
		must(t, err)
		if !probes[0].Unreadable || probes[1].Unreadable || !slices.Equal(probes[1].Signatures, []string{"ext4"}) {
			t.Errorf("the probes are %+v", probes)
		}
	})
}

// checkFormerOSDIsErased lets Ceph forget osd.0, and creates a new OSD on its disk.
func (r *realDisks) checkFormerOSDIsErased(t *testing.T) {
	must(t, r.w.Fake.CrashOSD(0, false))
	r.w.Fake.Advance(time.Minute)
	output(t, r.w, 1, "ceph osd purge 0 --yes-i-really-mean-it")
	output(t, r.w, 1, "systemctl reset-failed ceph-osd@0")
	before, err := r.list(t.Context(), true)
	must(t, err)

	expect(t, r.w, r.with(applyOSDs(r.planWipe(t, "OSD"))), operation.ExitOK, "osd.0 of another Ceph cluster on OSD")

	after, err := r.list(t.Context(), true)
	must(t, err)
	if !maps.Equal(before, after) || r.created["dev"] != r.disk(t, "OSD").Dev {
		t.Errorf("created %v; the disks were\n%v\nand are\n%v", r.created, before, after)
	}
}

// TestDiskChecksOnRecordedDisks repeats the checks with the outputs of the virtual machine.
func TestDiskChecksOnRecordedDisks(t *testing.T) {
	r := newRealDisks(t, nil, oneOSD)
	text, err := os.ReadFile(recordedAnswers)
	must(t, err)
	must(t, json.Unmarshal(text, &r.answers))
	r.checkUses(t)

	// get_disks of libpve-storage-perl 9.1.7 has returned this list in the same machine.
	text, err = os.ReadFile("testdata/disk_list.json")
	must(t, err)
	var listed []pve.Disk
	must(t, json.Unmarshal(text, &listed))
	for _, want := range listed {
		have := r.disk(t, string(want.Serial))
		sameUse := have.Used == string(want.Used) && int64(have.OSD) == want.OSD.V && (have.Mounted == 1) == want.Mounted.V
		if !sameUse || have.Size != want.Size.V || (have.GPT == 1) != want.GPT.V {
			t.Errorf("the stand-in lists %+v, but Proxmox VE lists %+v", have, want)
		}
	}
}

func (r *realDisks) checkUses(t *testing.T) {
	for _, use := range diskUses() {
		t.Run(use.serial, func(t *testing.T) { r.checkUse(t, use) })
	}

	o := expect(t, r.w, r.with(replace(0, "GUEST")), operation.ExitError, "it has data of guest 900")
	_, offered, _ := strings.Cut(o.said, "its empty disks: ")
	offered, _, _ = strings.Cut(offered, "\n")
	for _, use := range diskUses() {
		if strings.Contains(offered, r.disk(t, use.serial).Dev+",") != (use.plan == isEmpty) {
			t.Errorf("%s: `osd replace` offers %s", use.serial, offered)
		}
	}
}

func (r *realDisks) checkUse(t *testing.T, use diskUse) {
	t.Helper()
	step := r.planWipe(t, use.serial).Steps[0]
	if plan := fmt.Sprint(step.Changes); step.Unknown != "" || !strings.Contains(plan, use.plan) {
		t.Errorf("the plan is %s%s, want %q", plan, step.Unknown, use.plan)
	}
}

// planWipe gives the cluster file the present device name of a disk with `wipe: true`, and returns the plan.
func (r *realDisks) planWipe(t *testing.T, serial string) *engine.Plan {
	for i := range r.w.Spec.Spec.Nodes {
		r.w.Spec.Spec.Nodes[i].OSDs = nil
	}
	r.w.Spec.Spec.Nodes[0].OSDs = []spec.OSD{{Dev: r.disk(t, serial).Dev, Wipe: true}}
	return planOSDs(t, r.w, r)
}

func (r *realDisks) disk(t *testing.T, serial string) listedDisk {
	t.Helper()
	disks, err := r.list(t.Context(), false)
	must(t, err)
	for _, d := range disks {
		if d.Serial == serial {
			return d
		}
	}
	t.Fatalf("no disk %s in %v", serial, disks)
	return listedDisk{}
}
