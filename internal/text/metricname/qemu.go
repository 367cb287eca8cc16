package metricname

// Live migrations from the exporter's node, by the label vmid.
const (
	QEMUMigrationActive                   = "qemu_migration_active"
	QEMUMigrationConverging               = "qemu_migration_converging" // 0 if the migration may never finish
	QEMUMigrationIterations               = "qemu_migration_iterations" // passes over the memory
	QEMUMigrationRAMTotalBytes            = "qemu_migration_ram_total_bytes"
	QEMUMigrationRAMTransferredBytes      = "qemu_migration_ram_transferred_bytes"
	QEMUMigrationRAMRemainingBytes        = "qemu_migration_ram_remaining_bytes"
	QEMUMigrationDirtyBytesPerSecond      = "qemu_migration_dirty_bytes_per_second"
	QEMUMigrationThroughputBytesPerSecond = "qemu_migration_throughput_bytes_per_second"
)

// VMs that QEMU does not run, or whose QEMU does not answer, by the label vmid.
const (
	QEMUVMHalted                    = "qemu_vm_halted"
	QEMUVMSilentSeconds             = "qemu_vm_silent_seconds"
	QEMUPausedAfterMigrationSeconds = "qemu_paused_after_migration_seconds"
)
