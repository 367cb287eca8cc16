package chaos

import (
	"cmp"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	// A failing card, cable or link has about this rhythm. Most waits of the core are longer than the first time.
	usuallyPresent = 85 * time.Second
	recurringPause = 50 * time.Second

	// recurringDelay is the time that a fault which comes and goes may need for its alert, beside the wait of the rule.
	recurringDelay = 15 * time.Minute
	// recurringWatched is the time for which its alert must then last.
	recurringWatched = 20 * time.Minute
)

// checkRecurringFault checks that a fault that comes and goes is one fault: its alert fires, and ends only after the last repair.
func (r *restartRun) checkRecurringFault(c shapeCase) {
	present, isOver := cmp.Or(c.present, usuallyPresent), false
	var recur func()
	recur = func() {
		if !isOver {
			r.begin()
			r.after(present, r.repairAll)
			r.after(present+recurringPause, recur)
		}
	}
	r.playFor(warmUp)
	r.after(tick, recur)

	neverFired := func() []string {
		return where(r.wanted, func(alert string) bool { return !slices.ContainsFunc(r.alerts.fired, isAlert(alert)) })
	}
	var longestWait time.Duration
	for _, rule := range r.alerts.core.rules {
		longestWait = max(longestWait, rule.hold)
	}
	limit := longestWait + cmp.Or(c.delay, recurringDelay)
	if !r.playUntil(limit, func() bool { return neverFired() == nil }) {
		r.t.Errorf("%q do not fire within %s", neverFired(), limit)
	}

	r.playFor(recurringWatched)
	for _, alert := range r.wanted {
		if ended := where(r.alerts.fired, func(a *tokenAlert) bool { return isAlert(alert)(a) && a.endedAt > 0 }); ended != nil {
			r.t.Errorf("%s ends at %s, although its fault comes again", ended[0].subject(), ended[0].endedAt)
		}
	}

	isOver = true
	r.playFor(present)
	r.checkAlertsEnd()
}

// A rolling update passes through the states of many faults, with short pauses.
func TestRebootsInARowAreNoFaultThatComesAndGoes(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()

	b := coreAloneBundle(t)
	for _, w := range []way{tokenWay, packageWay} {
		t.Run(string(w), func(t *testing.T) {
			restartCase{cluster: rowCluster{ceph: true}}.play(t, b, w, func(r *restartRun) {
				r.alerts.core.rules = r.rules
				r.playFor(warmUp)
				for _, n := range r.nodes {
					r.after(tick, func() {
						r.note("%s is rebooted", n.name)
						r.powerDown(n, func() { r.bootLater(n) })
					})
					r.playFor(rebootTime + 90*time.Second)
				}

				r.playFor(5 * time.Minute)
				for _, a := range r.alerts.fired {
					r.t.Errorf("%s fires", a.subject())
				}
			})
		})
	}
}

func recurringCases() []shapeCase {
	return slices.Concat(recurringNodeCases(), recurringCephCases(), recurringGuestCases(), recurringStorageCases(), recurringOutageCases(), recurringInsideCases())
}

// restartCaseNamed returns a case of the restarts, with other alerts if some are given.
func restartCaseNamed(name string, alerts ...string) restartCase {
	for _, c := range restartCases() {
		if c.name != name {
			continue
		}
		if alerts != nil {
			c.alerts = alerts
			c.onlyToken = nil
			c.onlyPackage = nil
		}
		return c
	}
	panic("restartCases has no case " + name)
}

func recurringNodeCases() []shapeCase {
	return []shapeCase{
		{restartCase: restartCase{
			name: "a node loses power", alerts: []string{"NodeDown", unexpectedBoot}, endsWithin: 65 * time.Minute, // a boot is reported for an hour
			begin: func(r *restartRun) { r.cutPower(r.faultyNode(), never) },
		}},
		{restartCase: restartCaseNamed("two nodes lose power")},
		{restartCase: restartCaseNamed("all nodes lose power")},
		{restartCase: restartCaseNamed("pve-cluster is dead, and a link is down")},
		// A rolling update has the same missing vote, so the alerts of its causes report it: this one, and NodeDown.
		{restartCase: restartCaseNamed("the server of the quorum device is dead", "CorosyncQdeviceLost"), standsFor: []string{"ClusterQuorumAtRisk"}},
		{restartCase: restartCase{
			name: "pveproxy is dead", alerts: []string{"QuorateSourceDown"},
			begin: func(r *restartRun) { r.breakUnit(r.faultyNode(), unitPveproxy, unitDead) },
		}},
		{restartCase: restartCase{
			name: "the state cannot be saved", alerts: []string{"QuorateFaultsNotSaved"},
			begin: func(r *restartRun) {
				r.saveErr = syscall.ENOSPC
				r.endProcess(r.plainGuest(), false) // something to save
			},
		}},
		{restartCase: restartCase{
			name: "an exporter is dead", onlyPackage: []string{"QuorateDown"},
			begin:  func(r *restartRun) { r.faultyNode().exporterOff = true },
			repair: func(r *restartRun) { r.faultyNode().exporterOff = false },
		}},
	}
}

