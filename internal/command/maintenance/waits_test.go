package maintenance

import (
	"context"
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
)

func TestFailedMigrationOfHAHasItsTaskAndItsCause(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "101", TaskStatus: "migration problems"})
	l.Cluster.OnEvent = func(ui.Event) {
		tasks, _ := pve.RunningTasks(t.Context(), l.Cluster.Nodes.API("pve2"), "pve2")
		for _, task := range tasks {
			_ = l.Fake.LogTask(task.UPID, "[pve1] device is busy", "ERROR: migration finished with problems (duration 00:00:52)")
		}
	}
	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
	operatelab.WantWords(t, fmt.Sprint(err), "has failed 3 times", "[pve1] device is busy", ":qmigrate:101:")
}

func TestEachRunNamesTheGuestThatItWaitsFor(t *testing.T) {
	l := newLab(t, pvesim.V93)
	if _, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil {
		t.Fatal(err)
	}
	l.Fake.HoldTasks("qmigrate", true)
	for range 2 {
		ctx, cancel := context.WithCancel(t.Context())
		l.OnEvent("waiting for HA migrations: moving: vm:101 (web)", cancel)
		_, err := Disable(ctx, l.Cluster, Request{Node: "pve2"})
		cancel()
		operatelab.WantWords(t, fmt.Sprint(err), "while waiting for HA migrations (last seen: moving: vm:101 (web))")
	}
}

func TestGuestThatDoesNotRunHasTheCauseOfItsFailedStart(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.RunCommand(2, "qm stop 200 --skiplock 1", "")
	l.Fake.Advance(operation.TaskLimit)
	upid := l.Fake.AddTask(2, "qmstart", "200", "root@pam", "", 0, 0)
	if err := l.Fake.LogTask(upid, "bridge 'vmbr7' does not exist"); err != nil {
		t.Fatal(err)
	}
	if err := l.Fake.FinishTask(upid, "start failed: QEMU exited with code 1"); err != nil {
		t.Fatal(err)
	}
	sentences, err := operation.WaitRunning(t.Context(), l.Cluster, []int{200})
	operatelab.WantWords(t, fmt.Sprint(sentences, err), "QEMU exited with code 1; log: bridge 'vmbr7' does not exist", upid)
	if !l.Reported("waiting for guests to run again: vm:200 (build)") {
		t.Error("the wait is not shown")
	}
}
