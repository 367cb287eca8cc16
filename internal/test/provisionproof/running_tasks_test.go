package provisionproof

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

// applyUntil runs apply, and calls end after ten minutes. It fails if a write to a path with this suffix comes earlier.
func applyUntil(t *testing.T, w *World, flags, suffix string, end func()) outcome {
	t.Helper()
	until := w.Now().Add(10 * time.Minute)
	hasEnded := false
	return start(t.Context(), t, w, applyYes(flags), func(what string, reads bool) error {
		if !hasEnded && w.Now().After(until) {
			hasEnded = true
			end()
		}
		if !hasEnded && !reads && strings.HasSuffix(what, suffix) {
			t.Errorf("%s was sent while the task ran", what)
		}
		return nil
	})
}

func TestAChangeOfALockedVMWaitsForItsBackup(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.SetLock(100, "backup")
	w.Fake.AddTask(1, "vzdump", "", "root@pam", "", time.Minute, 0)

	w.Spec = busyFile(t, "memory: 2048", "memory: 3072")
	o := applyUntil(t, w, "", "/config", func() { w.Fake.SetLock(100, "") }) // the task goes on with other guests
	o.must(t, operation.ExitOK, "apply waits until the lock backup of the VM ends", "vzdump on pve1 has locked vm:100 (db)", "1 change made")
}

func TestALockThatBeginsDuringTheRunIsAwaited(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "  guests:\n", "  guests:\n    - {vmid: 200, name: mail, node: pve3, memory: 3072}\n", "memory: 2048", "memory: 3072")

	var ends time.Time
	start(t.Context(), t, w, applyYes(""), func(what string, reads bool) error {
		switch {
		case ends.IsZero() && !reads && strings.HasSuffix(what, "/200/config"):
			ends = w.Now().Add(30 * time.Minute)
			w.Fake.SetLock(100, "backup")
			w.Fake.AddTask(1, "vzdump", "100", "root@pam", "", 0, 0)
		case !ends.IsZero() && w.Now().After(ends):
			w.Fake.SetLock(100, "")
		}
		return nil
	}).must(t, operation.ExitOK, "has locked vm:100 (db)", "2 changes made")
}

func TestALockWithoutATaskIsNotAwaited(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.SetLock(100, "backup")
	w.Spec = busyFile(t, "memory: 2048", "memory: 3072")

	began := w.Now()
	refused(t, w, applyYes(""), "the VM is locked (backup), but no task runs", "`qm unlock 100` on pve1")
	if took := w.Now().Sub(began); took > 3*time.Minute {
		t.Errorf("apply has waited %s", took)
	}
}

func TestAChangeOfANetworkWaitsForTasks(t *testing.T) {
	for _, tt := range []struct {
		task    string
		node    int
		awaited string // the first write that must wait
	}{
		{"vzdump", 2, "/nodes/pve2/network/eno2"},
		{"qmigrate", 3, "/nodes/pve1/network/eno2"},
	} {
		t.Run(tt.task, func(t *testing.T) {
			w := busyWorld(t, pvesim.V93)
			upid := w.Fake.AddTask(tt.node, tt.task, "200", "root@pam", "", time.Minute, 0)
			w.Spec = busyFile(t, "ceph: public+cluster", "mtu: 9000, ceph: public+cluster")

			o := applyUntil(t, w, "", tt.awaited, func() { must(t, w.Fake.FinishTask(upid, "OK")) })
			o.must(t, operation.ExitOK, "apply first waits for the task "+tt.task+" 200", "6 changes made")
		})
	}
}

func TestASavedChangeOfAVMFollowsItsMigration(t *testing.T) {
	const mail = "  guests:\n    - {vmid: 200, name: mail, node: pve3, memory: 3072}\n"
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "  guests:\n", mail)
	s, _, _ := newSession(t, w, provision.FormatText)
	_, text, err := savedPlan(t, s)
	must(t, err)
	saved, err := engine.ReadPlan(strings.NewReader(text))
	must(t, err)

	output(t, w, 3, "pvesh create /nodes/pve3/qemu/200/migrate --target pve2 --online 1")
	w.Fake.Advance(5 * time.Minute)
	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) { return s.Apply(ctx, saved) },
		operation.ExitOK, "pve2: change vm:200", "1 change made")
}

func TestAPlanThatChangesBeforeTheLockIsNotApplied(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, withNewVM("pve2", "")...)

	isTaken := false
	apply := func() error {
		s, out, _ := newSession(t, w, provision.FormatText)
		// Another run creates a VM with this VMID as soon as this one has shown its plan.
		s.Nodes = &hooked{Set: s.Nodes, before: func(string, bool) error {
			if !isTaken && strings.Contains(out.String(), "1 to create") {
				isTaken = true
				must(t, w.Fake.AddVM(pvesim.Guest{VMID: 110, Node: 2, Name: "other", Tags: "quorate", Storage: "vms", DiskBytes: 8 << 30}))
			}
			return nil
		}}
		_, err := s.Apply(t.Context(), nil)
		return err
	}

	before := len(w.Writes())
	advice.Follow(t, "nothing was changed: run `quorate provision plan`", apply, func(advice.Reason) {
		if wrote := w.Writes()[before:]; len(wrote) > 0 {
			t.Errorf("apply has stopped, but sent %v", wrote)
		}
		expect(t, w, planText, operation.ExitChanges, "name other → web")
	})
}

func TestAStepWithoutChangesIsPlannedTwice(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, withNewVM("pve2", "")...)

	reads := 0
	start(t.Context(), t, w, applyYes(""), func(what string, _ bool) error {
		if strings.HasSuffix(what, "/nodes/pve1/hosts") {
			reads++
		}
		return nil
	}).must(t, operation.ExitOK)
	if reads != 2 { // for the plan that is shown, and under the lock
		t.Errorf("/etc/hosts was read %d times", reads)
	}
}
