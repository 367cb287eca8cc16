package opchaos

import (
	"math"
	"slices"
	"time"
)

// A knownViolation is a fault of the product that is not repaired yet. Unlike an exemption, a program could do better.
type knownViolation struct {
	sort   string // "CHECK: CODE"
	effect string // what the user suffers
	seed   uint64 // that shows it, on nodes that are not full
	rate   rate   // it may only fall
}

// A rate is a number of sequences in 1,000, as large runs have measured it.
type rate float64

// limit is the most that a run of random sequences may have. Chance alone exceeds it in at most 1 of 100 runs.
func (r rate) limit(sequences int) int {
	expected := float64(r) * float64(sequences) / 1000

	var covered float64 // by the counts up to n, in a Poisson distribution
	for n := 0; ; n++ {
		logFactorial, _ := math.Lgamma(float64(n + 1))
		covered += math.Exp(float64(n)*math.Log(expected) - expected - logFactorial)
		if expected == 0 || covered >= 0.99 {
			return max(n, 1) // the replay of one seed passes
		}
	}
}

// waitRate is that of sequences in which nodes stay off until a person switches them on: 14 in the 2,000 seeds from 1300001. It may
// only fall.
const waitRate rate = 7

// knownIdleLimit is the longest wait of a guest that counts as a known violation.
const knownIdleLimit = 45 * time.Second

func (v violation) isKnown() bool {
	return slices.ContainsFunc(knownViolations(), func(k knownViolation) bool { return k.sort == v.sort() })
}

// knownViolations fail a run only above their rate. Remove each with its repair, and repair a new one instead of adding it.
func knownViolations() []knownViolation {
	return []knownViolation{
		{
			sort: "idle: " + string(idleForCrash), seed: 1300224, rate: 5,
			effect: "After a crash of a node, or of a command on a workstation, the guests that still run lose up to 30 s of their time.",
		},
		{
			sort: "off with mains on: the UPS node is back", seed: 292, rate: 4,
			effect: "The node with the cable of the UPS fails on battery, and the others go off. When it is back, they stay off until " +
				"a person switches them on, unless they have Wake-on-LAN.",
		},
		{
			sort: checkAbsence + ": " + crashInReboot, seed: 1301082, rate: 1,
			effect: "A node crashes while another one reboots for an update or a maintenance. The quorum is lost, HA resets the other nodes, " +
				"and their guests without HA can stay off.",
		},
	}
}
