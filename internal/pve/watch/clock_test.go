package watch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// What a machine does whose clock is wrong until NTP sets it, half a minute after we began.
func TestTasksAreCountedRightWhenTheClockIsSetAfterABoot(t *testing.T) {
	for name, wrong := range map[string]time.Duration{
		"years behind: the battery is empty": -3 * 365 * 24 * time.Hour,
		"an hour ahead: set to local time":   time.Hour,
		"right":                              0,
	} {
		t.Run(name, func(t *testing.T) {
			begun := testkit.ClockSet(time.Now(), wrong)
			set := testkit.ClockSet(begun.Add(30*time.Second), -wrong)
			task := func(upid string, end time.Time) NodeTask {
				return NodeTask{UPID: upid, Type: "vzdump", End: end.Truncate(time.Second), Status: "job errors"}
			}
			old := task("old", set.Add(-26*time.Hour))
			ended, count := NewEndedTasks(begun), 0
			for _, look := range []struct {
				at    time.Time
				tasks []NodeTask
				want  int
			}{
				{begun.Add(3 * time.Second), []NodeTask{old}, 0},
				{begun.Add(20 * time.Second), []NodeTask{old, task("early", begun.Add(10*time.Second))}, 1},
				{set, []NodeTask{old, task("early", begun.Add(10*time.Second))}, 1},
				{set.Add(time.Minute), []NodeTask{old, task("new", set.Add(50*time.Second))}, 2},
			} {
				if count += len(ended.Next(look.tasks, look.at)); count != look.want {
					t.Errorf("at %s: %d have ended, want %d", look.at, count, look.want)
				}
			}
		})
	}
}
