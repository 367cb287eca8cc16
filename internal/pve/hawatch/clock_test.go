package hawatch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAFailoverTakesAsLongAsItTakesWhateverTheClockSays(t *testing.T) {
	for name, set := range map[string]time.Duration{"forward": time.Hour, "back": -time.Hour, "not": 0} {
		t.Run(name, func(t *testing.T) {
			s := newHAStory(t)
			s.h.At = time.Now()
			wall := func(h *pve.HA) { // what is written in a file has no monotonic reading
				h.Updated = h.Updated.Round(0)
				for i := range h.LRMs {
					h.LRMs[i].Updated = h.LRMs[i].Updated.Round(0)
				}
			}
			s.see(0, wall).see(10*time.Second, wall).see(10*time.Second, both(node3("unknown"), wall))
			s.see(60*time.Second, both(node3("fence"), guest("fence", "pve3"), wall))
			s.h.At = testkit.ClockSet(s.h.At, set)
			s.see(10*time.Second, wall)
			if d := s.tracker.Counts().InProgress["qemu/1"]; d < 70*time.Second || d > 90*time.Second {
				t.Errorf("in progress for %s, want 80 s", d)
			}
			s.see(50*time.Second, both(node3("unknown"), guest("started", "pve1"), wall)).see(10*time.Second, both(running, wall))
			if d := s.tracker.Counts().Durations; len(d) != 1 || d[0] < 130*time.Second || d[0] > 150*time.Second {
				t.Errorf("took %s, want 140 s", d)
			}
		})
	}
}

func TestALostNodeWhoseClockWasWrongIsNotLostForHours(t *testing.T) {
	s := newHAStory(t).hold(time.Minute)
	s.see(10*time.Second, func(h *pve.HA) { h.LRMs[2].Updated = h.At.Add(-5 * time.Hour) })
	s.see(10*time.Second, node3("unknown"))
	if d := s.tracker.Counts().InProgress["qemu/1"]; d > pve.HAMasterTimeout+10*time.Second {
		t.Errorf("in progress for %s, and it ran 10 s ago", d)
	}
}
