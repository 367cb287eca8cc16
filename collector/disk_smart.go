package collector

// smartField is a metric of smartctl_exporter that is one number in the output of smartctl.
type smartField struct {
	family   *Family
	path     string   // of the number in the JSON of smartctl, with dots between the keys
	unit     float64  // factor by which the number is multiplied
	label    []string // value of the second label, if there is one
	positive bool     // only a value above 0 is exported, because 0 means that the disk does not report it
}

func smartGauge(name, help, path string, unit float64) smartField {
	return smartField{family: NewGauge(name, help, "device"), path: path, unit: unit}
}

var (
	smartBlockSize = NewGauge("smartctl_device_block_size", "Block size in bytes.", "device", "blocks_type")
	smartRotation  = NewGauge("smartctl_device_rotation_rate", "Revolutions per minute. Absent for an SSD.", "device")
	smartRead      = NewGauge("smartctl_device_bytes_read", "Data read since the disk was made.", "device")
	smartWritten   = NewGauge("smartctl_device_bytes_written", "Data written since the disk was made.", "device")
	smartCycles    = NewGauge("smartctl_device_power_cycle_count", "How often the disk was switched on.", "device")
)

// nvmeUnit is the unit in which NVMe disks count data, in bytes.
const nvmeUnit = 1000 * 512

// smartFields has the metrics that are one number in the output of smartctl. Even the numbers that only increase are gauges: OpenMetrics
// adds the suffix _total to a counter, so its name would differ from that in smartctl_exporter.
var smartFields = []smartField{
	smartGauge("smartctl_device_smart_status", "1 if the disk reports that it works, 0 if it reports that it fails.", "smart_status.passed", 1),
	smartGauge("smartctl_device_smartctl_exit_status", "Exit status of smartctl: a sum of bits that its manual page explains.", "smartctl.exit_status", 1),
	smartGauge("smartctl_device_capacity_blocks", "Capacity in blocks.", "user_capacity.blocks", 1),
	smartGauge("smartctl_device_capacity_bytes", "Capacity in bytes.", "user_capacity.bytes", 1),
	smartGauge("smartctl_device_nvme_capacity_bytes", "Total capacity of the NVMe controller.", "nvme_total_capacity", 1),
	{family: smartBlockSize, path: "logical_block_size", unit: 1, label: []string{"logical"}},
	{family: smartBlockSize, path: "physical_block_size", unit: 1, label: []string{"physical"}},
	{family: smartRotation, path: "rotation_rate", unit: 1, positive: true},
	{family: smartRead, path: "nvme_smart_health_information_log.data_units_read", unit: nvmeUnit, positive: true},
	{family: smartWritten, path: "nvme_smart_health_information_log.data_units_written", unit: nvmeUnit, positive: true},
	{family: smartCycles, path: "power_cycle_count", unit: 1},
	{family: smartCycles, path: "scsi_start_stop_cycle_counter.accumulated_start_stop_cycles", unit: 1},
	smartGauge("smartctl_device_percentage_used", "Used part of the rated endurance of an NVMe disk in percent. It can exceed 100.", "nvme_smart_health_information_log.percentage_used", 1),
	smartGauge("smartctl_device_available_spare", "Spare blocks left in percent.", "nvme_smart_health_information_log.available_spare", 1),
	smartGauge("smartctl_device_available_spare_threshold", "The disk reports a failure if it has fewer spare blocks, in percent.", "nvme_smart_health_information_log.available_spare_threshold", 1),
	smartGauge("smartctl_device_critical_warning", "Warnings of an NVMe disk, a sum of: 1 few spare blocks, 2 temperature, 4 unreliable, 8 read-only, 16 backup of the cache failed.", "nvme_smart_health_information_log.critical_warning", 1),
	smartGauge("smartctl_device_media_errors", "Data that an NVMe disk could not read back.", "nvme_smart_health_information_log.media_errors", 1),
	smartGauge("smartctl_device_num_err_log_entries", "Entries in the error log of an NVMe disk. Many are requests that the disk does not support.", "nvme_smart_health_information_log.num_err_log_entries", 1),
	smartGauge("smartctl_scsi_grown_defect_list", "Defects that a SAS disk has found since it was made.", "scsi_grown_defect_list", 1),
}

// smartSCSIErrors has a metric for each operation and each kind of error in the error counter log of a SAS disk.
var smartSCSIErrors = func() (all []smartField) {
	for _, action := range []string{"read", "write", "verify"} {
		for _, kind := range []struct{ field, meaning string }{
			{"errors_corrected_by_rereads_rewrites", "corrected by a second attempt"},
			{"errors_corrected_by_eccfast", "corrected without delay"},
			{"errors_corrected_by_eccdelayed", "corrected with delay"},
			{"total_uncorrected_errors", "that could not be corrected"},
		} {
			name := "smartctl_" + action + "_" + kind.field
			help := "Errors of a SAS disk " + kind.meaning + ", in operation " + action + "."
			all = append(all, smartGauge(name, help, "scsi_error_counter_log."+action+"."+kind.field, 1))
		}
	}
	return all
}()
