package provisionproof

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// `quorate status` and the web interface show what pvestatd has sent, which is up to ten seconds old.
func TestANewStorageIsAvailableWhenApplyEnds(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	apply(t, w)
	resources := output(t, w, 1, "pvesh get /cluster/resources --type storage")
	if !strings.Contains(resources, "storage/pve3/vms") || strings.Contains(resources, "unknown") {
		t.Errorf("the storages are %s", resources)
	}
}

// HA recovers the guests of a node while the user installs it again.
func TestAGuestThatLeavesDoesNotStopTheAdditionOfItsNode(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 3, 3, "")
	powerOff(t, w, 3)
	must(t, w.Fake.Reinstall(3))
	moved := false
	start(t.Context(), t, w, addNode(3, 3, "pve3"), func(what string, _ bool) error {
		if strings.Contains(what, "pve3/qemu-server/100.conf") && !moved {
			moved = true
			w.Fake.Advance(5 * time.Minute)
		}
		return nil
	}).must(t, operation.ExitOK)
	if !moved {
		t.Error("the command has not read the guest")
	}
	endsAs(t, w, "records [], qdevice false, monitors pve1 pve2 pve3, pagers pve1 pve2 pve3, OSDs pve1:true pve2:true pve3:true, running 100 101 102, HEALTH_OK")
}

// All files are missing while pve-cluster restarts.
func TestAGuestWhoseFileSeemsMissingIsNotForgotten(t *testing.T) {
	w := reinstalled(t, 3, "")
	start(t.Context(), t, w, addNode(3, 3, "pve3"), func(what string, _ bool) error {
		if strings.Contains(what, "pve3/qemu-server/101.conf") {
			return &nodes.CommandError{Code: 1, Stderr: "cat: 101.conf: No such file or directory"}
		}
		return nil
	}).must(t, operation.ExitError, "No such file")
}

func TestAGuestThatMovesDuringTheCommandIsNamed(t *testing.T) {
	testkit.Slow(t)
	for name, tt := range map[string]struct {
		run       command
		reinstall bool
		before    string // the guest moves before the first call with this text
	}{
		"add":                 {addNode(3, 4, "pve3"), true, "pve3/lxc/102.conf"},
		"remove, in the plan": {removeNode("pve3", "pve3"), false, "pve3/lxc/102.conf"},
		"remove, in the run":  {removeNode("pve3", "pve3"), false, "mv -f /etc/pve/nodes/pve3/qemu-server/101.conf"},
	} {
		t.Run(name, func(t *testing.T) {
			w := busyCluster(t, pvesim.V93, 4, 4, "")
			powerOff(t, w, 3)
			w.Fake.Advance(5 * time.Minute)
			if tt.reinstall {
				must(t, w.Fake.Reinstall(3))
			}
			moved := false
			start(t.Context(), t, w, tt.run, func(what string, _ bool) error {
				if strings.Contains(what, tt.before) && !moved {
					moved = true
					output(t, w, 1, "mv -f /etc/pve/nodes/pve3/lxc/102.conf /etc/pve/nodes/pve2/lxc/102.conf")
				}
				return nil
			}).must(t, operation.ExitOK, "check that ct:102", "runs on pve2: it has moved there")
		})
	}
}

func TestNodeAddStartsTheGuestsThatAnInterruptedRemovalHasMoved(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 4, 4, "")
	powerOff(t, w, 3)
	start(t.Context(), t, w, removeNode("pve3", "pve3"), func(what string, _ bool) error {
		if strings.Contains(what, "startall") {
			return errors.New("interrupted")
		}
		return nil
	}).must(t, operation.ExitPartial)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(time.Minute)
	expect(t, w, addNode(3, 4, "pve3"), operation.ExitOK)
	if end := nodeEnd(t, w); !strings.Contains(end, "running 100 101 102,") {
		t.Errorf("the cluster has %s", end)
	}
}

func TestNodeAddNamesAGuestThatHAHasNotRecoveredYet(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 3, 3, "")
	powerOff(t, w, 3)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(50 * time.Second)
	expect(t, w, addNode(3, 3, "pve3"), operation.ExitOK, `check that HA starts vm:100 (ha): it is in the state "fence"`)
	if end := nodeEnd(t, w); !strings.Contains(end, "running 100 101 102,") {
		t.Errorf("the cluster has %s", end)
	}
}
