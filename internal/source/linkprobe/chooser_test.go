package linkprobe

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// Each step has the outcomes of a round as "udp/icmp", with a (answered), m (missed), r (refused), u (unsent) or - (not
// planned), and the protocol of the next round.
func TestChooser(t *testing.T) {
	for name, tt := range map[string]struct {
		noKey bool
		steps string
	}{
		"an exporter that answers is measured by UDP":          {steps: "a/a udp, a/- udp"},
		"UDP is used even if ICMP is filtered":                 {steps: "a/m udp"},
		"a port that refuses means ICMP":                       {steps: "r/a icmp, -/a icmp"},
		"three silent rounds mean ICMP":                        {steps: "m/a none, m/a none, m/a icmp"},
		"without privileges for ICMP UDP still works":          {steps: "m/u none, a/u udp, m/- udp, m/u udp, m/u udp, m/u udp"},
		"no key means ICMP from the start":                     {noKey: true, steps: "-/a icmp, -/m icmp, -/a icmp"},
		"an exporter that stops means ICMP":                    {steps: "a/a udp, r/- icmp"},
		"an exporter that hangs means ICMP after three checks": {steps: "a/a udp, m/- udp, m/a udp, m/a udp, m/a icmp"},
		"a dead link stays with UDP":                           {steps: "a/a udp, m/- udp, m/m udp, m/m udp, m/m udp, m/m udp, a/m udp"},
		"an answer resets the count":                           {steps: "a/a udp, m/- udp, m/a udp, m/a udp, a/a udp, m/- udp, m/a udp, m/a udp, m/a icmp"},
		"packets that could not be sent do not matter":         {steps: "a/a udp, u/- udp, u/- udp, u/- udp, u/- udp, a/- udp"},
		"UDP is tried again every tenth round":                 {steps: "r/a icmp, " + strings.Repeat("-/a icmp, ", 9) + "r/a icmp, " + strings.Repeat("-/a icmp, ", 9) + "a/a udp"},
		"and ten rounds later if it was lost":                  {steps: "r/a icmp, " + strings.Repeat("-/a icmp, ", 9) + "m/a icmp, " + strings.Repeat("-/a icmp, ", 9) + "a/m udp"},
		"also if the peer never answered":                      {steps: "m/m none, m/m none, m/m icmp, " + strings.Repeat("-/m icmp, ", 9) + "a/m udp"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChooser(!tt.noKey)
			for i, step := range strings.Split(tt.steps, ", ") {
				var udp, icmp byte
				var want string
				if _, err := fmt.Sscanf(step, "%c/%c %s", &udp, &icmp, &want); err != nil {
					t.Fatal(err)
				}
				p := c.plan()
				if p.udp != (udp != '-') || p.icmp != (icmp != '-') {
					t.Fatalf("step %d (%s): the plan is %+v", i, step, p)
				}
				c.update(outcomes[udp], outcomes[icmp])
				if c.protocol.String() != want {
					t.Fatalf("step %d (%s): protocol is %v", i, step, c.protocol)
				}
			}
		})
	}
}

var outcomes = map[byte]outcome{'-': unsent, 'u': unsent, 'a': answered, 'm': missed, 'r': refused}

func TestLossCountsOnlyWithAProtocolThatWorked(t *testing.T) {
	c := newChooser(true)
	for range 3 * retryUDPAfter { // a firewall drops both
		if p := c.plan(); p.counts != undecided {
			t.Fatalf("round counts %v although the peer never answered", p.counts)
		}
		c.update(missed, missed)
	}
	c.update(unsent, answered)
	if p := c.plan(); p.counts != byICMP {
		t.Errorf("after an answer the rounds count %v, want icmp", p.counts)
	}
	c.update(answered, missed)
	if p := c.plan(); p.counts != byUDP {
		t.Errorf("with an exporter the rounds count %v, want udp", p.counts)
	}
}

// The counted loss must be the loss of the link, even if the protocol changes often.
func TestLossIsUnbiased(t *testing.T) {
	const rounds = 200_000
	for _, loss := range []float64{0.01, 0.2, 0.5} {
		for _, restart := range []float64{0, 0.02} { // chance that the exporter is down in a round
			t.Run(fmt.Sprintf("loss %v, restarts %v", loss, restart), func(t *testing.T) {
				rng := rand.New(rand.NewPCG(1, 2))
				packet := func() outcome {
					if rng.Float64() < loss {
						return missed
					}
					return answered
				}
				c := newChooser(true)
				var sent, lost, changes float64
				for range rounds {
					p, before := c.plan(), c.protocol
					udp, icmp := unsent, unsent
					if p.udp {
						if udp = packet(); udp == answered && rng.Float64() < restart {
							udp = refused
						}
					}
					if p.icmp {
						icmp = packet()
					}
					c.update(udp, icmp)
					if c.protocol != before {
						changes++
					}
					counted := map[protocol]outcome{byUDP: udp, byICMP: icmp}[p.counts]
					if counted == answered || counted == missed {
						sent++
					}
					if counted == missed {
						lost++
					}
				}
				// Refused rounds do not count. They would not have been lost, so the counted loss is a little higher.
				got, tolerance := lost/sent, 0.005+restart*loss
				if got < loss-tolerance || got > loss+tolerance {
					t.Errorf("counted loss %.4f of %v rounds (%v changes), want %v ± %.4f", got, sent, changes, loss, tolerance)
				}
				if restart > 0 && changes < 100 {
					t.Errorf("the protocol changed %v times: nothing was tested", changes)
				}
			})
		}
	}
}
