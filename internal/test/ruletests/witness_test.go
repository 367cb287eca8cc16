package ruletests

import (
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/collector"
)

// witnessStates returns the recording rules of the layer that says whose word counts.
func witnessStates(t *testing.T) (names []string) {
	t.Helper()
	text, err := os.ReadFile("../../../alerts/source/witness.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct{ States []struct{ Record string } }
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	for _, s := range file.States {
		names = append(names, s.Record)
	}
	return names
}

// clusterWideStates returns the metrics in which each exporter repeats what Proxmox VE says about the whole cluster.
func clusterWideStates() (names []string) {
	for _, spec := range collector.Specs() {
		for _, family := range spec.Families {
			if (spec.Name == "pve" || spec.Name == "ha") && strings.HasPrefix(family.Name, "pve_") {
				names = append(names, family.Name)
			}
		}
	}
	return names
}

// One forgotten filter lets a node without quorum hide a fault of the others.
func TestRulesReadOnlyWitnesses(t *testing.T) {
	const (
		aboutTargets = "is about what each target reports"
		newestWins   = "takes the newest time, which an old value cannot change"
		ownStorage   = "a node can lose quorum because its own disk is full, and an old value cannot hide that"
	)
	exceptions := map[string]string{
		"quorate:cluster_quorate":        aboutTargets,
		"quorate:cluster_silent:lasting": aboutTargets,
		"quorate:standalone:seen":        aboutTargets,
		"QuorateClustersMixed":           aboutTargets,
		"quorate:history_steady:guests":  aboutTargets,

		"cluster:pve_ha_manager_last_update_timestamp_seconds:max": newestWins,
		"quorate:node_offline:since":                               newestWins,
		"quorate:node_lost:start":                                  newestWins,

		"quorate:storage_used:ratio":          ownStorage,
		"quorate:storage_free:bytes":          ownStorage,
		"quorate:storage_unmeasured":          ownStorage,
		"quorate:failover_impossible:lasting": "needs to know in the same scrape that HA is disarmed, and an old value only delays an end",
	}

	raw, layer := clusterWideStates(), witnessStates(t)
	for _, r := range ruleGraph(t) {
		var reads []string
		for _, s := range r.selectors {
			if slices.Contains(raw, s.Name) {
				reads = append(reads, s.Name)
			}
		}

		switch {
		case slices.Contains(layer, r.Record):
			if !strings.Contains(r.Expr, "} == 0") {
				t.Errorf("the state %s has no filter", r.Record)
			}
		case reads != nil && exceptions[r.name()] == "":
			t.Errorf("%s: %s reads %s of all targets: read a state of source/witness.yaml", r.file, r.name(), reads[0])
		case reads != nil:
			delete(exceptions, r.name())
		}
	}

	for name := range exceptions {
		t.Errorf("%s no longer needs its exception: remove it from this test", name)
	}
}
