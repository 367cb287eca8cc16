package watch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const storageIsOffline = "could not activate storage 'pbs': pbs: error fetching datastores - 500 Can't connect"

// newJobSite returns a site on a Tuesday. One job saves the VMs 100 and 101 of pve1, and another 102 and 103.
func newJobSite(t *testing.T, first, second string) *apiSite {
	const job = `{"id":"job-%[2]s","type":"vzdump","storage":"pbs","schedule":%[1]q,"vmid":%[2]q}`
	s := newAPISite(t)
	s.guestsOn = map[int]string{100: "pve1", 101: "pve1", 102: "pve1", 103: "pve1"}
	s.jobs = fmt.Sprintf(job, first, "100,101") + "," + fmt.Sprintf(job, second, "102,103")
	s.now = time.Date(2027, time.January, 4, 12, 0, 0, 0, time.UTC)
	return s
}

// runJob adds a task that begins at an hour of the nodes. Without VMIDs, its storage is offline.
func (s *apiSite) runJob(day, hour int, vmids ...int) {
	s.now = time.Date(2027, time.January, day, hour, 1, 3, 0, s.zone).Add(-s.nodeAhead).UTC()
	if vmids == nil {
		s.addTask("pve1", "vzdump", "", storageIsOffline, 0, "")
	} else {
		s.addBackup("pve1", "pbs", 0, vmids...)
	}
	s.pass(30 * time.Second)
}

// wantFailed compares the failed backups of pve1 with "unknown", "none", or "failed" and the guests.
func (s *apiSite) wantFailed(want string) {
	s.t.Helper()
	if got := s.failedOfPVE1(); got != want {
		s.t.Fatalf("the backups are %q, want %q", got, want)
	}
}

func (s *apiSite) failedOfPVE1() string {
	failed := s.view.Nodes["pve1"].FailedBackups
	switch {
	case failed == nil:
		return "unknown"
	case !failed.Any:
		return "none"
	}

	words := []string{"failed"}
	for g := range failed.Guests {
		words = append(words, g.ID)
	}
	slices.Sort(words)
	return strings.Join(words, " ")
}

func TestAFailedBackupIsBlamedOnTheJobThatWasDueOnItsNode(t *testing.T) {
	for name, prepare := range map[string]func(*apiSite){
		"a known zone":           func(*apiSite) {},
		"an unknown zone":        func(s *apiSite) { s.zoneName = "Europe/Not_Yet_Known" },
		"our clock is behind":    func(s *apiSite) { s.nodeAhead = time.Hour },
		"our clock is far ahead": func(s *apiSite) { s.nodeAhead = -10 * 24 * time.Hour },
	} {
		t.Run(name+", and a weekly job at another time", func(t *testing.T) {
			s := newJobSite(t, "02:00", "sun 04:00")
			prepare(s)
			s.runJob(5, 2)
			s.wantFailed("failed qemu/100 qemu/101")
			s.runJob(6, 2, 100, 101)
			s.wantFailed("none")
		})

		t.Run(name+", and a daily job an hour earlier", func(t *testing.T) {
			s := newJobSite(t, "01:00", "tue 02:00")
			prepare(s)
			s.runJob(5, 1, 100, 101)
			s.runJob(5, 2)
			s.runJob(6, 1, 100, 101)
			s.wantFailed("failed qemu/102 qemu/103")
		})
	}
}

func TestNoJobIsCertainUntilTheZoneIsKnown(t *testing.T) {
	s := newJobSite(t, "01:00", "tue 02:00")
	s.failures["/time"] = &pve.Error{Kind: pve.Server}
	s.runJob(5, 2)
	s.wantFailed("failed")
	if zone := s.view.Nodes["pve1"].Zone; zone != nil {
		t.Errorf("the zone is %s", zone)
	}

	clear(s.failures)
	s.pass(factRetry + roundInterval)
	s.wantFailed("failed qemu/102 qemu/103")
	s.runJob(5, 9, 102, 103)
	s.wantFailed("none")
}

func TestAFailedBackupGetsItsGuestsWhenItsLogArrives(t *testing.T) {
	s := newJobSite(t, "01:00", "tue 02:00")
	s.pass(time.Minute)
	s.failures["/log"] = &pve.Error{Kind: pve.Timeout}
	s.addTask("pve1", "vzdump", "", "job errors", 0, allToPBS+began100+error100)
	s.pass(time.Minute)
	s.wantFailed("failed")

	clear(s.failures)
	s.pass(time.Minute)
	s.wantFailed("failed qemu/100")
	s.addBackup("pve1", "pbs", 0, 100)
	s.pass(3 * roundInterval)
	s.wantFailed("none")
}

func TestABackupThatWasMadeUpForBeforeTheStartNeverFails(t *testing.T) {
	for _, node := range []string{"pve1", "pve2"} {
		s := newJobSite(t, "01:00", "tue 02:00")
		s.addTask("pve1", "vzdump", "", "job errors", 7*24*time.Hour, allToPBS+began100+error100)
		s.addBackup(node, "pbs", 6, 100)
		for range 100 {
			s.addBackup(node, "pbs", 1, 101)
		}

		for range 4 {
			s.pass(roundInterval)
			if got := s.failedOfPVE1(); got != "unknown" && got != "none" {
				t.Fatalf("with a later backup on %s, the backups are %q", node, got)
			}
		}
		s.wantFailed("none")
		if n := s.count("/log"); n != 102 {
			t.Errorf("102 logs need %d requests", n)
		}
	}
}
