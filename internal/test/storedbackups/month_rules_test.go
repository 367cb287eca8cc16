package storedbackups

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
)

// A recording has one value of each series for each minute, or NaN. Its times count from origin, as those of promtool do from 0.
type recording struct {
	origin  time.Time
	minutes int
	series  map[string][]float64
}

func (r *recording) add(families []*dto.MetricFamily, isWanted *regexp.Regexp) {
	for _, f := range families {
		if !isWanted.MatchString(f.GetName()) {
			continue
		}

		for _, m := range f.Metric {
			name := f.GetName() + `{cluster="lab",job="proxmox",instance="pve1"`
			for _, l := range m.Label {
				name += "," + l.GetName() + `="` + l.GetValue() + `"`
			}
			name += "}"

			value := m.GetGauge().GetValue()
			if strings.HasSuffix(f.GetName(), "_timestamp_seconds") {
				value -= float64(r.origin.Unix())
			}
			for len(r.series[name]) < r.minutes {
				r.series[name] = append(r.series[name], math.NaN())
			}
			r.series[name] = append(r.series[name], value)
		}
	}
	r.minutes++
}

// notation returns values as promtool reads them.
func notation(values []float64) string {
	values = append(slices.Clip(values), math.NaN())
	var parts []string
	for len(values) > 0 {
		first := values[0]
		n := 1
		for n < len(values) && (values[n] == first || math.IsNaN(values[n]) && math.IsNaN(first)) {
			n++
		}
		values = values[n:]

		switch {
		case !math.IsNaN(first):
			parts = append(parts, fmt.Sprintf("%.0f+0x%d", first, n-1))
		case n == 1:
			parts = append(parts, "stale")
		default:
			parts = append(parts, fmt.Sprintf("stale _x%d", n-1))
		}
	}
	return strings.Join(parts, " ")
}

// A message is an alert that fires once, without a break. It begins and ends within the given times.
type message struct {
	alert       string
	labels      map[string]string // without cluster, severity and subject
	fault, told time.Duration     // it fires between these
	lasts, over time.Duration     // it ends between these
	summary     string            // at told; "" if the texts are not checked
	description string
}

// coreRules returns the named rules of the core.
func coreRules(t *testing.T, names ...string) (rules []row) {
	var file struct{ Groups []struct{ Rules []row } }
	text, err := fs.ReadFile(alerts.Core(), "core.yaml")
	must(t, err, yaml.Unmarshal(text, &file))
	for _, g := range file.Groups {
		for _, rule := range g.Rules {
			if slices.Contains(names, rule["alert"].(string)) {
				rules = append(rules, rule)
			}
		}
	}
	if len(rules) != len(names) {
		t.Fatalf("the core has only %d of %v", len(rules), names)
	}
	return rules
}

// wantMessages lets promtool evaluate the rules in each minute, and checks that exactly these alerts have fired.
func (r *recording) wantMessages(t *testing.T, rules []row, all []message) {
	minute := func(d time.Duration) string { return fmt.Sprintf("%dm", d/time.Minute) }
	end := time.Duration(r.minutes-1) * time.Minute
	var queries, texts []row
	wantValue := func(at time.Duration, query string, value int) {
		queries = append(queries, row{"expr": "sum(" + query + ") or vector(0)", "eval_time": minute(at), "exp_samples": []row{{"labels": "{}", "value": value}}})
	}

	const ever = `[40d]`
	wantValue(end, `count(last_over_time(ALERTS{alertstate="firing"}`+ever+`))`, len(all))
	for _, m := range all {
		firing := `ALERTS{alertstate="firing",alertname="` + m.alert + `"`
		labels := map[string]string{"cluster": "lab", "severity": "warning", "subject": "backups"}
		for name, value := range m.labels {
			firing += "," + name + `="` + value + `"`
			labels[name] = value
		}
		firing += "}"

		wantValue(m.fault, `count_over_time(`+firing+ever+`)`, 0)
		wantValue(m.lasts, `count_over_time(`+firing+`[`+minute(m.lasts-m.told)+`30s])`, int((m.lasts-m.told)/time.Minute)+1)
		wantValue(end, `count_over_time(`+firing+`[`+minute(end-m.over)+`])`, 0)
		if m.summary != "" {
			annotations := row{"summary": m.summary, "description": m.description, "runbook_url": "https://github.com/quorate/quorate/blob/main/docs/runbooks/" + m.alert + ".md"}
			texts = append(texts, row{"alertname": m.alert, "eval_time": minute(m.told), "exp_alerts": []row{{"exp_labels": labels, "exp_annotations": annotations}}})
		}
	}

	var input []row
	for name, values := range r.series {
		input = append(input, row{"series": name, "values": notation(values)})
	}
	dir := t.TempDir()
	write := func(name string, content row) {
		text, err := json.Marshal(content)
		must(t, err, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	write("rules.yaml", row{"groups": []row{{"name": "core", "rules": rules}}})
	write("test.yaml", row{"rule_files": []string{"rules.yaml"}, "evaluation_interval": "1m", "tests": []row{
		{"interval": "1m", "input_series": input, "promql_expr_test": queries, "alert_rule_test": texts},
	}})

	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", filepath.Join(dir, "test.yaml")).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
