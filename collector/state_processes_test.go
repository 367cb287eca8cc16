package collector

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// A processNode is pve1 with one guest, which starts at boot.
type processNode struct {
	PVEAPI
	now       time.Time
	node      pve.Resource
	guest     pve.Resource
	processes map[pve.GuestID]bool
	apiErr    error
	tasks     pve.LockingTasks
	stopped   map[string]time.Time
	started   time.Time // zero: at the boot
	failed    map[string]watch.FailedStart
	hasLeft   bool
}

func (n *processNode) ClusterStatus(context.Context) (pve.Members, error) {
	self := pve.Member{Name: "pve1", Online: pve.Bool{V: true, Known: true}}
	return pve.Members{Name: "lab", Node: "pve1", Quorate: true, Nodes: []pve.Member{self}}, nil
}

func (n *processNode) Resources(context.Context) ([]pve.Resource, error) {
	if n.apiErr != nil {
		return nil, n.apiErr
	}
	return []pve.Resource{n.node, n.guest}, nil
}

func (n *processNode) sources(id pve.GuestID) Sources {
	boot := n.now.Add(-time.Hour)
	tracker, _ := faults.New(nil, n.now) // only a saved memory can be wrong
	return Sources{
		Node:   "pve1",
		Faults: tracker,
		PVE:    &PVESource{API: n},
		PVENode: &PVENodeSource{
			Members: n.ClusterStatus,
			Guests: func(context.Context) (map[pve.GuestID]bool, error) {
				if n.hasLeft {
					return map[pve.GuestID]bool{}, nil
				}
				return map[pve.GuestID]bool{id: true}, nil
			},
			Processes: func(context.Context) (map[pve.GuestID]bool, error) { return n.processes, nil },
		},
		Tasks: func(context.Context) (watch.TaskCounts, error) {
			started := map[string]time.Time{id.Label(): cmp.Or(n.started, boot.Add(time.Minute))}
			return watch.TaskCounts{
				Node: "pve1", Boot: boot, Started: started, Stopped: n.stopped, Running: n.tasks, FailedStarts: n.failed,
			}, nil
		},
	}
}

func TestANodeKnowsItsGuestsWithoutPVEStatd(t *testing.T) {
	const absent = -1
	id := pve.IDOfVM(100)
	alive, dead := map[pve.GuestID]bool{id: true}, map[pve.GuestID]bool{}

	for _, tt := range []struct {
		name, status       string
		processes          map[pve.GuestID]bool
		processUp, running float64
		isDown             bool
	}{
		{"both agree", "running", alive, absent, 1, false},
		{"it is paused", "paused", alive, absent, 1, false},
		{"it crashes behind an old status", "running", dead, 0, 0, true},
		{"it runs behind an old status", "stopped", alive, 1, 1, false},
		{"it crashes without a status", "unknown", dead, 0, 0, true},
		{"it runs without a status", "unknown", alive, 1, 1, false},
		{"only Proxmox VE has a status", "running", nil, absent, 1, false},
		{"nothing has a status", "unknown", nil, absent, absent, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := &processNode{now: time.Now(), processes: alive}
			n.node = pve.Resource{ID: "node/pve1", Type: "node", Node: "pve1", Status: "online", Uptime: pve.Int{V: 3600, Known: true}}
			n.guest = pve.Resource{ID: id.Label(), Type: id.Kind, Node: "pve1", Name: "mail", Status: "running"}
			e := newTestExporter(t, Options{Now: func() time.Time { return n.now }}, n.sources(id), PVESpec(), PVENodeSpec(), TasksSpec(), FaultsSpec())
			scrape := func() (cluster.State, MetricSet) {
				n.now = n.now.Add(time.Minute)
				return e.Scrape(t.Context(), Filter{}).State(n.now)
			}
			scrape()

			n.processes = tt.processes
			n.guest.Status = tt.status
			if tt.status == "unknown" {
				n.guest.Name = ""
				n.node.Status = "unknown"
				n.node.Uptime = pve.Int{}
			}
			scrape()
			state, facts := scrape()

			check := func(f *Family, label, value string, want float64) {
				got, present := facts.By(f.Name, label)[value]
				if !present {
					got = absent
				}
				if got != want {
					t.Errorf("%s is %v, want %v", f.Name, got, want)
				}
			}
			check(guestProcessUp, "name", "mail", tt.processUp)
			check(guestsRunning, "node", "pve1", tt.running)

			problems, _ := cluster.Sentences(verdict.Of(state).Problems)
			if strings.Contains(strings.Join(problems, "\n"), "vm:100 (mail) does not run") != tt.isDown {
				t.Errorf("the problems are %q", problems)
			}
		})
	}
}

