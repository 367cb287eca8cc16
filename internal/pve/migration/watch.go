package migration

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	// scrapeWait is how long a scrape waits for the logs. Their read continues after that, for at most logsTimeout.
	scrapeWait  = time.Second
	logsTimeout = 10 * time.Second
	// resultLifetime is how long a result is used if the next read is slow. It lets a scrape use the read that the last one has begun,
	// also with Prometheus's default interval of a minute.
	resultLifetime = 70 * time.Second
)

// A Watch gives the progress of the running migrations to the scrapes of an exporter. It is safe for concurrent use.
type Watch struct {
	follower Follower // belongs to the call of flight
	flight   *source.Flight[[]Progress]
	last     atomic.Pointer[watchResult]
}

type watchResult struct {
	all []Progress
	at  time.Time
}

// NewWatch returns a Watch that reads the logs through api.
func NewWatch(api pve.API, now func() time.Time) *Watch {
	return &Watch{
		follower: Follower{API: func(string) pve.API { return api }, Now: now},
		flight:   source.NewFlight[[]Progress](source.NewStats("migrations", now), 0),
	}
}

// Read returns the progress of running tasks. It leaves out a task whose log is not read in time. members must have quorum.
func (w *Watch) Read(ctx context.Context, tasks []pve.Task, members pve.Members) []Progress {
	if len(tasks) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, scrapeWait)
	defer cancel()
	_, _ = w.flight.Do(ctx, func() ([]Progress, error) { return w.readLogs(tasks, members), nil }) // after a timeout, the last result counts

	last := w.last.Load()
	if last == nil || w.follower.Now().Sub(last.at) > resultLifetime {
		return nil
	}

	var running []Progress
	for _, p := range last.all {
		isListed := slices.ContainsFunc(tasks, func(t pve.Task) bool { return t.UPID == p.UPID })
		if isListed && !p.Ended() {
			running = append(running, p)
		}
	}
	return running
}

func (w *Watch) readLogs(tasks []pve.Task, members pve.Members) []Progress {
	ctx, cancel := context.WithTimeout(context.Background(), logsTimeout)
	defer cancel()

	all := w.follower.Read(ctx, tasks, onlyMembers{members})
	w.last.Store(&watchResult{all: all, at: w.follower.Now()})
	return all
}

// onlyMembers is a Cluster without guests. The metrics need no names.
type onlyMembers struct{ members pve.Members }

func (onlyMembers) Guest(int) (pve.Guest, bool) { return pve.Guest{}, false }

func (c onlyMembers) IsKnownOffline(node string) bool {
	isListed, isOnline := c.members.Has(node)
	return isListed && !isOnline
}
