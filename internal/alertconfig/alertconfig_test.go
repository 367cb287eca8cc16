package alertconfig

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

func pagerFiles() map[string][]byte {
	return map[string][]byte{"pager.yaml": []byte("groups: [{name: p, rules: [{alert: Heartbeat, expr: vector(1)}]}]")}
}

func thresholds(t *testing.T) []rulegen.Threshold {
	t.Helper()
	all, err := rulegen.Thresholds()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// applied returns the text of each rule by its name.
func applied(t *testing.T, text []byte) (map[string]string, error) {
	t.Helper()
	c, err := Parse(text)
	if err != nil {
		return nil, err
	}
	files, err := c.Apply(metricname.DefaultNames(), pagerFiles())
	if err != nil {
		return nil, err
	}
	dir := fstest.MapFS{}
	for name, data := range files {
		dir[name] = &fstest.MapFile{Data: data}
	}
	groups, err := alerts.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	rules := map[string]string{}
	for _, g := range groups {
		for _, r := range g.Rules {
			rules[r.Alert+r.Record] += fmt.Sprint(r)
		}
	}
	return rules, nil
}

// example returns the example of the documentation.
func example(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/guides/change-alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	for block := range strings.SplitSeq(string(page), "```") {
		if text, isYAML := strings.CutPrefix(block, "yaml\n"); isYAML && strings.Contains(text, "\ngroups:\n") {
			return text
		}
	}
	t.Fatal("docs/guides/change-alerts.md has no example with own rules")
	return ""
}

func TestTheExampleChangesOnlyWhatItNames(t *testing.T) {
	testkit.Slow(t)
	before, err := applied(t, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{}
	for name, text := range before {
		want[name] = text
	}
	delete(want, "GuestNotBackedUp")
	for _, record := range []string{"not_backed_up", "guest_not_backed_up:seen", "guest_not_backed_up:lasting", "guest_not_backed_up:lasting:last_7d"} {
		delete(want, "quorate:"+record)
	}
	want["quorate:alerts_off"] = fmt.Sprint(alerts.Rule{Record: "quorate:alerts_off", Expr: `absent(ALERTS{alertname=~"GuestNotBackedUp"})`})
	want["StorageNearFull"] = strings.NewReplacer(" 6h ", " 12h ", "severity:warning subject:backups", "severity:critical subject:backups team:storage").
		Replace(before["StorageNearFull"])
	want["quorate:disk_alert"] = strings.Replace(before["quorate:disk_alert"], "without (alertstate,", "without (alertstate, team,", 1)
	// StorageGrowth does not begin above the limit of StorageNearFull.
	for _, name := range []string{"quorate:storage_near_full:seen", "quorate:storage_growth:seen", "quorate:storage_growth:lasting"} {
		want[name] = strings.ReplaceAll(before[name], "> 0.9", "> 0.95")
	}
	const lasting = "quorate:storage_near_full:lasting"
	want[lasting] = strings.NewReplacer("offset 3h", "offset 6h", "offset 6h", "offset 12h", "> 0.9", "> 0.95").Replace(before[lasting])

	for name, data := range testkit.Saved(example(t)) {
		got, err := applied(t, data)
		if err != nil || !strings.Contains(got["DatabaseMemoryHigh"], "pve_memory_usage_bytes") {
			t.Fatalf("%s: %v, the own rule is %q", name, err, got["DatabaseMemoryHigh"])
		}
		delete(got, "DatabaseMemoryHigh")
		if d := cmp.Diff(want, got); d != "" {
			t.Fatalf("%s: %s", name, d)
		}
	}
}

func TestEachThresholdIsInTheRules(t *testing.T) {
	settings := "alerts:\n"
	var values []string
	for i, one := range thresholds(t) {
		value := one.Min + 0.0001*float64(i+1)
		settings += fmt.Sprintf("  %s: {threshold: %g}\n", one.Alert, value)
		if one.Scale != 0 {
			value *= one.Scale
		}
		values = append(values, fmt.Sprintf(" %.12g", value))
	}

	after, err := applied(t, []byte(settings))
	if err != nil {
		t.Fatal(err)
	}
	for i, one := range thresholds(t) {
		if !strings.Contains(fmt.Sprint(after), values[i]) {
			t.Errorf("%s: the rules lack the value%s", one.Alert, values[i])
		}
	}
}

func TestANewThresholdCanBeTheDefaultOfAnother(t *testing.T) {
	got, err := applied(t, []byte("alerts: {StorageNearFull: {threshold: 98}, StorageFull: {threshold: 99.5}}"))
	nearFull, full := got["quorate:storage_near_full:seen"], got["quorate:storage_full:seen"]
	if err != nil || !strings.Contains(nearFull, "ratio > 0.98 ") || !strings.Contains(full, "ratio > 0.995\n") {
		t.Error(err, nearFull, full)
	}
}

func TestMistakesAreNamedWithTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		"alert:\n  NodeDown: {enabled: false}":                   `line 1: unknown key "alert"`,
		"alerts:\n  nodedown: {enabled: false}":                  `line 2: unknown alert "nodedown": write NodeDown`,
		"alerts:\n  NodeDown: {enabled: false}":                  "line 2: NodeDown cannot be switched off",
		"alerts:\n  NodeDown: off":                               "line 2: expected an indented line below the alert",
		"alerts:\n  NodeDown:\n    enabled:":                     "line 3: enabled: expected true or false",
		"alerts:\n  NodeDown: {threshold: 3}":                    "line 2: NodeDown has no threshold",
		"alerts:\n  Heartbeat: {enabled: false}":                 "line 2: the pager needs the alert Heartbeat",
		"alerts:\n  StorageNearFull:\n    threshold: 0.95":       "line 2: the threshold of StorageNearFull is the used space, in percent: expected 10 to 99.9",
		"alerts:\n  StorageNearFull:\n    threshold: 95 %":       "line 3: threshold: expected a number",
		"alerts:\n  StorageNearFull:\n    for: 10":               "line 3: for: expected a duration",
		"alerts:\n  NodeDown: {for: 1m}\n  NodeDown: {for: 2m}":  `line 3: "NodeDown" is already in line 2: write it only once`,
		"groups:\n- name: a\n  rules:\n  - {alert: A, expr: up}": `line 4: the alert "A" needs the label severity`,
		"alerts:\n---\ngroups: []":                               "line 3: a second YAML document",
	} {
		if _, err := applied(t, []byte(text)); !strings.HasPrefix(fmt.Sprint(err), Path+", "+want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// A file with a random mistake is read, or the error has its line.
func TestDamagedFilesGiveALine(t *testing.T) {
	text := example(t)
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		from := random.IntN(len(text))
		to := min(from+random.IntN(12), len(text))
		damaged := text[:from] + []string{"", ":", "\n", "- ", "[", "*a", "\t", "~"}[random.IntN(8)] + text[to:]
		if _, err := Parse([]byte(damaged)); err != nil && !strings.HasPrefix(err.Error(), Path+", line ") {
			t.Fatalf("%q: %v", damaged, err)
		}
	}
}

func TestCommonSlipsHaveTheirLineAndCause(t *testing.T) {
	const (
		change = "alerts:\n  StorageNearFull:\n"
		rule   = "groups:\n- name: a\n  rules:\n  - alert: A\n    expr: |\n      quorate:node_up == 0\n    annotations:\n      a: b\n"
	)
	for text, want := range map[string]string{
		change + "    threshold:95\n":                                                          "line 3: the line has no space after the colon",
		change + "    {threshold:95}\n":                                                        "line 3: the line has no space after the colon",
		change + "    threshold:95\n\n    for: 1h\n":                                           "line 3: the line has no space after the colon",
		change + "    for: 1h\n    threshold:95\ngroups:\n":                                    "line 4: the line has no space after the colon",
		rule + "      summary: {{ $labels.node }}\n":                                           "line 9: the value begins with {{",
		rule + "      summary: {{ $labels.node }} is off\n      description: {{ $value }} s\n": "line 9: the value begins with {{",
		rule + "    labels:\n      severity:warning\n":                                         "line 10: the line has no space after the colon",
		strings.Replace(rule, "a: b", "a:b", 1):                                                "line 8: the line has no space after the colon",
		rule + "      summary: a: b\n":                                                         "line 9: mapping values are not allowed",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestTheTimeForALostDiskIsTheWholeWait(t *testing.T) {
	for alert, waitsMore := range map[string]bool{"DiskLost": false, "DiskFailing": true} {
		rules, err := applied(t, []byte("alerts: {"+alert+": {for: 3m}}"))
		if err != nil || strings.Contains(rules["DiskLost"], "offset") != waitsMore {
			t.Errorf("with a time for %s: %s, %v", alert, rules["DiskLost"], err)
		}
	}
}

func TestTheSummaryMarksCriticalAlerts(t *testing.T) {
	c, err := Parse([]byte(`alerts:
  HAFailoverFailed: {enabled: false}
  HAFailoverLate: {enabled: false}
  GuestDown: {for: 1h}
  NodeDown: {severity: warning}
`))
	const want = "switches off HAFailoverFailed (critical), HAFailoverLate; changes GuestDown (critical), NodeDown (critical by default)"
	if got := c.Summary(); err != nil || got != want {
		t.Errorf("got %q, %v", got, err)
	}
}
