package collector

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve/watch"
)

func TestOnlyAFaultHasASeriesAndOnlyEvidenceEndsIt(t *testing.T) {
	key := jobKey{id: "qemu/100", storage: "pbs"}
	on := func(node string, j watch.JobHealth) map[string]map[jobKey]watch.JobHealth {
		return map[string]map[jobKey]watch.JobHealth{node: {key: j}}
	}

	now := time.Unix(1_800_000_000, 0)
	clock := func() time.Time { return now }
	recent := newRecentFaults(faults.NewOpen(clock), faults.OverdueBackup)
	for _, step := range []struct {
		name   string
		after  time.Duration
		byNode map[string]map[jobKey]watch.JobHealth
		want   string
	}{
		{"it works", 0, on("pve1", watch.Works), "absent"},
		{"an excuse begins no fault", 0, on("pve1", watch.Excused), "absent"},
		{"it seems to fail", 0, on("pve1", watch.Fails), "1"},
		{"the excuse is read a little later", time.Minute, on("pve1", watch.Excused), "absent"},
		{"it fails", time.Hour, on("pve1", watch.Fails), "1"},
		{"it keeps failing", 5 * time.Minute, on("pve1", watch.Fails), "1"},
		{"an excuse ends no fault", 0, on("pve1", watch.Excused), "1"},
		{"it is undecided", 0, on("pve1", watch.Undecided), "absent"},
		{"only another node is read", time.Hour, map[string]map[jobKey]watch.JobHealth{"pve2": {}}, "absent"},
		{"it has moved", 0, on("pve2", watch.Excused), "1"},
		{"it works again", 0, on("pve2", watch.Works), "0"},
		{"the end lasts", 9 * time.Minute, nil, "0"},
		{"the end is forgotten", time.Minute, on("pve2", watch.Works), "absent"},
		{"it fails again", 0, on("pve2", watch.Fails), "1"},
		{"it was removed", 0, map[string]map[jobKey]watch.JobHealth{"pve2": {}}, "0"},
		{"it fails during its end", 0, on("pve2", watch.Fails), "1"},
		{"it lasts", time.Hour, on("pve2", watch.Fails), "1"},
		{"after a restart, nothing is read", time.Minute, nil, "absent"},
		{"after a restart, it has an excuse", time.Minute, on("pve2", watch.Excused), "1"},
		{"after a restart, it is gone", time.Minute, map[string]map[jobKey]watch.JobHealth{"pve2": {}}, "0"},
		{"after a restart, an excuse does not bring it back", time.Minute, on("pve2", watch.Excused), "absent"},
		{"it fails on a node that is then removed", 0, on("pve3", watch.Fails), "1"},
		{"that node is no longer read", 0, nil, "0"},
	} {
		now = now.Add(step.after)
		if strings.HasPrefix(step.name, "after a restart") {
			recent = newRecentFaults(restarted(t, recent.open, clock), faults.OverdueBackup)
		}

		got := "absent"
		if fails, exists := recent.update(step.byNode, []string{"pve1", "pve2"}, now)[key]; fails {
			got = "1"
		} else if exists {
			got = "0"
		}

		if got != step.want {
			t.Errorf("%s: the series is %s, want %s", step.name, got, step.want)
		}
	}
}
