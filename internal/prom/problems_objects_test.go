package prom

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/rulecases"
	"github.com/quorate/quorate/internal/test/testkit"
)

// onlyDescribes reports whether a label of an alert describes its fault, and does not identify it. Each other label counts as an object,
// so a new one fails the tests below until the key of a fault has it.
func onlyDescribes(alert model.Metric, label model.LabelName) bool {
	ofAlert := map[model.LabelValue][]model.LabelName{
		"CephOSDSlow":              {"device_class"},
		"ContainerDiskFull":        {"name"},
		"ContainerDiskNearFull":    {"name"},
		"ContainerMemoryLow":       {"name"},
		"DiskLost":                 {"pool"},
		"GuestDown":                {"name"},
		"GuestStillDown":           {"name"},
		"GuestStuck":               {"name", "reason"},
		"VMDiskFull":               {"name"},
		"VMDiskNearFull":           {"name"},
		"NodeDown":                 {"guests", "quorum"},
		"NodeRebootedUnexpectedly": {"before", "reason"},
		"VMStoppedByError":         {"status"},
	}

	switch label {
	case "subject", "model", "path", "use", "pool_id":
		return true
	case "device":
		return alert["serial"] != ""
	}
	return slices.Contains(ofAlert[alert["alertname"]], label)
}

func withLabel(labels model.Metric, name model.LabelName, value model.LabelValue) model.Metric {
	changed := labels.Clone()
	changed[name] = value
	return changed
}

// An objectPair is two alerts that differ in one label.
type objectPair struct{ first, second model.Metric }

// objectPairs returns a pair for each alert and each label that identifies its fault. Each pair has a cluster of its own.
func objectPairs(t *testing.T) map[string]objectPair {
	t.Helper()
	pairs := map[string]objectPair{}
	tested := map[string]bool{}
	for _, a := range rulecases.Alerts(t, "../../alerts/tests") {
		tested[string(a["alertname"])] = true
		for label, value := range a {
			isOfEachAlert := label == "alertname" || label == "cluster" || label == "severity"
			if isOfEachAlert || a["severity"] == "info" || onlyDescribes(a, label) {
				continue
			}
			name := fmt.Sprint(a["alertname"], " by ", label)
			first := withLabel(a, "cluster", model.LabelValue(name))
			pairs[name] = objectPair{first, withLabel(first, label, value+"1")}
		}
	}

	groups, err := alerts.Load(alerts.Rules())
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Alert != "" && !tested[r.Alert] {
				t.Errorf("the labels of %s are unknown: let it fire in a test in alerts/tests", r.Alert)
			}
		}
	}
	return pairs
}

// problemLabels returns the labels that the series of quorate:problem:named must have for an alert.
func problemLabels(alert model.Metric) model.Metric {
	labels := model.Metric{}
	for name, value := range alert {
		switch {
		case onlyDescribes(alert, name):
		case name == "name":
			labels["check"] = value
		case name == "vmid":
			labels["id"] = "qemu/" + value
		default:
			labels[name] = value
		}
	}
	return labels
}

func TestTheRulesKeepAStartForEachObject(t *testing.T) {
	testkit.Slow(t)
	rules, err := filepath.Abs("../../alerts/rules/problems.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var inputs, checks strings.Builder
	for _, pair := range objectPairs(t) {
		for since, a := range map[int]model.Metric{-900: pair.first, -60: pair.second} {
			const input = "  - {series: %q, values: '%d'}\n"
			fmt.Fprintf(&inputs, input, "ALERTS_FOR_STATE"+a.String(), since)
			fmt.Fprintf(&inputs, input, "ALERTS"+withLabel(a, "alertstate", "firing").String(), 1)

			expr := "sum(quorate:problem:named" + problemLabels(a).String() + ")"
			fmt.Fprintf(&checks, "  - {expr: %q, exp_samples: [{labels: '{}', value: %d}]}\n", expr, since)
		}
	}
	// The promised rule has no label besides those of its first release.
	const further = "group without (cluster, severity, alertname, node, link, ceph_daemon, id, what) (quorate:problem)"
	fmt.Fprintf(&checks, "  - {expr: %q, exp_samples: [{labels: '{}', value: 1}]}\n", further)

	file := filepath.Join(t.TempDir(), "test.yaml")
	text := fmt.Sprintf("rule_files: [%q]\ntests:\n- interval: 1m\n  input_series:\n%s  promql_expr_test:\n%s", rules, &inputs, &checks)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("add each new label of an object to quorate:problem:cause in alerts/source/problems.yaml: %v\n%s", err, out)
	}
}

// alertStates describes the alerts of a pager whose Alertmanager has one alert, which is silenced.
func alertStates(t *testing.T, silenced model.Metric, rows model.Vector) (all []string) {
	t.Helper()
	result, err := json.Marshal(rows)
	if err != nil {
		t.Fatal(err)
	}
	labels, err := json.Marshal(silenced)
	if err != nil {
		t.Fatal(err)
	}

	prometheus := fmt.Sprintf(`{"status":"success","data":{"resultType":"vector","result":%s}}`, result)
	alertmanager := fmt.Sprintf(`[{"labels":%s,"status":{"silencedBy":["a"]}}]`, labels)
	p, err := pagerWith(prometheus, alertmanager).Problems(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}

	for _, a := range p.Alerts {
		all = append(all, fmt.Sprintf("since=%d firing=%t silenced=%t stale=%t", a.Since.Unix(), a.Firing, a.Silenced, a.Stale))
	}
	return all
}

func TestEachObjectHasItsOwnStartAndSilence(t *testing.T) {
	want := []string{"since=1000 firing=true silenced=true stale=true", "since=2000 firing=false silenced=false stale=false"}
	for name, pair := range objectPairs(t) {
		// Only Alertmanager sees the external labels of a user's Prometheus.
		sent := model.Metric{"source": "prometheus1", "network": "office", "type": "production"}
		maps.Copy(sent, pair.first)

		got := alertStates(t, sent, model.Vector{
			{Metric: withLabel(problemLabels(pair.first), "part", "problem"), Value: 1000},
			{Metric: withLabel(problemLabels(pair.second), "part", "problem"), Value: 2000},
			{Metric: withLabel(pair.first, "part", "firing")},
			{Metric: withLabel(pair.first, "part", "stale")},
		})
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s: add the label to the key object in alerts/source and run make rules, or drop it in the rule:\n%s", name, d)
		}
	}
}
