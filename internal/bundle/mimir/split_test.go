package mimir

import (
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/glob"
)

// maxGroups is the default of -ruler.max-rule-groups-per-tenant.
const maxGroups = 70

func load(t *testing.T, dir fs.FS) []alerts.Group {
	t.Helper()
	groups, err := alerts.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return groups
}

func TestGroupsFitTheDefaultLimits(t *testing.T) {
	groups := Split(load(t, alerts.Rules()))
	if len(groups) > maxGroups {
		t.Errorf("%d groups, want at most %d", len(groups), maxGroups)
	}
	seen := map[string]bool{}
	for _, g := range groups {
		if len(g.Rules) > maxRules {
			t.Errorf("group %s has %d rules, want at most %d: change its parts", g.Name, len(g.Rules), maxRules)
		}
		if seen[g.Name] {
			t.Errorf("two groups have the name %s", g.Name)
		}
		seen[g.Name] = true
	}
}

func TestJoinedGroupsKeepTheirRulesAndIntervals(t *testing.T) {
	whole := load(t, alerts.Rules())
	split := Split(whole)
	named := func(groups []alerts.Group, name string) alerts.Group {
		i := slices.IndexFunc(groups, func(g alerts.Group) bool { return g.Name == name })
		if i < 0 {
			t.Fatalf("no group has the name %s", name)
		}
		return groups[i]
	}

	for from, to := range joinedGroups() {
		small, joined := named(whole, from), named(split, to)
		if small.Interval != joined.Interval {
			t.Errorf("%s has the interval %s, but %s has %s", from, small.Interval, to, joined.Interval)
		}
		for _, r := range small.Rules {
			if !slices.ContainsFunc(joined.Rules, func(other alerts.Rule) bool { return cmp.Equal(r, other) }) {
				t.Errorf("%s lacks %s%s", to, r.Alert, r.Record)
			}
		}
	}
}

func TestEmptyGroupsAreLeftOut(t *testing.T) {
	if got := Split([]alerts.Group{{Name: "quorate-ha"}}); len(got) > 0 {
		t.Errorf("got %v, want no group", got)
	}
}

func TestEachRuleIsKeptOnce(t *testing.T) {
	copySuffix := regexp.MustCompile(`:for_\w+`)
	anyOrder := cmpopts.SortSlices(func(a, b alerts.Rule) bool { return a.Alert+a.Record+a.Expr < b.Alert+b.Record+b.Expr })
	for _, whole := range load(t, alerts.Rules()) {
		var got []alerts.Rule
		for _, g := range Split([]alerts.Group{whole}) {
			if g.Interval != whole.Interval {
				t.Errorf("group %s has the interval %q, want %q", g.Name, g.Interval, whole.Interval)
			}
			for _, r := range g.Rules {
				if !copySuffix.MatchString(r.Record) {
					r.Expr = copySuffix.ReplaceAllString(r.Expr, "")
					got = append(got, r)
				}
			}
		}
		if diff := cmp.Diff(whole.Rules, got, anyOrder); diff != "" {
			t.Errorf("group %s (-whole +split):\n%s", whole.Name, diff)
		}
	}
}

func TestPartsNameRulesThatExist(t *testing.T) {
	rules := map[string][]alerts.Rule{}
	for _, g := range load(t, alerts.Rules()) {
		rules[g.Name] = g.Rules
	}
	for group, all := range parts() {
		for _, p := range all {
			for _, name := range slices.Concat(p.rules, p.copies) {
				if !slices.ContainsFunc(rules[group], part{rules: []string{name}}.has) {
					t.Errorf("group %s has no rule %s", group, name)
				}
			}
		}
	}
}

// Before you add a value, check that an old one cannot start or end an alert falsely, and run `make chaos MIMIR=yes`.
func TestOnlyKnownValuesAreOld(t *testing.T) {
	want := map[string][]string{
		// The wear changes over months.
		"quorate-disks":        {"disk_wear:ratio", "disk_wear:in90d"},
		"ceph-pg":              {"ceph_degraded_pgs"},    // only in texts
		"quorate-ha-failovers": {"ha_condition:seconds"}, // only in a text
		// It changes when a person edits a job, and its alert waits for a day.
		"quorate-backup-ages-cluster": {"guest_backup_jobs:max"},
		// All are from the same evaluation.
		"quorate-guests-other": {"ha_requested", "guest_up", "guest_listed", "node_online", "guest_runs", "guest_excused", "guest_interrupted"},
		// Only a description reads link_shares_fault. The other one is about a fault that has lasted for a minute.
		"quorate-network": {"ceph_network_failed_first", "link_shares_fault"},
		// All are from the same evaluation, and the part compares them with no scraped value. So it is only late.
		"quorate-network-paths": {
			"network_reports", "network_known", "network_up", "ceph_network_member", "ceph_network_mtu", "ceph_network_peer_state",
			"ceph_network_path_up", "ceph_network_small_only", "ceph_network_works", "ceph_network_alone", "ceph_network_bad_path",
			"ceph_network_down", "ceph_network_out", "ceph_network_cut:lasting",
		},
		// The same.
		"quorate-quorum-lasting": {
			"node_up", "node_corosync_down", "node_absent", "node_back", "node_failed", "node_alive", "node_left", "node_maintenance", "node_excused",
			"node_lost_without_quorum", "node_reset", "node_lost_with_guests",
		},
		// These are exceptions for alerts that wait for minutes. Only a description reads network_up.
		"quorate-network-ports": {"network_up", "ceph_network_peer_state"},
		"quorate-network-other": {"ceph_network_works", "port_errors:state"},
		"quorate-quorum-votes":  {"node_up", "node_maintenance"},
		// The node of a target does not change, and node_shut_down counts only while the current value is absent. Maintenance
		// mode and the HA master are known long before a node leaves. The guests without quorum are read over 3 minutes.
		"quorate-quorum": {"cluster_node_state:pve_ha_state:max", "ha_master", "instance_node", "node_shut_down", "guests_without_quorum"},
	}
	got := map[string][]string{}
	for _, whole := range load(t, alerts.Rules()) {
		for _, g := range Split([]alerts.Group{whole}) {
			read := recordsRead(g)
			for _, r := range whole.Rules {
				isLocal := slices.ContainsFunc(g.Rules, func(own alerts.Rule) bool { return own.Record == r.Record })
				if !isLocal && slices.Contains(read, r.Record) {
					got[g.Name] = append(got[g.Name], strings.TrimPrefix(r.Record, "quorate:"))
				}
			}
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("values that a group reads across a cut (-want +got):\n%s", diff)
	}
}

// recordsRead returns the recording rules in the expressions and annotations of a group.
func recordsRead(g alerts.Group) (names []string) {
	for _, r := range g.Rules {
		names = append(names, recordName.FindAllString(r.Expr, -1)...)
		for _, text := range r.Annotations {
			names = append(names, recordName.FindAllString(text, -1)...)
		}
	}
	return names
}

func TestSplitFilesHaveTheSplitGroups(t *testing.T) {
	whole := load(t, alerts.Rules())
	texts, err := glob.Read(alerts.Rules(), "*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	split, err := SplitFiles(texts)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(texts, split) // as a bundle does
	files := fstest.MapFS{}
	for name, text := range texts {
		files[name] = &fstest.MapFile{Data: text}
	}

	byName := cmpopts.SortSlices(func(a, b alerts.Group) bool { return a.Name < b.Name })
	if diff := cmp.Diff(Split(whole), load(t, files), byName); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