// failOSDsOf stops or starts all OSDs of a node.
func (r *restartRun) failOSDsOf(n *node, hasFailed bool) {
	r.note("the OSDs of %s have failed: %t", n.name, hasFailed)
	for _, o := range where(r.ceph.osds, func(o *daemon) bool { return o.node == n }) {
		o.failed = hasFailed
	}
}

func recurringCephCases() []shapeCase {
	ceph := rowCluster{ceph: true}
	return []shapeCase{
		{
			restartCase: restartCase{
				name: "the OSDs of a node are down", cluster: ceph, alerts: []string{"CephOSDFlapping pve2"}, endsWithin: 20 * time.Minute,
				begin:  func(r *restartRun) { r.failOSDsOf(r.faultyNode(), true) },
				repair: func(r *restartRun) { r.failOSDsOf(r.faultyNode(), false) },
			},
			isInCI: true, standsFor: []string{"CephOSDDown", "CephPGsDegraded"},
		},
		{restartCase: restartCase{
			name: "a monitor is dead", cluster: ceph, alerts: []string{"CephMonDown"},
			begin: func(r *restartRun) { r.breakUnit(r.faultyNode(), unitMon, unitDead) },
		}},
		{restartCase: restartCaseNamed("an OSD is dead, and Ceph raises checks", "CephOSDNearFull", "CephHealthError", "CephHealthWarning OSDMAP_FLAGS")},
		{restartCase: restartCaseNamed("placement groups do not peer")},
		{restartCase: restartCaseNamed("two monitors are dead")},
		{restartCase: restartCaseNamed("both managers are dead")},
		{restartCase: restartCaseNamed("a pool is full, and objects are unfound")},
	}
}

func recurringGuestCases() []shapeCase {
	return []shapeCase{
		{restartCase: restartCase{
			name: "a VM crashes, and another one is halted", alerts: []string{"GuestDown", "VMStoppedByError"},
			begin: func(r *restartRun) {
				r.endProcess(r.plainGuest(), false)
				r.halt(event{lasts: never}, r.guests[2], "io-error")
			},
		}},
		{
			restartCase: restartCase{
				name: "the HA manager is dead", alerts: []string{"HAManagerDead"},
				begin: func(r *restartRun) { r.beginCondition(subject{kind: managerDead}) },
			},
			present: 4 * time.Minute, // HA itself needs over 2 minutes to replace a manager
		},
		{
			restartCase: restartCase{
				name: "an HA agent is dead", cluster: rowCluster{idle: true}, alerts: []string{"HALRMDead"},
				begin: func(r *restartRun) { r.breakUnit(r.faultyNode(), unitLRM, unitDead) },
			},
			present: 4 * time.Minute, // an agent may take 2 minutes for its lock
		},
		{restartCase: restartCase{
			name: "a migration fails", alerts: []string{"HAMigrationFailed"}, endsWithin: 12 * time.Minute,
			begin: restartCaseNamed("a migration fails").begin,
		}},
		{restartCase: restartCase{
			name: "a migration pauses its VM for long", alerts: []string{"MigrationLongPause"}, endsWithin: 12 * time.Minute,
			begin: (*restartRun).migrateWithLongPause,
		}},
		{restartCase: restartCase{
			name: "a migration makes no progress", alerts: []string{"MigrationNotConverging"},
			begin: (*restartRun).stallMigrationAgain,
		}},
	}
}

