package watch

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestGuestsThatTheLastStopAllHasAskedToStop(t *testing.T) {
	const boot = 10_000
	stopAll := indexLine(upid(1, 100, "stopall", ""), 200, "OK")
	for name, tt := range map[string]struct {
		tasks string
		want  bool
	}{
		"stopall has shut it down":              {stopAll + taskAt(100, "qmshutdown", "100", "OK"), true},
		"HA has stopped it afterwards":          {stopAll + taskAt(250, "qmstop", "100", "OK"), true},
		"its stop has failed before the boot":   {stopAll + taskAt(boot-300, "qmshutdown", "100", "VM is locked (snapshot)"), true},
		"the power failed during its stop":      {stopAll + indexLine(upid(2, 150, "qmshutdown", "100"), boot+20, "unexpected status"), true},
		"its stop has failed, and it ran on":    {stopAll + taskAt(150, "qmshutdown", "100", "got timeout"), false},
		"stopall has shut down another guest":   {stopAll + taskAt(150, "qmshutdown", "101", "OK"), false},
		"it was shut down before stopall":       {stopAll + taskAt(50, "qmshutdown", "100", "OK"), false},
		"it was shut down after the boot":       {stopAll + taskAt(boot+50, "qmshutdown", "100", "OK"), false},
		"it was shut down, but without stopall": {taskAt(150, "qmshutdown", "100", "OK"), false},
	} {
		var c TaskCounts
		c.addUnstopped(ParseTasks(tt.tasks), taskEpoch.Add(boot*time.Second))
		if slices.Contains(c.AskedToStop, "qemu/100") != tt.want {
			t.Errorf("%s: %v", name, c.AskedToStop)
		}
	}
}

func TestOnlyTheSuccessfulStartAllOfThisBootHasStartedAll(t *testing.T) {
	for name, tt := range map[string]struct {
		index, active string
		want          bool
	}{
		"it has succeeded":        {index: taskAt(1030, "startall", "", "OK"), want: true},
		"it has warnings":         {index: taskAt(1030, "startall", "", "WARNINGS: 1"), want: true},
		"it still runs":           {active: upid(1, 1030, "startall", "") + " 0\n"},
		"the node lost quorum":    {index: taskAt(1030, "startall", "", "cluster not ready - no quorum?")},
		"it is of the last boot":  {index: taskAt(500, "startall", "", "OK")},
		"the list does not reach": {index: taskAt(1050, "qmstart", "100", "OK")},
	} {
		if got := countsAfterBoot(t, tt.index, tt.active).StartedAll; got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestOneRequestHasTheShutdownSignsOfAllNodes(t *testing.T) {
	s := newAPISite(t)
	s.addTask("pve1", "qmshutdown", "100", "OK", time.Second, "")
	s.addTask("pve1", "stopall", "", "OK", 2*time.Second, "")
	s.addTask("pve1", "qmstart", "100", "OK", time.Hour, "") // the list has the newest first
	s.addTask("pve2", "qmshutdown", "101", "OK", time.Second, "")
	for i := range listedTasks {
		s.addTask("pve3", "vzshutdown", fmt.Sprint(200+i), "OK", time.Second, "")
	}

	signs, err := ReadShutdownSigns(t.Context(), s)
	if err != nil || len(s.requests) != 1 {
		t.Fatalf("after %q: %v", s.requests, err)
	}
	for node, want := range map[string]bool{"pve1": true, "pve2": false, "pve3": true} {
		if got := signs[node].StoppedAllBefore(s.now); got != want {
			t.Errorf("%s has stopped all guests: %t, want %t", node, got, want)
		}
	}
	if !signs["pve1"].AskedToStop(pve.IDOfVM(100), s.now) {
		t.Errorf("the stop of vm:100 is missing: %+v", signs["pve1"])
	}
}
