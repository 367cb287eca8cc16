package chaos

import (
	"slices"
	"time"
)

// A claim is what the message of an alert tells a reader: that one of some troubles exists.
type claim struct {
	kinds []kind
	label string        // that names the subject, "" if there is none
	past  time.Duration // the alert is about events of this time, and its end says nothing
}

// claimOf returns the claim of an alert. The model has no fault for the other alerts, so each of their messages is wrong.
func claimOf(alert string) claim {
	of := func(label string, kinds ...kind) claim { return claim{kinds: kinds, label: label} }
	switch alert {
	case "ClusterQuorumLost":
		return of("", quorumLost, allOff)
	case "ClusterUnreachable":
		return of("", quorumLost, allOff, noExporter)
	case "ClusterQuorumAtRisk":
		return of("", votesAtRisk)
	case "CorosyncQdeviceLost":
		return of("", qdeviceDown)
	case "NodeDown", "NodeCorosyncDown", "NodeNotBack":
		return of("node", nodeLost, nodeOverdue)
	case "CorosyncLinkDown":
		return of("node", linkDown)
	case "CorosyncLinkFlapping":
		return claim{kinds: []kind{linkFlaps, linkDown}, label: "node", past: 10 * time.Minute}
	case "QuorateDown":
		return of("node", exporterDown)
	case "QuorateSourceDown":
		return of("node", apiDown)
	case "GuestDown", "GuestStillDown", "HAServiceError", "HARecoveryStuck", "HAServiceFrozenOnDeadNode":
		return of("id", guestOff, guestLost)
	case "HAFailoverSlow":
		return of("id", guestOff, guestLost)
	case "GuestRestartLoop":
		return claim{kinds: []kind{guestOff}, label: "id", past: 30 * time.Minute}
	case "HAFailoverFailed":
		return claim{kinds: []kind{guestOff, guestLost}, past: 15 * time.Minute}
	case "VMStoppedByError", "VMPausedAfterMigration":
		return of("vmid", guestHalted)
	case "HAMigrationFailed":
		return claim{kinds: []kind{taskFailed}, label: "node", past: 10 * time.Minute}
	case "MigrationFailing":
		return claim{kinds: []kind{taskFailed}, label: "node", past: time.Hour}
	case "BackupFailed":
		return claim{kinds: []kind{taskFailed}, label: "node", past: 24 * time.Hour}
	case "CephMonitorsUnreachable":
		return of("", monsLost)
	case "CephMonQuorumAtRisk":
		return of("", monsAtRisk)
	case "CephMonDown":
		return of("ceph_daemon", monDown)
	case "CephNoActiveMgr":
		return of("", noManager)
	case "CephMgrStandbyLost":
		return of("", mgrDown)
	case "CephOSDDown":
		return of("ceph_daemon", osdDown)
	case "CephOSDHostDown":
		return of("node", osdDown)
	case "CephOSDFlapping":
		return claim{kinds: []kind{osdDown}, label: "ceph_daemon", past: 30 * time.Minute}
	case "CephPGsInactive":
		return of("", dataBlocked)
	case "CephNextHostLossInactive", "CephPGsUndersized":
		return of("", copyMissing)
	}
	return networkClaim(alert)
}

// about returns whether an alert with these labels is about a trouble.
func about(labels map[string]string, t *trouble) bool {
	if labels["alertname"] == "HAFailoverFailed" && (t.diedWith == nil || !t.guest.ha || t.diedWith.name != labels["node"]) {
		return false
	}
	if t.kind == guestHalted && (t.how == pausedByMigration) != (labels["alertname"] == "VMPausedAfterMigration") {
		return false
	}
	c := claimOf(labels["alertname"])
	return slices.Contains(c.kinds, t.kind) && (c.label == "" || t.label(c.label) == labels[c.label])
}
