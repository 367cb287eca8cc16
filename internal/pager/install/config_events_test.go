package install

import (
	"slices"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

// A relay can put off an event, and gets it again only at the next interval of its group.
func TestAnEventThatWasLeftToAnotherPagerIsTriedAgainWithinAMinute(t *testing.T) {
	text, err := Config{}.alertmanager()
	if err != nil {
		t.Fatal(err)
	}
	type route struct {
		Matchers []string
		Interval time.Duration `yaml:"group_interval"`
		Routes   []route
	}
	var doc struct{ Route route }
	if err := yaml.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	interval := doc.Route.Interval
	for _, r := range doc.Route.Routes {
		if slices.Equal(r.Matchers, []string{"subject = boot", "severity != critical"}) && r.Interval > 0 {
			interval = r.Interval
		}
	}
	if interval > time.Minute {
		t.Errorf("an event waits for %s", interval)
	}
}
