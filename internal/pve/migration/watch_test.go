package migration

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestAMigrationThatSendsNoMemoryMakesNoProgress(t *testing.T) {
	for silence, want := range map[time.Duration]bool{0: false, 29 * time.Second: false, 30 * time.Second: true} {
		s := newFakeSource()
		s.now = s.now.Add(silence)
		if got := s.read(t)[0].MakesNoProgress(); got != want {
			t.Errorf("after %s: got %t", silence, got)
		}
	}
}

// A slowSource answers after a delay.
type slowSource struct {
	*fakeSource
	delay time.Duration
}

func (s slowSource) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	time.Sleep(s.delay)
	return s.fakeSource.Do(ctx, method, path, params, out)
}

func TestAScrapeDoesNotWaitForASlowLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := slowSource{newFakeSource(), 2 * time.Second}
		w := NewWatch(s, func() time.Time { return s.now })
		scrape := func(task pve.Task) []Progress {
			began := time.Now()
			all := w.Read(t.Context(), []pve.Task{task}, pve.Members{})
			if took := time.Since(began); took > scrapeWait {
				t.Errorf("the scrape takes %s", took)
			}
			time.Sleep(15 * time.Second)
			return all
		}

		if all := scrape(s.task); len(all) != 0 {
			t.Errorf("the first scrape has %+v", all)
		}
		if all := scrape(s.task); len(all) != 1 || all[0].Phase != Memory {
			t.Errorf("the second scrape has %+v", all)
		}

		next := s.task
		next.UPID = "NEXT"
		if all := scrape(next); len(all) != 0 {
			t.Errorf("the scrape has a task that has ended: %+v", all)
		}
	})
}
