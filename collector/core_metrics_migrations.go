package collector

import (
	"maps"
	"time"
)

// pauseRetention is how long after its migration a pause is reported.
const pauseRetention = 10 * time.Minute

var (
	vmConverging = NewGauge("quorate_vm_converging",
		"qemu_migration_converging, or quorate_migration_converging in an exporter with only a token.", "vmid")
	vmPause = NewGauge("quorate_vm_pause_seconds",
		"Longest part of a pause in the VM's migrations of the last 10 minutes, from qemu_migration_longest_pause_seconds and "+
			"quorate_migration_downtime_seconds.", "vmid")
)

// addMigrationFaults gives one name to what QEMU and the logs of the tasks show about migrations.
func (m *Metrics) addMigrationFaults(now time.Time, f MetricSet) {
	converging := f.By(logConverging.Name, "vmid")
	maps.Copy(converging, f.By(migrationConverging.Name, "vmid"))
	for vmid, v := range converging {
		m.Add(vmConverging, v, vmid)
	}

	starts, durations := f.byMigrationTask(migrationTaskStart), f.byMigrationTask(migrationTaskDuration)
	pauses := f.By(migrationLongestPause.Name, "vmid")
	for task, downtime := range f.byMigrationTask(migrationTaskDowntime) {
		duration, hasEnded := durations[task]
		if end := time.Unix(int64(starts[task]+duration), 0); hasEnded && now.Sub(end) < pauseRetention {
			pauses[task.vmid] = max(pauses[task.vmid], downtime)
		}
	}

	for vmid, seconds := range pauses {
		m.Add(vmPause, seconds, vmid)
	}
}

type migrationTaskKey struct{ vmid, task string }

func (f MetricSet) byMigrationTask(family *Family) map[migrationTaskKey]float64 {
	all := map[migrationTaskKey]float64{}
	for s, v := range f.Each(family.Name) {
		all[migrationTaskKey{s.Label("vmid"), s.Label("task")}] = v
	}
	return all
}
