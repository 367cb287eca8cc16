package maintenance

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (l *lab) mustEnable(m Request) *Report {
	l.T.Helper()
	r, err := Enable(l.T.Context(), l.Cluster, m)
	if err != nil {
		l.T.Fatal(err)
	}
	return r
}

func (l *lab) mustDisable(node string) *Report {
	l.T.Helper()
	r, err := Disable(l.T.Context(), l.Cluster, Request{Node: node})
	if err != nil {
		l.T.Fatal(err)
	}
	return r
}

// wantError fails the test unless the error has these words, and no JSON.
func wantError(t *testing.T, err error, words ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want one with %q", words)
	}
	operatelab.WantWords(t, err.Error(), words...)
	if strings.ContainsAny(err.Error(), "{}") {
		t.Errorf("the error has JSON: %v", err)
	}
}

func TestAnHAGuestLeavesTheNodeThatItPrefers(t *testing.T) {
	testkit.Slow(t)
	sids := []string{"vm:100", "ct:110"}
	for name, addRule := range map[string]func(*lab){
		"priorities": func(l *lab) {
			l.Fake.AddNodeAffinity("home", map[string]int{"pve1": 2, "pve2": 1, "pve3": 1}, false, sids...)
		},
		"strict priorities": func(l *lab) { l.Fake.AddNodeAffinity("home", map[string]int{"pve1": 2, "pve3": 1}, true, sids...) },
		"only its own node": func(l *lab) { l.Fake.AddNodeAffinity("home", map[string]int{"pve1": 0}, false, sids...) },
		"other nodes avoided": func(l *lab) {
			rule := pve.Params{"rule": "away", "type": "node-affinity", "affinity": "negative", "nodes": "pve2,pve3", "resources": "vm:100,ct:110"}
			if err := l.Cluster.Nodes.API("pve1").Do(l.T.Context(), "POST", "/cluster/ha/rules", rule, nil); err != nil {
				l.T.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, pvesim.V93)
			addRule(l)
			if r := l.mustEnable(Request{Node: "pve1"}); len(r.Moved) != 2 || !r.OK() {
				t.Errorf("not both guests have moved:\n%s", r.Text())
			}
			l.mustDisable("pve1")
			l.WantGuestOn(100, "pve1")
			l.WantGuestOn(110, "pve1")
		})
	}
}

func TestARequestedMigrationFromThePreferredNodeIsRefusedInWords(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.AddNodeAffinity("home", map[string]int{"pve1": 2, "pve2": 1, "pve3": 1}, false, "vm:100", "ct:110")
	for vmid, sid := range map[int]string{100: "vm:100", 110: "ct:110"} {
		_, err := migrate.Run(t.Context(), l.Cluster, migrate.Move{VMID: vmid, Target: "pve3"})
		wantError(t, err, "nothing was changed", "an HA rule prefers another node", "`ha-manager set "+sid+" --failback 0`")
	}

	move := func() error {
		_, err := migrate.Run(t.Context(), l.Cluster, migrate.Move{VMID: 100, Target: "pve3"})
		return err
	}
	advice.Follow(t, "an HA rule prefers another node", move, func(r advice.Reason) {
		l.mustRun(1, "pvesh set /cluster/ha/resources/"+r.Value("ha-manager set")+" --failback "+r.Value("--failback"))
	})
	l.WantGuestOn(100, "pve3")
}

func TestAGuestWithAnIdentityDoesNotMoveToNodesThatWouldLoseIt(t *testing.T) {
	l := newLab(t, pvesim.V93)
	for _, vmid := range []int{100, 110} {
		l.Fake.SetConfig(vmid, "meta", "uid=0123456789abcdef")
	}
	l.Fake.SetPackage(2, "pve-manager", "9.2.11")
	l.Fake.SetPackage(3, "pve-manager", "9.2.11")
	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve1"})
	wantError(t, err, "vm:100 (dns) cannot move", "ct:110 (mail) cannot move", "update it to 9.2.33 or newer first")
}

func TestANewCauseAgainstATargetIsNamedWithoutJSON(t *testing.T) {
	l := newLab(t, pvesim.V93)
	const reply = `{"data":{"running":1,"allowed_nodes":[],"not_allowed_nodes":{"pve2":{"missing-license":{"a":1}},"pve3":{"missing-license":{"a":1}}}}}`
	l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve1/qemu/100/migrate", Status: 200, Body: reply})
	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve1"})
	wantError(t, err, "missing license; `pvesh get /nodes/pve1/qemu/100/migrate` has the details")
}

