package ruletests

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/rulegen"
)

// waitPhrase returns what follows "The core" or "The full set" in a runbook.
func waitPhrase(wait time.Duration) string {
	switch {
	case wait == 0:
		return "does not wait"
	case wait == time.Hour:
		return "waits 1 hour"
	case wait == time.Minute:
		return "waits 1 minute"
	case wait%time.Hour == 0:
		return fmt.Sprintf("waits %.0f hours", wait.Hours())
	case wait%time.Minute == 0:
		return fmt.Sprintf("waits %.0f minutes", wait.Minutes())
	default:
		return fmt.Sprintf("waits %.0f seconds", wait.Seconds())
	}
}

// generatedWait compares or writes the time in the sentences of a runbook that begin like "The core waits 5 minutes".
func generatedWait(t *testing.T, alert, rules string, wait time.Duration) {
	t.Helper()
	page := readRunbook(t, alert)
	sentence := rules + " " + waitPhrase(wait)
	want := regexp.MustCompile(rules+` (does not wait|waits \d+ \w+)`).ReplaceAllLiteralString(page, sentence)

	switch {
	case page == want:
	case *update:
		if err := os.WriteFile(filepath.Join(runbooksDir, alert+".md"), []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("the runbook of %s must say %q: run `make rules`", alert, sentence)
	}
}

func TestWaitsInRunbooksAreCurrent(t *testing.T) {
	for _, r := range coreAlerts(t) {
		generatedWait(t, r.Alert, "The core", coreWait(t, r))
	}
	for _, a := range alertRules(t) {
		generatedWait(t, a.Alert, "The full set", parseWait(t, a.For))
	}
}

func TestThresholdsAreCurrent(t *testing.T) {
	all, err := rulegen.Thresholds()
	if err != nil {
		t.Fatal(err)
	}
	byAlert := func(a, b rulegen.Threshold) int { return cmp.Compare(a.Alert, b.Alert) }

	table := "\n| alert | threshold | default |\n| --- | --- | --- |\n"
	for _, one := range slices.SortedFunc(slices.Values(all), byAlert) {
		table += fmt.Sprintf("| `%s` | %s | %g |\n", one.Alert, one.Meaning, one.Value)
	}
	generated(t, "../../../docs/guides/change-alerts.md", table+"\n")
}
