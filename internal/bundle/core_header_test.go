package bundle

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
)

func TestTheCoreOfABundleHasNoInstructionsForACopy(t *testing.T) {
	content, err := Render(Settings{Rules: CoreRules})
	if err != nil {
		t.Fatal(err)
	}

	head, _, _ := strings.Cut(string(content.Rules[alerts.CoreFile]), "\ngroups:")
	for text, want := range map[string]bool{"Copy this file": false, "job of any name": false, "proves no repair": true} {
		if strings.Contains(head, text) != want {
			t.Errorf("the head should contain %q: %t\n%s", text, want, head)
		}
	}
}