func TestAClusterThatNeverHadHAHasAMaintenanceMode(t *testing.T) {
	testkit.Slow(t)
	for _, v := range pvesim.Versions() {
		t.Run(string(v), func(t *testing.T) {
			l := &lab{operatelab.NewWithoutHA(t, v)}
			l.mustEnable(Request{Node: "pve2", Leave: []int{201}})
			l.WantRunning(201, false)
			if node, runs := l.Fake.GuestNode(200); node == "pve2" || !runs {
				t.Errorf("vm:200 is on %s, and runs: %t", node, runs)
			}

			l.Restart()
			if r := l.mustEnable(Request{Node: "pve2", Leave: []int{201}}); r.Changed {
				t.Errorf("a second run has changed something:\n%s", r.Text())
			}
			_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve3"})
			wantError(t, err, "pve2 is in maintenance mode")
			_, err = migrate.Run(t.Context(), l.Cluster, migrate.Move{VMID: 200, Target: "pve2"})
			wantError(t, err, "pve2 is in maintenance mode")

			l.mustDisable("pve2")
			l.WantRunning(201, true)
			l.WantNoSavedState()
			if n, _ := l.State().Node("pve2"); !n.Usable() {
				t.Errorf("pve2 is not usable: %+v", n)
			}
		})
	}
}

func TestTheMaintenanceOfTheHAMasterNeedsAnotherManager(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.FailService(2, "pve-ha-crm")
	l.Fake.FailService(3, "pve-ha-crm")
	l.Fake.Advance(time.Minute)

	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve1", NoWait: true})
	wantError(t, err, "no other node can become HA master: pve-ha-crm does not run on pve2, pve3", "--accept ha")
	l.mustEnable(Request{Node: "pve1", NoWait: true, Accept: []string{cluster.AcceptHA}})
}

func TestTheAdviceForAnHAMasterWithoutAStandbyWorks(t *testing.T) {
	m := Request{Node: "pve1", NoWait: true}
	enable := func(l *lab, m *Request) func() error {
		return func() error {
			_, err := Enable(l.T.Context(), l.Cluster, *m)
			return err
		}
	}

	t.Run("the others are stopped", func(t *testing.T) {
		l := newLab(t, pvesim.V93)
		l.mustRun(2, "systemctl stop pve-ha-crm")
		l.mustRun(3, "systemctl stop pve-ha-crm")
		advice.Follow(t, "; run `systemctl start pve-ha-crm` there", enable(l, &m), func(r advice.Reason) {
			l.mustRun(2, r.Command("systemctl start"))
		})
	})
	t.Run("their states cannot be read", func(t *testing.T) {
		l := newLab(t, pvesim.V93)
		l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/*/services/pve-ha-crm/state", Status: 500, Reason: "got timeout"})
		advice.Follow(t, "the HA master would go down", enable(l, &m), func(r advice.Reason) { m.Accept = r.Accept() })
	})
}

func (l *lab) mustRun(node int, command string) {
	l.T.Helper()
	if exit, _, errs := l.Fake.RunCommand(node, command, ""); exit != 0 {
		l.T.Fatalf("%s: %s", command, errs)
	}
}

func TestTheFirstHAGuestDoesNotEndAMaintenance(t *testing.T) {
	testkit.Slow(t)
	for _, enablesAgain := range []bool{false, true} {
		l := &lab{operatelab.NewWithoutHA(t, pvesim.V93)}
		m := Request{Node: "pve2", Leave: []int{201}}
		l.mustEnable(m)
		if err := l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:200"}); err != nil {
			t.Fatal(err)
		}
		l.Fake.Advance(time.Minute)

		_, err := migrate.Run(t.Context(), l.Cluster, migrate.Move{VMID: 200, Target: "pve2"})
		wantError(t, err, "pve2 is in maintenance mode")
		if enablesAgain {
			if l.mustEnable(m); l.Fake.NodeStatus(2) != pve.HANodeMaintenance {
				t.Errorf("the HA state of pve2 is %s", l.Fake.NodeStatus(2))
			}
		}

		l.mustDisable("pve2")
		l.WantRunning(201, true)
		l.WantNoSavedState()
	}
}
