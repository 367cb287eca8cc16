package chaos

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/sites"
)

func restartCases() []restartCase {
	return slices.Concat(nodeRestartCases(), cephRestartCases(), guestRestartCases(), migrationRestartCases(), storageRestartCases(),
		jobRestartCases(), storedBackupCases(), earlyRestartCases(), outageRestartCases(), insideRestartCases())
}

func nodeRestartCases() []restartCase {
	device := rowCluster{qdevice: true}
	return []restartCase{
		{
			name: "a node loses power, and a failover fails", needsState: true, cluster: rowCluster{ceph: true},
			alerts: []string{"NodeDown", "ClusterQuorumAtRisk", "HAFailoverFailed", "CephMonDown", "CephOSDDown", "CephPGsDegraded"}, onlyPackage: []string{"QuorateDown"},
			begin: func(r *restartRun) {
				r.haGuest().broken = true
				r.cutPower(r.faultyNode(), never)
			},
		},
		{
			name: "a node is shut down and stays off", alerts: []string{"NodeNotBack"},
			begin: func(r *restartRun) { r.powerDown(r.faultyNode(), func() {}) },
		},
		{
			name: "a node is reset", cluster: rowCluster{quickBoot: true}, alerts: []string{unexpectedBoot}, lasts: restartWatched, endsWithin: 25 * time.Minute,
			begin: func(r *restartRun) { r.cutPower(r.faultyNode(), tick) },
		},
		{
			name: "two nodes lose power", cluster: rowCluster{withoutHA: true}, alerts: []string{"ClusterQuorumLost"},
			begin: func(r *restartRun) { r.cutPowerOf(r.nodes[1:]) },
		},
		{
			name: "all nodes lose power", alerts: []string{"ClusterUnreachable"},
			begin: func(r *restartRun) { r.cutPowerOf(r.nodes) },
		},
		{
			name: "pveproxy is dead, and the state cannot be saved", alerts: []string{"QuorateSourceDown", "QuorateFaultsNotSaved"},
			begin: func(r *restartRun) {
				r.breakUnit(r.faultyNode(), unitPveproxy, unitDead)
				r.saveErr = syscall.ENOSPC
				r.after(tick, func() { r.endProcess(r.plainGuest(), false) }) // something to save
			},
		},
		{
			name: "pve-cluster is dead, and a link is down", cluster: rowCluster{idle: true}, onlyPackage: []string{"NodeClusterServiceDown", "CorosyncLinkDown"},
			before: func(r *restartRun) { r.shape.links = 2 },
			begin: func(r *restartRun) {
				r.breakUnit(r.faultyNode(), unitPmxcfs, unitDead)
				r.nodes[0].linkOff = true
			},
		},
		{
			name: "the server of the quorum device is dead", cluster: device, alerts: []string{"CorosyncQdeviceLost", "ClusterQuorumAtRisk"},
			begin: func(r *restartRun) { r.qdeviceOff = true },
		},
		{
			name: "corosync-qdevice is dead on all nodes", needsState: true, cluster: device, alerts: []string{"CorosyncQdeviceLost"},
			begin: func(r *restartRun) {
				for _, n := range r.nodes {
					r.breakUnit(n, unitQDevice, unitDead)
				}
			},
		},
		{
			name: "corosync-qdevice hangs", needsState: true, cluster: device, alerts: []string{"CorosyncQdeviceLost"}, endsWithin: tokenAftermath,
			begin: func(r *restartRun) { r.breakUnit(r.faultyNode(), unitQDevice, unitHangs) },
		},
	}
}

func (w *world) cutPowerOf(nodes []*node) {
	for _, n := range nodes {
		w.cutPower(n, never)
	}
}

func cephRestartCases() []restartCase {
	ceph := rowCluster{ceph: true}
	return []restartCase{
		{
			name: "an OSD is dead, and Ceph raises checks", cluster: ceph,
			alerts: []string{"CephOSDDown", "CephOSDNearFull", "CephHealthError", "CephHealthWarning OSDMAP_FLAGS"},
			begin: func(r *restartRun) {
				r.breakUnit(r.faultyNode(), unitOSD, unitDead)
				for _, k := range []kind{osdNearFull, cephError, cephPaused} {
					r.beginCondition(subject{kind: k})
				}
			},
		},
		{
			name: "placement groups do not peer", cluster: ceph, alerts: []string{"CephPGsInactive"},
			begin: func(r *restartRun) { r.beginCondition(subject{kind: pgsPeering}) },
		},
		{
			name: "two monitors are dead", cluster: ceph, alerts: []string{"CephMonitorsUnreachable"},
			begin: func(r *restartRun) {
				r.breakUnit(r.nodes[1], unitMon, unitDead)
				r.breakUnit(r.nodes[2], unitMon, unitDead)
			},
		},
		{
			name: "both managers are dead", cluster: ceph, alerts: []string{"CephNoActiveMgr"},
			begin: func(r *restartRun) {
				r.breakUnit(r.nodes[0], unitMgr, unitDead)
				r.breakUnit(r.nodes[1], unitMgr, unitDead)
			},
		},
		{
			name: "a pool is full, and objects are unfound", cluster: ceph, alerts: []string{"CephPoolFull", "CephObjectsUnfound"},
			begin: func(r *restartRun) {
				r.beginCondition(subject{kind: poolFull})
				r.beginCondition(subject{kind: unfound})
			},
		},
		{
			// Only a long time without a failure shows the repair.
			name: "an OSD flaps", cluster: ceph, alerts: []string{"CephOSDFlapping pve1"}, endsWithin: restartWatched,
			begin: func(r *restartRun) {
				r.beginCondition(subject{kind: osdFlaps, node: r.nodes[0], daemon: r.ceph.osds[0]})
			},
		},
	}
}

