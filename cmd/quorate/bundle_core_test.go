package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// runBundleCommand runs `quorate bundle` with the words of line, and returns its output.
func runBundleCommand(t *testing.T, wantCode int, line string) string {
	t.Helper()
	var out strings.Builder
	if code := run(strings.Fields("bundle "+line), &out, &out); code != wantCode {
		t.Fatalf("%s: exit code %d, want %d: %s", line, code, wantCode, &out)
	}
	return out.String()
}

func TestBundleSwitchesBetweenCoreAndFullSet(t *testing.T) {
	testkit.Slow(t)
	t.Chdir(t.TempDir())
	originals := map[string]string{
		"prometheus.yml":   "global:\n  scrape_interval: 1m\n",
		"alertmanager.yml": "route:\n  receiver: me\nreceivers:\n  - name: me\n",
	}
	for name, text := range originals {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, step := range []struct {
		flags    string
		wantCore bool
	}{
		{"--rules core --cluster pve --nodes pve1,pve2", true},
		{"--mimir", true},
		{"--rules full --no-mimir", false},
		{"--rules core", true},
	} {
		runBundleCommand(t, 0, "write quorate "+step.flags)
		runBundleCommand(t, 0, "prometheus prometheus.yml --write")
		runBundleCommand(t, 0, "alertmanager alertmanager.yml --write")

		groups, err := alerts.Load(os.DirFS("quorate/rules"))
		if err != nil || len(groups) == 0 {
			t.Fatalf("after %s: no rules: %v", step.flags, err)
		}
		for _, g := range groups {
			if (g.File == alerts.CoreFile) != step.wantCore {
				t.Errorf("after %s: the bundle has %s", step.flags, g.File)
			}
		}
		if found := activeInhibitions(t); (len(found) == 2) != step.wantCore || len(found) == 0 {
			t.Errorf("after %s, the inhibition rules are %q", step.flags, found)
		}
	}

	if objects := runBundleCommand(t, 0, "kubernetes quorate --label release=mon"); strings.Count(objects, "kind: PrometheusRule") != 1 {
		t.Error("want one PrometheusRule")
	}

	runBundleCommand(t, 0, "remove prometheus.yml alertmanager.yml --write")
	for name, want := range originals {
		if got, err := os.ReadFile(name); err != nil || string(got) != want {
			t.Errorf("%s after the removal: %v\n%s", name, err, got)
		}
	}
}

func TestBundleAdaptsEachCoreAlert(t *testing.T) {
	t.Chdir(t.TempDir())
	runBundleCommand(t, 0, "write . --rules core --cluster pve --nodes pve1 --jobs mine --metric-prefix my_ --runbook-url https://wiki.example")
	runBundleCommand(t, 0, "write . --cluster lab --nodes lab1 --label env=test --severity warning")
	groups, err := alerts.Load(os.DirFS("rules"))
	if err != nil {
		t.Fatal(err)
	}

	for _, g := range groups[:len(groups)-1] { // the last one records the names
		for _, r := range g.Rules {
			tree, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
			if err != nil {
				t.Fatalf("%s: %v", r.Alert, err)
			}
			for _, matchers := range parser.ExtractSelectors(tree) {
				text := fmt.Sprint(matchers)
				isOwnAlert := text == `[alertname="`+r.Alert+`" alertstate="firing" __name__="ALERTS"]` // it has no job
				isOurs := isOwnAlert || strings.Contains(text, `job=~"mine|mine-ceph"`)
				if !isOurs || regexp.MustCompile(`__name__="(pve|ceph)_`).MatchString(text) {
					t.Errorf("%s reads %s", r.Alert, text)
				}
			}

			if r.Labels["env"] != `{{ if eq $labels.cluster "lab" }}test{{ else }}{{ end }}` || !strings.Contains(r.Labels["severity"], "warning") {
				t.Errorf("%s has the labels %v", r.Alert, r.Labels)
			}
			if r.Annotations["runbook_url"] != "https://wiki.example/runbooks/"+r.Alert || !strings.Contains(r.Annotations["summary"], "$labels.cluster") {
				t.Errorf("%s has the annotations %v", r.Alert, r.Annotations)
			}
		}
	}

	if text, err := os.ReadFile(filepath.Join("rules", alerts.CoreFile)); err != nil || !strings.Contains(string(text), "\n\n      # An OSD has been down") {
		t.Errorf("comments or empty lines are lost: %v\n%s", err, text)
	}
}

func TestBundleForComposeCanChangeToTheInhibitionsOfTheCore(t *testing.T) {
	t.Chdir(t.TempDir())
	const advice = "alertmanager alertmanager.yml --bundle . --write"
	if out := runBundleCommand(t, 0, "write . --compose --rules core --cluster pve --nodes pve1"); !strings.Contains(out, advice) {
		t.Errorf("the output lacks %q:\n%s", advice, out)
	}

	runBundleCommand(t, 0, advice)
	found := activeInhibitions(t)
	if len(found) != 2 || !strings.Contains(found[0], "CephMonDown|CephOSDDown|QuorateDown") ||
		!strings.Contains(found[1], "ClusterQuorumAtRisk") {
		t.Errorf("want the inhibition rules of the core, got %q", found)
	}
}

func TestBundleForTheCoreReplacesPastedInhibitions(t *testing.T) {
	t.Chdir(t.TempDir())
	pasted := "route:\n  receiver: me\nreceivers:\n  - name: me\n" + string(alerts.CoreInhibitions())
	if err := os.WriteFile("alertmanager.yml", []byte(pasted), 0o600); err != nil {
		t.Fatal(err)
	}

	runBundleCommand(t, 0, "write quorate --rules core --cluster pve --nodes pve1")
	runBundleCommand(t, 0, "alertmanager alertmanager.yml --write")
	if found := activeInhibitions(t); len(found) != 2 {
		t.Errorf("want each inhibition rule once, got %q", found)
	}
}

// activeInhibitions returns the first line of each inhibition rule in alertmanager.yml that is not commented out.
func activeInhibitions(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile("alertmanager.yml")
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile(`(?m)^[^#\n]*source_matchers.*`).FindAllString(string(text), -1)
}

func TestBundleRefusesWhatTheCoreCannotDo(t *testing.T) {
	t.Chdir(t.TempDir())
	for flags, want := range map[string]string{
		"--rules small": "use --rules core or --rules full",
	} {
		if out := runBundleCommand(t, exitSyntax, "write quorate "+flags); !strings.Contains(out, want) {
			t.Errorf("%s: got %q, want %q", flags, out, want)
		}
		if _, err := os.Stat("quorate"); err == nil {
			t.Errorf("%s: the bundle was written", flags)
		}
	}
}
