package ruletests_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/exposition"
	"github.com/quorate/quorate/internal/test/pvesim/hascenario"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A critical alert fires for each guest that HA does not bring back, while it does not, and for nothing else.
func TestRecordedHAScenariosPageForWhatHADoesNotRecover(t *testing.T) {
	testkit.Slow(t)
	own := testkit.Recordings(t, "proxmox/ha-scenarios")
	testkit.Recorded(t, "ha-scenarios", []string{own}, func(t *testing.T, dir string) {
		all := readScenarios(t, dir)
		if dir == own {
			all = testkit.Sample(t, all, 8) // promtool needs a third of a second for each
		}
		pages := firing(t, haRules(t), storiesOf(all))
		for _, s := range all {
			t.Run(s.name, func(t *testing.T) {
				lost := s.lost()
				if s.Verdict != "" && (s.Verdict != "ok") != (len(lost) > 0) {
					t.Errorf("the recording is %q, and these guests are lost: %v", s.Verdict, lost)
				}
				for _, difference := range judge(lost, pages[s.name]) {
					t.Error(difference)
				}
			})
		}
	})
}

// That the comparison above finds missing and false pages.
func TestWrongHARulesAreNoticed(t *testing.T) {
	testkit.Slow(t)
	all := slices.DeleteFunc(readScenarios(t, testkit.Recordings(t, "proxmox/ha-scenarios")), func(s *scenario) bool {
		return !slices.Contains([]string{"test-basic1", "test-shutdown-policy2", "test-recovery4", "test-service-command7"}, s.name)
	})
	for _, c := range []struct{ old, new, scenario, want string }{
		{`condition="error"`, `condition="no-such"`, "test-service-command7", "no page for vm:103 in error"},
		{"severity: critical", "severity: warning", "test-recovery4", "no page for vm:102 in recovery"},
		{" for: ", " for: 1h # ", "test-recovery4", "no page for vm:102 in recovery"},
		{`{condition="fence"} >= 120`, `{condition="agent"} >= 1`, "test-basic1", `false page: HAFenceNotConfirmed{node="node3"}`},
		{`ha_guest_condition:seconds{condition="unfenced"} >= 120`, `ha_condition:seconds{condition="agent"}`, "test-shutdown-policy2", "false page: HAServiceFrozenOnDeadNode"},
	} {
		i := slices.IndexFunc(all, func(s *scenario) bool { return s.name == c.scenario })
		pages := firing(t, haRules(t, c.old, c.new), storiesOf(all[i:i+1]))
		if got := strings.Join(judge(all[i].lost(), pages[c.scenario]), "\n"); !strings.Contains(got, c.want) {
			t.Errorf("%s instead of %s: %q, want %q", c.new, c.old, got, c.want)
		}
	}
}

// The same for recordings of a real cluster.
func TestRecordedClusterPagesForWhatHADoesNotRecover(t *testing.T) {
	testkit.Slow(t)
	want := map[string][]string{ // alertname, guest and node
		"a node loses power and its guest runs elsewhere": nil,
		"a guest does not start anywhere":                 {"HAServiceError qemu/102"},
		"a migration and a start that fails at first":     nil,
		"quorum is lost, with an error from before":       {"HAServiceError qemu/102"},
		"all is well": nil,
		"a node in maintenance, and an error from before": {"HAServiceError qemu/103"},
		"a node dies just after HA was armed":             {"HAServiceFrozenOnDeadNode qemu/102 pve3"},
	}
	pages := firing(t, haRules(t), map[string][]haStep{
		"a node loses power and its guest runs elsewhere": timeline(t, "node3-power-loss.jsonl"),
		"a guest does not start anywhere":                 timeline(t, "start-failure-to-error.jsonl"),
		"a migration and a start that fails at first":     timeline(t, "ha-migrate-and-failing-start.jsonl"),
		"quorum is lost, with an error from before":       timeline(t, "quorum-loss-viewer-survivor.jsonl"),
		"all is well": fromFiles(t, "healthy"),
		"a node in maintenance, and an error from before": fromFiles(t, "maintenance"),
		"a node dies just after HA was armed":             fromFiles(t, "node-lost-just-after-arm-010s", "node-lost-just-after-arm-040s", "node-lost-just-after-arm-070s"),
	})
	for name := range want {
		var got []string
		for _, p := range pages[name] {
			got = append(got, strings.TrimRight(p.labels["alertname"]+" "+p.labels["id"]+" "+p.labels["node"], " "))
		}
		if !slices.Equal(got, want[name]) {
			t.Errorf("%s: pages %q, want %q", name, got, want[name])
		}
	}
}

