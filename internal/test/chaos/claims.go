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
	// causes are troubles of which it is an effect. It gets no message then, but a view may show it.
	causes []kind
}

func of(label string, kinds ...kind) claim { return claim{kinds: kinds, label: label} }

func (c claim) within(past time.Duration) claim {
	c.past = past
	return c
}

func (c claim) after(causes ...kind) claim {
	c.causes = causes
	return c
}

func daemonCauses() []kind {
	return []kind{nodeLost, nodeOverdue, cephNetworkDown, cephSwitchDown, firewalled, osdFlaps}
}

// claims has the claim of each alert. The model has no fault for the other alerts, so each of their messages is wrong.
var claims = map[string]claim{
	"ClusterQuorumLost":           of("", quorumLost, allOff),
	"ClusterUnreachable":          of("", quorumLost, allOff, noExporter),
	"ClusterQuorumAtRisk":         of("", votesAtRisk),
	"ClusterSplitView":            of("", twoQuorums),
	"CorosyncExpectedVotesForced": of("", votesForced),
	"CorosyncQdeviceLost":         of("", qdeviceDown),
	"CorosyncConfigDiffers":       of("", oldConfig),
	"NodeDown":                    of("node", nodeLost, nodeOverdue),
	"NodeCorosyncDown":            of("node", nodeLost, nodeOverdue),
	"NodeNotBack":                 of("node", nodeLost, nodeOverdue),
	"StandaloneNodeDown":          of("node", nodeLost, exporterDown),
	"CorosyncQdeviceFlapping":     of("", qdeviceFlaps, qdeviceRepeats).within(seriesLasts),
	"NodeServiceFlapping":         of("node", serviceFlaps, corosyncRepeats).within(seriesLasts),
	"NodeServiceDown":             of("node", serviceDown),
	"CephDaemonFlapping":          of("ceph_daemon", daemonRepeats).within(seriesLasts),
	"NetworkPortFlapping":         of("node", portRepeats).within(seriesLasts),

	"CorosyncLinkDown":     of("node", linkDown, unplugged).after(linkFlaps),
	"CorosyncLinkFlapping": of("node", linkFlaps, linkDown, unplugged).within(10 * time.Minute),
	"CorosyncLinkLossy":    of("node", linkLossy, linkFlaps).within(5 * time.Minute),
	"CorosyncLinkSlow":     of("node", linkSlow).within(5 * time.Minute),
	"CorosyncTokenLosses":  of("", tokensLost).within(15 * time.Minute),
	"CorosyncStarved":      of("node", starved).within(10 * time.Minute),

	"QuorateDown":       of("node", exporterDown, unplugged),
	"QuorateSourceDown": of("node", apiDown),
	"NodeStatusUnknown": of("node", statusStale),
	"ReplicationFailed": of("", replicationLate),

	"NodeClusterServiceDown": of("node", nodeLost),

	"GuestDown":        of("id", guestOff, guestLost),
	"GuestStillDown":   of("id", guestOff, guestLost),
	"GuestRestartLoop": of("id", guestOff).within(30 * time.Minute),

	"HAServiceError":            of("id", haError),
	"HARecoveryStuck":           of("id", recoveryStuck),
	"HAFenceNotConfirmed":       of("node", fenceStuck),
	"HAFailoverDisarmed":        of("id", notRecovered),
	"HAServiceFrozenOnDeadNode": of("id", frozen),
	"HAManagerDead":             of("", managerDead),
	"HANoMaster":                of("", noMaster),
	"HALRMDead":                 of("node", agentDead),
	"HAFailoverSlow":            of("id", guestOff, guestLost),
	"HAFailoverFailed":          of("id", failoverFailed),
	"HAFailoverLate":            of("", guestOff, guestLost).within(15 * time.Minute),
	"HAFailoverImpossible":      of("id", pinned, badTarget),
	"HADisarmed":                of("", disarmed),
	"HAMaintenanceLeftOn":       of("node", forgotten),

	"VMStoppedByError":       of("vmid", guestHalted),
	"VMPausedAfterMigration": of("vmid", guestHalted),
	"HAMigrationFailed":      of("node", migrationFailed).within(2 * time.Minute),
	"MigrationFailing":       of("node", migrationFailed).within(time.Hour),
	"MigrationNotConverging": of("vmid", migrationStalls),
	"MigrationLongPause":     of("vmid", migrationPaused, guestHalted).within(10 * time.Minute),
	"BackupFailed":           of("node", taskFailed).within(24 * time.Hour),

	"CephMonitorsUnreachable": of("", monsLost),
	"CephNodeCutOff":          of("node", firewalled, cephNetworkDown),
	"CephMonQuorumAtRisk":     of("", monsAtRisk),
	"CephMonDown":             of("ceph_daemon", monDown).after(daemonCauses()...),
	"CephMonDiskCritical":     of("", monDiskFull),
	"CephNoActiveMgr":         of("", noManager),
	"CephMgrStandbyLost":      of("", mgrDown),
	"CephHealthError":         of("", cephError),
	"CephHealthWarning":       of("", mdsDown),
	"CephMonClockSkew":        of("", clockSkew),
	"CephIOPaused":            of("", cephPaused),

	"CephOSDDown":         of("ceph_daemon", osdDown).after(daemonCauses()...),
	"CephOSDHostDown":     of("node", osdDown).after(daemonCauses()...),
	"CephOSDFlapping":     of("ceph_daemon", osdDown, osdFlaps).within(30 * time.Minute),
	"CephOSDSlow":         of("ceph_daemon", osdSlow).within(10 * time.Minute),
	"CephOSDFull":         of("", osdFull),
	"CephOSDBackfillFull": of("", backfillFull),
	"CephOSDNearFull":     of("", osdNearFull),
	"CephPoolFull":        of("", poolFull),

	"CephPGsInactive":            of("", dataBlocked),
	"CephNextHostLossInactive":   of("", copyMissing),
	"CephPGsUndersized":          of("", copyMissing, pgsUndersized),
	"CephPGsDegraded":            of("", pgsDegraded, pgsUndersized, copyMissing, copiesReturn),
	"CephPGsStuck":               of("", pgsStuck),
	"CephObjectsUnfound":         of("", unfound),
	"CephPGsDamaged":             of("", pgsDamaged, repairFailed),
	"CephPGRepairFailed":         of("", repairFailed),
	"CephRecoveryStarvesClients": of("", heavyRecovery),
	"CephSlowOps":                of("", slowOps),
	"CephClientsBlocked":         of("", slowOps),

	"CephNetworkDown":     of("node", cephNetworkDown, cephSwitchDown),
	"CephNetworkOutage":   of("", cephSwitchDown, noCephNetwork),
	"CephNetworkPartial":  of("", badPath),
	"CephNetworkMTUWrong": of("node", wrongMTU),
	"NetworkPortDown":     of("node", bondDegraded, unplugged).after(cephNetworkDown, cephSwitchDown),

	"GuestStorageLost":     of("node", storageAway, firewalled, cephNetworkDown),
	"StorageUnavailable":   of("", storageAway),
	"StorageFull":          of("node", storageFull),
	"ZFSPoolUnavailable":   of("node", zfsSuspended),
	"ThinPoolMetadataFull": of("node", thinPoolFull),
	"TemperatureCritical":  of("node", overheated),

	"ThinPoolMetadataNearFull": of("node", thinPoolFull),
}

