package alertpath

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// The longest way from a fault to its message is idleInterval, a timeout, reportDelay, and one more round: 4 minutes and 25 seconds.
const (
	// roundInterval is the time between two probes during a fault, and idleInterval that without one.
	roundInterval = 15 * time.Second
	idleInterval  = time.Minute

	// reportDelay is how long a fault lasts before it is sent, so that a restart or an upgrade sends nothing.
	reportDelay = 3 * time.Minute
	// scrapeDelay is the same for a missing scrape, whose start is known exactly. After a restart, Prometheus first reads its last
	// hours of data.
	scrapeDelay = 4 * time.Minute
	// goodRounds is how many probes in a row must succeed to end a fault. So the wait of one that comes and goes does not begin again.
	goodRounds = 3
	// maxPause is the longest time between two rounds. After a longer one, this process was stopped, and could not be scraped.
	maxPause = 2 * time.Minute
)

// Config has the inputs of a Watch.
type Config struct {
	Settings   Settings
	Prometheus string // URL; with "", only the scrapes show its state
	ExporterID uint32 // the value of prom.ExporterIDMetric
	// IsOnNode says that the cluster has other exporters. A Prometheus that answers then reports itself that it cannot scrape this one.
	IsOnNode bool
	Record   Record // with nil, a restart forgets the first scrape, and the end of a fault is not sent
	Log      *slog.Logger
}

// A Watch judges whether an alert can get out, and reports if not. Scraped and Answer are safe for concurrent use.
type Watch struct {
	cfg      Config
	memory   *memory
	prober   *prober
	reporter *reporter

	lastRound, lastProbe time.Time
	since                time.Time // the start of the current fault, whatever its codes were; zero without one
	code                 Code      // of the last finding
	codeSince            time.Time
	successes            int // probes in a row without a finding

	mu      sync.Mutex
	scrapes scrapes
	answer  Answer
}

// scrapes has the times of the scrapes since the exporter has started, or has continued after a pause.
type scrapes struct {
	awake time.Time
	first time.Time // after the last gap
	last  time.Time // zero if there was none
}

// age returns for how long no scrape has come.
func (s scrapes) age(now time.Time) time.Duration {
	if s.last.IsZero() {
		return now.Sub(s.awake)
	}
	return now.Sub(s.last)
}

// New returns a Watch that continues from its record.
func New(cfg Config) *Watch {
	m := loadMemory(cfg.Record, cfg.Log)
	return &Watch{
		cfg:      cfg,
		memory:   m,
		prober:   newProber(cfg, m),
		reporter: newReporter(cfg, m),
		answer:   Answer{IsWatched: m.WasScraped, Fault: m.Reported},
	}
}

// Scraped records that a Prometheus has scraped the exporter.
func (w *Watch) Scraped(now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.scrapes.last.IsZero() || now.Sub(w.scrapes.last) > maxScrapeGap {
		w.scrapes.first = now
	}
	w.scrapes.last = now
}

// Answer returns the result of the last round. The caller must not change its Fault. w can be nil.
func (w *Watch) Answer() Answer {
	if w == nil {
		return Answer{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.answer
}

// Run watches until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, roundInterval) {
		w.round(ctx, time.Now())
	}
}

func (w *Watch) round(ctx context.Context, now time.Time) {
	seen := w.readScrapes(now)
	w.memory.WasScraped = w.memory.WasScraped || !seen.last.IsZero()
	if !w.memory.WasScraped {
		return
	}

	var found finding
	isIdle := w.since.IsZero() && w.memory.Reported == nil && seen.age(now) <= maxScrapeInterval
	if !isIdle || now.Sub(w.lastProbe) >= idleInterval {
		found = w.prober.probe(ctx, now, seen)
		if ctx.Err() != nil {
			return
		}
		if found.code != undecided {
			w.lastProbe = now
		}
		w.observe(now, found)
	}

	w.reporter.send(ctx, now, found.code)
	w.memory.save()
}

// readScrapes returns the scrapes. After a pause, it begins the wait again.
func (w *Watch) readScrapes(now time.Time) scrapes {
	w.mu.Lock()
	defer w.mu.Unlock()

	switch {
	case w.lastRound.IsZero():
		w.scrapes.awake = now
	case now.Sub(w.lastRound) > maxPause:
		w.cfg.Log.Debug("the exporter was paused, so the missing scrapes are no fault of Prometheus", "for", now.Sub(w.lastRound))
		w.scrapes = scrapes{awake: now}
		w.since = time.Time{}
		w.code = ""
	}
	w.lastRound = now
	return w.scrapes
}

// observe begins, continues or ends a fault.
func (w *Watch) observe(now time.Time, found finding) {
	switch found.code {
	case undecided:
		return
	case "":
		w.observeSuccess(now)
		return
	}

	began := now.Add(-found.age)
	if w.since.IsZero() || began.Before(w.since) { // a later probe can show that the scrapes had ended before
		w.since = began
	}
	// One probe can meet a program while it starts.
	isConfirmed := found.code == w.code && !found.isHeld
	if found.code != w.code {
		w.codeSince = now
	}
	w.code = found.code
	w.successes = 0

	fault := w.cfg.Settings.describe(found, w.since)
	reported := w.memory.Reported
	if reported != nil {
		fault.Since = reported.Since
	}

	var isNews bool
	switch {
	case reported != nil:
		isNews = reported.Code != found.code && now.Sub(w.codeSince) >= reportDelay
	case found.code == PrometheusDown, found.code == NotScraped:
		isNews = now.Sub(w.since) >= scrapeDelay
	default:
		isNews = now.Sub(w.since) >= reportDelay
	}
	isNews = isNews && isConfirmed

	fault.IsLasting = isNews || reported != nil
	if isNews {
		w.reporter.begin(fault)
	} else if reported == nil {
		w.cfg.Log.Debug("a fault of the monitoring is not sent yet, because a restart can explain it", "code", found.code, "since", w.since)
	}
	w.show(&fault)
}

func (w *Watch) observeSuccess(now time.Time) {
	w.successes++
	if w.successes >= goodRounds {
		w.since = time.Time{}
		w.code = ""
		w.reporter.end(now)
	}
	if w.memory.Reported == nil {
		w.show(nil)
	}
}

func (w *Watch) show(f *Fault) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answer = Answer{IsWatched: true, Fault: f}
}
