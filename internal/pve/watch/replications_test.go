package watch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestAReplicationFailsAfterTwoFailedRunsOrAnHourOfDelay(t *testing.T) {
	const now, hour = 1_800_000_000, 3600
	job := func(id string, failures, lastSync, lastTry, next int64) pve.ReplicationJob {
		known := func(v int64) pve.Int { return pve.Int{V: v, Known: true} }
		return pve.ReplicationJob{ID: id, FailCount: known(failures), LastSync: known(lastSync), LastTry: known(lastTry), NextSync: known(next)}
	}
	one := func(failures, lastSync, lastTry, next int64) []pve.ReplicationJob {
		return []pve.ReplicationJob{job("100-0", failures, lastSync, lastTry, next)}
	}
	disabled := one(140, now-72*hour, now-5*hour, now-4*hour)
	disabled[0].Disable.V = true
	late := job("100-0", 0, now-3*hour, now-3*hour, now-2*hour)

	for name, tt := range map[string]struct {
		jobs []pve.ReplicationJob
		want JobHealth
	}{
		"it works":                          {one(0, now-60, now-60, now+840), Works},
		"it runs once a week":               {one(0, now-100*hour, now-100*hour, now+68*hour), Works},
		"one run has failed":                {one(1, now-hour, now-60, now+240), Undecided},
		"two runs have failed":              {one(2, now-hour, now-60, now+540), Fails},
		"its target has been off for days":  {one(1, now-72*hour, now-72*hour, 0), Undecided},
		"it had failed before that":         {one(5, now-72*hour, now-70*hour, 0), Fails},
		"it is disabled":                    {disabled, Works},
		"it is being removed":               {one(3, now-72*hour, now-hour, 1), Works},
		"pvescheduler is dead":              {[]pve.ReplicationJob{late}, Fails},
		"it was dead before the first run":  {one(0, 0, 0, 900), Fails},
		"its first run takes hours":         {one(0, 0, now-5*hour, now-4*hour), Undecided},
		"its first run takes days":          {one(0, 0, now-25*hour, now-24*hour), Fails},
		"its first runs have failed":        {one(2, 0, now-60, now+540), Fails},
		"it waits for another's first run":  {[]pve.ReplicationJob{late, job("101-0", 0, 0, now-2*hour, now-hour)}, Undecided},
		"its state is missing in an answer": {[]pve.ReplicationJob{{ID: "100-0"}}, Undecided},
	} {
		if got := JudgeReplications(tt.jobs, nil, time.Unix(now, 0), 0)["100-0"]; got != tt.want {
			t.Errorf("%s: got judgement %d, want %d", name, got, tt.want)
		}
	}
}

func TestTheViewOfANodeHasTheClockThatItsReplicationsUse(t *testing.T) {
	s := newSiteWithClock(t, 2*time.Hour)
	s.pass(time.Minute)
	if got := s.view.Nodes["pve1"].ClockAhead; got != -2*time.Hour {
		t.Errorf("the node is %s ahead, want -2h", got)
	}
}

func TestANodeWithoutAReplicationJobIsKnownToHaveNone(t *testing.T) {
	s := newAPISite(t)
	s.replicated = []int{100}
	resources := []pve.Resource{{Node: "pve1", VMID: pve.Int{V: 100, Known: true}}}

	s.scrape()
	if jobs := s.watch.ReplicationJobs(s.view, resources); len(jobs) != 0 {
		t.Errorf("before the first read, the jobs are %v", jobs)
	}

	s.pass(time.Minute)
	jobs := s.watch.ReplicationJobs(s.view, resources)
	if none, isKnown := jobs["pve2"]; len(jobs["pve1"]) != 1 || none != nil || !isKnown {
		t.Errorf("the jobs are %v, want one on pve1 and none on pve2", jobs)
	}

	s.offline = "pve1"
	s.scrape()
	if _, isKnown := s.watch.ReplicationJobs(s.view, resources)["pve1"]; isKnown {
		t.Error("the jobs of an offline node are known")
	}
}

func TestTheUserChoosesTheFailuresOfAReplication(t *testing.T) {
	jobs := []pve.ReplicationJob{{ID: "100-0", FailCount: pve.Int{V: 3, Known: true}}}
	for threshold, want := range map[float64]JobHealth{3: Fails, 4: Undecided} {
		if got := JudgeReplications(jobs, nil, time.Unix(0, 0), threshold)["100-0"]; got != want {
			t.Errorf("with the threshold %g: got %v, want %v", threshold, got, want)
		}
	}
}
