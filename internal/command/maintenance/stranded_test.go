package maintenance

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// withHAError returns a list with the guest 100, which HA has given up, and which can start again.
func withHAError(t *testing.T) (*lab, *GuestList) {
	l := newLab(t, pvesim.V93)
	l.Fake.FailStart("vm:100", true)
	for _, state := range []string{"stopped", "started"} {
		if err := l.Fake.SetHAState("vm:100", state); err != nil {
			t.Fatal(err)
		}
		l.Fake.Advance(10 * time.Minute)
	}
	if state, _ := l.Fake.ServiceState("vm:100"); state != "error" {
		t.Fatalf("the HA state is %s", state)
	}
	l.Fake.FailStart("vm:100", false)
	return l, &GuestList{c: l.Cluster, node: "pve1", maintenanceGuests: maintenanceGuests{Moving: []int{100}}}
}

func TestAnInterruptLeavesNoHAGuestDisabled(t *testing.T) {
	l, list := withHAError(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := list.save(ctx); err != nil {
		t.Fatal(err)
	}
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "is disabled in HA", cancel)
	if _, err := Disable(ctx, l.Cluster, Request{Node: "pve1"}); err == nil {
		t.Fatal("it was not interrupted")
	}
	l.Fake.Advance(5 * time.Minute)
	l.WantRunning(100, true)
}

func TestAGuestThatStaysDisabledIsNamedAndLaterLeftToAPerson(t *testing.T) {
	testkit.Slow(t)
	for _, states := range [][]string{nil, {"started", "disabled"}} {
		l, list := withHAError(t)
		all := l.Cluster.Names
		l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "is disabled in HA", func() { l.Cluster.Names = []string{"gone"} })
		_, err := list.checkMoved(t.Context())
		if left, ok := errors.AsType[*operation.UnfinishedError](err); !ok || !strings.Contains(left.Do, "ha-manager set 100") {
			t.Errorf("got %v", err)
		}
		l.Cluster.Names = all
		for _, state := range states {
			l.Fake.Advance(time.Minute)
			if err := l.Fake.SetHAState("vm:100", state); err != nil {
				t.Fatal(err)
			}
			l.Fake.Advance(time.Minute)
		}
		if _, err := Disable(t.Context(), l.Cluster, Request{Node: "pve1"}); err != nil {
			t.Fatal(err)
		}
		l.WantRunning(100, states == nil)
		l.WantNoSavedState()
	}
}

func TestOnlyItsOwnRecentMigrationStrandsAContainer(t *testing.T) {
	for name, tt := range map[string]struct {
		from      string
		age       time.Duration
		ran, want bool
	}{
		"it has just failed":                {from: "pve3", want: true},
		"a person has moved it":             {from: "pve2"},
		"it is long ago":                    {from: "pve3", age: 8 * 24 * time.Hour},
		"only its node still lists a start": {from: "pve3", ran: true},
	} {
		l := newLab(t, pvesim.V93)
		s := l.State()
		g, _ := s.Guest(200)
		l.Fake.RunCommand(2, "qm stop 200 --skiplock 1", "")
		l.Fake.Advance(time.Minute)
		at := pve.Int{V: l.Cluster.Clock.Now().Add(-tt.age).Unix(), Known: true}
		if tt.ran {
			start := pve.Params{"vms": "200", "force": true}
			if err := l.Cluster.Nodes.API(g.Node).Do(t.Context(), "POST", pve.NodePath(g.Node, "startall"), start, nil); err != nil {
				t.Fatal(err)
			}
			l.Fake.Advance(time.Minute)
		}
		g.Kind = "lxc" // the start of a VM counts in the same way
		failed := pve.Task{Type: "vzmigrate", ID: "200", Node: tt.from, Status: "migration problems", StartTime: at, EndTime: at}
		list := &GuestList{c: l.Cluster, node: "pve3"}
		if got, err := list.isStranded(t.Context(), s, []pve.Task{failed}, g); err != nil || got != tt.want {
			t.Errorf("%s: got %t, %v", name, got, err)
		}
	}
}

func TestAGuestThatIsMissingInOneReplyDoesNotStayDisabled(t *testing.T) {
	testkit.Slow(t)
	for _, path := range []string{"/cluster/resources", "/cluster/ha/status/current"} {
		l, list := withHAError(t)
		l.OnEvent("let HA start", func() {
			l.Fake.Inject(pvesim.Rule{Method: "GET", Path: path, Times: 1, Status: 200, Body: `{"data":[]}`})
		})
		if off, err := list.checkMoved(t.Context()); err != nil || off != nil {
			t.Errorf("%s: got %q, %v", path, off, err)
		}
	}
}

func TestTheHAResetOfARemovedGuestEnds(t *testing.T) {
	l := newLab(t, pvesim.V93)
	list := &GuestList{c: l.Cluster, node: "pve1", maintenanceGuests: maintenanceGuests{HADisabled: 999}}
	if err := list.endHAReset(t.Context()); err != nil || list.HADisabled != 0 {
		t.Errorf("got %d, %v", list.HADisabled, err)
	}
}

// For the backup of a VM that is off, Proxmox VE starts a paused QEMU, and lists the VM as running.
func TestABackupDoesNotHideAStrandedVM(t *testing.T) {
	l, list := withHAError(t)
	l.Fake.StartForBackup(100)
	s, stranded, err := list.stranded(t.Context())
	if err != nil || len(stranded) != 1 {
		t.Errorf("stranded: %v, %v", stranded, err)
	}
	if off, err := operation.NotRunning(t.Context(), l.Cluster, s, []int{100}); err != nil || len(off) != 1 {
		t.Errorf("not running: %q, %v", off, err)
	}
}
