package ruletests

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

const normalHeading = "\n## If this is normal here\n"

// exampleObject has a name for each kind of object.
func exampleObject() normal.Object {
	return normal.Object{VMID: 100, Storage: "STORAGE", Pool: "POOL", Serial: "SERIAL", Node: "NODE"}
}

// exampleLines returns the lines of the alerts file for the runbook of a warning.
func exampleLines(alert string) string {
	var used float64
	if limit, has := normal.LimitOf(alert); has && limit.Unit == normal.Percent {
		used = limit.Base() + 0.02
	}
	return normal.Lines(alert, exampleObject(), used)
}

func warningsOfTheFullSet(t *testing.T) []string {
	isWarning := map[string]bool{}
	for _, a := range alertRules(t) {
		if a.Labels["severity"] == "warning" && !slices.Contains(normal.Causes(), a.Alert) {
			isWarning[a.Alert] = true
		}
	}
	return slices.Sorted(maps.Keys(isWarning))
}

func TestNormalLinesAreCurrent(t *testing.T) {
	for _, alert := range warningsOfTheFullSet(t) {
		lead := "Add this to [the alerts file](../guides/change-alerts.md#say-what-is-normal)"
		lines := exampleLines(alert)
		switch {
		case alert == "CephHealthWarning":
			lead = "Mute the check of the message, on a node. Ceph's other warnings are still reported"
			lines = verdict.MuteCommand(cluster.Problem{Code: cluster.CephHealthWarning, Check: "CHECK"}) + "\n"
		case alert == "QuorateNoTargets", alert == "QuorateExporterTooOld":
			lead = "With the core, delete the alert from `core.yaml`. With the full set, a" + lead[1:]
		case normal.KindsOf(alert) != nil:
			lead += ", with the object of the message"
		}

		page := readRunbook(t, alert)
		before, _, _ := strings.Cut(page, normalHeading)
		want := before + normalHeading + lead + ":\n```\n" + lines + "```\n"
		switch {
		case *update:
			if err := os.WriteFile(filepath.Join(runbooksDir, alert+".md"), []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		case page != want:
			t.Errorf("the end of the runbook of %s is not current: run `make rules`", alert)
		}
	}
}

func TestTheLinesOfEachWarningMakeItNormal(t *testing.T) {
	file := "alerts:\n"
	warnings := slices.DeleteFunc(warningsOfTheFullSet(t), func(alert string) bool { return alert == "NodeNotBack" })
	for _, alert := range warnings {
		file += strings.TrimPrefix(exampleLines(alert), "alerts:\n")
	}
	settings, err := alertconfig.ReadSettings("alerts.yaml", []byte(file+exampleLines("NodeNotBack")))
	if err != nil {
		t.Fatal(err)
	}

	for _, alert := range warnings {
		limit, hasLimit := normal.LimitOf(alert)
		hasHigherLimit := hasLimit && settings.Limit(alert, exampleObject()) > limit.Base()+0.02
		if !hasHigherLimit && !settings.Excuses(alert, exampleObject()) {
			t.Errorf("%s is not excused by\n%s", alert, exampleLines(alert))
		}
	}
	if !settings.IsSpare("NODE") {
		t.Errorf("NODE is no spare after\n%s", exampleLines("NodeNotBack"))
	}
}

func TestAlertSourcesAreCurrent(t *testing.T) {
	table := "\n| alert | metric |\n| --- | --- |\n"
	sources := collector.AlertSources()
	for _, alert := range slices.Sorted(maps.Keys(sources)) {
		table += fmt.Sprintf("| `%s` | `%s` |\n", alert, strings.Join(sources[alert], "`, `"))
	}
	generated(t, "../../../docs/reference/exporter.md", table+"\n")
}

// Otherwise the alerts file would have no effect on that alert.
func TestEachCoreAlertReadsWhatTheExporterHasJudgedForIt(t *testing.T) {
	others := map[string]string{
		"GuestNotBackedUp":      "the exporter applies the file to its count",
		"QuorateExporterTooOld": "such an exporter reads no file",
		"QuorateNoTargets":      "no exporter answers",
	}

	known, sources := metricLabels(t), collector.AlertSources()
	for _, r := range coreAlerts(t) {
		reads := func(metric string) bool { return strings.Contains(r.Expr, metric+`{alert="`+r.Alert+`"`) }
		_, hasLimit := normal.LimitOf(r.Alert)
		switch {
		case others[r.Alert] != "", slices.Contains(normal.Causes(), r.Alert), reads("quorate_alert_excused"):
		case !reads("quorate_alert_value"), sources[r.Alert] == nil, hasLimit != reads("quorate_alert_limit"):
			t.Errorf("%s must read its own series of quorate_alert_value, and those of quorate_alert_limit if it has a limit", r.Alert)
		}

		for _, metric := range sources[r.Alert] {
			if _, exists := known[metric]; !exists {
				t.Errorf("%s comes from %s, which nothing exports", r.Alert, metric)
			}
		}
	}
}

func TestEachCoreAlertAboutOneGuestSaysWhoseItIs(t *testing.T) {
	for _, r := range coreAlerts(t) {
		texts := r.Annotations["summary"]
		isAboutOne := strings.Contains(texts, "$labels.id") || strings.Contains(texts, "$labels.vmid")
		if isAboutOne && !strings.Contains(r.Expr, "id, name, tags, resource_pool)") {
			t.Errorf("%s lacks the labels id, name, tags and resource_pool", r.Alert)
		}
	}
}
