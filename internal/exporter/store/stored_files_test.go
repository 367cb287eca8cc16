package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/stored"
)

const stateWithAToken = "24f8d7a6/faults.0"

func storedStates() []string {
	return []string{
		"687bd9d4/faults.0", "687bd9d4/faults.1", "6aba823f/faults.1",
		stateWithAToken, "24f8d7a6/state-backups.json", "24f8d7a6/state-failover.json", "24f8d7a6/state-service.json",
	}
}

// storedState returns the JSON of a file. One of the exporter begins with a line that has its checksum.
func storedState(t *testing.T, file string) []byte {
	text := stored.Read(t, file)
	return text[bytes.IndexByte(text, '{'):]
}

// continued returns a store after each part has read a saved state, and these parts.
func continued(t *testing.T, saved []byte) (*Store, collector.Sources) {
	t.Helper()
	now := func() time.Time { return time.Date(2027, 1, 8, 13, 0, 0, 0, time.UTC) }
	src := tokenSources(t, pve.Config{Endpoints: []string{"https://127.0.0.1:8006"}, Auth: pve.Auth{TokenID: "a@pve!b", TokenSecret: pve.NewSecret("c")}}, now)
	src.PVE.Nodes.Facts = nodefacts.NewCluster(nil, true, now, slog.New(slog.DiscardHandler))

	s := mustOpen(t, string(saved))
	_, trackerErr := s.NewTracker(now())
	_, backupsErr := s.NewBackupTracker(watch.BackupSources{}, nil)
	if err := errors.Join(trackerErr, backupsErr, s.Continue(&src, now)); err != nil {
		t.Fatal(err)
	}
	return s, src
}

func TestStoredFilesOpenWhole(t *testing.T) {
	for _, file := range storedStates() {
		text := storedState(t, file)
		s, _ := continued(t, text)
		for name, one := range s.sections {
			if one.part == nil && one.data != nil && name != nodeFacts { // a Record has no part
				t.Errorf("%s: no part reads the section %s", file, name)
			}
		}
		stored.WantWhole(t, text, json.RawMessage(textOf(t, s)))
	}
}

// The package nodefacts tests the content of this section.
func TestTheStoredFactsOfNodesReachTheirReader(t *testing.T) {
	_, src := continued(t, storedState(t, stateWithAToken))
	want := []nodefacts.ZFSPool{{Name: "tank", State: "degraded"}}
	if got := src.PVE.Nodes.Facts.ZFSPools.Last()["pve1"].Value; !slices.Equal(got, want) {
		t.Errorf("pve1 has the pools %v, want %v", got, want)
	}
}

// Open keeps a kind that it does not know, so a renamed kind would still be written back whole.
func TestEachStoredKindOfOpenFaultsCountsAgain(t *testing.T) {
	kinds := []faults.Kind{
		faults.PausedInQEMU, faults.PausedInAPI, faults.LostHAGuest, faults.SilentQEMU,
		faults.OverdueBackup, faults.FailedReplication, faults.FailedService, faults.NoBackupJob,
	}
	lasts := func(*faults.Fault) pve.Bool { return pve.Bool{V: true, Known: true} }

	counts := map[faults.Kind]int{}
	for _, file := range storedStates() {
		_, src := continued(t, storedState(t, file))
		for _, kind := range kinds {
			counts[kind] += len(src.Open.Follow(kind, nil, lasts))
		}
	}
	for _, kind := range kinds {
		if counts[kind] == 0 {
			t.Errorf("no stored fault is of the kind %s", kind)
		}
	}
}
