package ruletests

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/promql"
)

// firedLabels returns the labels that each core alert has in any of its cases, apart from cluster. promtool checks these cases.
func firedLabels(t *testing.T) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for _, c := range readCoreCases(t).Cases {
		for alert := range c.Fires {
			name, own := parseCoreSeries(t, alert)
			all[name] = slices.AppendSeq(all[name], maps.Keys(own.Labels().Map()))
		}
	}
	return all
}

func TestTheLabelsOfEachCoreAlertCanBeReadFromItsRule(t *testing.T) {
	fired := firedLabels(t)
	for _, r := range coreAlerts(t) {
		has := func(label string) bool {
			return r.Labels[label] != "" || promql.ResultHas(r.Expr, label, func(promql.Selector) bool { return false })
		}
		for _, label := range fired[r.Alert] {
			isOptional := r.Alert == "HAMigrationFailed" && label == "target" // one side of its `or` lacks it
			if !has(label) && !isOptional {
				t.Errorf("%s: name the label %s in `by`, or the check of inhibition rules misses it", r.Alert, label)
			}
		}
		for _, label := range []string{"job", "instance", "node", "id"} {
			if has(label) && !slices.Contains(fired[r.Alert], label) {
				t.Errorf("%s seems to have the label %s, but has it in no case", r.Alert, label)
			}
		}
	}
}

// An inhibitionSite has a user's rules, and the alerts that fire.
type inhibitionSite struct {
	sender       ammerge.Sender
	ours, theirs []map[string]string
}

// newInhibitionSite lets all alerts fire. The critical ones are about the same objects, and each warning about others.
func newInhibitionSite(t *testing.T) (s inhibitionSite) {
	t.Helper()
	s.sender = ammerge.Sender{Ours: coreAlerts(t), Clusters: []string{"pve"}, External: map[string]string{"site": "home"}}
	fire := func(r alerts.Rule, objectLabels []string) map[string]string {
		labels := map[string]string{"alertname": r.Alert, "site": "home"}
		maps.Copy(labels, r.Labels)
		for _, label := range objectLabels {
			switch {
			case label == "cluster":
				labels[label] = "pve"
			case r.Labels["severity"] == "critical":
				labels[label] = "the same"
			default:
				labels[label] = "only of " + r.Alert
			}
		}
		return labels
	}

	fired := firedLabels(t)
	for _, r := range s.sender.Ours {
		labels := fired[r.Alert]
		if r.Alert != "QuorateNoTargets" {
			labels = append(labels, "cluster")
		}
		s.ours = append(s.ours, fire(r, labels))
	}

	scraped := []string{"instance", "job", "host", "node", "cluster"}
	for _, own := range []struct {
		name, expr, severity string
		labels               []string
	}{
		{"NodeDown", `up{job="servers"} == 0`, "critical", scraped},
		{"TargetDown", `up == 0`, "critical", scraped},
		{"NoOrders", `sum(shop_orders) == 0`, "critical", nil},
		{"HighLoad", `node_load1 > 9`, "warning", scraped},
		{"GuestDown", `count by (job) (pve_up == 0)`, "warning", []string{"job"}},
	} {
		r := alerts.Rule{Alert: own.name, Expr: own.expr, Labels: map[string]string{"severity": own.severity}}
		s.sender.Theirs = append(s.sender.Theirs, r)
		s.theirs = append(s.theirs, fire(r, own.labels))
	}
	return s
}

// userInhibitions returns rules with each form of a matcher.
func userInhibitions() (all []string) {
	sources := []string{`source_match: {alertname: NodeDown}`, `source_matchers: [severity = critical]`,
		`source_match_re: {alertname: 'Target.*'}`, `source_matchers: ['{alertname="NoOrders", job=""}']`}
	targets := []string{`target_match_re: {alertname: '.+'}`, `target_match: {severity: warning}`,
		`target_matchers: ['alertname != TargetDown', 'severity !~ "warning|info"']`, `target_matchers: ['alertname =~ "HighLoad|NodeDown"']`}
	for _, source := range sources {
		for _, target := range targets {
			for _, equal := range []string{"", "instance", "host", "node", "cluster", "site", "alertname", "alertname, instance"} {
				all = append(all, fmt.Sprintf("- {%s, %s, equal: [%s]}", source, target, equal))
			}
		}
	}
	return all
}

