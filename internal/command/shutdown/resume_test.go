package shutdown

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// A second task startall would skip the guests that run, and with them the pauses of the startup order.
func TestNodeWithoutAStateRunsOneStartAllAtATime(t *testing.T) {
	for name, prepare := range map[string]func(*lab){
		"the reply is lost": func(l *lab) {
			l.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/nodes/pve3/startall", Times: 1, LoseReply: true})
		},
		"an earlier run has begun it": func(l *lab) {
			if err := l.Cluster.Nodes.API("pve3").Do(l.T.Context(), "POST", "/nodes/pve3/startall", nil, nil); err != nil {
				l.T.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			l.command(3, "install -D -m 0644 /dev/stdin "+startDropIn, dropInText)
			startAlls := func() []pve.Task {
				tasks, err := pve.RunningTasks(t.Context(), l.Cluster.Nodes.API("pve3"), "pve3")
				if err != nil {
					t.Fatal(err)
				}
				return slices.DeleteFunc(tasks, func(task pve.Task) bool { return task.Type != "startall" })
			}
			prepare(l)
			if _, err := Resume(t.Context(), l.Cluster, "pve3"); err != nil {
				t.Fatal(err)
			}
			if tasks := startAlls(); len(tasks) > 1 {
				t.Errorf("these tasks run at the same time: %v", tasks)
			}
			l.Fake.Advance(time.Minute)
			if _, _, there := l.Fake.FileOf(3, startDropIn); there || !l.runs(300) {
				t.Errorf("pve3 has the drop-in: %v, vm:300 runs: %v", there, l.runs(300))
			}
		})
	}
}
