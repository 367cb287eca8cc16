package collector

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/pve/watch"
)

var (
	logPhase = NewGauge("quorate_migration_phase",
		"1 for each running migration. Label phase is preparing, volumes, disk, memory, changes, finishing, aborting or unknown. "+
			"This metric and the next six are from the task log, and only from an exporter that is not on a node.", "node", "id", "vmid", "phase")
	logConverging = NewGauge("quorate_migration_converging",
		"0 if the VM has changed its memory at 0.9 of the transfer rate or more in the last 10 lines of the log, or if no memory was sent for 30 s. "+
			"Else it is 1 from the second pass over the memory on.", "node", "id", "vmid")
)

var migrationPaused = NewGauge("quorate_migration_paused_seconds",
	"For a VM that ran before a migration and has been paused since: the time since the end of that migration. A few seconds are normal. "+
		"Only from an exporter that is not on a node; one on a node has qemu_paused_after_migration_seconds.", "node", "id", "vmid")

var logNumbers = newFields([]string{"node", "id", "vmid"}, []field[migration.Progress]{
	{"quorate_migration_sent_bytes", func(p migration.Progress) reading { return whileSending(p, float64(p.Sent)) },
		"Bytes sent of the current disk, or of the memory. Changed memory counts again, and empty memory hardly counts."},
	{"quorate_migration_size_bytes", func(p migration.Progress) reading { return whileSending(p, float64(p.Total)) },
		"Size of that disk, or of the memory."},
	{"quorate_migration_rate_bytes_per_second", func(p migration.Progress) reading { return whileSending(p, p.Rate) },
		"Current transfer rate of the memory, with empty pages at their full size. For a disk, it is the mean."},
	{"quorate_migration_dirty_bytes_per_second", func(p migration.Progress) reading { return unlessZero(p.DirtyRate) },
		"Highest rate at which the VM has changed its memory in the last 10 lines of the log. A line has it only if it is above the transfer rate."},
	{"quorate_migration_allowed_downtime_seconds", func(p migration.Progress) reading { return unlessZero(p.AllowedPause) },
		"Downtime that QEMU aims for. Proxmox VE doubles it again and again while the migration does not end."},
})

func whileSending(p migration.Progress, value float64) reading { return reading{value, p.Sending()} }

func unlessZero(value float64) reading { return reading{value, value != 0} }

func logFamilies() []*Family {
	return slices.Concat([]*Family{logPhase, logConverging}, logNumbers.families, []*Family{migrationPaused})
}

// addLogProgress adds what the task log shows of a running migration.
func (m *Metrics) addLogProgress(p migration.Progress) {
	labels := []string{p.Source, p.Guest.Label(), strconv.Itoa(p.Guest.VMID)}
	m.Add(logPhase, 1, p.Source, p.Guest.Label(), strconv.Itoa(p.Guest.VMID), string(p.Phase))
	logNumbers.add(m, p, labels...)

	switch {
	case p.MakesNoProgress():
		m.Add(logConverging, 0, labels...)
	case p.Phase == migration.Changes:
		m.Add(logConverging, 1, labels...)
	}
}

func (m *Metrics) addPausedVMs(all []watch.PausedVM) {
	for _, vm := range all {
		m.Add(migrationPaused, vm.For.Seconds(), vm.Node, vm.ID.Label(), strconv.Itoa(vm.ID.VMID))
	}
}

// haltedByMigration returns paused VMs as an exporter on their nodes would give them to the verdict.
func haltedByMigration(paused []watch.PausedVM) (all []cluster.HaltedVM) {
	for _, vm := range paused {
		all = append(all, cluster.HaltedVM{VMID: strconv.Itoa(vm.ID.VMID), Status: pve.StatusPaused, AfterMigration: vm.For})
	}
	return all
}
