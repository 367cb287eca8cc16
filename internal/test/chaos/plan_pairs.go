package chaos

import (
	"cmp"
	"slices"
	"time"
)

// Random events seldom leave a fault alone until its message, or take away just the data that its alert needs. So some seeds play the
// pairs of a common fault and a complication in turn, each on a healthy cluster. The cluster, the subjects and the seconds stay random.
const (
	pairsEvery   = 5 // seeds
	pairsPerPlan = 5
	// pairLasts is the time of the fault. Its message is due by then.
	pairLasts = 18 * time.Minute
	// pairsApart is long enough for the end of each message, and for the rules to forget a gap.
	pairsApart = 50 * time.Minute
)

func commonActions() []string {
	return []string{
		"osd-fails", "link-down", "maintenance", string(pinned), "power-loss", "guest-crash", "corosync-crash", "mon-fails",
		"loss-after-corosync-stop", "cut-off", "start-fails", "io-error", "reboot", "mgr-fails", string(lockStuck), "management-cable-pulled",
	}
}

// A complication returns the events that go with a fault.
type complication func(fault event, s shape) []event

func complications() []complication {
	return []complication{noComplication, cephFallsSilent, oldValuesStay, aNodeFails, quorumGoes, manyAtOnce}
}

func noComplication(event, shape) []event { return nil }

// afterMessage returns an event that begins when most alerts fire, and ends before a lasting fault does.
func afterMessage(fault event, action string) event {
	return event{at: fault.at + 8*time.Minute, lasts: 5 * time.Minute, action: action, pick: fault.pick + 1}
}

func cephFallsSilent(fault event, _ shape) []event {
	return slices.Repeat([]event{afterMessage(fault, "mon-fails")}, 2)
}

// oldValuesStay ends an exporter while each Prometheus restarts. Its last values, from before the fault, then stay for 5 minutes.
func oldValuesStay(fault event, _ shape) []event {
	const sixTicks = 5 // as the pick of a restart
	restart := event{at: fault.at - 2*time.Minute, lasts: time.Minute, action: "prometheus-restart", pick: sixTicks}
	exporter := event{at: restart.at + tick, lasts: 8 * time.Minute, action: "exporter-down", pick: fault.pick + 1}
	return append(slices.Repeat([]event{restart}, wantedPagers), exporter)
}

func aNodeFails(fault event, _ shape) []event { return []event{afterMessage(fault, "power-loss")} }

func quorumGoes(fault event, s shape) []event {
	return slices.Repeat([]event{afterMessage(fault, "cut-off")}, s.nodes-1)
}

// manyAtOnce repeats a fault once for each node. Work, and a fault that the world has only once, stay single.
func manyAtOnce(fault event, s shape) (more []event) {
	for range s.nodes - 1 {
		fault.pick++
		more = append(more, fault)
	}
	return more
}

func newPairsPlan(seed uint64) plan {
	r := newRandom(seed, "pairs")
	p := plan{seed: seed, aftermath: longAftermath, shape: shape{
		nodes:         oneOf(r, 3, 3, 3, 4),
		guestsPerNode: oneOf(r, 2, 3),
		osdsPerNode:   2,
		links:         2,
		ha:            true,
		master:        r.IntN(3),
		bootTime:      between(r, 45*time.Second, 4*time.Minute),
		setup:         oneOf(r, onNodes, onNodes, outsidePlain),
		secondWayOut:  r.IntN(2) == 0,
	}}
	names, all := commonActions(), complications()
	for i := range pairsPerPlan {
		turn := int((seed-1)/pairsEvery%uint64(len(names)*len(all)))*pairsPerPlan + i
		fault := event{
			at:     2*warmUp + time.Duration(i)*pairsApart + between(r, 0, time.Minute),
			lasts:  pairLasts,
			action: names[turn/len(all)%len(names)],
			pick:   r.IntN(420),
		}
		if fault.action == "start-fails" || fault.action == string(pinned) {
			fault.pick *= 2 // with an odd one, the guest runs on
		}
		if needs := actionNamed(fault.action).needs; needs != nil {
			needs(&p.shape)
		}
		p.events = slices.Concat(p.events, []event{fault}, all[turn%len(all)](fault, p.shape))
	}
	slices.SortStableFunc(p.events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	return p
}
