package install

import (
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
)

// A group without an interval takes the global one of its Prometheus, which is a minute by default. Rules that read each other
// then find no value, or an old one.
func TestEachRuleGroupHasItsInterval(t *testing.T) {
	c := config(t, "")
	var err error
	if c.Alerts, err = alertconfig.Parse([]byte("alerts: {StorageNearFull: {threshold: 95}}")); err != nil { // writes its file anew
		t.Fatal(err)
	}
	files, err := c.ruleFiles(Limits{})
	if err != nil {
		t.Fatal(err)
	}
	dir := fstest.MapFS{}
	for name, text := range files {
		dir[name] = &fstest.MapFile{Data: text}
	}
	groups, err := alerts.Load(dir)
	if err != nil || len(groups) == 0 {
		t.Fatalf("%d groups, error %v", len(groups), err)
	}
	for _, g := range groups {
		if g.Interval == "" {
			t.Errorf("%s: group %s has no interval", g.File, g.Name)
		}
	}
}
