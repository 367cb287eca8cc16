package silences

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// RuleInterval is that at which Prometheus evaluates the alert rules.
	RuleInterval = 15 * time.Second
	// searchInterval is the time after which the cluster's label and the Alertmanager are looked up again.
	searchInterval = 10 * time.Minute
	// roundTimeout limits a round. The next one continues with the alerts that are left.
	roundTimeout = time.Minute
)

// ErrNoAlertmanager means that no Prometheus has scraped this exporter yet, or that no Alertmanager of it has answered this machine.
var ErrNoAlertmanager = errors.New("the exporter has not found its Alertmanager: use `quorate silence`")

// Config has the inputs of a Keeper.
type Config struct {
	Programs   prom.Client // without an Alertmanager, Prometheus is asked for it
	ExporterID uint32      // the value of prom.ExporterIDMetric
	// IsPager says that the programs are a pager. Its relay decides itself which alert is news, and its rules need no Absence.
	IsPager  bool
	Interval time.Duration // between two rounds; RuleInterval, except in tests
	Log      *slog.Logger
}

// A Keeper is the exporter's access to silences. All methods but Run are safe for concurrent use.
type Keeper struct {
	cfg     Config
	stack   atomic.Pointer[stack] // nil until it is found
	writing sync.Mutex            // held from the check of a request to its write

	// Only Run uses these fields. Losing them costs queries, and can lose an end that was inhibited.
	startedAt   time.Time
	foundAt     time.Time
	clockOffset time.Duration        // how far the clock of Prometheus is ahead of this machine's
	isIdle      bool                 // the last round had no alert and no acknowledgement
	checkedAt   map[string]time.Time // by the ID of an acknowledgement: until when its fault is known to have lasted
	seen        map[string]sighting  // by the fingerprint of an alert
	inhibitedAt map[string]time.Time // by the fingerprint of an alert: when it was last seen inhibited
}

// A stack is the Prometheus and the Alertmanager of one cluster.
type stack struct {
	prom.Client        // its queries read only that cluster
	cluster     string // the label of its alerts in Alertmanager
}

// New returns a Keeper. Its methods fail with ErrNoAlertmanager until Run has found the programs.
func New(cfg Config) *Keeper {
	return &Keeper{cfg: cfg, startedAt: time.Now(), inhibitedAt: map[string]time.Time{}}
}

// Run keeps the acknowledgements, and repeats the alerts that Alertmanager would not send, until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, k.cfg.Interval) {
		if err := k.round(ctx, time.Now()); err != nil { // package alertpath reports a program that is down
			k.cfg.Log.Debug("the silences are not checked", "err", err)
			k.foundAt = time.Time{}
		}
	}
}

func (k *Keeper) round(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()

	if now.Sub(k.foundAt) > searchInterval {
		found, err := k.find(ctx)
		if err == nil {
			k.stack.Store(found)
			k.foundAt = now
		} else if k.stack.Load() == nil {
			return err
		}
	}
	s := k.stack.Load()

	alerts, err := s.alerts(ctx)
	if err != nil || len(alerts) == 0 && k.isIdle {
		return err
	}
	current, ended, err := s.AllSilences(ctx)
	if err != nil {
		return err
	}

	// The past is read by the clock of Prometheus. Otherwise one node with a wrong clock would end each acknowledgement.
	if answer, _ := s.Query(ctx, "vector(1)", time.Time{}); len(answer) == 1 {
		k.clockOffset = answer[0].Timestamp.Time().Sub(now)
	}
	now = now.Add(k.clockOffset)

	k.endAcknowledgements(ctx, s, now, alerts, current)
	if !k.cfg.IsPager {
		k.repeatReturns(ctx, s, now, alerts, ended)
	}
	k.isIdle = len(alerts) == 0 && len(k.checkedAt) == 0
	return nil
}

// find asks Prometheus for the label of this exporter's cluster, and for an Alertmanager that answers. That passes a silence on to its peers.
func (k *Keeper) find(ctx context.Context) (*stack, error) {
	c, err := k.cfg.Programs.WithClusterOf(ctx, k.cfg.ExporterID)
	if err != nil {
		return nil, err
	}
	s := &stack{Client: c, cluster: c.Cluster()}
	if s.cluster == "" {
		external, err := c.ExternalLabels(ctx)
		if err != nil {
			return nil, fmt.Errorf("read the external labels of Prometheus: %w", err)
		}
		s.cluster = external["cluster"]
	}
	if s.Alertmanager != "" {
		return s, nil
	}

	targets, err := c.Alertmanagers(ctx)
	for _, target := range targets {
		address, _ := c.AddressFromHere(*target)
		s.Alertmanager = prom.WithoutLogin(address)
		if _, err = s.alerts(ctx); err == nil {
			return s, nil
		}
	}
	return nil, cmp.Or(err, ErrNoAlertmanager)
}

// alerts returns what Quorate's rules report about the cluster.
func (s *stack) alerts(ctx context.Context) ([]prom.Alert, error) {
	all, err := s.Alerts(ctx, `subject!=""`, `severity=~"critical|warning"`)
	if err != nil {
		return nil, fmt.Errorf("read the alerts from Alertmanager: %w", err)
	}
	return slices.DeleteFunc(all, func(a prom.Alert) bool { return a.Labels["cluster"] != s.cluster || a.GeneratorURL == "" }), nil
}

// A Listing is what Alertmanager has about the cluster now.
type Listing struct {
	Cluster      string // the value of the label
	Alertmanager string // its URL without a login; "" for that of a pager
	Alerts       []prom.Alert
	Silences     []prom.Silence

	ownCurrent, ownEnded int // the silences of all status pages in this Alertmanager
}

// List reads the alerts and the silences.
func (k *Keeper) List(ctx context.Context) (Listing, error) {
	s := k.stack.Load()
	if s == nil {
		return Listing{}, ErrNoAlertmanager
	}
	alerts, err := s.alerts(ctx)
	if err != nil {
		return Listing{}, err
	}
	current, ended, err := s.AllSilences(ctx)
	if err != nil {
		return Listing{}, err
	}

	l := Listing{Cluster: s.cluster, Alerts: alerts, ownCurrent: countOwn(current), ownEnded: countOwn(ended)}
	if !k.cfg.IsPager {
		l.Alertmanager = prom.WithoutLogin(s.Alertmanager)
	}
	for _, silence := range current {
		if silence.IsAbout(s.cluster) || slices.ContainsFunc(alerts, func(a prom.Alert) bool { return silence.Selects(a.Labels) }) {
			l.Silences = append(l.Silences, silence)
		}
	}
	return l, nil
}
