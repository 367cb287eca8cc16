package watch

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// judgeArrival returns a function that asks about vm:100, whose process on pve2 has started 10.5 minutes ago.
func judgeArrival(s *apiSite) func() time.Duration {
	p := NewPausedArrivals(s, "pve2", func() time.Time { return s.now }, slog.New(slog.DiscardHandler))
	processes := map[int]time.Time{100: s.now.Add(-630 * time.Second)}
	return func() time.Duration { return p.Judge(s.t.Context(), processes)[100] }
}

func TestOnlyItsFailedMigrationExplainsAPausedArrival(t *testing.T) {
	const problems = "migration problems"
	type task struct {
		node, kind, status string
		endedAgo           time.Duration
	}
	failed := task{"pve1", "qmigrate", problems, 10 * time.Minute}

	for name, tt := range map[string]struct {
		tasks []task
		want  time.Duration
	}{
		"the migration has failed":      {[]task{failed, {"pve2", "qmstart", "OK", 590 * time.Second}}, 10 * time.Minute},
		"it has succeeded":              {[]task{{"pve1", "qmigrate", "OK", 10 * time.Minute}}, 0},
		"the VM was paused before":      {[]task{{"pve1", "qmpause", "OK", time.Hour}, failed}, 0},
		"it was resumed, and paused":    {[]task{failed, {"pve2", "qmresume", "OK", 5 * time.Minute}}, 0},
		"only an earlier one is listed": {[]task{{"pve1", "qmigrate", problems, time.Hour}}, 0},
		"a migration from here fails":   {[]task{{"pve2", "qmigrate", problems, time.Minute}}, 0},
		"its tasks have left the lists": {nil, 0},
	} {
		s := newAPISite(t)
		for _, one := range tt.tasks {
			s.addTask(one.node, one.kind, "100", one.status, one.endedAgo, "")
		}

		if got := judgeArrival(s)(); got != tt.want {
			t.Errorf("%s: paused for %s, want %s", name, got, tt.want)
		}
	}
}

func TestTheTasksOfAPausedArrivalAreReadUntilTheyAnswer(t *testing.T) {
	s := newAPISite(t)
	s.addTask("pve1", "qmigrate", "100", "migration problems", 10*time.Minute, "")
	judge := judgeArrival(s)

	s.failures["/cluster/tasks"] = errors.New("no answer")
	judge()
	clear(s.failures)

	var got time.Duration
	for range 20 {
		s.now = s.now.Add(15 * time.Second)
		got = judge()
	}
	if got != 15*time.Minute || len(s.requests) != 3 {
		t.Errorf("paused for %s after the requests %q, want 15m after two for the cluster and one for the node", got, s.requests)
	}
}

// A busyCluster lists only its first task under /cluster/tasks, which has the last 25 of each node. Unless a request has a limit,
// it lists the last 50 under /nodes.
type busyCluster struct{ *apiSite }

func (c busyCluster) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	all := c.tasks
	defer func() { c.tasks = all }()

	switch {
	case path == "/cluster/tasks":
		c.tasks = all[:1]
	case !strings.Contains(path, "limit="):
		c.tasks = all[max(len(all)-50, 0):]
	}
	return c.apiSite.Do(ctx, method, path, params, out)
}

func TestAPauseByAPersonCountsAfterItHasLeftTheTasksOfTheCluster(t *testing.T) {
	s := newAPISite(t)
	s.addTask("pve1", "qmigrate", "100", "migration problems", 48*time.Hour, "")
	s.addTask("pve2", "qmpause", "100", "OK", 24*time.Hour, "")
	for i := range 60 {
		s.addTask("pve2", "qmsnapshot", "100", "OK", time.Duration(60-i)*15*time.Minute, "")
	}

	p := NewPausedArrivals(busyCluster{s}, "pve2", func() time.Time { return s.now }, slog.New(slog.DiscardHandler))
	if got := p.Judge(t.Context(), map[int]time.Time{100: s.now.Add(-48*time.Hour - 30*time.Second)}); len(got) != 0 {
		t.Errorf("a migration has paused %v, want no VM", got)
	}
}
