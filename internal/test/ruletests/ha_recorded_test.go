package ruletests_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/test/exposition"
	"github.com/quorate/quorate/internal/test/pvesim/hascenario"
	"github.com/quorate/quorate/internal/test/testkit"
)

// Scenarios of Proxmox's HA simulator: NAME.jsonl.gz has the answers of the API after each step of 20 s, index.json what
// happened. testdata/ha-scenarios has more faults in the middle of a failover, and several at once.
func TestRecordedHAScenariosAreExportedAsTheyHappened(t *testing.T) {
	testkit.Slow(t)
	testkit.Recorded(t, "ha-scenarios", []string{testkit.Recordings(t, "proxmox/ha-scenarios"), "../../../alerts/testdata/ha-scenarios"}, func(t *testing.T, dir string) {
		for _, s := range readScenarios(t, dir) {
			t.Run(s.name, func(t *testing.T) {
				for _, difference := range s.compare(t) {
					t.Error(difference)
				}
			})
		}
	})
}

// That the comparison above finds a difference.
func TestAScenarioThatWentOtherwiseDiffers(t *testing.T) {
	testkit.Slow(t)
	all := readScenarios(t, testkit.Recordings(t, "proxmox/ha-scenarios"))
	for want, change := range map[string]func(*scenario){
		"fences of node3: 1, want 0":                                     func(s *scenario) { s.Fenced = nil },
		"failovers from node3: 1, want 0 to 0":                           func(s *scenario) { s.Recoveries = nil },
		"took 138 s, want 60":                                            func(s *scenario) { fast := int64(60); s.Recoveries[0].Seconds = &fast },
		"failed failovers: 0, want 1":                                    func(s *scenario) { s.Recovering = map[string][]interval{"vm:102": {{From: 300, To: 720}}} },
		`pve_ha_manager_info{node="node1"} is 1, want none`:              func(s *scenario) { s.Masters = []interval{{Value: "node2", From: 40, To: 720}} },
		`pve_ha_state{id="node/node1",state="maintenance"} is 0, want 1`: func(s *scenario) { s.Nodes["node1"] = []interval{{Value: "maintenance", From: 40, To: 720}} },
		"pve_ha_armed is 1, want 0":                                      func(s *scenario) { s.Armed = []interval{{Value: "disarmed", From: 40, To: 720}} },
		"vm:101 runs on node2, pve_ha_service_node_info has node1":       func(s *scenario) { s.Running["vm:101"] = []interval{{Value: "node2", From: 40, To: 720}} },
		"the files of /etc/pve have":                                     func(s *scenario) { s.steps[0].Resources["vm:102"] = haResource{State: "stopped"} },
	} {
		i := slices.IndexFunc(all, func(s *scenario) bool { return s.name == "test-basic1" })
		s := *all[i]
		s.Nodes, s.Services, s.Running, s.Recoveries, s.steps = maps.Clone(s.Nodes), maps.Clone(s.Services), maps.Clone(s.Running), slices.Clone(s.Recoveries), slices.Clone(s.steps)
		s.steps[0].Resources = maps.Clone(s.steps[0].Resources)
		change(&s)
		if got := strings.Join(s.compare(t), "\n"); !strings.Contains(got, want) {
			t.Errorf("no %q in %.1000s", want, got)
		}
	}
}

// An exporter that is restarted, or misses scrapes, counts nothing that has not happened.
func TestRecordedHAScenariosAreNeverCountedTwice(t *testing.T) {
	testkit.Slow(t)
	counts := func(steps []haStep) [3]uint64 {
		tracker := hawatch.NewTracker()
		for _, s := range steps {
			if s.Answered() {
				tracker.Observe(s.ha)
			}
		}
		c := tracker.Counts()
		return [3]uint64{total(c.Fences), total(c.Failovers), total(c.Failed)}
	}
	for _, s := range readScenarios(t, testkit.Recordings(t, "proxmox/ha-scenarios")) {
		whole := counts(s.steps)
		check := func(what string, at int, parts ...[]haStep) {
			var got [3]uint64
			for _, p := range parts {
				for i, n := range counts(p) {
					got[i] += n
				}
			}
			if got[0] > whole[0] || got[1] > whole[1] || got[2] > whole[2] {
				t.Errorf("%s: %s %d: fences, failovers and failures are %d, want at most %d", s.name, what, at, got, whole)
			}
		}
		if whole != [3]uint64{} {
			for k := range s.steps {
				check("restart after step", k, s.steps[:k+1], s.steps[k:])
			}
		}
		for _, every := range []int{2, 3, 5, 9} {
			var some []haStep
			for i := every - 1; i < len(s.steps); i += every {
				some = append(some, s.steps[i])
			}
			check("one scrape in", every, some)
		}
	}
}

const resolution = hascenario.Resolution

type (
	interval   = hascenario.Interval
	recovery   = hascenario.Recovery
	haResource = hascenario.Resource
)

type scenario struct {
	hascenario.Scenario
	name  string
	steps []haStep
}

