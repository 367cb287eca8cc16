package qemu

import (
	"testing"
	"time"
)

func TestMigrationThatSendsNothingMakesNoProgress(t *testing.T) {
	tr := trackerAt0()
	for _, step := range []struct {
		at, sent float64
		progress bool
	}{{5, 1, true}, {34, 1, true}, {35, 1, false}, {130, 1, false}, {131, 2, true}} {
		m := numbers("active", step.at, step.sent)
		m.RAM.Mbps = 4
		tr.all(sampleAt(step.at, stateRunning, m))
		r := tr.View(moment(step.at)).Running[0]
		if !r.Converging.Known || r.Converging.V != step.progress || (r.Throughput.V > 0) != step.progress {
			t.Errorf("after %g s: converging %+v, throughput %+v", step.at, r.Converging, r.Throughput)
		}
	}
}

// Proxmox VE finishes the copy of local disks after the memory. If that fails, it resumes the VM on the source.
func TestMigrationHasFailedIfTheVMRunsHereAgain(t *testing.T) {
	done := numbers(statusCompleted, 3, 3)
	tr := trackerAt0()
	tr.countsTasks = true
	tr.all(sampleAt(0, stateRunning, Migration{}), sampleAt(1, stateRunning, numbers("active", 0.5, 1)),
		sampleAt(4, statePostmigrate, done), sampleAt(5, stateRunning, done))
	tr.TaskEnded(Task{VMID: 100, Live: true}, true)
	if got := tr.results(); got != "outgoing failed:1 " || len(tr.counts.Durations) != 0 {
		t.Errorf("counted %q, durations %v", got, tr.counts.Durations)
	}
}

func TestSourceReportsAGuestThatWasPausedBeforeItsMigration(t *testing.T) {
	for before, want := range map[string]int{statePaused: 1, stateRunning: 0} {
		tr := trackerAt0().all(sampleAt(0, before, Migration{}), sampleAt(1, before, numbers("active", 0.5, 1)),
			sampleAt(4, statePostmigrate, numbers(statusCompleted, 3, 3)))
		if got := tr.View(moment(4)).MovedPaused; len(got) != want {
			t.Errorf("%s before: %v", before, got)
		}
	}
}

func TestEachNodeReportsItsPartOfAPause(t *testing.T) {
	here, done := status(statusCompleted), numbers(statusCompleted, 9, 3)
	done.Downtime = new(int64(4000))
	arrives := func(lastPaused, runs float64) *Tracker {
		return trackerAt0().all(sampleAt(0, stateInmigrate, Migration{}), sampleAt(1, statePaused, here),
			sampleAt(lastPaused, statePaused, here), sampleAt(runs, stateRunning, here))
	}
	for name, c := range map[string]struct {
		tracker *Tracker
		want    time.Duration
	}{
		"the source":           {trackerAt0().all(sampleAt(1, stateRunning, numbers("active", 0.5, 1)), sampleAt(10, statePostmigrate, done)), 4 * time.Second},
		"the target":           {arrives(4, 4.1), 3 * time.Second},
		"a gap in the samples": {arrives(2, 30), time.Second},
		"resumed by hand":      {arrives(90, 91), 0},
	} {
		c.tracker.Advance(moment(100))
		if got := c.tracker.View(moment(100)).LongestPause[100]; got != c.want {
			t.Errorf("%s: the pause is %s, want %s", name, got, c.want)
		}
		c.tracker.Advance(moment(701))
		if got := c.tracker.View(moment(701)).LongestPause; len(got) > 0 {
			t.Errorf("%s: after 10 minutes, the pauses are %v", name, got)
		}
	}
}
