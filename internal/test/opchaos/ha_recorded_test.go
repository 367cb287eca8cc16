package opchaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim/hascenario"
	"github.com/quorate/quorate/internal/test/testkit"
)

func readScenarios(t *testing.T) []hascenario.Scenario {
	t.Helper()
	all := slices.Concat(
		hascenario.Read(t, testkit.Recordings(t, "proxmox/ha-scenarios")),
		hascenario.Read(t, "../../../alerts/testdata/ha-scenarios"),
	)
	// The second folder has neither datacenter.cfg nor rules.cfg. These settings follow from what HA does in the recordings.
	const onlyNode3 = "node-affinity: only\n\tnodes node3\n\tresources %s\n\tstrict 1\n"
	for _, s := range all {
		switch first := &s.Steps[0]; s.Name {
		case "all-reboot-one-by-one", "started-while-its-node-is-off":
			first.Datacenter.HA.ShutdownPolicy = "migrate"
		case "shutdown-frozen-and-never-back":
			first.Datacenter.HA.ShutdownPolicy = "freeze"
		case "nowhere-to-go", "nowhere-to-go-then-disabled":
			for sid := range first.Resources {
				first.Rules += fmt.Sprintf(onlyNode3, sid)
			}
		}
	}
	return all
}

// The recordings are from the real CRM and LRM of pve-ha-manager 5.2.
func TestTheHAModelFollowsTheRecordedScenarios(t *testing.T) {
	testkit.Slow(t)
	reasons := map[string]string{}
	for reason, names := range unplayableScenarios() {
		for _, name := range names {
			reasons[name] = reason
		}
	}
	for _, s := range readScenarios(t) {
		reason := reasons[s.Name]
		delete(reasons, s.Name)
		t.Run(s.Name, func(t *testing.T) {
			found := compareScenario(t, s)
			switch {
			case reason == "":
				for _, difference := range found {
					t.Error(difference)
				}
			case len(found) == 0:
				t.Error("the model follows this scenario: remove it from unplayableScenarios")
			default:
				t.Skip(reason)
			}
		})
	}
	for name := range reasons {
		t.Errorf("unplayableScenarios has %s, which is not recorded", name)
	}
}

func compareScenario(t *testing.T, s hascenario.Scenario) []string {
	t.Helper()
	model, err := playScenario(s)
	if err != nil {
		return []string{err.Error()}
	}
	return differences(recordedStates(t, s), model)
}

// states are the values of subjects such as "node node1" or "service vm:100". In a recording, a missing subject is unknown.
type states map[string]string

// A timeline has the states by the second of the scenario.
type timeline map[int64]states

// A step is recorded at the end of its 20 s, and all daemons have run at their beginning.
func beginOf(step hascenario.Step) int64 { return step.T - hascenario.Resolution }

// playScenario returns the states of the model in each second.
func playScenario(s hascenario.Scenario) (timeline, error) {
	r := newReplay(s)
	defer r.endActivities()
	model := timeline{}
	for t := s.Steps[0].T; t <= s.Steps[len(s.Steps)-1].T+tolerance; t++ {
		for _, c := range s.Commands {
			if c.From != t {
				continue
			}
			if err := r.command(c.Value); err != nil {
				return nil, err
			}
		}
		r.second(t)
		model[t] = r.states()
	}
	return model, nil
}

func (r *replay) states() states {
	all := states{"fencing": r.armedState()}
	for n, state := range r.ha.nodes {
		all["node "+r.nameOf(n)] = state
	}
	for n, l := range r.ha.lrms {
		all["LRM mode "+r.nameOf(n)] = l.mode
		all["LRM state "+r.nameOf(n)] = l.state
	}
	for sid, g := range r.bySID {
		if g.running {
			all["guest "+sid] = r.nameOf(g.node)
		}
		if s := r.ha.services[g]; s != nil {
			all["service "+sid] = s.state + " on " + r.nameOf(s.node)
			if s.home != nil {
				all["maintenance node of "+sid] = r.nameOf(s.home)
			}
		}
	}
	return all
}

// recordedStatus is the answer to /cluster/ha/status/manager_status.
type recordedStatus struct {
	Manager struct {
		Nodes    map[string]string `json:"node_status"`
		Services map[string]struct {
			State, Node string
			Home        string `json:"maintenance_node"`
		} `json:"service_status"`
	} `json:"manager_status"`
	LRMs map[string]struct{ Mode, State string } `json:"lrm_status"`
}

