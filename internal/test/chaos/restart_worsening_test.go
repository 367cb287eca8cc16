package chaos

import (
	"net/http"
	"slices"
	"syscall"
	"time"
)

// outageFiresWithin is the time in which the alert of an outage must fire. A token reads some facts every 10 minutes.
const outageFiresWithin = 20 * time.Minute

// checkWorseningFault checks that an outage gets a critical alert of its own, and that no critical alert from before ends.
func (r *restartRun) checkWorseningFault(c shapeCase) {
	r.playUntilAllFire()
	for _, alert := range c.thenAlerts {
		if r.missing([]string{alert}) == nil {
			r.t.Errorf("%s fires before the fault gets worse", alert)
		}
	}

	critical := where(r.alerts.firing(), (*tokenAlert).isCritical)
	r.after(tick, func() { c.then(r) })
	r.wantFiring(c.thenAlerts, outageFiresWithin)

	for _, alert := range c.thenAlerts {
		for _, a := range where(r.alerts.firing(), isAlert(alert)) {
			if !a.isCritical() {
				r.t.Errorf("%s is not critical", a.subject())
			}
			critical = append(critical, a)
		}
	}
	r.c.lasts = 10 * time.Minute
	r.wantLasting(critical)
}

func worseningCases() []shapeCase {
	return slices.Concat(worseningNodeCases(), worseningCephCases(), worseningGuestCases(), worseningStorageCases(), worseningOutageCases(), worseningInsideCases())
}

// leadsTo returns a case in which something happens when its alerts fire, and other alerts must then fire.
func (c restartCase) leadsTo(what string, then func(*restartRun), alerts ...string) shapeCase {
	c.name += ", then " + what
	return shapeCase{restartCase: c, then: then, thenAlerts: alerts}
}

func (c shapeCase) inCI() shapeCase {
	c.isInCI = true
	return c
}

func (r *restartRun) loseFaultyNode()  { r.cutPower(r.faultyNode(), never) }
func (r *restartRun) loseLastNode()    { r.cutPower(r.nodes[len(r.nodes)-1], never) }
func (r *restartRun) crashPlainGuest() { r.endProcess(r.plainGuest(), false) }

func worseningNodeCases() []shapeCase {
	return []shapeCase{
		restartCaseNamed("the server of the quorum device is dead").leadsTo("a node dies", (*restartRun).loseLastNode, "ClusterQuorumLost"),
		restartCaseNamed("a node is shut down and stays off").leadsTo("another one dies", (*restartRun).loseLastNode, "ClusterQuorumLost"),
		restartCaseNamed("a node loses power, and a failover fails", "NodeDown", "HAFailoverFailed").
			leadsTo("another one dies", (*restartRun).loseLastNode, "ClusterQuorumLost"),
		restartCaseNamed("two nodes lose power").leadsTo("the last one", func(r *restartRun) { r.cutPower(r.nodes[0], never) }, "ClusterUnreachable"),
		restartCase{
			name: "a node is reset, and is back within the wait of NodeDown", alerts: []string{unexpectedBoot},
			before: func(r *restartRun) { r.shape.bootTime = 20 * time.Second },
			begin:  func(r *restartRun) { r.cutPower(r.faultyNode(), tick) },
		}.leadsTo("it dies", (*restartRun).loseFaultyNode, "NodeDown"),
		restartCase{
			name: "a link is down", onlyPackage: []string{"CorosyncLinkDown"},
			before: func(r *restartRun) { r.shape.links = 2 },
			begin:  func(r *restartRun) { r.faultyNode().linkOff = true },
		}.leadsTo("the other one", func(r *restartRun) { r.faultyNode().cutOff = true }, "NodeDown"),
		restartCase{
			name: "pveproxy is dead", cluster: rowCluster{idle: true}, onlyPackage: []string{"QuorateSourceDown"},
			begin: func(r *restartRun) { r.breakUnit(r.faultyNode(), unitPveproxy, unitDead) },
		}.leadsTo("pve-cluster", func(r *restartRun) { r.breakUnit(r.faultyNode(), unitPmxcfs, unitDead) }, "NodeClusterServiceDown"),
		restartCase{
			name: "pveproxy is dead, and the state cannot be saved", alerts: []string{"QuorateSourceDown", "QuorateFaultsNotSaved"},
			begin: func(r *restartRun) {
				r.breakUnit(r.faultyNode(), unitPveproxy, unitDead)
				r.saveErr = syscall.ENOSPC
				r.after(tick, r.crashPlainGuest) // something to save
			},
		}.leadsTo("the node dies", (*restartRun).loseFaultyNode, "NodeDown"),
		restartCase{
			name: "an exporter is dead", onlyPackage: []string{"QuorateDown"},
			begin: func(r *restartRun) { r.faultyNode().exporterOff = true },
		}.leadsTo("all are", func(r *restartRun) { r.exporters.stop() }, "ClusterUnreachable"),
		restartCase{
			name: "the token expires soon", onlyToken: []string{"QuorateTokenExpires"},
			begin: func(r *restartRun) { r.headroom.tokenExpiry = time.Now().Add(3 * day) },
		}.leadsTo("it is refused", func(r *restartRun) {
			r.exporters.(*tokenExporter).token.api.fault = func(*node, string) error { return refusal(http.StatusUnauthorized, "token expired") }
		}, "ClusterUnreachable"),
	}
}

