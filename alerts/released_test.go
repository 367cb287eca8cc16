package alerts

import (
	"os"
	"strings"
	"testing"
)

// Users build their own dashboards and rules on the recording rules that a release or its documentation had.
func TestReleasedRecordingRulesStay(t *testing.T) {
	list, err := os.ReadFile("testdata/released_recording_rules.txt")
	if err != nil {
		t.Fatal(err)
	}
	recorded := map[string]bool{}
	for _, g := range loaded(t) {
		for _, r := range g.Rules {
			recorded[r.Record] = true
		}
	}
	for _, name := range strings.Fields(string(list)) {
		if !recorded[name] {
			t.Errorf("no rule records %s, which an earlier release had", name)
		}
	}
}
