package chaos

import (
	"slices"
	"time"
)

// A singleFault is a row of the table: one fault of a healthy cluster, what it does to the guests, and what the user gets.
type singleFault struct {
	part, fault string
	cluster     rowCluster
	begin       func(*world)
	onset       time.Duration // from begin to the fault, from which the delays count
	isPlanned   bool          // it is normal work, and no fault

	ha, plain fate          // of the guests with and without HA
	alerts    []wantedAlert // all that are sent, except the warning about an unexpected boot
}

// A fate is what happens to a guest if no person acts.
type fate string

const (
	keepsRunning fate = "keeps running"
	startsAgain  fate = "starts again"
	remainsOff   fate = "stays off"
	hangs        fate = "hangs"
)

// A wantedAlert is an alert that must be sent.
type wantedAlert struct {
	name, severity string
	within         time.Duration
	names          []string // words of its message
	isOfEachNode   bool
}

func (a wantedAlert) forEachNode() wantedAlert {
	a.isOfEachNode = true
	return a
}

func pages(name string, minutes time.Duration, names ...string) wantedAlert {
	return wantedAlert{name: name, severity: "critical", within: minutes * time.Minute, names: names}
}

func warns(name string, minutes time.Duration, names ...string) wantedAlert {
	return wantedAlert{name: name, severity: "warning", within: minutes * time.Minute, names: names}
}

func (f singleFault) name() string { return f.part + " " + f.fault }

func (f singleFault) leavesGuestOff() bool {
	isOff := func(f fate) bool { return f == remainsOff || f == hangs }
	return isOff(f.ha) || isOff(f.plain)
}

// gives completes a row.
func (f singleFault) gives(ha, plain fate, alerts ...wantedAlert) singleFault {
	f.ha = ha
	f.plain = plain
	f.alerts = alerts
	return f
}

// singleFaults returns the table.
func singleFaults() []singleFault {
	return slices.Concat(bootRows(), corosyncRows(), pmxcfsRows(), pvestatdRows(), serviceRows(), haRows(), cephRows(), guestRows(false), guestRows(true),
		outsideRows(), taskRows(), plannedRows())
}

// The NAS and the server of the quorum device are machines outside of the cluster.
func outsideRows() []singleFault {
	nas := singleFault{part: "NAS", fault: "with the disks of all guests is lost", begin: func(w *world) { w.holdUntilRepair(storageAway) }}
	hangingNAS := singleFault{part: "NAS", fault: "hangs, and pvestatd with it", begin: (*world).hangStorage}
	device := singleFault{part: "server of the quorum device", fault: string(unitDead), cluster: rowCluster{qdevice: true}}
	device.begin = func(w *world) { w.qdeviceOff = true }
	return []singleFault{
		nas.gives(hangs, hangs, pages("GuestStorageLost", 6, plainGuestName)),
		hangingNAS.gives(hangs, hangs, pages("GuestStorageLost", 6, "nas", "probably", plainGuestName), warns("NodeStatusUnknown", 10).forEachNode()),
		device.gives(keepsRunning, keepsRunning, warns("CorosyncQdeviceLost", 7, "quorum device")),
	}
}

func taskRows() []singleFault {
	vm := rowGuest{}
	return []singleFault{
		vm.isHalted().gives(keepsRunning, hangs, pages("VMStoppedByError", 3, plainGuestName)),
		vm.isNotSaved().gives(keepsRunning, keepsRunning, warns("BackupFailed", 3, "pve2")),
		vm.isNotMoved().gives(keepsRunning, keepsRunning, warns("HAMigrationFailed", 3, "pve2")),
		vm.row("stays paused after its migration", (*world).migrateWithoutResume).
			gives(keepsRunning, hangs, pages("VMPausedAfterMigration", 2, "101"), warns("HAMigrationFailed", 3, "pve2")),
	}
}

func plannedRows() []singleFault {
	return []singleFault{
		rowCluster{}.reboots().gives(startsAgain, startsAgain),
		rowCluster{ceph: true}.reboots().gives(startsAgain, startsAgain),
		rowCluster{withoutHA: true}.reboots().gives(startsAgain, startsAgain),
		rowCluster{}.rebootsInMaintenance().gives(keepsRunning, startsAgain),
	}
}

// A small machine can be back before HA has moved its guests.
func bootRows() []singleFault {
	c := rowCluster{quickBoot: true}
	reset := pages("NodeDown", 2, "pve2")
	return []singleFault{
		c.resets().gives(startsAgain, startsAgain, reset),
		c.resets().withFailedStart().gives(startsAgain, remainsOff, reset, pages("GuestDown", 7, plainGuestName)),
	}
}