// hold is for how long the last step of a scenario lasts, in seconds. Within it each critical alert fires that ever will.
const hold = 10 * 60

// lostGuest is a guest that HA does not bring back in time.
type lostGuest struct {
	sid, node, state string
	interval
}

func (g lostGuest) String() string {
	return fmt.Sprintf("%s in %s from %d to %d", g.sid, g.state, g.From, g.To)
}

// lost returns the guests that are in error at all, in recovery for 60 s, in fence for 180 s, or for 180 s on a lost node that
// had no order to go. A healthy failover takes 10 s, 70 s and 60 s. Time without quorum does not count: states are frozen, and
// its loss has its own page.
func (s *scenario) lost() (all []lostGuest) {
	held := *s
	last := s.steps[len(s.steps)-1].T
	longer := func(list []interval) []interval {
		list = slices.Clone(list)
		for i := range list {
			if list[i].To >= last {
				list[i].To = last + hold
			}
		}
		return list
	}
	held.Quorate = longer(s.Quorate)
	for _, m := range []*map[string][]interval{&held.Nodes, &held.Services, &held.Running} {
		*m = maps.Clone(*m)
		for name, list := range *m {
			(*m)[name] = longer(list)
		}
	}
	for _, sid := range slices.Sorted(maps.Keys(held.Services)) {
		add := func(state string, limit int64, found []interval) {
			for _, i := range overlap(found, held.quorate()) {
				if i.To-i.From >= limit {
					all = append(all, lostGuest{sid, lastNode(held.Running[sid], i.From), state, i})
				}
			}
		}
		add("error", 0, in(held.Services[sid], string(pve.HAServiceError)))
		add("recovery", 60, in(held.Services[sid], string(pve.HAServiceRecovery)))
		add("fence", 180, in(held.Services[sid], string(pve.HAServiceFence)))
		add("started or freeze on a lost node", 180, held.deserted(sid, pve.HANodeUnknown, pve.HANodeGone))
	}
	return all
}

// page is a critical alert of HA that fires.
type page struct {
	labels map[string]string
	interval
}

func (p page) String() string {
	var labels []string
	for _, name := range []string{"id", "node"} {
		if v := p.labels[name]; v != "" {
			labels = append(labels, name+"="+strconv.Quote(v))
		}
	}
	return fmt.Sprintf("%s{%s} from %d to %d", p.labels["alertname"], strings.Join(labels, ","), p.From, p.To)
}

// names reports whether the page names the guest, or only its node, and fires while the guest is lost.
func (p page) names(g lostGuest) bool {
	id, node := p.labels["id"], p.labels["node"]
	return (id == pve.HAService{SID: g.sid}.ID() || id == "" && node != "" && node == g.node) && p.From <= g.To && p.To >= g.From
}

func judge(lost []lostGuest, pages []page) (differences []string) {
	for _, g := range lost {
		if !slices.ContainsFunc(pages, func(p page) bool { return p.names(g) }) {
			differences = append(differences, "no page for "+g.String())
		}
	}
	for _, p := range pages {
		if !slices.ContainsFunc(lost, p.names) {
			differences = append(differences, "false page: "+p.String())
		}
	}
	return differences
}

