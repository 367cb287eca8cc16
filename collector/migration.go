package collector

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/internal/source/qemu"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	migrationActive = NewGauge(metricname.QEMUMigrationActive,
		"1 while the VM migrates from this node to another. Snapshots with memory are not included.", "vmid")
	migrationIncoming = NewGauge("qemu_migration_incoming",
		"1 while this node waits for the memory of a VM that migrates to it.", "vmid")
	migrationStatus = NewGauge("qemu_migration_status",
		"Status of a running migration in QEMU: 1 for the current status, 0 for the others. Status other means one that this exporter does not know.", "vmid", "status")
	migrationConverging = NewGauge(metricname.QEMUMigrationConverging,
		"0 if the guest changes its memory about as fast as QEMU sends it, so that the migration may never finish. Both conditions must be true: the dirty rate is at least 0.9 of the throughput, and this pass started with at least 0.9 of the bytes of the previous pass. Also 0 if nothing was sent for 30 s. Else it is 1 with postcopy, and absent during the first pass.", "vmid")
	migrationResults = newCounter("qemu_migrations_total",
		"Finished live migrations since the exporter started. The source node counts them as outgoing, with the result from QEMU or from the task log. Result failed includes migrations that Proxmox VE refused; result unknown means that neither QEMU nor the task log had a result. The target node counts them as incoming: completed if the guest runs there, failed if its QEMU process ended before, often also after a cancellation.", "direction", "result")
	migrationDuration = newHistogram("qemu_migration_duration_seconds",
		"Duration of completed migrations from this node to others, as reported by QEMU.")
	migrationDowntime = newHistogram("qemu_migration_downtime_seconds",
		"Downtime of migrations from this node to others, as reported by QEMU. It is only the first part of the guest's pause; qemu_migration_guest_pause_seconds has the second.")
	migrationPause = newHistogram("qemu_migration_guest_pause_seconds",
		"Only the second part of the pause of guests that migrated to this node: from the end of the transfer until they ran. The accuracy at each end is half a sampling interval. The first part is qemu_migration_downtime_seconds on the source node.")
	migrationResumeWait = NewGauge("qemu_migration_resume_wait_seconds",
		"The second part of the pause of a VM that has migrated to this node: from the end of the transfer until it ran. "+
			"Present for an hour, while its QEMU process exists.", "vmid")
	migrationTransferred = newCounter("qemu_migration_transferred_bytes_total",
		"Bytes sent by finished migrations from this node to others, including failed and cancelled ones. Bytes after the last sample of a migration are not included.")
	migrationStopped = NewGauge(metricname.QEMUPausedAfterMigrationSeconds,
		"Time for which a guest has been paused on this node since its migration. A few seconds are normal; after minutes the guest must be resumed by hand. A guest that was suspended before its migration has this series too.", "vmid")
	vmHalted = NewGauge(metricname.QEMUVMHalted,
		"1 for each VM that QEMU does not run, with the status: io-error after an error of a disk, internal-error, guest-panicked, watchdog, paused by a command, or suspended by the guest.", "vmid", "status")
	vmSilent = NewGauge(metricname.QEMUVMSilentSeconds,
		"For each VM whose status is unknown: the time for which its QEMU monitor has not answered. 0 before its first answer, or if it is only busy for a few seconds.", "vmid")
	migrationSourceStopped = NewGauge("qemu_migration_source_stopped_timestamp_seconds",
		"Time when the guest stopped running on this node because of its migration to another. Present for 10 minutes.", "vmid")
	migrationDestinationRunning = NewGauge("qemu_migration_destination_running_timestamp_seconds",
		"Time when the guest started to run on this node after its migration. Present for 10 minutes. Subtract qemu_migration_source_stopped_timestamp_seconds of the source node to get the whole pause, if the clocks of both nodes agree.", "vmid")
	migrationMovedPaused = NewGauge("qemu_migration_source_paused_timestamp_seconds",
		"Time when a guest left this node that was paused before its migration, and so stays paused after it. Present for 10 minutes.", "vmid")
	migrationLongestPause = NewGauge("qemu_migration_longest_pause_seconds",
		"Longest part of a pause that this node has measured in the guest's migrations of the last 10 minutes: the downtime on the source node, "+
			"or the wait for the resume on the target node, if that was less than a minute.", "vmid")
	qmpBusy = newCounter("quorate_qmp_busy_total",
		"Requests to the QEMU monitor of a VM that were skipped because the monitor was busy.")
	qmpTimeouts = newCounter("quorate_qmp_timeouts_total",
		"Requests to the QEMU monitor of a VM that were not answered in time.")
	qmpSampleDuration = newHistogram("quorate_qmp_sample_duration_seconds",
		"Time for which the exporter used the QEMU monitor of a VM. Proxmox VE may have had to wait for this time.")
)

