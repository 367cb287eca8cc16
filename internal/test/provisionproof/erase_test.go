package provisionproof

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// applyOSDs applies only the step for OSDs, with --allow-wipe. saved can be nil.
func applyOSDs(saved *engine.Plan) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		s.AllowWipe = true
		s.Options.Target = []string{"ceph-osds"}
		return s.Apply(ctx, saved)
	}
}

// planOSDs returns the plan of applyOSDs.
func planOSDs(t *testing.T, w *World, set nodes.Set) *engine.Plan {
	t.Helper()
	e := w.env(nodes.ReadOnly(set))
	e.AllowWipe = true
	plan, err := engine.MakePlan(t.Context(), steps.All(e), engine.Options{Cluster: e.Spec.Metadata.Name, Target: []string{"ceph-osds"}})
	must(t, err)
	return plan
}

func TestAPlanShowsAnErasureButDoesNotAllowIt(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdc", Used: "ext4"}))
	file := filepath.Join(t.TempDir(), "plan.json")
	plan := func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Target = []string{"ceph-osds"}
		s.Options.Nodes = []string{"pve1", "pve2"}
		return s.Plan(ctx, file, true)
	}

	w.Spec.Spec.Nodes[0].OSDs = []spec.OSD{{Dev: "/dev/sdc"}}
	refused(t, w, plan, "the disk is not empty (ext4)", "wipe: true")

	w.Spec.Spec.Nodes[0].OSDs[0].Wipe = true
	expect(t, w, plan, operation.ExitChanges, "erase /dev/sdc", "ext4 on S00102", " --target ceph-osds --nodes pve1,pve2 --allow-wipe` makes these changes")
	text, err := os.ReadFile(file)
	must(t, err)
	saved, err := engine.ReadPlan(bytes.NewReader(text))
	must(t, err)

	for _, want := range []*engine.Plan{nil, saved} {
		refused(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
			_, err := plan(ctx, s)
			must(t, err)
			return s.Apply(ctx, want)
		}, "erase it with `quorate provision apply --allow-wipe`")
	}

	fleet, err := w.Fleet()
	must(t, err)
	defer fleet.Close()
	_, err = engine.Apply(t.Context(), steps.All(w.env(fleet)), saved, engine.Options{Cluster: saved.Cluster, Target: []string{"ceph-osds"}})
	if err == nil || sent(w.Writes(), "wipedisk") >= 0 {
		t.Fatalf("the disk was erased without AllowWipe: %v", err)
	}

	expect(t, w, applyOSDs(saved), operation.ExitOK)
	osdOn(t, w, "S00102")
}

func TestOnlyTheDiskOfThePlanIsErased(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	fleet, err := w.Fleet()
	must(t, err)
	defer fleet.Close()
	for _, dev := range []string{"/dev/sdc", "/dev/sdd"} {
		must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: dev, Used: "ext4"}))
	}
	w.Spec.Spec.Nodes[0].OSDs = []spec.OSD{{Dev: "/dev/sdc", Wipe: true}}
	saved := planOSDs(t, w, fleet)
	swap := func() { w.Fake.SwapDiskNames(1, "/dev/sdc", "/dev/sdd") }

	swap()
	refused(t, w, applyOSDs(saved), engine.ErrChanged.Error())
	swap()

	// A run makes three plans: for the user, with the lock, and at the start of the step.
	for after := 1; after <= 3; after++ {
		plans := 0
		o := start(t.Context(), t, w, applyOSDs(saved), func(what string, _ bool) error {
			if strings.Contains(what, "perl - /etc/pve /dev/sdc") {
				if plans++; plans == after {
					swap()
				}
			}
			return nil
		})
		if o.code == operation.ExitOK || sent(w.Writes(), "wipedisk") >= 0 {
			t.Fatalf("the names have changed after plan %d:\n%s", after, o.said)
		}
		swap()
	}

	withoutIdentity := planOSDs(t, w, fleet)
	withoutIdentity.Steps[0].Changes[0].From = "used: ext4"
	refused(t, w, applyOSDs(withoutIdentity), engine.ErrChanged.Error())

	expect(t, w, applyOSDs(saved), operation.ExitOK, "ext4 on S00102")
	osdOn(t, w, "S00102")
}

func TestALaterPlanOfARunErasesNoOtherDisk(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	fleet, err := w.Fleet()
	must(t, err)
	defer fleet.Close()
	must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdd", Used: "ext4"}))
	w.Spec.Spec.Nodes[0].OSDs = []spec.OSD{{Dev: "/dev/sdc", Wipe: true}}
	e := w.env(fleet)
	e.AllowWipe = true

	_, err = engine.Apply(t.Context(), steps.All(e), nil, engine.Options{Target: []string{"ceph-osds"}, OnEvent: func(e ui.Event) {
		if e.Event == ui.EventStart {
			w.Fake.SwapDiskNames(1, "/dev/sdc", "/dev/sdd")
		}
	}})
	if err == nil || !strings.Contains(err.Error(), "the disks have changed since the plan") || sent(w.Writes(), "wipedisk") >= 0 {
		t.Errorf("error %v", err)
	}
}

func TestTheTaskOfAnInterruptedRunIsNoUseOfItsDisk(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	fleet, err := w.Fleet()
	must(t, err)
	defer fleet.Close()
	var upid string
	must(t, fleet.API("pve1").Do(t.Context(), "POST", "/nodes/pve1/ceph/osd", pve.Params{"dev": "/dev/sdc"}, &upid))
	must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdc", Used: "LVM"})) // the task has made its volume group

	w.Spec.Spec.Nodes[0].OSDs = []spec.OSD{{Dev: "/dev/sdc"}}
	if plan := planOSDs(t, w, fleet); plan.Blocked() != nil || plan.Writes() != 1 {
		t.Errorf("the plan is %+v", plan.Steps)
	}
}

func TestTheDiskOfAGuestIsNotEmpty(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/hda", Serial: "GUEST", Guest: "100"})
	pve1 := &w.Spec.Spec.Nodes[0]

	refused(t, w, replace(0, "GUEST"), "it has data of guest 100 on /dev/hda")
	pve1.OSDs = []spec.OSD{{Dev: "/dev/hda", Wipe: true}}
	refused(t, w, applyOSDs(nil), "guest 100 uses this disk")
	pve1.OSDs = []spec.OSD{{Dev: "/dev/sdc", DB: "/dev/hda"}}
	refused(t, w, applyOSDs(nil), "/dev/hda cannot get a DB or WAL: it has data of guest 100")

	pve1.OSDs = []spec.OSD{{Match: &spec.Match{Count: 2}}}
	expect(t, w, applyOSDs(nil), operation.ExitOK, "create an OSD on /dev/sdc").mustNotSay(t, "hda")

	pve1.OSDs = []spec.OSD{{Dev: "/dev/sdd"}}
	start(t.Context(), t, w, applyOSDs(nil), func(what string, _ bool) error {
		if strings.Contains(what, "skipsmart") { // the last check
			return w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdd", Guest: "101"})
		}
		return nil
	}).must(t, operation.ExitError, "not empty any more (data of guest 101)")
}