// An active LRM cannot renew its lock without corosync, so the watchdog resets its node. After a boot, pve-guests waits for quorum.
func corosyncRows() []singleFault {
	armed, idle := rowCluster{}, rowCluster{idle: true}
	reset := pages("NodeDown", 2, "pve2", haGuestName, plainGuestName)
	down := pages("NodeCorosyncDown", 3, "pve2", "corosync")
	return []singleFault{
		armed.breaks(unitCorosync, unitDead).gives(startsAgain, startsAgain, reset),
		armed.breaks(unitCorosync, unitHangs).gives(startsAgain, startsAgain, reset),
		idle.breaks(unitCorosync, unitDead).gives(keepsRunning, keepsRunning, down),
		idle.breaks(unitCorosync, unitHangs).gives(keepsRunning, keepsRunning, down),
		armed.breaks(unitCorosync, failsAtBoot).gives(remainsOff, remainsOff, pages("NodeCorosyncDown", 3, "corosync", "No guest has started", haGuestName, plainGuestName)),
	}
}

// Without pmxcfs, corosync still votes. The guests suffer as they do without corosync.
func pmxcfsRows() []singleFault {
	armed, idle := rowCluster{}, rowCluster{idle: true}
	reset := pages("NodeDown", 2, "pve2", haGuestName, plainGuestName)
	down := pages("NodeClusterServiceDown", 1, "pve2", "pve-cluster", plainGuestName)
	return []singleFault{
		armed.breaks(unitPmxcfs, unitDead).gives(startsAgain, startsAgain, down, reset),
		armed.breaks(unitPmxcfs, unitHangs).gives(startsAgain, startsAgain, down, reset),
		idle.breaks(unitPmxcfs, unitDead).gives(keepsRunning, keepsRunning, down),
		idle.breaks(unitPmxcfs, unitHangs).gives(keepsRunning, keepsRunning, down),
		armed.breaks(unitPmxcfs, failsAtBoot).gives(remainsOff, remainsOff, pages("NodeClusterServiceDown", 3, "pve-cluster", haGuestName, plainGuestName)),
		armed.breaksAfterPowerLoss(unitPmxcfs).gives(startsAgain, remainsOff, reset, pages("NodeClusterServiceDown", 5, "pve-cluster", plainGuestName)),
	}
}

// Proxmox VE repeats the last status of pvestatd for 5 minutes. Neither HA nor the start of a guest needs it. The guests are
// in Ceph where it hangs, because on a NAS that is the sign of a storage that hangs.
func pvestatdRows() []singleFault {
	c, inCeph := rowCluster{}, rowCluster{ceph: true}
	unknown := warns("NodeStatusUnknown", 10, "pve2", "pvestatd")
	return []singleFault{
		c.breaks(unitPvestatd, unitDead).gives(keepsRunning, keepsRunning, unknown),
		inCeph.breaks(unitPvestatd, unitHangs).gives(keepsRunning, keepsRunning, unknown),
		c.breaks(unitPvestatd, failsAtBoot).gives(startsAgain, startsAgain, unknown),
		inCeph.breaks(unitPvestatd, unitHangs).withCrash().gives(keepsRunning, remainsOff, pages("GuestDown", 5, plainGuestName), unknown),
	}
}

// No guest needs these services: pve-guests and the LRM call the functions of the API in their own processes.
func serviceRows() []singleFault {
	c, ceph := rowCluster{}, rowCluster{ceph: true}
	failed := func(u unit) wantedAlert { return warns("NodeServiceDown", 7, "pve2", string(u)) }
	return slices.Concat(
		c.harmless(unitPveproxy, warns("QuorateSourceDown", 9, "pve2", "pveproxy")),
		c.harmless(unitPvedaemon, warns("QuorateSourceDown", 9, "pve2", "pvedaemon")),
		rowCluster{qdevice: true}.harmless(unitQDevice, warns("CorosyncQdeviceLost", 7, "pve2", "corosync-qdevice")),
		[]singleFault{
			c.breaks(unitScheduler, unitDead).gives(keepsRunning, keepsRunning, failed(unitScheduler)),
			rowCluster{replicates: true}.breaks(unitScheduler, unitHangs).gives(keepsRunning, keepsRunning, warns("ReplicationFailed", 95, "pvescheduler")),
			c.breaks(unitScheduler, failsAtBoot).gives(startsAgain, startsAgain, failed(unitScheduler)),

			c.breaks(unitTime, unitDead).gives(keepsRunning, keepsRunning, failed(unitTime)),
			ceph.breaks(unitTime, unitHangs).untilSkew().gives(keepsRunning, keepsRunning, warns("CephMonClockSkew", 12, "chrony")),
			c.breaks(unitTime, failsAtBoot).gives(startsAgain, startsAgain, failed(unitTime)),
		},
	)
}

