package qemu

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMigrationCountsOnceIfTheClockIsSet(t *testing.T) {
	for name, set := range map[string]time.Duration{"forward": time.Hour, "back": -time.Hour, "not": 0} {
		t.Run(name, func(t *testing.T) {
			begun := time.Now()
			at := func(s float64) time.Time { return begun.Add(time.Duration(s * float64(time.Second))) }
			later := func(s float64) time.Time { return testkit.ClockSet(at(s), set) }
			see := func(at time.Time, state string, m Migration) Sample {
				s := sampleAt(0, state, m)
				s.At = at
				return s
			}
			tr := NewTracker(begun)
			tr.countsTasks = true
			tr.all(see(at(1), stateRunning, Migration{}), see(at(10), stateRunning, numbers("active", 0.5, 1)),
				see(later(12), stateRunning, numbers("active", 2.5, 2)), see(later(13), statePostmigrate, numbers(statusCompleted, 3, 3)))
			tr.TaskEnded(Task{VMID: 100, OK: true, Live: true}, true)
			tr.all(see(later(32), statePostmigrate, numbers(statusCompleted, 3, 3)))
			tr.TaskEnded(Task{VMID: 100}, true)
			if got, want := tr.results(), "outgoing completed:1 outgoing failed:1 "; got != want {
				t.Errorf("counted %q, want %q", got, want)
			}
			if d := tr.counts.Durations; len(d) != 1 || d[0] != 3*time.Second {
				t.Errorf("took %s, want 3 s", d)
			}
		})
	}
}

func TestOldTasksAreIgnoredIfTheClockIsSetAfterBoot(t *testing.T) {
	for name, wrong := range map[string]time.Duration{"years behind": -3 * 365 * 24 * time.Hour, "an hour ahead": time.Hour} {
		t.Run(name, func(t *testing.T) {
			now := testkit.ClockSet(time.Now(), wrong)
			set := testkit.ClockSet(now.Add(30*time.Second), -wrong)
			line := func(n int, end time.Time) string {
				return fmt.Sprintf("UPID:pve1:%08X:000A0000:%08X:qmigrate:100:root@pam: %08X migration aborted\n", n, end.Unix()-5, end.Unix())
			}
			index := &fstest.MapFile{Data: []byte(line(1, set.Add(-26*time.Hour)))}
			log := NewTaskLog(watch.TaskFiles{Root: fstest.MapFS{"var/log/pve/tasks/active": {}, "var/log/pve/tasks/index": index}})
			log.ended, log.now = watch.NewEndedTasks(now), func() time.Time { return now }
			look := func(at time.Time, want int) {
				now = at
				if _, got, err := log.Read(); err != nil || len(got) != want {
					t.Errorf("at %s: %+v, %v; want %d", at, got, err, want)
				}
			}
			look(now.Add(3*time.Second), 0)
			look(set, 0)
			index.Data = append(index.Data, line(2, set.Add(50*time.Second))...)
			look(set.Add(time.Minute), 1)
		})
	}
}
