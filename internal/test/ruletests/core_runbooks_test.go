package ruletests

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/docs/runbooks"
	tracker "github.com/quorate/quorate/internal/cluster/faults"
)

const fullSetHeading = "### With the full set\n"

// meaningOf returns the section Meaning of a runbook: the part that is true for the core, and the part that is marked for the full set.
func meaningOf(t *testing.T, alert string) (core, full string) {
	t.Helper()
	_, meaning, _ := strings.Cut(readRunbook(t, alert), "## Meaning\n")
	meaning, _, _ = strings.Cut(meaning, "\n## ")
	core, full, _ = strings.Cut(meaning, fullSetHeading)
	return core, full
}

func readRunbook(t *testing.T, alert string) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(runbooksDir, alert+".md"))
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// statedWaits returns the times that follow a phrase in a text.
func statedWaits(t *testing.T, phrase, text string) (waits []time.Duration) {
	t.Helper()
	for _, m := range regexp.MustCompile(`(?:`+phrase+`) (\d+) (s)?(?:econd|(m)inute|(h)our)`).FindAllStringSubmatch(text, -1) {
		waits = append(waits, parseWait(t, m[1]+m[2]+m[3]+m[4]))
	}
	return waits
}

func parseWait(t *testing.T, text string) time.Duration {
	t.Helper()
	wait, err := model.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(wait)
}

// coreWait returns the time from the first sample of a fault to its alert: "for", and what the expression and the exporter wait.
func coreWait(t *testing.T, r alerts.Rule) time.Duration {
	t.Helper()
	wait := parseWait(t, r.For)
	lasting := regexp.MustCompile(`\n *or `).Split(r.Expr, 2)[0] // a count after that is for a fault or for scrapes that come and go
	if m := regexp.MustCompile(`(?s)count_over_time.*:15s\]\) > (\d+)`).FindStringSubmatch(lasting); m != nil {
		steps, err := strconv.Atoi(m[1])
		if err != nil {
			t.Fatal(err)
		}
		wait += time.Duration(steps) * coreStep
	}
	for metric, inExporter := range map[string]time.Duration{"quorate_osd_down": tracker.OSDDownDelay + tracker.OSDFailureDelay, "quorate_guest_down": tracker.GuestDownDelay} {
		if slices.Contains(collector.AlertSources()[r.Alert], metric) {
			wait += inExporter
		}
	}
	return wait
}

func TestRunbooksStateTheWaitsOfTheCore(t *testing.T) {
	for _, r := range coreAlerts(t) {
		core, _ := meaningOf(t, r.Alert)
		lead, rest, _ := strings.Cut(core, "\n\n")
		stated := slices.Concat(statedWaits(t, "waits|waits for", core), statedWaits(t, "for|for more than|more than", lead))
		if strings.HasPrefix(rest, "The core does not wait") {
			stated = append(stated, 0)
		} else if !strings.HasPrefix(rest, "The core waits") {
			t.Errorf(`%s: the second paragraph must begin with "The core waits" or "The core does not wait"`, r.Alert)
		}

		want := coreWait(t, r)
		if len(stated) == 0 || slices.ContainsFunc(stated, func(wait time.Duration) bool { return wait != want }) {
			t.Errorf("%s waits %s in the core, but its runbook states %v", r.Alert, want, stated)
		}

		for _, hold := range statedWaits(t, "keeps its last state for", core) {
			if !strings.Contains(r.Expr, "["+model.Duration(hold).String()) {
				t.Errorf("%s does not keep its state for %s, as its runbook states", r.Alert, hold)
			}
		}
	}
}

func TestRunbooksOfTheCoreMarkCommandsThatNeedThePackage(t *testing.T) {
	command := regexp.MustCompile(`quorate (status|history|report|maintenance|migrate|osd|node|audit)`)
	for _, r := range coreAlerts(t) {
		page := readRunbook(t, r.Alert)
		if command.MatchString(page) && !strings.Contains(page, "The `quorate` commands need [the package](../README.md#terms).") {
			t.Errorf("the runbook of %s has `%s`, and does not say that it needs the package", r.Alert, command.FindString(page))
		}
	}
}

func TestTheFirstStepOfACoreRunbookNeedsNoPackage(t *testing.T) {
	for _, r := range coreAlerts(t) {
		if r.Alert == "QuorateDown" || r.Alert == "NodeNotMonitored" { // these fire only with the package
			continue
		}

		forAll, _, _ := strings.Cut(runbooks.FirstStep(r.Alert), "With the package")
		forAll = strings.ReplaceAll(forAll, "`quorate check`", "") // it also checks an exporter with only a token
		if forAll == "" || strings.Contains(forAll, "`quorate ") {
			t.Errorf("%s: the first step must work with only a token: %s", r.Alert, runbooks.FirstStep(r.Alert))
		}
	}
}
