package chaos

import (
	"slices"
	"strings"
)

// A knownViolation is a kind of fault of the product that is not repaired yet.
type knownViolation struct {
	effect string   // what the user suffers
	seed   uint64   // that shows it
	sorts  []string // regular expressions, each for a whole sort
}

// knownAs returns the first entry of the list that has a violation.
func knownAs(v violation) (knownViolation, bool) {
	all := knownViolations()
	i := slices.IndexFunc(all, func(k knownViolation) bool { return matchesWhole(strings.Join(k.sorts, "|"), v.sort()) })
	if i < 0 {
		return knownViolation{}, false
	}
	return all[i], true
}

// knownViolations do not fail a run. Remove each with its repair, and repair a new one instead of adding it.
func knownViolations() []knownViolation {
	const (
		cutOff  = ` \[cut off\]`
		gap     = ` \[after a gap\]`
		partial = ` \[(cut off|after a gap)\]` // the reporter has seen only a part
		anyone  = `( \[.*\])?`
		view    = `truth: (page|status|dashboard): `
	)
	return []knownViolation{
		{"A node that was cut off still says that the cluster has no quorum, or reports that a second time.", 66, []string{
			`truth: (page|status): denies that the cluster has quorum` + partial,
			`noise: a late message about an alert that was not missed` + partial,
		}},
		{"A node with a forced quorum, or with old alerts, blames the good nodes.", 6, []string{
			view + `(denies that a node is in a partition with quorum|a node is down that is in the cluster)` + partial,
			view + `(guests are off that run in the cluster|names a guest of another node)` + partial,
		}},
		{"The guests of a node that runs are listed as off, mostly if it has lost all networks.", 9, []string{
			`truth: \w+: (a node is down that is known to run|guests are off on a node that is known to run|guests are off that may run)` + anyone,
			`truth: dashboard: Guests down or lost is too high, beside a node that is cut off` + anyone,
		}},
		{"Guests are called probably off, although Ceph or the exporter shows that their node runs.", 71, []string{
			`truth: \w+: guests may be off on a node that is known to run` + anyone,
		}},
		{"The forecast for an HA guest of a lost node is wrong.", 24, []string{
			`truth: (page|status|dashboard \(restart in \{P\}\)): HA does not restart a guest in time, because it cannot open its disk` + anyone,
			`truth: message: HA does not restart a guest in time` + gap,
			`truth: (message|page|status|dashboard \(no restart\)): a guest does not stay off` + anyone,
		}},
		{"The alert about a halted VM stays on the views while its node is away.", 94, []string{
			view + `(VMStoppedByError without its fault|blames a guest for: guest halted)` + anyone,
		}},
		{"The time of the loss of a node is wrong by seconds.", 10, []string{
			`truth: \w+: the start of node lost is wrong by seconds` + anyone,
		}},
		{"A pager that has missed the start of a fault gives another time for it.", 6, []string{
			`truth: \w+: the start of .* is too (late|early)` + partial,
		}},
		{"The time is that of the alert, or of an earlier fault, and not that of the fault.", 10, []string{
			`truth: message: the start of .* is too late`,
			view + `the start of (Ceph network down|Ceph switch down|node lost|quorum lost|link flaps|guest off|monitors without quorum) is too early`,
			view + `the start of (guest (off|halted|lost with its node)|quorum lost|HA manager dead|Ceph paused|OSD flaps|link flaps|link down) is too late`,
			view + `the start of (exporter down|tokens get lost|monitors at risk|node lost) is too late`,
			view + `the start of (all nodes off|no two nodes on the Ceph network) is too early`,
		}},
		{"`history` guesses wrong about a time that the pagers have missed.", 222, []string{
			`(views|truth): history: .*` + gap,
		}},
		{"If no exporter that answers has seen a loss, the views do not know which guests it has hit.", 29, []string{
			`(views|all-clear): \w+: .*(guest off|guest lost with its node|Guests down or lost is too low).*` + gap,
			`views: dashboard: Guests down or lost is too low` + cutOff,
			view + `names a guest that was stopped on purpose` + partial,
			`truth: status: names a guest that was stopped on purpose`,
			`views: dashboard: What is wrong lacks (guest halted, .*|monitors without quorum)` + partial,
			`views: page: lacks the reason for a boot` + anyone,
		}},
		{"A pager that returns or is cut off reports a fault that is over.", 84, []string{
			`(noise: |truth: \w+: ).*without its fault.*` + partial,
			`truth: dashboard \(guests hang until OSDs are back\): guests hang that do not` + gap,
			`noise: CephSlowOps after CephClientsBlocked` + gap,
		}},
		{"An HA guest stays off while HA does not work, and is not named.", 124, []string{
			`silence: (late: )?guest off, while HA does not work, after an outage`,
			`views: status: does not name guest off, while HA does not work`,
		}},
		{"A node that dies right after its corosync has stopped counts as shut down, unless it had guests and HA is used.", 235, []string{
			`(silence|views|all-clear): .*, right after its corosync was stopped.*`,
			`truth: history: a lost node was off on purpose, after its corosync was stopped`,
		}},
		{"The message about quorum comes late if its first attempt has no way out.", 39, []string{
			`silence: late: quorum lost, after a time without a way out`,
		}},
		{"A message or its end comes again from another pager, or after a restart.", 24, []string{
			`noise: \w+ is repeated( by another pager| by pagers in turn|, after a restart of the pager|, after it was suppressed)` + anyone,
			`noise: (\w+ is repeated|\w+ starts after its end|NodeDown after NodeDown)` + partial,
			`noise: NodeRebootedUnexpectedly is sent twice` + anyone,
			`ends: \w+ ends twice` + anyone,
		}},
		{"An end is never sent without the relay, or if the pager of the start has lost its data or stays off.", 117, []string{
			`ends: \w+ never ends, (because its end was suppressed|after a restart of the pager)`,
		}},
		{"A pager that has seen only a part takes a fault for over, or does not miss a Ceph manager.", 85, []string{
			`ends: NodeDown ends too early` + cutOff,
			`all-clear: (page|status): healthy with manager down` + gap,
		}},
		// Each of the following sorts is in fewer than 2 of 100 sequences. Their causes are not analysed: some may be in the model.
		{"Rare: a message is late, or a view lacks a guest.", 97, []string{
			`silence: late: guest off, under HA, after an outage`,
			`views: (page|status): does not name guest off, (starts at boot|under HA)`,
			`views: dashboard: Guests down or lost is too low`,
		}},
		{"Rare: a sentence is false.", 39, []string{
			`noise: CephMonDown without its fault`,
			view + `(CephOSDHostDown|GuestDown|NodeDown) without its fault`,
			view + `guests are off that run in the cluster`,
			`truth: dashboard: (Guests down or lost is too high.*|Nodes down is too high|Quorum is LOST)`,
		}},
	}
}
