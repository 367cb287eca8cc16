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

// exampleWarning has a name for each kind of object. A used share is 1 % above its default limit.
func exampleWarning(alert string) normal.Warning {
	o := normal.Object{VMID: 100, Storage: "STORAGE", Pool: "POOL", Serial: "SERIAL", Service: "SERVICE", MountPoint: "/MOUNTPOINT", Node: "NODE"}
	w := normal.Warning{Alert: alert, Objects: []normal.Object{o}}
	if limit, has := normal.LimitOf(alert); has {
		w.Used = limit.Base() + 0.01
	}

	switch alert {
	case "ContainerDiskNearFull":
		w.Full = cluster.ContainerDisk{Size: 1}.FullAbove() // on ext4
	case "StorageNearFull":
		w.Full = normal.Settings{}.Limit("StorageFull", o)
	case "VMDiskNearFull":
		w.Full = normal.Settings{}.Limit("VMDiskFull", o)
	case "ThinPoolMetadataNearFull":
		w.Full = normal.Settings{}.Limit("ThinPoolMetadataFull", o)
	}
	return w
}

// normalSection returns the end of a runbook, or "" if its alert is never normal for one object.
func normalSection(alert string) string {
	if alert == "CephHealthWarning" {
		command := verdict.MuteCommand(cluster.State{Quorate: new(true)}, cluster.Problem{Code: cluster.CephHealthWarning, Check: "CHECK"})
		return normalHeading + "Mute the check of the message, on a node. Ceph's other warnings are still reported:\n```\n" + command + "\n```\n"
	}

	w := exampleWarning(alert)
	lines := normal.Settings{}.Offer(w).Text
	if lines == "" {
		return ""
	}

	text := normalHeading + "Add this to [the alerts file](../guides/change-alerts.md#say-what-is-normal), with the object of the message:\n"
	text += "```\n" + lines + "```\n"
	if normal.Storages.LabelIn(alert) != "" {
		text += "For a shared storage, leave out `on NODE`.\n"
	}
	if w.Full > 0 {
		text += fmt.Sprintf("Keep the threshold below that of the critical alert, %.0f %%.\n", 100*w.Full)
	}
	return text
}

func TestNormalLinesAreCurrent(t *testing.T) {
	for _, a := range alertRules(t) {
		if a.Labels["severity"] != "warning" {
			continue
		}

		page := readRunbook(t, a.Alert)
		before, _, _ := strings.Cut(page, normalHeading)
		want := before + normalSection(a.Alert)
		switch {
		case *update:
			if err := os.WriteFile(filepath.Join(runbooksDir, a.Alert+".md"), []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		case page != want:
			t.Errorf("the end of the runbook of %s is not current: run `make rules`", a.Alert)
		case strings.Contains(before, "(#if-this-is-normal-here)") && want == before:
			t.Errorf("the runbook of %s links to lines that it does not have", a.Alert)
		}
	}
}

func TestTheLinesOfEachRunbookMakeItsWarningNormal(t *testing.T) {
	for _, alert := range normal.Offered() {
		w := exampleWarning(alert)
		lines := normal.Settings{}.Offer(w).Text
		settings, err := alertconfig.ReadSettings("alerts.yaml", []byte(lines))
		if err != nil {
			t.Fatal(err)
		}

		o := w.Objects[0]
		_, hasLimit := normal.LimitOf(alert)
		isBelowLimit := hasLimit && !settings.IsPassed(alert, o, w.Used)
		if !isBelowLimit && !settings.Excuses(alert, o) && !settings.IsSpare(o.Node) {
			t.Errorf("%s is not excused by\n%s", alert, lines)
		}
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
		case sources[r.Alert] == nil, hasLimit == reads("quorate_alert_value"), hasLimit != reads("quorate_alert_fault"):
			t.Errorf("%s must read its own series of quorate_alert_value, or those of quorate_alert_fault if it has a limit", r.Alert)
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
