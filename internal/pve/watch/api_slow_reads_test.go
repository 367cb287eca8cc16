package watch

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A slowSite is an apiSite whose watch runs by itself, and whose answers take time. It must be in a bubble of testing/synctest.
type slowSite struct {
	*apiSite
	delays map[string]time.Duration // by a part of the path
}

func withSlowSite(t *testing.T, test func(*testing.T, *slowSite)) {
	synctest.Test(t, func(t *testing.T) {
		s := &slowSite{apiSite: newAPISite(t), delays: map[string]time.Duration{}}
		time.Sleep(time.Until(s.now))
		s.watch = NewClusterWatch(s, time.Now, slog.New(slog.DiscardHandler))

		ctx, cancel := context.WithCancel(t.Context())
		go func() { _ = s.watch.Run(ctx) }() // it has no error
		defer time.Sleep(time.Minute)        // until each read has reached its deadline
		defer cancel()
		test(t, s)
	})
}

func (s *slowSite) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	var delay time.Duration
	s.mu.Lock()
	s.now = time.Now()
	for part, d := range s.delays {
		if strings.Contains(path, part) {
			delay = d
		}
	}
	s.mu.Unlock()

	select {
	case <-ctx.Done():
		return &pve.Error{Kind: pve.Timeout}
	case <-time.After(delay):
		return s.apiSite.Do(ctx, method, path, p, out)
	}
}

// change changes the site between two requests.
func (s *slowSite) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.now = time.Now()
	do()
}

// scrapeFor scrapes each 15 s, and calls each before. It fails unless each scrape can judge the guests of pve1.
func (s *slowSite) scrapeFor(d time.Duration, each func()) {
	s.t.Helper()
	for range d / (15 * time.Second) {
		time.Sleep(15*time.Second + time.Millisecond) // never at the same moment as a round
		s.change(each)
		s.scrape()
		if !s.view.Nodes["pve1"].HasAllTasks {
			s.t.Fatalf("at %s, the guests of pve1 cannot be judged", time.Now())
		}
	}
}

func noChange() {}

func TestALongLogOfAFailedBackupIsReadOnceAndHidesNoCrash(t *testing.T) {
	withSlowSite(t, func(t *testing.T, s *slowSite) {
		s.scrapeFor(time.Minute, noChange)
		s.change(func() {
			s.delays["/log"] = 3 * time.Second
			s.addTask("pve1", "vzdump", "", "job errors", 0, allToPBS+began100+strings.Repeat("INFO: a file\n", 52_000)+error100)
		})

		s.scrapeFor(2*time.Minute, noChange)
		s.wantFailed("failed qemu/100")
		s.change(func() {
			if n := s.count("/log"); n != 11 {
				t.Errorf("11 pages need %d requests", n)
			}
		})
	})
}

func TestALogThatHangsHoldsUpNoOther(t *testing.T) {
	withSlowSite(t, func(t *testing.T, s *slowSite) {
		s.change(func() {
			s.addTask("pve1", "vzdump", "", "job errors", time.Hour, allToPBS+began100+error100)
			for range 4 {
				s.delays[url.PathEscape(s.addTask("pve1", "vzdump", "", "OK", 0, ""))] = time.Hour
			}
		})

		s.scrapeFor(5*time.Minute, noChange)
		s.wantFailed("failed qemu/100")
		if s.watch.LogStatus().Up {
			t.Error("the source is up")
		}
	})
}

func TestFailingMigrationsWithSlowLogsAreCountedAndHideNoCrash(t *testing.T) {
	const starting = "starting migration of VM 100 to node 'pve2' (192.0.2.2)\n"
	for _, tt := range []struct {
		delay  time.Duration
		log    string
		target string
		failed int
	}{
		{delay: 3 * time.Second, log: starting + "ERROR: no space\n", target: "pve2", failed: 8},
		{delay: 3 * time.Second, log: starting + "ERROR: interrupted by signal\n"},
		{delay: time.Hour, failed: 8},
	} {
		withSlowSite(t, func(t *testing.T, s *slowSite) {
			s.change(func() { s.delays["/log"] = tt.delay })
			s.scrapeFor(time.Minute, noChange)
			s.scrapeFor(2*time.Minute, func() { s.addTask("pve1", "qmigrate", "100", "migration problems", 0, tt.log) })
			s.scrapeFor(2*time.Minute, noChange)

			got := s.view.Nodes["pve1"].Tasks
			if got.Migrations != 8 || len(got.FailedMigrations) != tt.failed || got.NotMovedTo["qemu/100"] != tt.target {
				t.Errorf("%+v: %d have ended, %d have failed, and the target is %q", tt, got.Migrations, len(got.FailedMigrations), got.NotMovedTo["qemu/100"])
			}
		})
	}
}