func guestRestartCases() []restartCase {
	return []restartCase{
		{
			name: "a VM crashes, the HA manager is dead, and the token expires", alerts: []string{"GuestDown", "HAManagerDead", "QuorateTokenExpires"},
			begin: func(r *restartRun) {
				r.endProcess(r.plainGuest(), false)
				r.beginCondition(subject{kind: managerDead})
				r.headroom.tokenExpiry = time.Now().Add(3 * day)
			},
		},
		{
			name: "one VM is paused after its migration, one is halted, and one hangs", needsState: true,
			alerts: []string{"VMPausedAfterMigration", "VMStoppedByError 102"}, onlyPackage: []string{"VMStoppedByError 100"},
			begin: func(r *restartRun) {
				g := r.plainGuest()
				r.migrateWith(g, &g.staysPaused, func(bool) { r.halt(event{lasts: never}, g, pausedByMigration) })
				r.halt(event{lasts: never}, r.guests[2], "io-error")
				r.beginCondition(subject{kind: qemuHangs, guest: r.haGuest()})
			},
		},
	}
}

// An alert about a migration that is over ends after 10 minutes.
func migrationRestartCases() []restartCase {
	return []restartCase{
		{
			name: "a migration fails to resume its VM", alerts: []string{"VMPausedAfterMigration"},
			begin: func(r *restartRun) { r.migrateWithoutResume(r.plainGuest()) },
		},
		{
			name: "a migration fails", alerts: []string{"HAMigrationFailed"}, lasts: 7 * time.Minute,
			begin: func(r *restartRun) { r.migrateWith(r.plainGuest(), &r.plainGuest().cannotMove, func(bool) {}) },
		},
		{name: "a migration does not converge", alerts: []string{"MigrationNotConverging"}, begin: (*restartRun).migrateWithoutEnd},
		{name: "a migration pauses its VM for long", alerts: []string{"MigrationLongPause"}, lasts: 7 * time.Minute, begin: (*restartRun).migrateWithLongPause},
	}
}

// migrateWithLog begins the migration of the guest without HA with a running task. log adds a line while that task runs.
func (r *restartRun) migrateWithLog() (log func(line string)) {
	g := r.plainGuest()
	g.node.tasks = append(g.node.tasks, task{kind: g.migrateTask(), vmid: g.vmid, start: r.now})
	log = func(line string) {
		if t := g.runningMigration(); t != nil {
			t.log += r.clock(r.now).Format(time.DateTime) + " " + line + "\n"
		}
	}
	log(fmt.Sprintf("starting migration of VM %d to node '%s' (%s)", g.vmid, r.targetFor(g).name, addressOf(r.targetFor(g))))
	r.move(g)
	return log
}

func (r *restartRun) migrateWithoutEnd() {
	r.beginCondition(subject{kind: migrationStalls, guest: r.plainGuest()})
	log, start := r.migrateWithLog(), r.now

	var report func()
	report = func() {
		sent := (r.now - start).Seconds() / 10
		line := fmt.Sprintf("migration active, transferred %.1f GiB of 2.0 GiB VM-state, 102.4 MiB/s", sent)
		if r.hasFor(r.plainGuest(), migrationStalls) {
			line += ", VM dirties lots of memory: 110.0 MiB/s"
		}
		log(line)
		r.after(tick, report)
	}
	r.after(tick, report)
}

func (r *restartRun) migrateWithLongPause() {
	log := r.migrateWithLog()
	r.after(migrationTime-tick, func() {
		log(fmt.Sprintf("average migration speed: 102.4 MiB/s - downtime %d ms", longPause.Milliseconds()))
	})
}

func storageRestartCases() []restartCase {
	return []restartCase{
		{
			name: "the NAS hangs", needsState: true, alerts: []string{"GuestStorageLost", "NodeStatusUnknown"},
			slowReads: []string{"/nodes/pve1/services/pvestatd/state"},
			begin:     func(r *restartRun) { r.hangStorage() },
		},
		{
			name: "the NAS is lost, and a local storage is full", alerts: []string{"GuestStorageLost", "StorageUnavailable", "StorageNearFull", "StorageFull"},
			begin: func(r *restartRun) {
				r.beginCondition(subject{kind: storageAway})
				r.beginCondition(subject{kind: storageFull, node: r.faultyNode()})
			},
		},
	}
}