func worseningCephCases() []shapeCase {
	ceph := rowCluster{ceph: true}
	begins := func(k kind) func(*restartRun) {
		return func(r *restartRun) { r.beginCondition(subject{kind: k}) }
	}
	osdsAreDown := restartCase{
		name: "the OSDs of a node are down", cluster: ceph, alerts: []string{"CephOSDDown", "CephPGsDegraded"},
		begin: func(r *restartRun) { r.failOSDsOf(r.faultyNode(), true) },
	}
	loseMoreOSDs := func(r *restartRun) {
		r.failOSDsOf(r.nodes[1], true)
		r.failOSDsOf(r.nodes[2], true)
	}
	monitorIsDead := restartCase{
		name: "a monitor is dead", cluster: ceph, alerts: []string{"CephMonDown"},
		begin: func(r *restartRun) { r.breakUnit(r.faultyNode(), unitMon, unitDead) },
	}

	return []shapeCase{
		osdsAreDown.leadsTo("those of another one", loseMoreOSDs, "CephPGsInactive"),
		osdsAreDown.leadsTo("objects are unfound", begins(unfound), "CephObjectsUnfound"),
		restartCaseNamed("an OSD flaps").leadsTo("those of two nodes are down", loseMoreOSDs, "CephPGsInactive"),
		monitorIsDead.leadsTo("another one", func(r *restartRun) { r.breakUnit(r.nodes[2], unitMon, unitDead) }, "CephMonitorsUnreachable"),
		monitorIsDead.leadsTo("both managers", func(r *restartRun) {
			for _, m := range r.ceph.mgrs {
				m.failed = true
			}
		}, "CephNoActiveMgr"),
		restartCase{name: "an OSD is nearly full", cluster: ceph, alerts: []string{"CephOSDNearFull"}, begin: begins(osdNearFull)}.
			leadsTo("full", begins(osdFull), "CephHealthError OSD_FULL"),
		restartCase{
			name: "requests are slow", cluster: ceph, alerts: []string{"CephHealthWarning SLOW_OPS"},
			begin: func(r *restartRun) {
				r.beginCondition(subject{kind: slowOps, node: r.nodes[0], daemon: r.ceph.osds[0]})
			},
		}.leadsTo("placement groups do not peer", begins(pgsPeering), "CephPGsInactive"),
		restartCase{name: "a pool is nearly full", cluster: ceph, alerts: []string{"CephPoolNearFull"}, begin: (*restartRun).useUpHeadroom}.
			leadsTo("full", begins(poolFull), "CephPoolFull"),
	}
}

func (r *restartRun) useUpHeadroom() { r.headroom.isUsedUp = true }

