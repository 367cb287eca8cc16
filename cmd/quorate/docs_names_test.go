package main

import (
	"regexp"
	"slices"
	"strings"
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
		for _, alert := range mentions(t, pages[name], `runbooks/([A-Z][a-zA-Z]*[a-z][a-zA-Z]*)\.md`) {
			if !slices.Contains(core, alert) {
				t.Errorf("%s: %s has no alert %s", name, alerts.CoreFile, alert)
			}
		}
	}
}

// The tests of mails and chats compare chapter 1 with what Alertmanager sends.
func TestTheREADMEQuotesTheMailOfChapter1(t *testing.T) {
	pages := manualPages(t)
	mail := recipeSection(t, pages["docs/01-token.md"], "What a mail says")
	for line := range strings.Lines(mentions(t, pages["README.md"], "(?s)```text\n(.*?)```")[0]) {
		if !strings.Contains(mail, strings.TrimSpace(line)) {
			t.Errorf("the mail lacks %q", line)
		}
	}
}

func TestTheREADMEHasOnlyFiguresOfTheManual(t *testing.T) {
	pages := manualPages(t)
	readme := pages["README.md"]
	costs := recipeSection(t, pages["docs/06-limits.md"], "Costs")
	for _, figure := range mentions(t, readme, `([\d.,]+ (?:%|MiB|GB|ms))`) {
		if !strings.Contains(costs, " "+figure) {
			t.Errorf("chapter 6 lacks the figure %s", figure)
		}
	}

	for _, figure := range []struct{ inREADME, page, inPage string }{
		{`\[(\d+) seconds\]`, "docs/reference/alerts.md", `a node loses power \| (\d+)`},
		{`\[(\d+) requests\]`, "docs/06-limits.md", `its requests in 15 s \| (\d+)`},
		{`(\d+) for 5,000`, "docs/06-limits.md", `its requests in 15 s \| \d+, \d+ or (\d+)`},
	} {
		got := mentions(t, readme, figure.inREADME)[0]
		if want := mentions(t, pages[figure.page], figure.inPage)[0]; got != want {
			t.Errorf("the README has %s, and %s has %s", got, figure.page, want)
		}
	}
}
