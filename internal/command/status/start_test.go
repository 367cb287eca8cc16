package status

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
)

// The cluster has only containers without HA. The applications need their database, and that needs DNS.
func TestAClusterIsSwitchedOffAndItsNodesStartTwoMinutesApart(t *testing.T) {
	l := &lab{operatelab.NewWithoutCeph(t, pvesim.V92)}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(l.Fake.SpreadCeph(1))
	names := []string{"dns", "db", "app", "app", "app", "app", "app", "app", "app"}
	for i, name := range names {
		must(l.Fake.AddVM(pvesim.Guest{VMID: 100 + i, Node: 1 + i%3, Name: name, Container: true, OnBoot: true, Storage: "vm-storage"}))
	}
	l.Fake.SetConfig(100, "startup", "order=1")
	l.Fake.SetConfig(101, "startup", "order=2")
	l.Fake.Advance(time.Minute)

	var stopped []string
	l.Cluster.OnEvent = func(e ui.Event) {
		if _, guest, found := strings.Cut(e.Text, "shut down ct:"); found {
			stopped = append(stopped, guest[:3])
		}
	}
	_, err := shutdown.Run(t.Context(), l.Cluster, shutdown.Shutdown{Here: "pve1"})
	must(err)
	l.Fake.Advance(30 * time.Minute)
	if len(stopped) != 9 || !slices.Equal(stopped[7:], []string{"101", "100"}) || len(l.Fake.DownNodes()) != 3 || len(l.Fake.CephFlags()) == 0 {
		t.Fatalf("the guests stopped in the order %v; off: %v; flags: %v", stopped, l.Fake.DownNodes(), l.Fake.CephFlags())
	}

	boot := func(node int) (operations string) {
		t.Helper()
		must(l.Fake.SetNodeDown(node, false))
		l.Fake.Advance(2 * time.Minute)
		l.Restart()
		r, err := Read(t.Context(), l.Cluster)
		must(err)
		var text strings.Builder
		r.writeOperations(&text)
		return text.String()
	}
	first := boot(1)
	operatelab.WantWords(t, first, "waits for quorum", "switch on pve2, pve3")
	operatelab.WantInDocs(t, "../../../docs/guides/power-off.md", first)
	operatelab.WantWords(t, boot(2), "the cluster starts after `quorate shutdown`\n", "switch on pve3;")
	if third := boot(3); strings.Contains(third, "switch on") {
		t.Errorf("all nodes are on:\n%s", third)
	}

	_, err = shutdown.Resume(t.Context(), l.Cluster, "pve1") // the unit of the node
	must(err)
	l.Fake.Advance(2 * time.Minute)
	for i := range names {
		l.WantRunning(100+i, true)
	}
	r, err := Read(t.Context(), l.Cluster)
	must(err)
	if len(r.Problems)+len(r.Operations)+len(l.Fake.CephFlags()) > 0 {
		t.Errorf("after the start, the flags are %v, and the status is\n%s", l.Fake.CephFlags(), r.Text())
	}
}

func TestANodeThatStaysOnAfterAShutdownDoesNotStart(t *testing.T) {
	l := newLab(t, pvesim.V92)
	_, shutdownErr := shutdown.Run(t.Context(), l.Cluster, shutdown.Shutdown{Here: "pve1", StayOn: true})
	l.Fake.Advance(time.Minute)
	r, err := Read(t.Context(), l.Cluster)
	if err := errors.Join(shutdownErr, err); err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(r.Operations, func(o Operation) bool { return o.State == progress.Starting }) {
		t.Error(r.Text())
	}
}

func TestTheStartReplacesOnlyTheRecordOfItsShutdown(t *testing.T) {
	now := time.Unix(10000, 0)
	old := now.Add(-time.Hour)
	shown := progress.Show([]progress.Record{
		{Kind: progress.Shutdown, Command: "shutdown --within 8m0s", Alive: old},
		{Kind: progress.RollingUpdate, Command: "rolling-update", Alive: old},
	}, now)
	if advice := strings.Join(shown[0].Details, "\n"); strings.Contains(advice, "run the command again") {
		t.Errorf("the status page advises another shutdown:\n%s", advice)
	}

	all := progress.ShowStart(shown, progress.Start{Node: "pve1"})
	if len(all) != 2 || all[0].State != progress.Starting || all[1].Command != "rolling-update" {
		t.Errorf("the operations are %+v", all)
	}
}

func TestANodeThatBootsWhileAShutdownIsHeldIsNoStart(t *testing.T) {
	l := newLab(t, pvesim.V92)
	_, shutdownErr := shutdown.Run(t.Context(), l.Cluster, shutdown.Shutdown{Here: "pve1"})
	l.Fake.Advance(30 * time.Minute)
	if err := errors.Join(shutdownErr, l.Fake.SetNodeDown(1, false), l.Fake.SetNodeDown(2, false)); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(2 * time.Minute)
	l.Restart()

	// pve1 has no request, because a boot removes it.
	for phase, want := range map[string]bool{"": false, "held": false, "done": true} {
		l.Fake.SetFile(2, "/run/quorate-shutdown/request.json", `{"request":{"at":"2027-01-01T00:00:00Z","off":true,"phase":"`+phase+`"}}`+"\n")
		r, err := Read(t.Context(), l.Cluster)
		if err != nil {
			t.Fatal(err)
		}
		if starts := slices.ContainsFunc(r.Operations, func(o Operation) bool { return o.State == progress.Starting }); starts != want {
			t.Errorf("pve2 has a request to go off in the phase %q, and the status is\n%s", phase, r.Text())
		}
	}
}
