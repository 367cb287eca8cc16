package collector

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve/hawatch"
)

func TestAFailedFailoverKeepsItsLostNodeAcrossARestart(t *testing.T) {
	type conditions = []hawatch.Condition
	of := func(kind hawatch.ConditionKind, node string, lasted time.Duration) hawatch.Condition {
		return hawatch.Condition{Subject: hawatch.Subject{Kind: kind, ID: "qemu/100", Node: node}, Lasted: lasted}
	}
	healthy := conditions{{Subject: hawatch.Subject{Kind: hawatch.KindManager}}}
	inError := of(hawatch.KindError, "", time.Minute)

	for _, tt := range []struct {
		name    string
		between conditions // after the loss of pve2, and before a scrape that shows only the state error
		want    string
	}{
		{"it stays in the state error", conditions{inError}, "pve2"},
		{"there is no quorum", nil, "pve2"},
		{"HA still tries", conditions{of(hawatch.KindFailover, "", time.Minute)}, "pve2"},
		{"another node is lost with it", conditions{of(hawatch.KindLost, "pve3", time.Minute)}, "pve3"},
		{"it has run", healthy, ""},
		{"the exporter sees the end of the failover", conditions{of(hawatch.KindLost, "pve2", 0), inError}, ""},
	} {
		var first, second, third openFailovers // one for each start of the exporter
		open := faults.NewOpen(time.Now)
		first.addTo(conditions{of(hawatch.KindLost, "pve2", time.Minute)}, open, time.Now())
		second.addTo(tt.between, open, time.Now())

		got := ""
		for _, c := range third.addTo(conditions{inError}, open, time.Now()) {
			if c.Kind == hawatch.KindLost && c.Lasted > 0 {
				got += c.Node
			}
		}
		if got != tt.want {
			t.Errorf("%s: the lost node is %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestALaterErrorIsNoFailoverIfNoScrapeHasSeenItsEnd(t *testing.T) {
	lost := hawatch.Condition{Subject: hawatch.Subject{Kind: hawatch.KindLost, ID: "qemu/100", Node: "pve2"}, Lasted: time.Minute}
	inError := []hawatch.Condition{{Subject: hawatch.Subject{Kind: hawatch.KindError, ID: "qemu/100"}, Lasted: time.Minute}}

	var failovers openFailovers
	open := faults.NewOpen(time.Now)
	failovers.addTo([]hawatch.Condition{lost}, open, time.Now())
	if got := failovers.addTo(inError, open, time.Now()); !slices.Equal(got, inError) {
		t.Errorf("the conditions are %v", got)
	}
}

// A request for the status page can be the first read after the end.
func TestEachReadOfTwoMinutesShowsTheEndOfAFailoverFromBeforeARestart(t *testing.T) {
	lost := hawatch.Subject{Kind: hawatch.KindLost, ID: "qemu/100", Node: "pve2"}
	now := time.Now()
	open := faults.NewOpen(time.Now)
	var earlier, failovers openFailovers
	earlier.addTo([]hawatch.Condition{{Subject: lost, Lasted: time.Minute}}, open, now)

	disabled := []hawatch.Condition{{Subject: hawatch.Subject{Kind: hawatch.KindError, ID: "qemu/100"}}}
	for _, after := range []time.Duration{0, time.Second, 2 * time.Minute, 3 * time.Minute} {
		got := failovers.addTo(disabled, open, now.Add(after))
		if hasEnd := slices.Contains(got, hawatch.Condition{Subject: lost}); hasEnd != (after <= 2*time.Minute) {
			t.Errorf("%s after the end, the conditions are %v", after, got)
		}
	}
}

func TestANewFailoverReplacesTheEndOfAnOldOne(t *testing.T) {
	lost := []hawatch.Condition{{Subject: hawatch.Subject{Kind: hawatch.KindLost, ID: "qemu/100", Node: "pve2"}, Lasted: time.Minute}}
	open := faults.NewOpen(time.Now)
	var failovers openFailovers
	failovers.addTo(lost, open, time.Now())
	failovers.addTo([]hawatch.Condition{}, open, time.Now())

	if got := failovers.addTo(lost, open, time.Now()); !slices.Equal(got, lost) {
		t.Errorf("got %v, want %v", got, lost)
	}
}