func at(list []interval, t int64) string { return hascenario.At(list, t) }

// haStep is a step with its parsed answers.
type haStep struct {
	hascenario.Step
	ha   pve.HA
	rows []haRow
}

// haRow is a row of /cluster/ha/status/current.
type haRow struct {
	Type, Node, SID string
	CRMState        string `json:"crm_state"`
	Requested       string `json:"request_state"`
	Timestamp       int64
}

func readScenarios(t *testing.T, dir string) (all []*scenario) {
	t.Helper()
	for _, recorded := range hascenario.Read(t, dir) {
		s := &scenario{Scenario: recorded, name: recorded.Name}
		for _, raw := range recorded.Steps {
			step := haStep{Step: raw}
			if step.Answered() {
				var err error
				if step.ha, err = pve.ParseHAReplies(step.Current, step.Status, time.Unix(step.Time, 0)); err == nil {
					err = json.Unmarshal(step.Current, &step.rows)
				}
				if err != nil {
					t.Fatalf("%s, step %d: %v", s.name, len(s.steps)+1, err)
				}
			}
			s.steps = append(s.steps, step)
		}
		all = append(all, s)
	}
	return all
}

// haExporter is an exporter that has run since the start of a scenario.
type haExporter struct {
	tracker *hawatch.Tracker
	collect collector.Collector
	step    haStep
}

func newHAExporter(t *testing.T) *haExporter {
	t.Helper()
	e := &haExporter{tracker: hawatch.NewTracker()}
	var err error
	if e.collect, err = collector.HASpec().New(collector.Sources{HA: e.HA}); err != nil {
		t.Fatal(err)
	}
	return e
}

func (e *haExporter) HA(context.Context) (hawatch.View, error) {
	if !e.step.Answered() {
		counts := e.tracker.Counts()
		counts.InProgress = nil // as hawatch.Watch does
		return hawatch.View{Counts: counts}, errors.New("no node answers")
	}
	e.tracker.Observe(e.step.ha)
	return hawatch.View{HA: e.step.ha, Counts: e.tracker.Counts()}, nil
}

func (e *haExporter) scrape(t *testing.T, step haStep) exposition.Metrics {
	t.Helper()
	e.step = step
	m, err := exposition.Gather(t, e.collect)
	if (err == nil) != step.Answered() {
		t.Fatalf("t=%d: the collector returned %v", step.T, err)
	}
	return m
}

// compare replays the scenario and returns how the metrics differ from its entry in the index.
func (s *scenario) compare(t *testing.T) (differences []string) {
	t.Helper()
	exporter, want := newHAExporter(t), s.expectCounts()
	resources, before := map[string]haResource{}, hawatch.Counts{}
	for _, step := range s.steps {
		differ := func(format string, args ...any) {
			differences = append(differences, fmt.Sprintf("t=%d: ", step.T)+fmt.Sprintf(format, args...))
		}
		if step.Resources != nil {
			resources = step.Resources
		}
		got, now := exporter.scrape(t, step), exporter.tracker.Counts()
		for _, d := range got.Expect(exportedCounts(now), countFamilies...) {
			differ("%s", d)
		}
		for what, pair := range map[string][2]map[string]uint64{"fences": {before.Fences, now.Fences}, "failovers": {before.Failovers, now.Failovers}, "failed failovers": {before.Failed, now.Failed}} {
			for node, n := range pair[0] {
				if pair[1][node] < n {
					differ("%s of %s fell from %d to %d", what, node, n, pair[1][node])
				}
			}
		}
		before = now
		if !step.Answered() {
			for series := range got.Series {
				if !slices.Contains(countFamilies, exposition.Family(series)) {
					differ("%s is exported although no node answers", series)
				}
			}
			continue
		}
		states := s.expectStates(step, got)
		for _, d := range got.Expect(states, stateFamilies...) {
			differ("%s", d)
		}
		for _, r := range step.rows {
			// In the index is where a guest really runs. Two nodes at once is a mistake of the simulator.
			truth, state := at(s.Running[r.SID], step.T), at(s.Services[r.SID], step.T)
			settled := truth == at(s.Running[r.SID], step.T-resolution) && state == string(pve.HAServiceStarted) && state == at(s.Services[r.SID], step.T-resolution)
			if r.Type == "service" && r.CRMState != "" && settled && truth != "" && !strings.Contains(truth, ",") && truth != r.Node {
				differ("%s runs on %s, pve_ha_service_node_info has %s", r.SID, truth, r.Node)
			}
		}
		if files := haFromFiles(t, step, resources); !reflect.DeepEqual(files, step.ha) {
			differ("the files of /etc/pve have %+v, the API %+v", files, step.ha)
		}
		if step.ha.Trusted() {
			want.compare(step.T, now, differ)
		}
	}
	want.compareDurations(before, func(format string, args ...any) {
		differences = append(differences, "at the end: "+fmt.Sprintf(format, args...))
	})
	return differences
}

