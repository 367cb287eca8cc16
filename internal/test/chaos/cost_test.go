package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// PromQL reads both sides of each operator. So a rule that names a series of each guest costs time for each, also without a fault.
// The group of GuestDown pays that price, so that its message is neither late nor out of date.
func TestOnlyOneFastGroupReadsTheGuestsOfAHealthyCluster(t *testing.T) {
	p := newPlan(1)
	p.events = nil
	p.aftermath = time.Minute
	p.shape.ha = true

	s := play(t, testBundle(t), p, options{skipViews: true})
	for _, v := range s.violations {
		t.Fatalf("the cluster is not healthy: %s", v.text)
	}

	slowReaders := 0
	for _, group := range s.monitors[0].prometheus.groups {
		if slices.ContainsFunc(group.rules, func(r *rule) bool { return r.Alert == "GuestDown" }) {
			continue
		}

		for _, r := range group.rules {
			switch guest := r.firstGuestSeries(); {
			case guest == nil:
			case group.interval > usualInterval:
				slowReaders++
			default:
				t.Errorf("%s%s reads %s every %s: read quorate:guest_in_question, or use a slower group", r.Alert, r.Record, guest.labels, group.interval)
			}
		}
	}
	if slowReaders == 0 {
		t.Error("no rule reads a guest at all")
	}
}

func (r *rule) firstGuestSeries() *series {
	for _, input := range r.query.inputs {
		for _, s := range input.series {
			id := s.labels.Get("id")
			if strings.HasPrefix(id, "qemu/") || strings.HasPrefix(id, "lxc/") || s.labels.Has("vmid") {
				return s
			}
		}
	}
	return nil
}
