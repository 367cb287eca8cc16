package bundle

import (
	"maps"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/pager/install"
)

func TestTheCoreGetsTheWaitsLabelsAndRulesOfTheAlertsFile(t *testing.T) {
	config, err := alertconfig.Parse([]byte(`alerts:
  StorageNearFull: {for: 12h, severity: critical, labels: {team: storage}, threshold: 95}
groups:
  - name: own
    rules: [{alert: Own, expr: up == 0, labels: {severity: info}}]
`))
	if err != nil {
		t.Fatal(err)
	}
	var c Content
	if err := c.useCore(Settings{Rules: CoreRules, AlertsFile: "alerts.yaml"}, config); err != nil {
		t.Fatal(err)
	}

	groups, err := alerts.Load(fstest.MapFS{"core.yaml": {Data: c.Rules[alerts.CoreFile]}, "own.yaml": {Data: c.Rules[alertconfig.OwnFile]}})
	if err != nil {
		t.Fatal(err)
	}
	rules := map[string]alerts.Rule{}
	for _, g := range groups {
		for _, r := range g.Rules {
			rules[r.Alert] = r
		}
	}

	changed, want := rules["StorageNearFull"], map[string]string{"severity": "critical", "subject": "backups", "team": "storage"}
	if changed.For != "12h" || !maps.Equal(changed.Labels, want) || rules["StorageFull"].For != "15s" || rules["Own"].Expr != "up == 0" {
		t.Errorf("StorageNearFull is %+v, and the user's rule %+v", changed, rules["Own"])
	}
	if len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "quorate serve --alerts") {
		t.Errorf("no warning says that the exporters need the threshold: %q", c.Warnings)
	}
}

func TestTheExporterKnowsTheAlertsOfThePager(t *testing.T) {
	groups, err := alerts.Load(fstest.MapFS{"pager.yaml": {Data: install.PagerRules()}})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{}
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Alert != "" {
				want[r.Alert] = r.Labels["subject"]
			}
		}
	}
	if got := alertconfig.PagerAlerts(); !maps.Equal(got, want) {
		t.Errorf("PagerAlerts has %v, want %v", got, want)
	}
}

func TestACoreInAnotherLayoutIsNotEditedInPart(t *testing.T) {
	const shipped = "Down\n        expr: up == 0\n        for: 1m\n        labels: {severity: critical, subject: quorum}\n" +
		"        annotations:\n          summary: Down\n          description: It is down.\n"
	for text, wantsError := range map[string]bool{
		shipped: false,
		strings.Replace(shipped, "up == 0", ">-\n          up\n          == 0", 1): true,
		strings.Replace(shipped, "description:", `"description":`, 1):              true,
	} {
		rule := alerts.Rule{Alert: "Down", Expr: "up == 0", Labels: map[string]string{"severity": "critical", "subject": "quorum"}}
		_, err := Settings{}.adaptCoreAlert(text, rule, alertconfig.Config{})
		if (err != nil) != wantsError || err != nil && !strings.Contains(err.Error(), "in the layout that a bundle edits") {
			t.Errorf("the error is %v for\n%s", err, text)
		}
	}
}
