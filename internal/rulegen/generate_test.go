package rulegen

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

const example = `
groups:
  - name: example
    interval: 15s
    rules:
      - alert: Hot
        fault: quorate_heat > $threshold(Hot)
        recorded_as: quorate:hot:seen
        healthy: $held() and quorate_heat
        hold: 1d
        for: 30m
        threshold: {value: 80, min: 1, max: 100, scale: 0.01, meaning: heat}
        severity: warning
        title: Too hot
        description: '{{ $value }}'
`

func sourceOf(text string) fstest.MapFS {
	return fstest.MapFS{"example.yaml": {Data: []byte(text)}}
}

// The alert is held by the range of its own group, then by the slow group, and ends with its hold. A shorter fault is not held. The
// time of the hold follows a "for" that the user has changed.
func TestAnAlertIsHeldWithoutData(t *testing.T) {
	promtool, err := exec.LookPath("promtool")
	if err != nil && os.Getenv("QUORATE_LAB") != "required" {
		t.Skipf("%v (Debian package prometheus)", err)
	}
	files, err := generate(sourceOf(example), Settings{Names: metricname.DefaultNames(), Changes: map[string]Change{"Hot": {For: "1h", Threshold: new(50.0)}}})
	if err != nil {
		t.Fatal(err)
	}

	test := `
rule_files: [example.yaml]
evaluation_interval: 5m
tests:
  - interval: 5m
    input_series:
      - {series: 'up{job="proxmox"}', values: 1x330}
      - {series: 'quorate_heat{job="proxmox",of="lost"}', values: 0.6x12 stale}
      - {series: 'quorate_heat{job="proxmox",of="brief"}', values: 0.6x11 stale}
      - {series: 'quorate_heat{job="proxmox",of="repaired"}', values: 0.6x12 stale _x58 0.4 stale}
      - {series: 'quorate_heat{job="other",of="stranger"}', values: 0.9x330}
    promql_expr_test:
`
	for at, want := range map[string][]string{
		"55m": nil, "1h": {"lost", "repaired"}, "5h55m": {"lost", "repaired"}, "6h": {"lost"}, "9h": {"lost"}, "24h50m": {"lost"}, "25h20m": nil,
	} {
		var samples []string
		for _, of := range want {
			samples = append(samples, fmt.Sprintf(`{labels: '{of=%q}', value: 1}`, of))
		}
		test += fmt.Sprintf("      - {eval_time: %s, expr: 'group by (of) (ALERTS{alertstate=\"firing\"})', exp_samples: [%s]}\n", at, strings.Join(samples, ", "))
	}

	dir := t.TempDir()
	files["test.yaml"] = []byte(test)
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", filepath.Join(dir, "test.yaml")).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestEachForGivesValidRules(t *testing.T) {
	for _, wait := range []string{"0s", "1ms", "1s", "45s", "1h30m", "1y"} {
		changes := map[string]Change{}
		for _, g := range generatedGroups(t, Settings{Names: metricname.DefaultNames()}) {
			for _, r := range g.Rules {
				changes[r.Alert] = Change{For: wait}
			}
		}

		for _, g := range generatedGroups(t, Settings{Names: metricname.DefaultNames(), Changes: changes}) {
			for _, r := range g.Rules {
				_, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
				if err != nil || strings.Contains(r.Expr, "offset 0s") { // Prometheus 2 refuses that
					t.Errorf("for %s: %s%s: %v\n%s", wait, r.Alert, r.Record, err, r.Expr)
				}
			}
		}
	}
}

// Without its own text, the message about an end would repeat the fault after "Solved".
func TestEachAlertWhoseEndIsSentHasItsText(t *testing.T) {
	files, err := readSource(alerts.Source())
	if err != nil {
		t.Fatal(err)
	}
	ends, err := ReadEnds()
	if err != nil {
		t.Fatal(err)
	}

	for _, file := range files {
		for _, rule := range file.allRules() {
			if rule.Alert == "" || rule.Severity == "info" || subjectOf(file.name) == "boot" {
				continue
			}
			end, err := ends.Of(map[string]string{"alertname": rule.Alert, "cluster": `a"b`, "id": "qemu/100"})
			if err != nil || end.Title == "" || strings.Contains(end.Title, "<no value>") {
				t.Errorf("the end of %s is %q: give it the key end, which can read only $labels; error: %v", rule.Alert, end.Title, err)
			}
			if _, err := parser.NewParser(parser.Options{}).ParseExpr(end.If); end.If != "" && err != nil {
				t.Errorf("end_if of %s: %v", rule.Alert, err)
			}
		}
	}
}

func TestMistakesInTheSourceAreNamed(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"hold: 1d", "hold: 1h", `Hot: $held: $last_known: "1h" is no time of more than 2h`},
		{"        hold: 1d\n", "", "Hot: a fault needs hold"},
		{"        recorded_as: quorate:hot:seen\n", "", "Hot: the fault is an expression, so it needs recorded_as"},
		{"for: 30m", "for: soon", "Hot: for: "},
		{"for: 30m", "wait: 30m", "field wait not found"},
		{"$threshold(Hot)", "$threshold(Cold)", "Hot: $threshold: no alert Cold has a threshold"},
		{"$threshold(Hot)", "$limit(Hot)", "Hot: there is no macro $limit here"},
		{"$threshold(Hot)", "$threshold(Hot", "Hot: $threshold( has no closing bracket"},
		{"$held()", "$held(1)", "Hot: $held: it needs the arguments ()"},
		{"\ngroups:", "\nmacros: [{name: held_up, text: $held_up()}]\nstates: [{group: example, record: 'a:b', expr: $held_up()}]\ngroups:", "a macro calls itself"},
		{"\ngroups:", "\nstates: [{group: other, record: 'a:b', expr: up}]\ngroups:", `state a:b names the group "other"`},
	} {
		_, err := generate(sourceOf(strings.Replace(example, c.old, c.new, 1)), Settings{Names: metricname.DefaultNames()})
		if err == nil || !strings.HasPrefix(err.Error(), "alerts/source") || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %v, want %s", c.new, err, c.want)
		}
	}
}

func TestArgumentsKeepTheirBracketsAndQuotes(t *testing.T) {
	parts := []string{"a", "f(a, b)", `x{a="1", b=~"2,3"}`, `"),"`, `'"('`, "(a or (b, c))", "offset 2m"}
	random := rand.New(rand.NewPCG(3, 4))
	for range 500 {
		var want []string
		for range random.IntN(4) {
			want = append(want, parts[random.IntN(len(parts))]+" "+parts[random.IntN(len(parts))])
		}
		got, rest, closed := splitArguments(strings.Join(want, ",\n ") + ") and (more)")
		if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) || rest != " and (more)" || !closed {
			t.Fatalf("got %q and %q, want %q", got, rest, want)
		}
	}
}
