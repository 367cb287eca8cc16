package provisionproof

//lint:file-ignore SA1019 This file tests deprecated names.

import (
	"context"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/steps"
)

func TestDeprecatedNamesWorkOnACluster(t *testing.T) {
	w := newWorld(t, pvesim.V92)
	ctx := t.Context()
	var upid string
	if _, err := w.Apply(ctx, func(e engine.Event) {
		if e.Event == engine.EventTask && e.Step == "cluster-create" {
			upid = e.UPID
		}
	}); err != nil {
		t.Fatal(err)
	}
	e, closer, err := w.Env()
	if err != nil {
		t.Fatal(err)
	}
	defer closer.Close()
	if err := e.Connect(ctx, false); err != nil {
		t.Fatal(err)
	}

	for name, problems := range map[string]func(context.Context) ([]string, error){
		"Apart":         e.Apart,
		"ExportersDown": e.ExportersDown,
		"Inactive":      e.Inactive,
		"JobsOff":       e.JobsOff,
		"Misplaced":     e.Misplaced,
		"NotStarted":    e.NotStarted,
	} {
		if found, err := problems(ctx); len(found) > 0 || err != nil {
			t.Errorf("%s: %q, %v", name, found, err)
		}
	}
	if err := e.SettleNetwork(ctx, func(text string) { t.Errorf("waits: %s", text) }); err != nil {
		t.Error(err)
	}
	tasks := engine.Tasks{Nodes: e.Nodes, Clock: w}
	if lines, err := tasks.Tail(ctx, upid, 1); !slices.Equal(lines, []string{"TASK OK"}) || err != nil {
		t.Errorf("the log of %q ends with %q, %v", upid, lines, err)
	}
	if err := tasks.Settle(ctx, w.Spec.NodeNames(), engine.Reporter{}, "clustercreate"); err != nil {
		t.Error(err)
	}

	s := &provision.Session{Spec: w.Spec, Nodes: e.Nodes, Clock: w, Files: w.Files, Program: steps.RunningProgram()}
	if r, err := s.Look(ctx, nil); len(r.Passed) == 0 || err != nil {
		t.Errorf("%d checks passed, %v", len(r.Passed), err)
	}
	if _, err := s.Look(ctx, []string{"no-such-check"}); err == nil || s.Ignore != nil {
		t.Errorf("an unknown check: %v; ignored from now on: %q", err, s.Ignore)
	}

	if err := w.Fake.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	if found, err := e.Apart(ctx); len(found) == 0 && err == nil {
		t.Error("Apart does not report a node that is down")
	}
}

func TestDiscoverReadsNewMachines(t *testing.T) {
	w := newWorld(t, pvesim.V92)
	e, closer, err := w.Env()
	if err != nil {
		t.Fatal(err)
	}
	defer closer.Close()
	machines, err := provision.Discover(t.Context(), w.Spec, e.Nodes, nodes.Want{})
	if err != nil || len(machines) != 3 || machines[0].Name != "pve1" {
		t.Errorf("%+v, %v", machines, err)
	}
}
