package dashboards

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// plainTitle returns a title without the variables at its end.
func (d drawn) plainTitle() string {
	return strings.TrimSuffix(strings.TrimSuffix(d.Title, " $"+packageSuffix), ": $cluster")
}

func TestSavedLinksOpenTheSamePanelsAsInTheRelease(t *testing.T) {
	// These answer the same question under another title.
	renamed := strings.NewReplacer(
		"table Nodes, updates and reboots", "table State and load of nodes",
		"cluster 17 timeseries Recovery and guest traffic", "cluster 17 timeseries Ceph traffic",
		"stat Guests off/lost", "stat Guests down",
		"table Guests that are off or lost", "table Guests that are down",
		"row Offline nodes and guests", "row Nodes and offline guests",
		"table Offline nodes", "table Nodes",
		"row Offline guests", "row Nodes and offline guests",
		"stat Not backed up", "stat No backup job",
		"table Problems in this time range", "table Alerts of this time range and the day before",
		"row Causes, forecasts and past problems", "row Causes and forecasts",
		"row Disks and temperatures", "row Disks and pools",
	)

	var have []string
	for _, p := range pages(t) {
		for _, outer := range p.Panels {
			for _, d := range append([]drawn{outer}, outer.Panels...) {
				have = append(have, fmt.Sprint(p.UID, " ", d.ID, " ", d.Type, " ", d.plainTitle()))
			}
		}
	}

	released, err := os.ReadFile("testdata/released_ids.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(renamed.Replace(string(released))) {
		want := strings.TrimSpace(line)
		if !strings.HasPrefix(want, "#") && !slices.Contains(have, want) && !isDeleted(want) {
			t.Errorf("the JSON lacks %q", want)
		}
	}
}

func TestEachRowAndPanelHasAFixedID(t *testing.T) {
	for _, d := range All() {
		ids := d.ids()
		for i, name := range d.names() {
			if fixedIDs()[d.UID][ids[i]] != name {
				t.Errorf("%s: add the %s %q to fixedIDs", d.UID, name.kind, name.title)
			}
		}
	}
}

func TestPanelsOfAChangedPageKeepTheirIDsAndShareNone(t *testing.T) {
	d := Dashboard{UID: uidSelf, Rows: []Row{{Title: "Mine", Panels: []Panel{{Kind: Graph, Title: "CPU"}, {Kind: Graph, Title: "CPU"}}}}}
	first := uint32(len(fixedIDs()[uidSelf])) + 1
	if got, want := d.ids(), []uint32{first, 16, first + 1}; !slices.Equal(got, want) {
		t.Errorf("the ids are %v, want %v", got, want)
	}
}

// isDeleted reports whether a line of released_ids.txt names a deleted row or panel.
func isDeleted(line string) bool {
	var uid string
	var id uint32
	_, err := fmt.Sscan(line, &uid, &id)
	return err == nil && fixedIDs()[uid][id].kind == deleted
}

func TestTheIDOfADeletedPanelIsNotUsedAgain(t *testing.T) {
	for uid, ids := range map[string][]uint32{uidCluster: {10, 24}, uidMigration: {4, 17}} {
		for _, id := range ids {
			if name := fixedIDs()[uid][id]; name.kind != deleted {
				t.Errorf("%s: the id %d belongs to %v", uid, id, name)
			}
		}
	}
}
