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
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/stored"
)

const (
	stateWithAToken = "24f8d7a6/faults.0"
	// In this state of the cluster home, pve3 is offline, and vm:100 has crashed with the tags prod and team-web.
	stateWithOwners = "b245259e/faults.1"
	// This state has stuck guests, a missing and a corrupt backup, and a fault of the monitoring.
	stateWithGuests = "1355c151/state-token.json"
)

func storedStates() []string {
	return []string{
		"687bd9d4/faults.0", "687bd9d4/faults.1", "6aba823f/faults.1",
		stateWithAToken, "24f8d7a6/state-backups.json", "24f8d7a6/state-failover.json", "24f8d7a6/state-service.json",
		stateWithOwners, stateWithGuests,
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
	now := func() time.Time { return time.Date(2027, 1, 9, 8, 0, 0, 0, time.UTC) }
	src := tokenSources(t, pve.Config{Endpoints: []string{"https://127.0.0.1:8006"}, Auth: pve.Auth{TokenID: "a@pve!b", TokenSecret: pve.NewSecret("c")}}, now)
	src.PVE.Nodes.Facts = nodefacts.NewCluster(nil, true, now, slog.New(slog.DiscardHandler))
	src.PVE.Guests = guestwatch.New(guestwatch.Auto, now, func() {}, slog.New(slog.DiscardHandler))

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
			hasNoPart := name == nodeFacts || name == alertsFile || name == alertPath || name == ofCluster
			if one.part == nil && one.data != nil && !hasNoPart {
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

// The package alertpath tests the content of this section.
func TestTheStoredFaultOfTheMonitoringReachesItsWatch(t *testing.T) {
	s, _ := continued(t, storedState(t, stateWithGuests))
	if got := s.AlertPath().Load(); !bytes.Equal(got, stored.Section(t, stateWithGuests, "alertPath")) {
		t.Errorf("the watch gets %s", got)
	}
}

// Open keeps a kind that it does not know, so a renamed kind would still be written back whole.
func TestEachStoredKindOfOpenFaultsCountsAgain(t *testing.T) {
	kinds := []faults.Kind{
		faults.PausedInQEMU, faults.PausedInAPI, faults.LostHAGuest, faults.SilentQEMU,
		faults.OverdueBackup, faults.FailedReplication, faults.FailedService, faults.NoBackupJob, faults.MissingBackup, faults.CorruptBackup,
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

func TestAStoredStateIsOnlyOfItsCluster(t *testing.T) {
	s, _ := continued(t, storedState(t, stateWithOwners))
	if s.SetCluster(membersOf("lab:pve1")) || s.SetCluster(membersOf("home:pve7")) || !s.SetCluster(membersOf("home:pve2")) {
		t.Error("the state is not that of the cluster home with pve2")
	}
}

// continueFrom restarts the exporter with a stored state, and with the collectors that follow the guests.
func (s *tokenSite) continueFrom(file string) {
	s.store = mustOpen(s.t, string(storedState(s.t, file)))
	src := tokenSources(s.t, s.config, s.now)
	var err error
	src.Faults, err = s.store.NewTracker(s.now())
	s.must(err, s.store.Continue(&src, s.now))

	options := collector.Options{Timeout: time.Minute, Log: slog.New(slog.DiscardHandler), Now: s.now}
	s.exporter, err = collector.NewExporter([]collector.Spec{collector.PVESpec(), collector.FaultsSpec()}, src, options)
	s.must(err)
}

// In the simulator, the guest has another name and other tags.
func TestStoredOwnersKeepTheLabelsOfAnAlert(t *testing.T) {
	site := newTokenSite(t)
	site.sim.SetConfig(100, "onboot", "1")
	site.sim.SetConfig(100, "tags", "other")
	site.sim.KillGuest(100)
	site.sim.Advance(time.Minute)
	site.continueFrom(stateWithOwners)

	site.scrapeForAMinute()
	families, err := site.exporter.Scrape(t.Context(), collector.Filter{}).Gather()
	site.must(err)
	var labels []string
	for s := range collector.NewMetricSet(families).Each("quorate_alert_value") {
		if s.Label("alert") == "GuestDown" {
			labels = append(labels, s.Label("name"), s.Label("tags"))
		}
	}
	if want := []string{"shop", "prod;team-web"}; !slices.Equal(labels, want) {
		t.Errorf("GuestDown has the labels %q, want %q", labels, want)
	}
}

func TestTheStoredLastAnswerIsShownWhileNoNodeAnswers(t *testing.T) {
	site := newTokenSite(t)
	site.must(site.sim.SetNodeDown(1, true))
	site.continueFrom(stateWithOwners)

	scrape := site.exporter.Scrape(t.Context(), collector.Filter{})
	_, err := scrape.Gather()
	site.must(err)
	state, _ := scrape.State(site.now())
	if last := state.LastAnswer; last == nil || state.Name != "home" || len(last.Problems) != 5 || last.Problems[0].Sentence != "pve3 is offline" {
		t.Errorf("the cluster %q has the last answer %+v", state.Name, last)
	}
}