func jobRestartCases() []restartCase {
	// The job selects a guest with an old backup, and one that was never saved.
	job := sites.BackupJob{ID: "daily", Schedule: "08:05", Storage: "local", Mode: "snapshot", VMIDs: []int{102, 103}, Each: tick}
	return []restartCase{
		{
			// At the first start, a token looks back for 8 days, and the package for one. Both failures are older at the restart.
			name: "backups have failed long ago", needsState: true, site: sites.OldServers,
			alerts: []string{"BackupFailed pve1"}, onlyToken: []string{"BackupFailed pve2"},
			before: func(r *restartRun) {
				r.week.site.Jobs = []sites.BackupJob{{ID: "monthly", Schedule: "monthly", Storage: "nas", Mode: "snapshot", VMIDs: job.VMIDs}}
				r.failBackupAt(r.guests[2], -day+3*time.Minute)
				r.failBackupAt(r.guests[3], -8*day+3*time.Minute)
			},
			repair: func(r *restartRun) {
				r.endBackup(r.guests[2], "OK")
				r.endBackup(r.guests[3], "OK")
			},
		},
		{
			name: "a backup job does not run, a guest has none, and a replication fails", needsState: true, site: sites.OldServers, unscraped: day,
			alerts: []string{"GuestBackupOld qemu/102", "GuestBackupOld qemu/103", "ReplicationFailed", "GuestNotBackedUp"},
			before: func(r *restartRun) {
				r.week.site.Jobs = []sites.BackupJob{job}
				r.week.addEarlierBackup(r.nodes[0], job, -day+5*time.Minute)
				r.headroom.withoutJob = r.guests[0]
			},
			begin: func(r *restartRun) { r.week.replicas[r.guests[2]].broken = true },
			repair: func(r *restartRun) {
				*r.week.replicas[r.guests[2]] = replica{}
				for _, n := range r.nodes {
					r.week.runJob(n, job)
				}
			},
		},
	}
}

func earlyRestartCases() []restartCase {
	return []restartCase{
		{
			name: "memory and space are used up, and an HA agent is dead", cluster: rowCluster{containers: true, ceph: true, idle: true},
			alerts:    []string{"ContainerMemoryLow", "ContainerDiskNearFull", "ContainerDiskFull", "CephPoolNearFull", "HALRMDead", "NodeMemoryLow pve2"},
			slowReads: []string{"/nodes/pve1/rrddata", "/nodes/pve2/disks/zfs"},
			begin: func(r *restartRun) {
				r.headroom.isUsedUp = true
				r.headroom.hasFullContainers = true
				r.breakUnit(r.faultyNode(), unitLRM, unitDead)
			},
		},
		{
			name: "the certificates expire", alerts: []string{"NodeCertificateExpires"}, endsWithin: 13 * time.Minute, // a token reads them every 10
			before: func(r *restartRun) { r.headroom.certificateExpires = true },
		},
		{
			name: "pools fail, and a standby HA manager is dead", hasThinPools: true,
			alerts:    []string{"ZFSPoolDegraded", "ZFSPoolUnavailable", "ThinPoolMetadataNearFull", "ThinPoolMetadataFull", "NodeServiceDown"},
			slowReads: []string{"/nodes/pve1/disks/zfs", "/nodes/pve2/services/pve-ha-crm/state", "/nodes/pve3/disks/lvmthin"},
			begin: func(r *restartRun) {
				r.beginCondition(subject{kind: zfsSuspended, node: r.nodes[0]})
				r.beginCondition(subject{kind: thinPoolFull, node: r.nodes[2]})
				r.breakUnit(r.faultyNode(), unitCRM, unitDead)
			},
		},
		{
			name: "a pool fails, and its node is then no longer asked", onlyToken: []string{"ZFSPoolDegraded", "ZFSPoolUnavailable", "NodeStatusUnknown"},
			before: func(r *restartRun) { r.beginCondition(subject{kind: zfsSuspended, node: r.faultyNode()}) },
			begin:  func(r *restartRun) { r.breakUnit(r.faultyNode(), unitPvestatd, unitDead) },
		},
		{
			// A disk that was replaced has no series, so its alerts end when the rules drop their last value.
			name: "disks fail", alerts: []string{"DiskFailing pve2", "DiskWearOut pve2"}, readAfter: 12 * time.Hour, endsWithin: restartWatched,
			slowReads: []string{"/nodes/pve2/disks/list"},
			before:    func(r *restartRun) { r.headroom.hasBadDisk = true },
		},
	}
}

// failBackupAt adds a failed backup from before the start of the world.
func (w *world) failBackupAt(g *guest, end time.Duration) {
	w.endBackup(g, "job errors")
	tasks := g.node.tasks
	tasks[len(tasks)-1].start = end - tick
	tasks[len(tasks)-1].end = end
	slices.SortStableFunc(tasks, func(a, b task) int { return int(a.start - b.start) })
}
