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
		promise = `truth: (\w+|dashboard \((restart in \{P\}|any moment|HA restarts its HA guests)\)): `
	)
	return []knownViolation{
		{"A node that is cut off says that the whole cluster has no quorum.", 6, []string{
			`truth: \w+: denies that the cluster has quorum` + partial,
			`(noise: |` + view + `)ClusterQuorumLost without its fault` + cutOff,
			`noise: a late message about an alert that was not missed` + partial,
		}},
		{"A node that is cut off blames the good nodes and their links.", 6, []string{
			`(noise: |` + view + `)(NodeDown|CorosyncLinkDown|QuorateDown) without its fault` + cutOff,
			`truth: \w+: (denies that a node is in a partition with quorum|a node is down that is in the cluster)` + partial,
			`truth: \w+: (guests are off that run in the cluster|names a guest of another node)` + partial,
		}},
		{"A node and its guests are called down and off, although they run.", 6, []string{
			`truth: \w+: (a node is down that is known to run|guests are off on a node that is known to run|guests are off that may run)` + anyone,
			`truth: dashboard: (Guests|Nodes) down is too high, beside a node that is cut off` + anyone,
		}},
		{"A node that has booted without quorum has old files, and the guests that HA has moved from it count as off.", 66, []string{
			`truth: (dashboard|history): guests are off that run in the cluster`,
		}},
		{"Guests are called probably off, although Ceph or the exporter shows that their node runs.", 27, []string{
			`truth: \w+: guests may be off on a node that is known to run` + anyone,
		}},
		{"A restart by HA is promised for a guest that cannot open its disk.", 24, []string{
			promise + `HA does not restart a guest in time, because it cannot open its disk` + anyone,
		}},
		{"A restart by HA is promised that comes later, or not at all because HA does not work.", 124, []string{
			promise + `(HA does not restart a guest in time|promises a failover while HA does not work)` + anyone,
			`truth: dashboard \(HA tries to start it\): says that the HA state is started`,
		}},
		{"The dashboard says that no restart comes, and HA restarts the guest.", 68, []string{
			`truth: dashboard \((no restart|no change until the node is back)\): a guest does not stay off` + anyone,
		}},
		{"After a repair, the views still say that guests hang.", 29, []string{
			`truth: dashboard \(guests hang until OSDs are back\): guests hang that do not` + gap,
			`truth: (page|status): guests hang that do not` + anyone,
		}},
		{"An alert about a part of a node stays on the views after its fault, while that node is away.", 14, []string{
			view + `(CephNetworkMTUWrong|CephNetworkDown|NetworkPortDown|VMStoppedByError|VMPausedAfterMigration) without its fault` + anyone,
			view + `blames a guest for: guest halted` + anyone,
			`truth: dashboard \(no change until you start it\): a guest does not stay off` + anyone,
		}},
		{"The views and messages give different seconds for the loss of a node.", 6, []string{
			`truth: \w+: the start of node lost is wrong by seconds` + anyone,
		}},
		{"A pager that has missed the start of a fault gives another time for it.", 6, []string{
			`truth: \w+: the start of .* is too (late|early)` + partial,
		}},
		{"The time is that of the alert, or of an earlier fault, and not that of the fault.", 13, []string{
			`truth: message: the start of .* is too late`,
			`truth: history: the start of (node|quorum) lost is too late`,
			view + `the start of (Ceph network down|Ceph switch down|all nodes off|node lost|quorum lost|link flaps) is too early`,
			view + `the start of (guest (off|halted|lost with its node)|quorum lost|HA manager dead|Ceph paused|OSD flaps|link flaps|link down) is too late`,
			view + `the start of (ZFS pool suspended|exporter down|management cable pulled|migration failed|tokens get lost) is too late`,
		}},
		{"`history` depends on the node: it lacks what its pager has missed, and guesses wrong.", 16, []string{
			`(views|truth): history: .*` + gap,
		}},
		{"A pager that has missed a loss does not know which guests it has hit.", 23, []string{
			`(views|all-clear): \w+: .*(guest off|guest lost with its node|Guests down is too low).*` + gap,
			`(views|all-clear): \w+: (healthy with|Guests down is 0 with|does not name) guest off, since the loss of its node` + cutOff,
			`views: (dashboard: Guests down is too low|status: does not name guest off, starts at boot)` + cutOff,
			view + `names a guest that was stopped on purpose` + partial,
			`truth: \w+: names a guest that Proxmox VE shows as stopped` + gap,
			`views: dashboard: What is wrong lacks ((guest halted|node lost), .*|monitors without quorum)` + partial,
			`views: page: lacks the reason for a boot` + anyone,
		}},
		{"`status` counts guests that were stopped on purpose among those that a lost node has taken with it.", 113, []string{
			`truth: status: names a guest that was stopped on purpose`,
		}},
		{"A pager that returns reports a failed failover, although the node has not failed.", 59, []string{
			`(noise: |` + view + `)HAFailoverFailed without its fault` + anyone,
		}},
		{"The stamps of two migrations are paired, which gives a long pause that did not happen.", 16, []string{
			`(noise: |` + view + `)MigrationLongPause without its fault` + anyone,
		}},
		{"A pager that restarts while an exporter ends takes a node in maintenance mode for lost.", 115, []string{
			view + `ClusterQuorumAtRisk without its fault`,
		}},
		{"A pager that returns reports a fault that is over, or the effects of a loss as faults of their own.", 39, []string{
			`(noise: |truth: \w+: ).*without its fault.*` + partial,
			`truth: (message: (guests hang that do not|a node runs that is off)|dashboard: Nodes down is too high)` + partial,
		}},
		{"A guest that the kernel has killed is not reported, unless it starts at boot.", 6, []string{
			`(silence|views|all-clear): .*guest off, was started by hand(, after an outage)?` + anyone,
			`views: dashboard: Guests down is too low`,
		}},
		{"An HA guest stays off while HA is disarmed or has no manager, and no message names it.", 14, []string{
			`(silence|views|all-clear): .*guest off, while HA does not work(, after an outage)?` + anyone,
			`silence: (late: )?HA guest lost while HA is disarmed(, after an outage)?`,
		}},
		{"A node that dies right after its corosync has stopped counts as shut down, and its guests are never named.", 55, []string{
			`(silence|views|all-clear): .*, right after its corosync was stopped.*`,
			`truth: history: a lost node was off on purpose, after its corosync was stopped`,
			`noise: NodeNotBack after NodeDown`,
		}},
		{"The guests of a node that was lost in an outage are named late, or never.", 167, []string{
			`silence: (late: )?guest (lost with its node|off, since the loss of its node), after an outage`,
		}},
		{"The message about quorum comes late or never if its first attempt has no way out.", 39, []string{
			`silence: (late: )?quorum lost, after a time without a way out`,
		}},
		{"A start comes after its end, from a pager that was away or counts events longer than another.", 58, []string{
			`noise: \w+ starts after its end` + anyone,
		}},
		{"A message or its end comes again from another pager, or after a restart.", 24, []string{
			`noise: \w+ is repeated( by another pager| by pagers in turn|, after a restart of the pager|, after it was suppressed)` + anyone,
			`noise: (\w+ is repeated|NodeDown after NodeDown|NodeRebootedUnexpectedly is sent twice)` + partial,
			`noise: (WatchdogNearlyExpired is repeated|NodeRebootedUnexpectedly is sent twice)`,
			`ends: \w+ ends twice` + anyone,
			`ends: \w+ ends without a start` + partial,
		}},
		{"An end is never sent without the relay, or if the pager of the start has lost its data or stays off.", 24, []string{
			`ends: \w+ never ends, (because its end was suppressed|after a restart of the pager)`,
		}},
		{"An alert ends while its fault goes on.", 29, []string{
			`ends: (rule: )?(CephMgrStandbyLost|CephPGsInactive|HAFailoverSlow|HAFailoverImpossible|HAServiceFrozenOnDeadNode) (ends too early|stops firing)` + anyone,
			`ends: (rule: )?\w+ (ends too early|stops firing)` + partial,
			`all-clear: (page|status): healthy with manager down` + anyone,
		}},
		{"One fault sends a second message about its effect.", 13, []string{
			`noise: (CephPGsDamaged after CephPGRepairFailed|QuorateDown after CorosyncLinkDown|HAFailoverImpossible after its cause)` + anyone,
			`noise: (CephRecoveryStarvesClients after Ceph(SlowOps|ClientsBlocked)|CephClientsBlocked after CephRecoveryStarvesClients)` + anyone,
			`noise: CephSlowOps after CephClientsBlocked` + gap,
			`noise: (MigrationLongPause after VMPausedAfterMigration|GuestDown after GuestDown` + gap + `)`,
		}},
		// Each of the following sorts is in fewer than 2 of 100 sequences. Their causes are not analysed: some may be in the model.
		{"Rare: an alert comes without its fault or twice, or its end is wrong.", 59, []string{
			`noise: (CephMgrStandbyLost|CephMonDown|CephOSDHostDown|CorosyncTokenLosses) without its fault`,
			`ends: CephOSDHostDown never ends`,
			`ends: (rule: )?(GuestDown|HAServiceError) (ends too early|stops firing)` + anyone,
		}},
		{"Rare: a message is late, or a view lacks a guest.", 197, []string{
			`silence: late: (guest lost with its node|no HA master|(guest off, under HA|management cable pulled), after an outage)`,
			`silence: (late: )?Ceph blocked by a firewall`,
			`views: (page|status): does not name guest off, (starts at boot|under HA)`,
		}},
		{"Rare: a sentence is false.", 107, []string{
			view + `(CephOSDHostDown|GuestDown|NodeDown) without its fault`,
			view + `the start of (guest off|monitors without quorum|no two nodes on the Ceph network) is too early`,
			view + `the start of (monitors at risk|node lost) is too late`,
			`truth: dashboard: (Guests down is too high.*|Nodes down is too high|Quorum is LOST)`,
			`truth: (page|status): guests are off that run in the cluster`,
			`truth: page: (names a guest that was stopped on purpose|without its fault: one path of the Ceph network broken)`,
			`truth: history: (blames a node for: link down|denies that a node reaches Ceph)`,
			`truth: history: without its fault: Ceph switch down`,
			`truth: message: (confuses guests with and without HA|names a guest that was stopped on purpose)` + gap,
			`truth: (message|page|status): a guest does not stay off` + anyone,
		}},
	}
}
