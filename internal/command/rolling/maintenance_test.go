package rolling

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// haManagerMaintenance changes the maintenance mode without Quorate.
func (l *lab) haManagerMaintenance(node string, on bool) {
	if err := l.Cluster.Run(l.T.Context(), "pve1", nodes.NodeMaintenance(node, on)); err != nil {
		l.T.Fatal(err)
	}
	l.Fake.Advance(5 * time.Minute)
}

// failUpdate runs an update of a node whose apt fails.
func (l *lab) failUpdate(node string) {
	remove := l.Fake.Inject(pvesim.Rule{Command: "-y -o Dpkg", Status: 100, Reason: "E: disk full"})
	defer remove()
	if _, err := Run(l.T.Context(), l.Cluster, Update{Nodes: []string{node}}); err == nil {
		l.T.Fatal("the update has not failed")
	}
}

func (l *lab) must(_ *maintenance.Report, err error) {
	if err != nil {
		l.T.Fatal(err)
	}
}

func TestTheMaintenanceOfAPersonIsAnObstacle(t *testing.T) {
	testkit.Slow(t)
	pve2 := maintenance.Request{Node: "pve2"}
	for _, tt := range []struct {
		name string
		node int
		do   func(l *lab)
	}{
		{"before the first update", 2, func(l *lab) { l.haManagerMaintenance("pve2", true) }},
		{"after a failed update that needed no maintenance", 3, func(l *lab) {
			l.failUpdate("pve3")
			l.haManagerMaintenance("pve3", true)
		}},
		{"after an update that was abandoned with quorate", 2, func(l *lab) {
			l.failUpdate("pve2")
			l.must(maintenance.Disable(l.T.Context(), l.Cluster, pve2))
			l.haManagerMaintenance("pve2", true)
		}},
		{"after an update that was abandoned with ha-manager", 2, func(l *lab) {
			l.failUpdate("pve2")
			l.haManagerMaintenance("pve2", false)
			l.must(maintenance.Enable(l.T.Context(), l.Cluster, pve2))
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newRollingLab(t, pvesim.V93)
			tt.do(l)
			node := l.Fake.Node(tt.node).Name()
			u := Update{Nodes: []string{node}}
			obstacle := node + " is in maintenance mode; end that first with `quorate maintenance disable " + node + "`"

			plan, err := Plan(t.Context(), l.Cluster, u)
			if err != nil || plan.OK() || !strings.Contains(plan.Text(), obstacle) {
				t.Errorf("%v, the plan is %+v", err, plan)
			}
			if _, err := Run(t.Context(), l.Cluster, u); err == nil || !strings.Contains(err.Error(), obstacle) {
				t.Errorf("got %v", err)
			}

			u.Accept = []string{cluster.AcceptNodes}
			r, err := Run(t.Context(), l.Cluster, u)
			if err != nil || !r.Nodes[0].Done || r.Nodes[0].Skipped {
				t.Fatalf("with the risk accepted: %v, %+v", err, r)
			}
			l.Fake.Advance(time.Minute)
			if state := l.Fake.NodeStatus(tt.node); state != "maintenance" {
				t.Errorf("the HA state of %s is %q", node, state)
			}
			operatelab.WantWords(t, r.Text(), "the update has not put this node into maintenance mode, and does not end that mode")
		})
	}
}

func TestAMaintenanceThatBeginsDuringTheUpdateStays(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "apt-get dist-upgrade", func() {
		l.Fake.RunCommand(1, "ha-manager crm-command node-maintenance enable pve3", "")
	})
	if _, err := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve3"}}); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Minute)
	if state := l.Fake.NodeStatus(3); state != "maintenance" {
		t.Errorf("the HA state of pve3 is %q", state)
	}
}