// stallMigrationAgain stops the progress of a migration that does not end. The first call begins it.
func (r *restartRun) stallMigrationAgain() {
	g := r.plainGuest()
	if g.runningMigration() != nil {
		r.beginCondition(subject{kind: migrationStalls, guest: g})
		return
	}
	g.copyTime = never
	r.migrateWithoutEnd()
}

func recurringStorageCases() []shapeCase {
	hang := restartCaseNamed("the NAS hangs")
	hang.alerts = []string{"GuestStorageLost"}

	return []shapeCase{
		{restartCase: restartCase{
			name: "the NAS is lost", onlyPackage: []string{"GuestStorageLost", "StorageUnavailable"},
			begin: func(r *restartRun) { r.beginCondition(subject{kind: storageAway}) },
		}},
		{restartCase: hang, present: 2 * statusLasts}, // Proxmox VE repeats the last status of a node
		{restartCase: restartCase{
			name: "a local storage is full", alerts: []string{"StorageNearFull", "StorageFull"},
			begin: func(r *restartRun) { r.beginCondition(subject{kind: storageFull, node: r.faultyNode()}) },
		}},
		{restartCase: restartCase{
			name: "memory and space are used up", cluster: rowCluster{containers: true, ceph: true},
			alerts: []string{"ContainerMemoryLow", "ContainerDiskNearFull", "ContainerDiskFull", "NodeMemoryLow"}, onlyPackage: []string{"CephPoolNearFull"},
			begin: func(r *restartRun) { r.headroom = headroom{isUsedUp: true, hasFullContainers: true} },
		}},
		{
			restartCase: restartCase{
				name: "a Ceph pool is nearly full", cluster: rowCluster{ceph: true}, onlyToken: []string{"CephPoolNearFull"},
				begin: (*restartRun).useUpHeadroom,
			},
			delay: 45 * time.Minute, // a token reads the pools every 5 minutes, and the wait needs three reads in a row that show the fault
		},
		{restartCase: restartCase{
			name: "a pool is suspended", alerts: []string{"ZFSPoolDegraded", "ZFSPoolUnavailable"},
			begin: func(r *restartRun) { r.beginCondition(subject{kind: zfsSuspended, node: r.faultyNode()}) },
		}},
		{restartCase: restartCase{
			name: "a disk fails", onlyPackage: []string{"DiskFailing"}, endsWithin: restartWatched,
			begin: func(r *restartRun) { r.headroom.hasBadDisk = true },
		}},
	}
}

func alertsThatDoNotRecur() []missingCase {
	const (
		isDate      = "a date comes only nearer"
		endsBySaved = "a run that succeeds has saved the data, so the next failure is a new fault"
	)
	return []missingCase{
		{"NodeNotBack", "", "a user requests each shutdown, so a node that was back in between is routine work"},
		{"HAFailoverFailed", "", "a guest that has run once has failed over; GuestDown has its later crashes"},
		{"VMPausedAfterMigration", "", "the VM stays paused until a person resumes it"},
		{"NodeServiceDown", "", "a unit stays failed until a person starts it"},
		{"ThinPoolMetadataNearFull", "", "only the snapshot of a backup takes metadata and returns it, which is routine work"},
		{"ThinPoolMetadataFull", "", "the pool stays read-only until a person repairs it"},
		{"StorageUnavailable", tokenWay, "the API shows a storage as available for 5 minutes after each moment in which it has worked"},
		{"NodeStatusUnknown", "", "the API repeats each report of pvestatd for 5 minutes, so the next silence is a new fault"},
		{"RootFileSystemFailed", "", "it stays read-only until a reboot"},
		{"TemperatureCritical", "", "a CPU under load reaches its limit again and again, which is routine"},
		{"DiskWearOut", "", "wear only grows"},
		{"NodeClockWrong", "", "a clock that was set needs days to drift by a minute again"},
		{"DiskFailing", tokenWay, "a token reads a good disk twice a day, so it cannot see a verdict that changes within minutes"},
		{"NodeCertificateExpires", "", isDate},
		{"QuorateTokenExpires", "", isDate},
		{"BackupFailed", "", endsBySaved},
		{"GuestBackupOld", "", endsBySaved},
		{"GuestBackupMissing", "", endsBySaved},
		{"GuestBackupCorrupt", "", endsBySaved},
		{"ReplicationFailed", "", endsBySaved},
		{"GuestNotBackedUp", "", "only a person changes which guests a job saves"},
	}
}