func parseInhibition(t *testing.T, entry string) *yaml.Node {
	t.Helper()
	config, err := yamledit.Parse([]byte("inhibit_rules:\n" + entry))
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// An inhibitionTrial is one rule with its own alerts.
type inhibitionTrial struct {
	rule   string
	alerts []map[string]string
}

// suppressedIn returns the alerts that a real Alertmanager suppresses in each trial, sorted. The label trial keeps the trials apart.
func suppressedIn(t *testing.T, trials []inhibitionTrial) [][]string {
	t.Helper()
	last := []map[string]string{{"cluster": lastCluster, "alertname": "A"}, {"cluster": lastCluster, "alertname": "B"}}
	trials = append(slices.Clone(trials), inhibitionTrial{"- {source_match: {alertname: A}, target_match: {alertname: B}}", last})

	rules := yamledit.Sequence()
	var post []map[string]any
	for i, trial := range trials {
		rule := yamledit.Items(parseInhibition(t, trial.rule), "inhibit_rules")[0]
		for _, key := range []string{"source_matchers", "target_matchers"} {
			yamledit.Set(rule, key, yamledit.Sequence(append(yamledit.Items(rule, key), yamledit.String("trial = "+strconv.Itoa(i)))...))
		}
		rules.Content = append(rules.Content, rule)
		for _, labels := range trial.alerts {
			labels = maps.Clone(labels)
			labels["trial"] = strconv.Itoa(i)
			post = append(post, map[string]any{"labels": labels})
		}
	}

	text, err := yamledit.Encode(rules)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	if err := os.WriteFile(file, []byte("route: {receiver: none, group_wait: 1h}\nreceivers: [{name: none}]\ninhibit_rules:\n"+text), 0o600); err != nil {
		t.Fatal(err)
	}
	api := startAlertmanager(t, file)
	postAlerts(t, api, post)

	suppressed := make([][]string, len(trials))
	for _, a := range settledAlerts(t, api) {
		if i, _ := strconv.Atoi(a.Labels["trial"]); len(a.Status.InhibitedBy) > 0 {
			suppressed[i] = append(suppressed[i], strings.TrimSpace(a.Labels["subject"]+" "+a.Labels["alertname"]))
			slices.Sort(suppressed[i])
		}
	}
	return suppressed[:len(trials)-1]
}

// A rule loses a message if Alertmanager suppresses more with Quorate's alerts than without them.
func TestAlertmanagerAgreesOnWhichRulesOfAUserLoseMessages(t *testing.T) {
	testkit.Slow(t)
	s := newInhibitionSite(t)
	both := slices.Concat(s.ours, s.theirs)

	// An alert of the user can suppress a warning anyway. These alerts show whether one of Quorate does so alone.
	var alone []map[string]string
	for _, labels := range both {
		if isOurs := labels["subject"] != ""; isOurs == (labels["severity"] == "critical") {
			alone = append(alone, labels)
		}
	}

	rules := userInhibitions()
	var trials []inhibitionTrial // four for each rule
	var isReported []bool
	for _, rule := range rules {
		losses, err := s.sender.Losses(parseInhibition(t, rule))
		if err != nil {
			t.Fatal(err)
		}
		repaired := inhibitionTrial{rule, s.theirs}
		if losses != nil {
			repaired = inhibitionTrial{losses[0].Repaired, both}
		}
		trials = append(trials, inhibitionTrial{rule, s.theirs}, inhibitionTrial{rule, both}, inhibitionTrial{rule, alone}, repaired)
		isReported = append(isReported, losses != nil)
	}
	if !slices.Contains(isReported, true) || !slices.Contains(isReported, false) {
		t.Fatal("all rules have the same result")
	}

	var suppressed [][]string
	for some := range slices.Chunk(trials, 64) { // Alertmanager compares each alert with each rule
		suppressed = append(suppressed, suppressedIn(t, some)...)
	}
	for i, rule := range rules {
		before, after, byOurs, repaired := suppressed[4*i], suppressed[4*i+1], suppressed[4*i+2], suppressed[4*i+3]
		if loses := !slices.Equal(before, after) || byOurs != nil; loses != isReported[i] {
			t.Errorf("%s\nis reported: %t; Alertmanager suppresses %v, and with Quorate %v", rule, isReported[i], before, after)
		}
		if !slices.Equal(before, repaired) {
			t.Errorf("%s\nsuppresses %v; before Quorate, it was %v", trials[4*i+3].rule, repaired, before)
		}
	}
}