func TestTheNooutOfAPersonStaysAfterAnInterrupt(t *testing.T) {
	testkit.Slow(t)
	u := Update{Nodes: []string{"pve2"}}
	for name, interrupt := range map[string]func(l *lab){
		"the update had removed its own flag": func(l *lab) {
			defer l.Fake.Inject(pvesim.Rule{Command: "node-maintenance disable", Status: 255, Reason: "queue is full"})()
			if _, err := Run(l.T.Context(), l.Cluster, u); err == nil {
				l.T.Fatal("the update has not failed")
			}
		},
		"the update was abandoned": func(l *lab) {
			l.failUpdate("pve2")
			if err := (&nodeRun{c: l.Cluster}).writeNoout(l.T.Context(), l.State(), false); err != nil {
				l.T.Fatal(err)
			}
			l.must(maintenance.Disable(l.T.Context(), l.Cluster, maintenance.Request{Node: "pve2"}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newRollingLab(t, pvesim.V93)
			interrupt(l)
			flag("noout")(t, l)

			_, err := Run(t.Context(), l.Cluster, u)
			if err != nil || !slices.Equal(l.Fake.CephFlags(), []string{"noout"}) || l.Fake.NodeStatus(2) != "online" {
				t.Errorf("%v, flags %q, the HA state is %q", err, l.Fake.CephFlags(), l.Fake.NodeStatus(2))
			}
		})
	}
}

func TestARecordWithoutTheKeyMaintenanceIsContinued(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	l.haManagerMaintenance("pve2", true)
	flag("noout")(t, l)
	record := json.RawMessage(`{"id":"a","began":"2020-01-01T00:00:00Z","saved":"2020-01-01T00:01:00Z",
		"current":{"node":"pve2","reboot":false,"began":"2020-01-01T00:00:00Z","noout":true}}`)
	if err := operation.WriteSaved(t.Context(), l.Cluster, rollingFile, record); err != nil {
		t.Fatal(err)
	}
	u := Update{Nodes: []string{"pve2"}}

	plan, err := Plan(t.Context(), l.Cluster, u)
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantWords(t, plan.Text(), "1. pve2: continued from an earlier run, ", ", then the end of its maintenance mode")
	if _, err := Run(t.Context(), l.Cluster, u); err != nil || len(l.Fake.CephFlags()) > 0 || l.Fake.NodeStatus(2) != "online" {
		t.Errorf("%v, flags %q, the HA state is %q", err, l.Fake.CephFlags(), l.Fake.NodeStatus(2))
	}
}

func TestThePlanAndTheResultShowCriticalProblems(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	u := Update{Nodes: []string{"pve3"}}
	if plan, err := Plan(t.Context(), l.Cluster, u); err != nil || plan.Problems != nil {
		t.Fatalf("of a healthy cluster: %v, %+v", err, plan)
	}
	l.Fake.FailStart("vm:100", true)
	l.Fake.KillGuest(100)
	l.Fake.Advance(10 * time.Minute)

	plan, err := Plan(t.Context(), l.Cluster, u)
	if err != nil || !plan.OK() {
		t.Fatalf("%v, %+v", err, plan)
	}
	result, err := Run(t.Context(), l.Cluster, u)
	if err != nil || !result.OK() {
		t.Fatalf("%v, %+v", err, result)
	}
	for _, r := range []*Report{plan, result} {
		operatelab.WantWords(t, r.Text(), "Critical problems (see `quorate status`):\n  ! HA guest vm:100 (dns) is in state error")
	}
}

func TestAFailedReadIsNotShownAsNoCriticalProblem(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "apt-get dist-upgrade", func() {
		l.Fake.Inject(pvesim.Rule{Path: "/cluster/ha/status/*", Status: 500, Reason: "got timeout"})
	})

	r, _ := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve3"}})
	operatelab.WantWords(t, strings.Join(r.Problems, "\n"), "critical problems can be missing here, because this is unknown: ", "got timeout")
}

func TestAFailedUpdateDoesNotGuessTheMaintenanceMode(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Path: "/cluster/ha/status/manager_status", Nth: 2, Status: 403}) // the first read is that of the state
	v := &nodeRun{NodeUpdate: &NodeUpdate{Node: "pve2"}, c: l.Cluster}
	v.ownsMaintenance = true

	state, undo := v.describeLeftovers(t.Context())
	if want := []string{"it is unknown whether pve2 is in maintenance mode"}; !slices.Equal(state, want) {
		t.Errorf("got the state %q, want %q", state, want)
	}
	if want := []string{"`quorate maintenance disable pve2`"}; !slices.Equal(undo, want) {
		t.Errorf("got the commands %q, want %q", undo, want)
	}
}
