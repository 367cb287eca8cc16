package chaos

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

func TestASampleOfSequencesHasNoNewViolation(t *testing.T) {
	plans := plansFrom(1, 2)
	if !testing.Short() {
		plans = append(plansFrom(1, 5), earlierPlans(t)...)
	}
	explore(t, plans, options{}, anyViolation)
}

// earlierPlans returns the sequences that have found a fault. They are stored, because a new action changes the plan of each seed.
func earlierPlans(t *testing.T) (all []plan) {
	t.Helper()
	text, err := os.ReadFile("testdata/plans.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var first, second int // seconds
		switch {
		case strings.HasPrefix(line, "#"):
		case strings.HasPrefix(line, "fails "):
			all[len(all)-1].fails = append(all[len(all)-1].fails, strings.TrimSpace(line[len("fails "):]))
		case strings.HasPrefix(line, "plan"):
			p := plan{aftermath: longAftermath}
			s := &p.shape
			_, err = fmt.Sscan(line[4:], &p.seed, &s.nodes, &s.guestsPerNode, &s.osdsPerNode, &s.links, &s.ha, &s.qdevice, &s.master, &first, &second, &s.watchesPorts)
			s.bootTime, s.clockAhead = time.Duration(first)*time.Second, time.Duration(second)*time.Second
			all = append(all, p)
		default:
			var e event
			_, err = fmt.Sscan(line, &first, &second, &e.action, &e.pick)
			e.at, e.lasts = time.Duration(first)*time.Second, time.Duration(second)*time.Second
			all[len(all)-1].events = append(all[len(all)-1].events, e)
		}
		if err != nil {
			t.Fatalf("%q: %v", line, err)
		}
	}
	return all
}
