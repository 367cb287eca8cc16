package opchaos

import (
	"slices"
	"time"
)

// A knownViolation is a fault of the product that is not repaired yet. Unlike an exemption, a program could do better.
type knownViolation struct {
	sort   string // "CHECK: CODE"
	effect string // what the user suffers
	seed   uint64 // that shows it
}

func (v violation) isKnown() bool {
	return slices.ContainsFunc(knownViolations(), func(k knownViolation) bool { return k.sort == v.sort() })
}

// knownIdleLimit is the longest wait of a guest that counts as a known violation.
func knownIdleLimit(cause idleCause) time.Duration {
	if cause == idleForHA {
		return 3 * time.Minute // another node may have to become the HA master first
	}
	return 45 * time.Second
}

// knownViolations do not fail a run. Remove each with its repair, and repair a new one instead of adding it.
//
// Guests that HA gives up while Quorate takes no part are not listed, and fail a run: see the seeds 1300011, 1300090 and 1300792.
func knownViolations() []knownViolation {
	return []knownViolation{
		{
			sort: "idle: " + string(idleForHA), seed: 94,
			effect: "Guests without HA run on battery until HA is disarmed. If the HA master has crashed, that takes minutes.",
		},
		{
			sort: "idle: " + string(idleForCrash), seed: 312,
			effect: "After a crash of a node or of the command, the guests that still run lose 15 to 30 s of their time.",
		},
		{
			sort: "idle: " + string(idleForService), seed: 658,
			effect: "While the API of one node hangs, the guests of the other nodes lose their time too.",
		},
		{
			sort: "idle: " + string(idleForCFS), seed: 273,
			effect: "A restart of pmxcfs that takes 2 s delays the shutdown of the guests by about 15 s.",
		},
		{
			sort: "idle: " + string(idleForLock), seed: 267,
			effect: "On battery, the guests lose about 15 s while the shutdown waits for the cluster lock of a run that has ended.",
		},
		{
			sort: "idle: " + string(idleForHalt), seed: 13768,
			effect: "A guest loses about 15 s while the shutdown tries to read another node, which is already going off.",
		},
		{
			sort: "killed: " + afterIdleTime, seed: 11934,
			effect: "A guest is stopped by force and loses data, although the time was enough for its shutdown.",
		},
		{
			sort: "order: " + afterIdleTime, seed: 412,
			effect: "A guest shuts down before one that depends on it, although the time was enough for the order.",
		},
		{
			sort: "off with mains on: the UPS node is back", seed: 292,
			effect: "The node with the cable of the UPS fails on battery, and the others go off. When it is back, they stay off until " +
				"a person switches them on.",
		},
	}
}