var countFamilies = []string{
	"pve_ha_fence_total", "pve_ha_failover_total", "pve_ha_failover_failed_total", "pve_ha_failover_duration_seconds_count", "pve_ha_failover_duration_seconds_sum",
}

func exportedCounts(c hawatch.Counts) map[string]float64 {
	var sum time.Duration
	for _, d := range c.Durations {
		sum += d
	}
	want := map[string]float64{"pve_ha_failover_duration_seconds_count": float64(len(c.Durations)), "pve_ha_failover_duration_seconds_sum": sum.Seconds()}
	for i, counts := range []map[string]uint64{c.Fences, c.Failovers, c.Failed} {
		for node, n := range counts {
			want[exposition.Key(countFamilies[i], "node", node)] = float64(n)
		}
	}
	return want
}

var stateFamilies = []string{
	"pve_ha_state", "pve_ha_requested_state", "pve_ha_service_node_info", "pve_ha_manager_info", "pve_ha_quorate", "pve_ha_armed", "pve_ha_disarmed",
	"pve_ha_manager_last_update_timestamp_seconds", "pve_ha_lrm_last_update_timestamp_seconds",
}

// expectStates are the series of stateFamilies: states, masters, quorum and arming by the index, places and times by the answer.
func (s *scenario) expectStates(step haStep, got exposition.Metrics) map[string]float64 {
	bit := func(b bool) float64 { return map[bool]float64{true: 1}[b] }
	armed := at(s.Armed, step.T)
	want := map[string]float64{
		"pve_ha_quorate": bit(at(s.Quorate, step.T) == "1"), "pve_ha_armed": bit(armed == pve.HAArmed),
		"pve_ha_disarmed": bit(armed == pve.HADisarming || armed == pve.HADisarmed),
	}
	if master := at(s.Masters, step.T); master != "" {
		want[exposition.Key("pve_ha_manager_info", "node", master)] = 1
	}
	set := func(family, id, now string, all []string) {
		for _, state := range all {
			want[exposition.Key(family, "id", id, "state", state)] = bit(state == now)
		}
	}
	for node, states := range s.Nodes {
		if now := at(states, step.T); now != "" {
			set("pve_ha_state", "node/"+node, now, pve.HANodeStates())
		}
	}
	for _, r := range step.rows {
		id := pve.HAService{SID: r.SID}.ID()
		switch {
		case r.Type == "master" && r.Timestamp != 0:
			want["pve_ha_manager_last_update_timestamp_seconds"] = float64(r.Timestamp)
		case r.Type == "lrm" && r.Timestamp != 0:
			want[exposition.Key("pve_ha_lrm_last_update_timestamp_seconds", "node", r.Node)] = float64(r.Timestamp)
		case r.Type == "service":
			set("pve_ha_requested_state", id, r.Requested, pve.HARequestedStates())
			if r.CRMState != "" { // else it is ignored, and the manager has no state of it
				want[exposition.Key("pve_ha_service_node_info", "id", id, "node", r.Node)] = 1
				if now := at(s.Services[r.SID], step.T); now != "" {
					set("pve_ha_state", id, now, pve.HAServiceStates())
				}
			}
		}
	}
	for series, v := range got.Series { // configured, and the manager does not know it yet
		if _, known := want[series]; !known && v == 0 && exposition.Family(series) == "pve_ha_state" {
			want[series] = 0
		}
	}
	return want
}

// haFromFiles reads the state of a step as from the files of /etc/pve.
func haFromFiles(t *testing.T, step haStep, resources map[string]haResource) pve.HA {
	t.Helper()
	var status struct {
		Manager json.RawMessage            `json:"manager_status"`
		LRMs    map[string]json.RawMessage `json:"lrm_status"`
	}
	if err := json.Unmarshal(step.Status, &status); err != nil {
		t.Fatal(err)
	}
	files := fstest.MapFS{"ha/manager_status": {Data: status.Manager}}
	var members []string
	for node, text := range status.LRMs {
		files["nodes/"+node+"/lrm_status"] = &fstest.MapFile{Data: text}
		members = append(members, fmt.Sprintf("%q:{}", node))
	}
	files[".members"] = &fstest.MapFile{Data: fmt.Appendf(nil, `{"nodename":"node1","cluster":{"name":"sim","quorate":%d},"nodelist":{%s}}`, step.Quorate, strings.Join(members, ","))}
	var config []byte
	for _, sid := range slices.Sorted(maps.Keys(resources)) {
		r := resources[sid]
		config = fmt.Appendf(config, "%s\n\tmax_relocate %d\n\tmax_restart %d\n\tstate %s\n\n", strings.Replace(sid, ":", ": ", 1), r.MaxRelocate, r.MaxRestart, r.State)
	}
	files["ha/resources.cfg"] = &fstest.MapFile{Data: config}
	h, err := pve.HAFromFiles(files, func() time.Time { return time.Unix(step.Time, 0) })(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func total(counts map[string]uint64) (n uint64) {
	for _, c := range counts {
		n += c
	}
	return n
}