// isWorseThan returns whether an alert is news after another one about the same trouble.
func isWorseThan(alert, first string) bool {
	switch alert {
	case "HAFailoverLate": // it says afterwards that the failover was late
		return slices.Contains([]string{"NodeDown", "HAFailoverSlow", "ClusterQuorumLost"}, first)
	case "CephOSDDown", "CephOSDHostDown": // the OSD no longer comes back
		return first == "CephOSDFlapping"
	case "CephPGsDegraded": // it says that the copies stay away, which no message about the cause can
		return first == "CephNextHostLossInactive"
	case "CephPGsUndersized", "CephNextHostLossInactive": // they say why the PGs stay degraded, or what the next fault does
		return first == "CephPGsDegraded"
	case "CephClientsBlocked":
		return first == "CephSlowOps"
	case "GuestRestartLoop": // it says that the guest has ended before
		return first == "GuestDown"
	case "MigrationFailing":
		return first == "HAMigrationFailed"
	}
	return false
}

// about returns whether an alert with these labels is about a trouble.
func about(labels map[string]string, t *trouble) bool {
	name := labels["alertname"]
	c := claims[name]
	switch {
	case !slices.Contains(c.kinds, t.kind), c.label != "" && !t.isOfCluster() && t.label(c.label) != labels[c.label]:
		return false
	case name == "HAFailoverLate":
		return t.diedWith != nil && t.guest.ha && t.diedWith.name == labels["node"]
	case t.kind == guestHalted:
		return (t.how == pausedByMigration) == (name != "VMStoppedByError")
	case t.kind.in(linkDown, linkFlaps):
		return labels["link"] == "1"
	case t.kind == unplugged:
		return labels["link"] != "1"
	}
	return true
}

// isCause returns whether an alert is about the cause of a trouble, or about a worse form of it.
func isCause(labels map[string]string, t *trouble) bool {
	name := labels["alertname"]
	isAboutNode := func(n *node) bool { return about(labels, &trouble{subject: subject{kind: nodeLost, node: n}}) }
	switch t.kind {
	case guestOff:
		stuck := slices.Contains([]string{
			"HAServiceError", "HARecoveryStuck", "HAServiceFrozenOnDeadNode", "HAFailoverDisarmed", "HAFailoverFailed",
		}, name)
		isOutside := !t.guest.node.reachable() || !t.guest.node.serves(unitPmxcfs)
		return (stuck && labels["id"] == t.guest.id()) || (isOutside && isAboutNode(t.guest.node))
	case haError, recoveryStuck:
		return name == "HAFailoverFailed" && labels["id"] == t.guest.id()
	case allOff, noExporter:
		return name == "StandaloneNodeDown"
	case unplugged:
		return t.node.cutOff && isAboutNode(t.node)
	case linkFlaps, linkLossy, linkSlow:
		worse := name == "CorosyncLinkDown" || name == "CorosyncLinkFlapping" || name == "CorosyncLinkLossy"
		return worse && labels["node"] == t.node.name
	case votesForced:
		return name == "ClusterSplitView"
	case nodeLost:
		return name == "ClusterSplitView" && t.node.forced
	case monDown:
		return name == "CephMonQuorumAtRisk" || isNetworkCause(labels, t)
	case heavyRecovery: // these name the recovery
		return name == "CephSlowOps" || name == "CephClientsBlocked"
	case poolFull:
		return name == "CephOSDFull"
	}
	return isNetworkCause(labels, t)
}

// isNetworkCause returns whether an alert about the network explains a trouble, or is about a worse form of it.
func isNetworkCause(labels map[string]string, t *trouble) bool {
	switch labels["alertname"] {
	case "CephNetworkOutage":
		return t.kind.in(monsLost, dataBlocked, noManager, osdDown, monDown, cephNetworkDown, bondDegraded, firewalled, badPath)
	case "CephNetworkDown", "CephNodeCutOff":
		return t.kind.in(osdDown, monDown, bondDegraded, firewalled) && t.node.name == labels["node"]
	}
	return false
}