func worseningGuestCases() []shapeCase {
	failToResume := func(r *restartRun) { r.migrateWithoutResume(r.plainGuest()) }
	return []shapeCase{
		restartCase{name: "the HA manager is dead", alerts: []string{"HAManagerDead"}, begin: func(r *restartRun) { r.beginCondition(subject{kind: managerDead}) }}.
			leadsTo("a node dies", (*restartRun).loseFaultyNode, "HAFailoverFailed"),
		restartCase{
			name: "the standby HA managers are dead", alerts: []string{"NodeServiceDown"},
			begin: func(r *restartRun) {
				r.breakUnit(r.nodes[1], unitCRM, unitDead)
				r.breakUnit(r.nodes[2], unitCRM, unitDead)
			},
		}.leadsTo("the master dies", func(r *restartRun) { r.cutPower(r.nodes[0], never) }, "HAManagerDead"),
		restartCase{
			name: "an HA agent is dead", alerts: []string{"HALRMDead"}, cluster: rowCluster{idle: true},
			begin: func(r *restartRun) { r.breakUnit(r.faultyNode(), unitLRM, unitDead) },
		}.leadsTo("HA moves a guest there", func(r *restartRun) { r.cutPower(r.nodes[0], never) }, "HAFailoverFailed"),
		restartCase{
			name: "pvestatd is dead", alerts: []string{"NodeStatusUnknown"},
			begin: func(r *restartRun) { r.breakUnit(r.faultyNode(), unitPvestatd, unitDead) },
		}.leadsTo("a VM crashes there", (*restartRun).crashPlainGuest, "GuestDown"),
		restartCase{
			name: "memory and space are nearly used up", cluster: rowCluster{containers: true},
			alerts: []string{"NodeMemoryLow", "ContainerMemoryLow", "ContainerDiskNearFull"}, begin: (*restartRun).useUpHeadroom,
		}.leadsTo("nothing is left", func(r *restartRun) {
			r.headroom.hasFullContainers = true
			r.endProcess(r.plainGuest(), true)
		}, "GuestDown", "ContainerDiskFull lxc/100"),
		restartCaseNamed("a migration fails").leadsTo("the next one fails to resume its VM", failToResume, "VMPausedAfterMigration"),
		restartCaseNamed("a migration pauses its VM for long").leadsTo("the next one fails to resume it", failToResume, "VMPausedAfterMigration"),
		restartCaseNamed("a migration does not converge").leadsTo("the VM crashes", (*restartRun).crashPlainGuest, "GuestDown"),
	}
}

func worseningStorageCases() []shapeCase {
	suspendPool := func(r *restartRun) { r.beginCondition(subject{kind: zfsSuspended, node: r.faultyNode()}) }
	return []shapeCase{
		restartCase{
			name: "pools are degraded or nearly full", hasThinPools: true, alerts: []string{"ZFSPoolDegraded pve2", "ThinPoolMetadataNearFull pve2", "StorageNearFull pve2"},
			begin: func(r *restartRun) {
				r.headroom.hasDegradedPools = true
				r.headroom.isNearlyFull = true
			},
		}.leadsTo("they fail", func(r *restartRun) {
			suspendPool(r)
			r.beginCondition(subject{kind: thinPoolFull, node: r.faultyNode()})
			r.beginCondition(subject{kind: storageFull, node: r.faultyNode()})
		}, "ZFSPoolUnavailable pve2", "ThinPoolMetadataFull pve2", "StorageFull pve2").inCI(),
		restartCaseNamed("disks fail").leadsTo("their pool is suspended", suspendPool, "ZFSPoolUnavailable"),
		restartCaseNamed("the NAS is lost, and a local storage is full", "GuestStorageLost", "StorageUnavailable").
			leadsTo("a VM is halted", func(r *restartRun) { r.halt(event{lasts: never}, r.plainGuest(), "io-error") }, "VMStoppedByError"),
	}
}

func alertsThatDoNotWorsen() []missingCase {
	const stopsNoGuest = "an older copy of the data stops no guest"
	return []missingCase{
		{"BackupFailed", "", stopsNoGuest},
		{"GuestBackupOld", "", stopsNoGuest},
		{"GuestBackupMissing", "", stopsNoGuest},
		{"GuestBackupCorrupt", "", stopsNoGuest},
		{"GuestNotBackedUp", "", stopsNoGuest},
		{"ReplicationFailed", "", stopsNoGuest},
		{"NodeCertificateExpires", "", "an expired certificate stops no guest; an exporter that refuses it is in the state of one whose token is refused"},
		{"QuorateTokenExpires", packageWay, "the package reads quorum, HA and Ceph without the token, and QuorateSourceDown reports the rest"},
	}
}