func TestANodeNoticesACrashWithoutItsAPI(t *testing.T) {
	type steps = []func(*processNode)
	var (
		id        = pve.IDOfVM(100)
		runs      = func(n *processNode) { n.processes = map[pve.GuestID]bool{id: true} }
		ends      = func(n *processNode) { n.processes = map[pve.GuestID]bool{} }
		apiFails  = func(n *processNode) { n.apiErr = errors.New("connection refused") }
		isTagged  = func(n *processNode) { n.apiErr = nil; n.guest.Tags = "no-alert;test" }
		unread    = func(n *processNode) { n.processes = nil }
		stopTask  = func(n *processNode) { n.stopped = map[string]time.Time{id.Label(): n.now}; ends(n) }
		startTask = func(n *processNode) { n.started = n.now.Add(time.Minute); runs(n) }
		badStart  = func(n *processNode) { startTask(n); ends(n); n.failed = map[string]watch.FailedStart{id.Label(): {}} }
		leaves    = func(n *processNode) { n.hasLeft = true }
		backup    = func(n *processNode) { n.tasks.Backups++ }
		otherTask = func(n *processNode) { n.tasks.Others++ }
		idle      = func(n *processNode) { n.tasks = pve.LockingTasks{} }
	)
	for _, tt := range []struct {
		name  string
		steps steps
		isOff bool
	}{
		{"it runs", steps{runs}, false},
		{"it crashes", steps{ends}, true},
		{"it crashes, and runs again", steps{ends, runs}, false},
		{"the processes are unknown", steps{unread}, false},
		{"it crashes, and the processes become unknown", steps{ends, unread}, true},
		{"it has the tag no-alert", steps{isTagged, apiFails, ends}, false},
		{"it crashes, gets the tag no-alert, and runs again", steps{ends, isTagged, apiFails, runs}, false},
		{"a task stops it", steps{stopTask}, false},
		{"a backup may have stopped it", steps{backup, ends}, false},
		{"another task may have stopped it", steps{otherTask, ends}, false},
		{"it crashes, and is started during a backup", steps{ends, backup, startTask}, false},
		{"it crashes, and runs again during another task", steps{ends, otherTask, runs}, false},
		{"it crashes, and has a process for its backup", steps{ends, backup, runs}, true},
		{"its start fails, and it has a process for its backup", steps{ends, badStart, backup, runs}, true},
		{"it crashes twice, and has a process for its backup", steps{ends, startTask, ends, backup, runs}, true},
		{"it is stopped and started, runs, and crashes", steps{stopTask, startTask, runs, ends}, true},
		{"it crashes, and is migrated or destroyed", steps{ends, leaves}, false},
		{"it is still off after a backup", steps{backup, ends, idle}, true},
		{"it was stopped, and has a process for its backup", steps{stopTask, runs, backup, ends, idle}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := &processNode{now: time.Now()}
			n.node = pve.Resource{ID: "node/pve1", Type: "node", Node: "pve1", Status: "online", Uptime: pve.Int{V: 3600, Known: true}}
			n.guest = pve.Resource{ID: id.Label(), Type: id.Kind, Node: "pve1", Name: "mail", Status: "running"}
			e := newTestExporter(t, Options{Now: func() time.Time { return n.now }}, n.sources(id), PVESpec(), PVENodeSpec(), TasksSpec(), FaultsSpec())

			var facts MetricSet
			for _, step := range append(steps{runs, apiFails}, tt.steps...) {
				step(n)
				n.now = n.now.Add(10 * time.Minute)
				_, facts = e.Scrape(t.Context(), Filter{}).State(n.now)
			}

			if isOff := facts.By(guestOffAt.Name, "name")["mail"] > 0; isOff != tt.isOff {
				t.Errorf("reported as off: %t", isOff)
			}
		})
	}
}

func TestAKillIsTheReasonAfterAReboot(t *testing.T) {
	var m Metrics
	m.Add(guestOffAt, 500, "pve1", "qemu/100", "mail", "oom_kill")
	m.Add(guestOffAt, 0, "pve1", "qemu/101", "back", "oom_kill")
	m.Add(guestOffAt, 500, "pve1", "qemu/102", "crashed", "onboot")
	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}

	want := cluster.NewGuestFailure("qemu/100", "pve1", cluster.OutOfMemory, time.Unix(500, 0))
	if got := NewMetricSet(families).ClusterGuestFailures(); len(got) != 1 || got[0] != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