func recordedStates(t *testing.T, s hascenario.Scenario) timeline {
	t.Helper()
	recorded := timeline{}
	for _, step := range s.Steps[1:] { // the first step is before the boot
		all := states{}
		recorded[beginOf(step)] = all
		for sid, running := range s.Running {
			if showsWhereItRuns(s, sid, step.T) {
				all["guest "+sid] = hascenario.At(running, step.T)
			}
		}
		if !step.Answered() {
			continue
		}
		var status recordedStatus
		if err := json.Unmarshal(step.Status, &status); err != nil {
			t.Fatalf("step at %d s: %v", step.T, err)
		}
		// With rounds of 20 s, a change of the master can take more than the 30 s after which the API reports "standby".
		if next := hascenario.At(s.Masters, step.T+hascenario.Resolution); next == hascenario.At(s.Masters, step.T) {
			all["fencing"] = hascenario.At(s.Armed, step.T)
		}
		for node := range s.Nodes {
			all["node "+node] = status.Manager.Nodes[node]
		}
		for node, l := range status.LRMs {
			all["LRM mode "+node] = l.Mode
			all["LRM state "+node] = l.State
		}
		for sid := range s.Running {
			all["service "+sid] = ""
			all["maintenance node of "+sid] = ""
		}
		for sid, service := range status.Manager.Services {
			all["service "+sid] = service.State + " on " + service.Node
			all["maintenance node of "+sid] = service.Home
		}
	}
	return recorded
}

// showsWhereItRuns is false where the simulator differs from a real guest. Its VMs are off from the beginning of a live migration
// until the next round of the target. A migration by hand moves only the configuration.
func showsWhereItRuns(s hascenario.Scenario, sid string, t int64) bool {
	movedByHand := slices.ContainsFunc(s.Commands, func(c hascenario.Interval) bool {
		return c.From < t && strings.HasPrefix(c.Value, "service "+sid+" manual-migrate")
	})
	migrates := hascenario.At(s.Services[sid], t) == "migrate" || hascenario.At(s.Services[sid], t-hascenario.Resolution) == "migrate"
	return !movedByHand && !migrates
}

// tolerance is by how many seconds the model may be earlier or later. The simulator has rounds of 20 s instead of 10 s, and its
// boots, starts and migrations take no time.
const tolerance = 40

// differences returns the first difference of each subject. The model must have each recorded value at about the same time. The
// recording must have each value that the model keeps from one step to the next.
func differences(recorded, model timeline) (all []string) {
	subjects := states{}
	for _, s := range recorded {
		maps.Copy(subjects, s)
	}
	times := slices.Sorted(maps.Keys(recorded))
	for _, subject := range slices.Sorted(maps.Keys(subjects)) {
		for _, t := range times {
			want, known := recorded[t][subject]
			if !known {
				continue
			}
			got := model[t][subject]
			missing := !model.hasNear(t, subject, want)
			extra := model.keeps(t, subject) && !recorded.hasNear(t, subject, got)
			if missing || extra {
				all = append(all, fmt.Sprintf("at %d s, %s is %q, want %q\n    model:     %s\n    recording: %s",
					t, subject, got, want, model.changes(subject), recorded.changes(subject)))
				break
			}
		}
	}
	return all
}

func (l timeline) hasNear(t int64, subject, value string) bool {
	for near := t - tolerance; near <= t+tolerance; near++ {
		if s, ok := l[near]; ok && s[subject] == value {
			return true
		}
	}
	return false
}

// keeps reports whether the value at t lasts until the next step.
func (l timeline) keeps(t int64, subject string) bool {
	for later := t + 1; later <= t+hascenario.Resolution; later++ {
		if l[later][subject] != l[t][subject] {
			return false
		}
	}
	return true
}

func (l timeline) changes(subject string) string {
	var all []string
	last := ""
	for _, t := range slices.Sorted(maps.Keys(l)) {
		if value := l[t][subject]; value != last {
			all = append(all, fmt.Sprintf("%d %q", t, value))
			last = value
		}
	}
	return strings.Join(all, ", ")
}