func TestASlowLogStillGivesTheDowntimeAndTheCauseOfAFailedStart(t *testing.T) {
	withSlowSite(t, func(t *testing.T, s *slowSite) {
		s.scrapeFor(time.Minute, noChange)
		s.change(func() {
			s.delays["/log"] = 3 * time.Second
			s.addTask("pve1", "qmigrate", "101", "OK", 0, "average migration speed: 40.3 MiB/s - downtime 33 ms\n")
			s.addTask("pve1", "qmstart", "100", "start failed: QEMU exited with code 1", 0, "bridge 'vmbr9' does not exist\n")
		})
		s.scrapeFor(time.Minute, noChange)

		got := s.view.Nodes["pve1"].Tasks
		if fmt.Sprint(got.Downtimes) != "[33ms]" || got.FailedStarts["qemu/100"].Class != "network" {
			t.Errorf("the downtimes are %s, and the failed starts %v", got.Downtimes, got.FailedStarts)
		}
	})
}

func TestTheShutdownByABackupWithASlowLogIsNoStopOnPurpose(t *testing.T) {
	withSlowSite(t, func(t *testing.T, s *slowSite) {
		s.scrapeFor(time.Minute, noChange)
		s.change(func() {
			s.delays["/log"] = 3 * time.Second
			s.addTask("pve1", "vzdump", "", "OK", 0, allToPBS+began100+"INFO: status = running\nINFO: backup mode: stop\n")
			s.addTask("pve1", "qmshutdown", "100", "OK", 0, "")
		})
		s.scrapeFor(time.Minute, noChange)

		if got := s.view.Nodes["pve1"].Tasks; !got.Started["qemu/100"].After(got.Stopped["qemu/100"]) {
			t.Errorf("the VM was stopped at %s, and started at %s", got.Stopped["qemu/100"], got.Started["qemu/100"])
		}
	})
}

func TestAClockThatHangsCostsOneScrape(t *testing.T) {
	withSlowSite(t, func(_ *testing.T, s *slowSite) {
		s.change(func() { s.delays["/time"] = time.Hour })
		s.scrape()
		s.scrapeFor(70*time.Minute, noChange)
	})
}

func TestConfigurationsThatHangHoldUpNoOther(t *testing.T) {
	withSlowSite(t, func(t *testing.T, s *slowSite) {
		s.change(func() {
			for vmid := 200; vmid < 210; vmid++ {
				s.guestsOn[vmid] = "pve1"
			}
			s.guestsOn[300] = "pve1"
			s.delays["/qemu/20"] = time.Hour
		})

		s.scrapeFor(5*time.Minute, noChange)
		if _, isRead := s.view.Guests[pve.IDOfVM(300)]; !isRead {
			t.Error("the last configuration is not read")
		}
	})
}

func TestScrapesThatOvertakeEachOtherAllJudgeTheGuests(t *testing.T) {
	withSlowSite(t, func(t *testing.T, s *slowSite) {
		s.scrapeFor(time.Minute, noChange)
		s.change(func() {
			s.delays["/log"] = time.Hour
			s.addTask("pve1", "qmigrate", "100", "OK", 0, "")
		})

		members, resources := s.lists()
		tasks, err := readNodeTasks(t.Context(), s, "/cluster/tasks")
		if err != nil {
			t.Fatal(err)
		}
		n := s.watch.nodes["pve1"]
		list := func() *nodeListing { return s.watch.follow(members, resources, tasks, true)[n] }

		var scrapes sync.WaitGroup
		read := func(listing *nodeListing) {
			scrapes.Go(func() {
				if view, err := n.readTasks(t.Context(), listing); !view.HasAllTasks {
					t.Errorf("scrape %d cannot judge the guests: %v", listing.number, err)
				}
			})
			synctest.Wait()
		}

		read(list()) // the others join this read, which waits for the log
		second, third := list(), list()
		read(third)
		read(second)
		scrapes.Wait()
	})
}