var migrationGauges = newFields([]string{"vmid"}, []field[qemu.Running]{
	{metricname.QEMUMigrationRAMTotalBytes, func(r qemu.Running) reading { return pveFloat(r.RAMTotal) },
		"Memory of the guest that QEMU has to send."},
	{metricname.QEMUMigrationRAMTransferredBytes, func(r qemu.Running) reading { return pveFloat(r.RAMTransferred) },
		"Bytes sent so far."},
	{metricname.QEMUMigrationRAMRemainingBytes, func(r qemu.Running) reading { return pveFloat(r.RAMRemaining) },
		"Memory that QEMU still has to send in this pass."},
	{metricname.QEMUMigrationDirtyBytesPerSecond, func(r qemu.Running) reading { return pveFloat(r.DirtyRate) },
		"Rate at which the guest changes its memory. 0 until the second pass."},
	{metricname.QEMUMigrationThroughputBytesPerSecond, func(r qemu.Running) reading { return pveFloat(r.Throughput) },
		"Current transfer rate."},
	{"qemu_migration_expected_downtime_seconds", func(r qemu.Running) reading { return pveFloat(r.ExpectedDowntime) },
		"Expected downtime of the guest, as estimated by QEMU. Until the second pass it is the downtime limit."},
	{metricname.QEMUMigrationIterations, func(r qemu.Running) reading { return pveFloat(r.Iterations) },
		"Number of passes over the memory that QEMU has started."},
	{"qemu_migration_cpu_throttle_ratio", func(r qemu.Running) reading { return pveFloat(r.CPUThrottle) },
		"Share of CPU time that QEMU takes from the guest so that the migration can finish. Absent while QEMU does not throttle the guest."},
	{"qemu_migration_elapsed_seconds", func(r qemu.Running) reading { return pveFloat(r.Elapsed) },
		"Time since the migration started."},
})

// MigrationSpec returns the collector of the live migrations of this node's VMs.
func MigrationSpec() Spec {
	durations := newDurationHistogram(migrationDuration, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 120, 300, 600, 1800, 3600)
	downtimes := newDurationHistogram(migrationDowntime, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10)
	pauses := newDurationHistogram(migrationPause, .05, .1, .25, .5, .75, 1, 1.5, 2, 3, 5, 10, 30, 60)

	return Spec{
		Name: "migration", Scope: Node,
		Help: "Live migrations of this node's VMs, as reported by QEMU: progress, results and pauses of the guests. Also VMs that QEMU has stopped.",
		Families: slices.Concat([]*Family{migrationActive, migrationIncoming, migrationStatus}, migrationGauges.families, []*Family{
			migrationConverging, migrationResults, migrationDuration, migrationDowntime, migrationPause, migrationTransferred,
			migrationStopped, vmHalted, vmSilent, migrationSourceStopped, migrationDestinationRunning, migrationMovedPaused,
			migrationLongestPause, migrationResumeWait, qmpBusy, qmpTimeouts, qmpSampleDuration,
		}),
		Has:   func(s Sources) bool { return s.Migrations != nil },
		Lacks: "no VMs on this machine: run the exporter on a Proxmox VE node, or set --qmp.dir to the directory of the QEMU monitor sockets",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			v, err := s.Migrations(ctx)
			m.Add(qmpBusy, float64(v.Busy))
			m.Add(qmpTimeouts, float64(v.Timeouts))
			if v.Requests != nil {
				m.addSeries(qmpSampleDuration, v.Requests)
			}

			for _, o := range qemu.Outcomes() {
				m.Add(migrationResults, float64(v.Results[o]), o.Direction, o.Result)
			}
			m.Add(migrationTransferred, v.TransferredBytes)
			durations.add(m, v.Durations)
			downtimes.add(m, v.Downtimes)
			pauses.add(m, v.Pauses)

			if err != nil {
				return fmt.Errorf("migrations: %w", err)
			}
			addMigrations(m, withOpenVMFaults(s.Open, withPausedArrivals(ctx, s, v.View)))
			return nil
		},
	}
}

func addMigrations(m *Metrics, v qemu.View) {
	for _, r := range v.Running {
		vmid := strconv.Itoa(r.VMID)
		m.Add(migrationActive, 1, vmid)
		for _, s := range qemu.Statuses() {
			m.Add(migrationStatus, boolean(s == r.Status), vmid, s)
		}
		migrationGauges.add(m, r, vmid)
		if r.Converging.Known {
			m.Add(migrationConverging, boolean(r.Converging.V), vmid)
		}
	}

	for _, vmid := range v.Arriving {
		m.Add(migrationIncoming, 1, strconv.Itoa(vmid))
	}
	for vmid, d := range v.Stopped {
		m.Add(migrationStopped, d.Seconds(), strconv.Itoa(vmid))
	}

	for vmid, status := range v.Halted {
		m.Add(vmHalted, 1, strconv.Itoa(vmid), status)
	}
	for vmid, d := range v.Silent {
		m.Add(vmSilent, d.Seconds(), strconv.Itoa(vmid))
	}

	for vmid, at := range v.SourceStopped {
		m.Add(migrationSourceStopped, unixSeconds(at), strconv.Itoa(vmid))
	}
	for vmid, d := range v.LongestPause {
		m.Add(migrationLongestPause, d.Seconds(), strconv.Itoa(vmid))
	}
	for vmid, d := range v.ResumeWait {
		m.Add(migrationResumeWait, d.Seconds(), strconv.Itoa(vmid))
	}
	for vmid, at := range v.MovedPaused {
		m.Add(migrationMovedPaused, unixSeconds(at), strconv.Itoa(vmid))
	}
	for vmid, at := range v.DestinationRunning {
		m.Add(migrationDestinationRunning, unixSeconds(at), strconv.Itoa(vmid))
	}
}

// Migrations has the migrations of this node's VMs, and statistics about the exporter's requests to their QEMU monitors.
type Migrations struct {
	qemu.View
	Busy, Timeouts uint64
	Requests       *dto.Metric // the histogram of NewQMPDurations
}

// NewQMPDurations returns the histogram for the durations of requests to QEMU monitors. Its buckets range from a normal request, about a
// millisecond, to the 5 s for which Proxmox VE waits for a monitor.
func NewQMPDurations() prometheus.Histogram {
	return prometheus.NewHistogram(qmpSampleDuration.histogramOpts(.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 5))
}
