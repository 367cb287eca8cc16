package alertconfig

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/rulegen"
)

func TestEveryAlertHasTheWholeFirstStep(t *testing.T) {
	files, err := Config{}.Apply(rulegen.DefaultNames(), pagerFiles())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		var f ruleFile
		if err := yaml.Unmarshal(text, &f); err != nil {
			t.Fatal(name, err)
		}
		for _, g := range f.Groups {
			for _, r := range g.Rules {
				step := r.Annotations["first_step"]
				isSent := r.Labels["subject"] != "" && r.Labels["severity"] != "info"
				switch {
				case step != runbooks.FirstStep(r.Alert):
					t.Errorf("%s: %q is not the step of the runbook", r.Alert, step)
				case strings.Contains(step, "{{"):
					t.Errorf("%s: Prometheus would run %q as a template", r.Alert, step)
				case isSent && !strings.ContainsAny(step[max(0, len(step)-1):], ".:?"):
					t.Errorf("%s: %q is no whole sentence", r.Alert, step)
				}
			}
		}
	}
}
