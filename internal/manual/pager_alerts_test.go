package manual

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
)

func TestEachAlertOfThePagerIsInTheReferenceAndLeadsToASection(t *testing.T) {
	groups, err := alerts.Load(os.DirFS("../pager/install"))
	if err != nil || len(groups) == 0 {
		t.Fatalf("%d groups of rules: %v", len(groups), err)
	}
	reference, err := Read("docs/reference/alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, group := range groups {
		for _, rule := range group.Rules {
			if rule.Alert == "" {
				continue
			}
			topic, _ := Find(rule.Alert)
			_, anchor, found := strings.Cut(topic.Path(), "#")
			if !found {
				t.Errorf("%s has no section in pagerAlerts", rule.Alert)
				continue
			}
			link := strings.TrimPrefix(topic.File, "docs/") + "#" + anchor
			row := fmt.Sprintf("| [%s](../%s) | %s | %s |", rule.Alert, link, rule.Labels["severity"], cmp.Or(rule.For, "0s"))
			if !strings.Contains(string(reference), row) {
				t.Errorf("the reference lacks the row %s", row)
			}
			if url := rule.Annotations["runbook_url"]; url != "" && url != SourceURL+link {
				t.Errorf("%s links to %s, but its section is %s", rule.Alert, url, link)
			}
		}
	}
}
