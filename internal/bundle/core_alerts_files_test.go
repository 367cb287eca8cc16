package bundle

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
)

func TestABundleGivesEachAlertTheKeysOfOneCluster(t *testing.T) {
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}
	file := "alerts:\n"
	shipped := map[string]alerts.Rule{}
	for _, g := range groups {
		for _, r := range g.Rules {
			file += "  " + r.Alert + ": {for: 7h}\n"
			shipped[r.Alert] = r
		}
	}
	path := filepath.Join(t.TempDir(), "alerts.yaml")
	if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}

	s := Settings{Rules: CoreRules, Clusters: []Cluster{{Name: "lab", Nodes: []string{"a"}, AlertsFile: path}, {Name: "home", Nodes: []string{"b"}}}}
	var c Content
	if err := c.useCore(s, alertconfig.Config{}); err != nil {
		t.Fatal(err)
	}
	var written struct{ Groups []alerts.Group }
	if err := yaml.Unmarshal(c.Rules[alerts.CoreFile], &written); err != nil {
		t.Fatal(err)
	}

	// `quorate check` compares the expressions without the user's part.
	bare := func(expr string) string {
		return strings.Trim(strings.Join(strings.Fields(alertconfig.WithoutExemptions(expr)), ""), "()")
	}
	waits := map[string][]string{}
	for _, g := range written.Groups {
		for _, r := range g.Rules {
			waits[r.Alert] = append(waits[r.Alert], r.Labels["cluster"]+" "+r.For)
			if r.Alert != "" && bare(r.Expr) != bare(s.Names().Query(shipped[r.Alert].Expr)) {
				t.Errorf("%s has the expression\n%s", r.Alert, r.Expr)
			}
		}
	}
	for name, r := range shipped {
		want := []string{" " + r.For, "lab 7h"}
		if name == "QuorateNoTargets" { // it has no cluster
			want = []string{" 7h"}
		}
		if !slices.Equal(waits[name], want) {
			t.Errorf("%s has the waits %q, want %q", name, waits[name], want)
		}
	}
}