// haRules writes the critical rules of HA, and what they are made of, to a file. edits are old and new texts in turn.
func haRules(t *testing.T, edits ...string) string {
	t.Helper()
	text, err := os.ReadFile("../../../alerts/rules/ha.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if len(edits) > 0 && !strings.Contains(string(text), edits[0]) {
		t.Fatalf("the rules have no %q", edits[0])
	}
	var rules struct{ Groups []alerts.Group }
	if err := yaml.Unmarshal([]byte(strings.NewReplacer(edits...).Replace(string(text))), &rules); err != nil {
		t.Fatal(err)
	}
	for i, g := range rules.Groups {
		rules.Groups[i].Rules = slices.DeleteFunc(g.Rules, func(r alerts.Rule) bool { return r.Alert != "" && r.Labels["severity"] != "critical" })
	}
	file := filepath.Join(t.TempDir(), "ha.yaml")
	if text, err = yaml.Marshal(rules); err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func storiesOf(all []*scenario) map[string][]haStep {
	stories := map[string][]haStep{}
	for _, s := range all {
		stories[s.name] = s.steps
	}
	return stories
}

// firing returns the pages of each story. One Prometheus scrapes an exporter of each, as if it were a cluster of that name.
func firing(t *testing.T, rules string, stories map[string][]haStep) map[string][]page {
	t.Helper()
	promtool, err := exec.LookPath("promtool")
	if err != nil && os.Getenv("QUORATE_LAB") != "required" {
		t.Skipf("%v (Debian package prometheus)", err)
	} else if err != nil {
		t.Fatalf("QUORATE_LAB=required: %v (Debian package prometheus)", err)
	}
	type object = map[string]any
	var tests []object
	every := fmt.Sprintf("%ds", resolution)
	for names := range slices.Chunk(slices.Sorted(maps.Keys(stories)), 8) { // promtool loads at most 10,000 samples for a rule
		var input, queries []object
		end := int64(0)
		for _, name := range names {
			end = max(end, stories[name][len(stories[name])-1].T+hold)
		}
		for _, name := range names {
			input = append(input, object{"series": `up{cluster="` + name + `",instance="node1:9221",job="proxmox"}`, "values": fmt.Sprintf("1x%d", end/resolution)})
			for series, values := range scrapes(t, held(stories[name], end)) {
				family, labels, _ := strings.Cut(series, "{")
				input = append(input, object{"series": family + `{cluster="` + name + `",instance="node1:9221",job="proxmox",` + labels + map[bool]string{true: "}"}[labels == ""], "values": values})
			}
		}
		for at := int64(0); at <= end; at += resolution {
			queries = append(queries, object{"expr": `ALERTS{alertstate="firing",severity="critical",subject="ha"}`, "eval_time": fmt.Sprintf("%ds", at)})
		}
		tests = append(tests, object{"interval": every, "input_series": input, "promql_expr_test": queries})
	}
	text, err := yaml.Marshal(object{"rule_files": []string{rules}, "evaluation_interval": every, "tests": tests})
	file := filepath.Join(t.TempDir(), "test.yaml")
	if err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	out, _ := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput() // fails, because the test expects no alert
	pages, err := parseFiring(string(out))
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

var (
	gotLine   = regexp.MustCompile(`(?m)^ *expr: .*, time: (\w+),\n *exp: *nil\n *got: *(.*)$`)
	gotSample = regexp.MustCompile(`\{((?:\w+="(?:[^"\\]|\\.)*"(?:, )?)*)\} \S+`)
	gotLabel  = regexp.MustCompile(`(\w+)="((?:[^"\\]|\\.)*)"`)
)

// parseFiring reads the alerts, by cluster, that promtool reports because the test expects none.
func parseFiring(out string) (map[string][]page, error) {
	all, latest := map[string][]page{}, map[string]int{}
	for _, m := range gotLine.FindAllStringSubmatch(out, -1) {
		d, err := model.ParseDuration(m[1])
		if err != nil {
			return nil, err
		}
		t := int64(time.Duration(d).Seconds())
		for _, sample := range gotSample.FindAllStringSubmatch(m[2], -1) {
			labels := map[string]string{}
			for _, l := range gotLabel.FindAllStringSubmatch(sample[1], -1) {
				labels[l[1]] = l[2]
			}
			pages := all[labels["cluster"]]
			if i, known := latest[sample[1]]; known && pages[i].To == t-resolution {
				pages[i].To = t
				continue
			}
			latest[sample[1]] = len(pages)
			all[labels["cluster"]] = append(pages, page{labels, interval{From: t, To: t}})
		}
	}
	rest := gotLine.ReplaceAllString(out, "")
	if regexp.MustCompile(`(?m)^ *expr: |error|panic`).MatchString(rest) || len(all) == 0 && !strings.Contains(out, "SUCCESS") {
		return nil, fmt.Errorf("promtool: %.2000s", rest)
	}
	return all, nil
}

// scrapes returns the values of each series in the notation of promtool, from 0 on. A series that is missing in a scrape is
// stale. Timestamps count from the start of the story, as the clock of promtool does.
func scrapes(t *testing.T, steps []haStep) map[string]string {
	t.Helper()
	exporter, all := newHAExporter(t), map[string][]string{}
	start := int64(0)
	if i := slices.IndexFunc(steps, haStep.Answered); i >= 0 {
		start = steps[i].ha.At.Unix() - steps[i].T
	}
	skip := int(steps[0].T / resolution)
	for i, step := range steps {
		for series, v := range exporter.scrape(t, step).Series {
			if strings.HasSuffix(exposition.Family(series), "_timestamp_seconds") {
				v -= float64(start)
			}
			for len(all[series]) < skip+i {
				all[series] = append(all[series], absent(all[series]))
			}
			all[series] = append(all[series], strconv.FormatFloat(v, 'f', -1, 64))
		}
	}
	text := map[string]string{}
	for series, values := range all {
		if len(values) < skip+len(steps) {
			values = append(values, absent(values))
		}
		text[series] = strings.Join(values, " ")
	}
	return text
}

// absent is what promtool reads at a scrape without the series.
func absent(before []string) string {
	if n := len(before); n == 0 || before[n-1] == "_" || before[n-1] == "stale" {
		return "_"
	}
	return "stale"
}

// held returns steps with the last one held until end: what wrote its status in the last 30 s continues to do so, the rest stays dead.
func held(steps []haStep, end int64) []haStep {
	steps = slices.Clone(steps)
	for steps[len(steps)-1].T < end {
		s := steps[len(steps)-1]
		s.T += resolution
		if s.Answered() {
			before, writes := s.ha.At, s.ha.Quorate // without quorum no node writes
			s.ha.At = before.Add(resolution * time.Second)
			alive := func(at time.Time) bool { return !at.IsZero() && before.Sub(at) <= 30*time.Second }
			if alive(s.ha.Updated) && writes {
				s.ha.Updated = s.ha.Updated.Add(resolution * time.Second)
			} else if s.ha.Arming == pve.HAArmed && !alive(s.ha.Updated) {
				s.ha.Arming = pve.HAStandby // as the API then says
			}
			s.ha.LRMs = slices.Clone(s.ha.LRMs)
			for i, lrm := range s.ha.LRMs {
				if alive(lrm.Updated) && writes {
					s.ha.LRMs[i].Updated = lrm.Updated.Add(resolution * time.Second)
				}
			}
		}
		steps = append(steps, s)
	}
	return steps
}

// everyStep returns the newest of the recorded states at each step.
func everyStep(recorded []pve.HA) (steps []haStep) {
	for i := 0; i < len(recorded); {
		t := int64(len(steps)) * resolution
		now := recorded[0].At.Add(time.Duration(t) * time.Second)
		for i < len(recorded) && !recorded[i].At.After(now) {
			i++
		}
		h := recorded[i-1]
		h.At = now
		steps = append(steps, haStep{Step: hascenario.Step{T: t, Current: []byte("[]")}, ha: h})
	}
	return steps
}

// timeline reads the answers of the API of a real cluster, taken every 2 s.
func timeline(t *testing.T, name string) []haStep {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(testkit.Recordings(t, "proxmox/recorded/timelines"), name))
	if err != nil {
		t.Fatal(err)
	}
	var all []pve.HA
	for line := range strings.Lines(string(text)) {
		var row struct {
			Time    float64
			Current json.RawMessage `json:"/cluster/ha/status/current"`
			Manager json.RawMessage `json:"/cluster/ha/status/manager_status"`
		}
		err := json.Unmarshal([]byte(line), &row)
		if err != nil {
			t.Fatal(err)
		}
		h, err := pve.ParseHAReplies(row.Current, row.Manager, time.UnixMilli(int64(row.Time*1000)))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, h)
	}
	return everyStep(all)
}

// fromFiles reads /etc/pve of a surviving node, each 3 s after the manager wrote.
func fromFiles(t *testing.T, states ...string) []haStep {
	t.Helper()
	var all []pve.HA
	for _, state := range states {
		h, err := pve.HAFromFiles(os.DirFS(testkit.Recordings(t, "proxmox/files/"+state+"/pve1/etc/pve")), time.Now)(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		h.At = h.Updated.Add(3 * time.Second)
		if h.Arming == pve.HAStandby { // it is read long after
			h.Arming = pve.HAArmed
		}
		all = append(all, h)
	}
	return everyStep(all)
}