// The master and an active LRM are clients of watchdog-mux, so their failure resets the node. Only the LRM starts HA guests.
func haRows() []singleFault {
	armed, idle, master := rowCluster{}, rowCluster{idle: true}, rowCluster{master: true}
	reset := func(minutes time.Duration) wantedAlert {
		return pages("NodeDown", minutes, "pve2", haGuestName, plainGuestName)
	}
	noCRM := warns("NodeServiceDown", 7, "pve2", "pve-ha-crm")
	noLRM := warns("HALRMDead", 5, "pve2", "pve-ha-lrm")
	guestDown := pages("GuestDown", 6, haGuestName, "pve-ha-lrm")
	return []singleFault{
		master.breaks(unitCRM, unitDead).gives(startsAgain, startsAgain, reset(1)),
		master.breaks(unitCRM, unitHangs).gives(startsAgain, startsAgain, reset(2)),
		armed.breaks(unitCRM, unitDead).gives(keepsRunning, keepsRunning, noCRM),
		armed.breaks(unitCRM, unitHangs).gives(keepsRunning, keepsRunning), // it only waits for the lock, which pve3 can take too
		armed.breaks(unitCRM, failsAtBoot).gives(startsAgain, startsAgain, noCRM),

		armed.breaks(unitLRM, unitDead).gives(startsAgain, startsAgain, reset(1)),
		armed.breaks(unitLRM, unitHangs).gives(startsAgain, startsAgain, reset(2)),
		idle.breaks(unitLRM, unitDead).gives(keepsRunning, keepsRunning, noLRM),
		idle.breaks(unitLRM, unitHangs).gives(keepsRunning, keepsRunning, noLRM),
		armed.breaks(unitLRM, failsAtBoot).gives(remainsOff, startsAgain, guestDown, noLRM),

		armed.breaks(unitWatchdog, unitDead).gives(startsAgain, startsAgain, reset(1)),
		armed.breaks(unitWatchdog, unitHangs).gives(startsAgain, startsAgain, reset(1)),
		armed.breaks(unitWatchdog, failsAtBoot).gives(remainsOff, startsAgain, guestDown, noLRM, warns("NodeServiceDown", 7, "watchdog-mux")),
	}
}

// Ceph has three monitors, two managers, two metadata servers and three copies, so it works without any one daemon.
func cephRows() []singleFault {
	c := rowCluster{ceph: true}
	return slices.Concat(
		c.harmless(unitMon, warns("CephMonDown", 8, "mon.pve2"), pages("CephMonQuorumAtRisk", 18, "pve2")),
		c.harmless(unitMgr, warns("CephMgrStandbyLost", 18, "manager on pve2")),
		c.harmless(unitOSD, warns("CephOSDDown", 8, "osd.2")),
		c.harmless(unitMDS, warns("CephHealthWarning", 17, "ceph-mds")),
	)
}

// HA starts a guest again within seconds. If the start fails, it tries once more, and then on one other node.
func guestRows(containers bool) []singleFault {
	c := rowCluster{containers: containers}
	ha, plain := rowGuest{cluster: c, ha: true}, rowGuest{cluster: c}
	return []singleFault{
		ha.crashes().gives(startsAgain, keepsRunning),
		ha.crashesTwice().gives(startsAgain, keepsRunning, warns("GuestRestartLoop", 3, haGuestName)),
		ha.isKilled().gives(startsAgain, keepsRunning, warns("GuestKilledForMemory", 3, haGuestName, "memory")),
		ha.doesNotStart().gives(remainsOff, startsAgain, pages("HAServiceError", 3, haGuestName)),

		plain.crashes().gives(keepsRunning, remainsOff, pages("GuestDown", 5, plainGuestName)),
		plain.isKilled().gives(keepsRunning, remainsOff, warns("GuestKilledForMemory", 3, plainGuestName), pages("GuestDown", 5, plainGuestName, "memory")),
		plain.doesNotStart().gives(startsAgain, remainsOff, pages("GuestDown", 6, plainGuestName, "start")),
	}
}
