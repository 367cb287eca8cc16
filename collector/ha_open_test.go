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
		open := faults.NewOpen(time.Now)
		withOpenFailovers(open, conditions{of(hawatch.KindLost, "pve2", time.Minute)})
		withOpenFailovers(open, tt.between)

		got := ""
		for _, c := range withOpenFailovers(open, conditions{inError}) {
			if c.Kind == hawatch.KindLost {
				got += c.Node
			}
		}
		if got != tt.want {
			t.Errorf("%s: the lost node is %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestTheEndOfAFailoverFromBeforeARestartIsReported(t *testing.T) {
	lost := hawatch.Subject{Kind: hawatch.KindLost, ID: "qemu/100", Node: "pve2"}
	open := faults.NewOpen(time.Now)
	withOpenFailovers(open, []hawatch.Condition{{Subject: lost, Lasted: time.Minute}})

	disabled := []hawatch.Condition{{Subject: hawatch.Subject{Kind: hawatch.KindError, ID: "qemu/100"}}}
	if got := withOpenFailovers(open, disabled); !slices.Contains(got, hawatch.Condition{Subject: lost}) {
		t.Errorf("the conditions %v lack the end of %v", got, lost)
	}
}
