package ruletests

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/collector"
)

const coreMetricsFile = "alerts/testdata/core_metrics.txt"

// The last release, its CoreMetricsVersion, and the number of lines that it had in coreMetricsFile.
const (
	lastRelease         = "0.15.0"
	releasedCoreVersion = 3
	releasedCoreMetrics = 77
)

// listedCoreMetrics returns the version of each metric in coreMetricsFile.
func listedCoreMetrics(t *testing.T) map[string]int {
	t.Helper()
	text, err := os.ReadFile("../../../" + coreMetricsFile)
	if err != nil {
		t.Fatal(err)
	}

	versions := map[string]int{}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}

		var name string
		var version int
		if _, err := fmt.Sscan(line, &name, &version); err != nil || versions[name] != 0 {
			t.Fatalf("%s: want a new metric and its version in the line %q", coreMetricsFile, line)
		}
		versions[name] = version
	}
	return versions
}

// An alert on a metric that an older exporter lacks is silent. Only QuorateExporterTooOld tells the user.
func TestCoreReadsOnlyTheMetricsOfItsVersion(t *testing.T) {
	exported, listed := metricLabels(t), listedCoreMetrics(t)
	isRead := map[string]bool{}
	for _, r := range coreAlerts(t) {
		text := r.Expr + " " + strings.Join(slices.Collect(maps.Values(r.Annotations)), " ")
		for _, name := range regexp.MustCompile(`\b[a-z]+_\w+`).FindAllString(text, -1) {
			if _, isMetric := exported[name]; !isMetric || isRead[name] {
				continue
			}
			isRead[name] = true
			if listed[name] == 0 {
				t.Errorf("%s reads a new metric: add the line \"%s %d\" to %s", r.Alert, name, releasedCoreVersion+1, coreMetricsFile)
			}
		}
	}

	released := 0
	for name, version := range listed {
		if version <= releasedCoreVersion {
			released++
		}

		_, isExported := exported[name]
		switch {
		case !isExported:
			t.Errorf("the core of version %d reads %s, which nothing exports", version, name)
		case version > collector.CoreMetricsVersion:
			t.Errorf("%s has the version %d: raise CoreMetricsVersion", name, version)
		case version > releasedCoreVersion && !isRead[name]:
			t.Errorf("no core reads %s: remove it from %s", name, coreMetricsFile)
		}
	}
	if released != releasedCoreMetrics {
		t.Errorf("%s lists %d metrics up to version %d, but %s had %d: give a new metric the version %d",
			coreMetricsFile, released, releasedCoreVersion, lastRelease, releasedCoreMetrics, releasedCoreVersion+1)
	}
}

func TestCoreAsksForTheVersionOfItsExporter(t *testing.T) {
	want := fmt.Sprintf("last_over_time(quorate_core_metrics_version[90s]) >= %d\n", collector.CoreMetricsVersion)
	for _, r := range coreAlerts(t) {
		if r.Alert == "QuorateExporterTooOld" && strings.HasSuffix(r.Expr, want) {
			return
		}
	}
	t.Errorf("the expression of QuorateExporterTooOld must end with %s", want)
}

// The first change after a release closes the list of that release.
func TestCoreVersionIsComparedWithTheLastRelease(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}

	before := regexp.MustCompile(`(?s)\n## Unreleased\n.*?\n## ([0-9.]+)`).FindSubmatch(changelog)
	if before != nil && string(before[1]) != lastRelease {
		t.Errorf("set lastRelease to %q, releasedCoreVersion to %d, and releasedCoreMetrics to %d",
			before[1], collector.CoreMetricsVersion, len(listedCoreMetrics(t)))
	}
}
