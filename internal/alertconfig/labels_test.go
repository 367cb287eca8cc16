package alertconfig

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/text/metricname"
)

func TestOnlyLabelsThatTheRulesDoNotUseCanBeAdded(t *testing.T) {
	for _, name := range strings.Fields("team env owner site priority datacenter") {
		if err := CheckLabel(name, "x"); err != nil {
			t.Error(err)
		}
	}
	for _, name := range strings.Fields("alertname alertstate severity subject cluster node instance job id link serial guests quorum __name__ a-b") {
		if CheckLabel(name, "x") == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestMistakesInSeverityAndLabels(t *testing.T) {
	for text, want := range map[string]string{
		"NodeDown: {severity: info}":            "expected critical or warning",
		"NodeDown: {labels: {team: '{{ x }}'}}": "without { and }",
		"NodeDown: {labels: {team: }}":          "has no value",
		"NodeDown: {labels: [team]}":            "expected labels as NAME: VALUE",
	} {
		c, err := Parse([]byte("alerts: {" + text + "}"))
		if err == nil {
			_, err = c.Apply(metricname.DefaultNames(), nil)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
