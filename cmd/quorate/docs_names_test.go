package main

import (
	"regexp"
	"slices"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
)

// mentions returns the first group of each match in a page. The page must have one.
func mentions(t *testing.T, page, pattern string) (all []string) {
	t.Helper()
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(page, -1) {
		all = append(all, match[1])
	}
	if len(all) == 0 {
		t.Fatalf("nothing matches %s in the page %.30q", pattern, page)
	}
	return all
}

func TestTheManualNamesMainMetricsThatExist(t *testing.T) {
	exported := map[string]bool{}
	for _, spec := range collector.Specs() {
		for _, family := range spec.Families {
			exported[family.Name] = true
		}
	}

	pages := manualPages(t)
	for _, name := range []string{"README.md", "docs/guides/exporter-on-nodes.md"} {
		for _, prefix := range []string{"corosync_", "ceph_", "pve_", "qemu_"} {
			for _, metric := range mentions(t, pages[name], `\b(`+prefix+`\w+)`) {
				if !exported[metric] {
					t.Errorf("%s: no collector has the metric %s", name, metric)
				}
			}
		}
	}
}

func TestTheManualNamesMainAlertsOfTheCore(t *testing.T) {
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}
	var core []string
	for _, group := range groups {
		for _, rule := range group.Rules {
			core = append(core, rule.Alert)
		}
	}

	pages := manualPages(t)
	for _, name := range []string{"README.md", "docs/04-prometheus.md", "docs/05-status.md"} {
		for _, alert := range mentions(t, pages[name], "\\[`?([A-Z]\\w+)`?\\]\\((?:docs/)?runbooks/") {
			if !slices.Contains(core, alert) {
				t.Errorf("%s: %s has no alert %s", name, alerts.CoreFile, alert)
			}
		}
	}
}

func TestTheManualNamesThePackageOfThisVersion(t *testing.T) {
	for _, version := range mentions(t, manualPages(t)["README.md"], `quorate_(\S+)_amd64\.deb`) {
		if version != releaseVersion {
			t.Errorf("the README installs version %s, want %s", version, releaseVersion)
		}
	}
}
