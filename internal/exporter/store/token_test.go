package store

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// tokenSources returns the sources of the collector pve in an exporter with only a token.
func tokenSources(t *testing.T, config pve.Config, now func() time.Time) collector.Sources {
	t.Helper()
	api, err := remote.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(api.Close)

	nodes := &collector.RemoteNodes{URLs: api, Watch: watch.NewClusterWatch(api, now, slog.New(slog.DiscardHandler))}
	return collector.Sources{PVE: &collector.PVESource{API: api, Remote: api, Nodes: nodes, Silences: faults.NewSilences(now)}}
}

// A tokenSite is a simulated cluster with the VM 100 on pve1, and an exporter whose clock can be set.
type tokenSite struct {
	t      *testing.T
	sim    *pvesim.Cluster
	config pve.Config

	start         time.Time
	passed, setBy atomic.Int64 // durations

	store    *Store
	exporter *collector.Exporter
}

func newTokenSite(t *testing.T) *tokenSite {
	s := &tokenSite{t: t, start: time.Now()}
	var err error
	if s.sim, err = pvesim.New(pvesim.Options{Start: s.start}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.sim.Close)

	s.sim.AddUser("monitor@pve", "")
	token, err := s.sim.AddToken("monitor@pve", "quorate", false)
	s.must(err, s.sim.Grant("/", "monitor@pve", "PVEAuditor"), s.sim.AddVM(pvesim.Guest{VMID: 100, Node: 1, Name: "mail"}))

	id, secret, _ := strings.Cut(token, "=")
	s.config = pve.Config{
		Endpoints: []string{s.sim.Node(1).Addr()},
		Auth:      pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)},
		TLS:       pve.TLSConfig{ReadTrusted: pve.Trusted{CAs: s.sim.CAPEM()}.Read},
	}
	s.store = mustOpen(t, "")
	s.restart()
	return s
}

func (s *tokenSite) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *tokenSite) now() time.Time {
	return testkit.ClockSet(s.start.Add(time.Duration(s.passed.Load())), time.Duration(s.setBy.Load()))
}

func (s *tokenSite) restart() {
	s.store = mustOpen(s.t, textOf(s.t, s.store))
	src := tokenSources(s.t, s.config, s.now)
	s.must(s.store.Continue(&src, s.now))

	var err error
	options := collector.Options{Timeout: time.Minute, Log: slog.New(slog.DiscardHandler), Now: s.now}
	s.exporter, err = collector.NewExporter([]collector.Spec{collector.PVESpec()}, src, options)
	s.must(err)
}

// scrape lets 15 s pass, and returns for how long the VM has been paused since its migration.
func (s *tokenSite) scrape() (seconds float64, isPaused bool) {
	s.sim.Advance(15 * time.Second)
	s.passed.Add(int64(15 * time.Second))

	families, err := s.exporter.Scrape(s.t.Context(), collector.Filter{}).Gather()
	s.must(err)
	seconds, isPaused = collector.NewMetricSet(families).By("quorate_migration_paused_seconds", "vmid")["100"]
	return seconds, isPaused
}

func (s *tokenSite) scrapeForAMinute() (seconds float64, isPaused bool) {
	for range 4 {
		seconds, isPaused = s.scrape()
	}
	return seconds, isPaused
}

func TestWithATokenAPauseOutlastsARestartAndAStepOfTheClock(t *testing.T) {
	for name, tt := range map[string]struct {
		result   string
		step     time.Duration
		restarts bool
	}{
		"a restart":                  {"OK", 0, true},
		"20 s forward":               {"migration problems", 20 * time.Second, false},
		"2 minutes back":             {"migration problems", -2 * time.Minute, false},
		"2 hours forward":            {"OK", 2 * time.Hour, false},
		"2 hours back, in a restart": {"OK", -2 * time.Hour, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTokenSite(t)
			s.scrapeForAMinute()

			upid, err := s.sim.BeginMigration(100, 2, "root@pam")
			s.must(err, s.sim.MoveGuest(100, 2), s.sim.SetGuestProcess(100, 2, 4242), s.sim.FinishTask(upid, tt.result))
			s.sim.Halt(100, "paused")
			before, isPaused := s.scrapeForAMinute()
			if !isPaused {
				t.Fatal("the pause is not reported")
			}

			s.setBy.Store(int64(tt.step))
			if tt.restarts {
				s.restart()
			}
			for range 8 {
				if seconds, _ := s.scrape(); seconds < before-1 || seconds > before+180 {
					t.Fatalf("the pause has lasted %v s, and %v s before", seconds, before)
				}
			}

			s.sim.Halt(100, "")
			s.restart()
			s.scrapeForAMinute()
			s.sim.Halt(100, "paused")
			if _, isPaused := s.scrapeForAMinute(); isPaused {
				t.Error("a later pause counts as that of the migration")
			}
		})
	}
}

func TestWithATokenWhatAScrapeShowsIsSavedAtOnce(t *testing.T) {
	s := newTokenSite(t)
	var written atomic.Pointer[[]byte]
	s.store.SaveWith(func(data []byte) error { written.Store(&data); return nil })
	s.store.interval = time.Hour

	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { s.store.Run(ctx, func(error) {}) })
	defer running.Wait()
	defer stop()
	s.scrapeForAMinute()

	upid, err := s.sim.BeginMigration(100, 2, "root@pam")
	s.must(err, s.sim.MoveGuest(100, 2), s.sim.SetGuestProcess(100, 2, 4242), s.sim.FinishTask(upid, "OK"))
	s.sim.Halt(100, "paused")
	s.scrapeForAMinute()

	testkit.Poll{Every: 10 * time.Millisecond, Limit: 30 * time.Second}.Until(t, "the saved pause", func() bool {
		data := written.Load()
		return data != nil && strings.Contains(string(*data), string(faults.PausedInAPI))
	})
}
