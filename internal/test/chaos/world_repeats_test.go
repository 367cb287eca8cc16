package chaos

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func repeatPlans() (all []plan) {
	s := shape{nodes: 2, guestsPerNode: 1, links: 1, qdevice: true, bootTime: time.Minute}
	for _, action := range []string{"service-flaps", "qdevice-flaps"} {
		all = append(all, plan{name: action, seed: 2, shape: s, events: []event{{at: warmUp, lasts: 73 * time.Minute, action: action}}, aftermath: 3 * time.Hour})
	}
	return all
}

func TestAFaultThatComesAndGoesSendsOneStartAndOneEnd(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, p := range repeatPlans() {
		if r := play(t, testBundle(t), p, options{skipViews: true}); len(r.messages) != 2 || len(r.violations) > 0 {
			t.Errorf("%s: messages %v, violations %v", p.events[0].action, r.messages, r.violations)
		}
	}
}
