package collector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/text/metricname"
)

// newDiskGauge returns a gauge with the labels that identify a disk, followed by more. Each quorate_disk_* metric has these labels, so that
// an alert can name the disk without a join.
func newDiskGauge(name, help string, more ...string) *Family {
	return NewGauge(name, help, append([]string{"node", "device", "path", "model", "serial", "use"}, more...)...)
}

var (
	diskInfo = newDiskGauge(metricname.DiskInfo,
		"A disk, what it is used for, and its type. Always 1. `path` selects the disk in smartctl.", "type")
	diskState = newDiskGauge(metricname.DiskState,
		"The state of each disk that the node has or had. Always 1. ok: it has answered with health data. asleep: it is in standby. "+
			"no_data: it has never had health data. virtual: it needs none. unreadable: it no longer answers. missing: it is gone. "+
			"denied: the exporter may no longer open it. unknown: smartctl does not work.", "state")
	diskReadAt = newDiskGauge("quorate_disk_report_timestamp_seconds",
		"Time of the last report of the disk. Absent if there never was one.")
	diskPending = newDiskGauge(metricname.DiskPendingSectors,
		"Sectors that a SATA hard disk cannot read now.")
	diskFailing = newDiskGauge(metricname.DiskFailing,
		"1 if the disk reports that it fails, else 0. Unlike smartctl_device_smart_status, it is 0 for an NVMe disk that is only too hot or worn out.")
	diskErrors = newDiskGauge(metricname.DiskErrors,
		"Errors since the disk was made. Type media: data that could not be read, and bad sectors. Type link: damaged transfers, mostly because of a cable. "+
			"Absent if the disk does not report them.", "type")
	diskIOErrors = newDiskGauge("quorate_disk_io_errors",
		"Failed reads and writes that the kernel has logged for the disk. It is 0 again after a week without one. Needs the collector boot.")
	diskSpareLow = newDiskGauge(metricname.DiskSpareLow,
		"1 if an NVMe disk has fewer spare blocks than its vendor allows, else 0.")
	diskWear = newDiskGauge(metricname.DiskWearRatio,
		"Used part of the rated endurance of an SSD. It can exceed 1. Absent if the disk has no value with a known meaning.")
	diskTemperature = newDiskGauge(metricname.DiskTemperatureCelsius,
		"Temperature. Absent while the disk sleeps.")
	diskHot = newDiskGauge(metricname.DiskTemperatureLimitCelsius,
		"A disk of this type is too hot above this temperature.")

	osdDiskLost = NewGauge("quorate_osd_disk_lost",
		"1 if a disk with the data, DB or WAL of this OSD is unreadable or missing, else 0. disk is its serial number, or else its device.",
		"node", "disk", "ceph_daemon")

	smartDevices = NewGauge("smartctl_devices", "Number of disks that smartctl can read.")
	smartVersion = NewGauge("smartctl_version", "Version of smartctl. Always 1.", "json_format_version", "smartctl_version", "svn_revision", "build_info")
	smartDevice  = NewGauge("smartctl_device", "Facts about a disk. Always 1.", "device", "interface", "protocol", "model_family", "model_name",
		"serial_number", "ata_additional_product_id", "firmware_version", "ata_version", "sata_version", "form_factor",
		"scsi_vendor", "scsi_product", "scsi_revision", "scsi_version")
	smartOn          = NewGauge("smartctl_device_power_on_seconds", "Time for which the disk has been on since it was made.", "device")
	smartTemperature = NewGauge("smartctl_device_temperature", "Temperature in degrees Celsius. Type current: now. Others are limits.", "device", "temperature_type")
	smartSpeed       = NewGauge("smartctl_device_interface_speed", "Speed of the SATA link in bits per second.", "device", "speed_type")
	smartLog         = NewGauge("smartctl_device_error_log_count", "Entries in the error log of a SATA disk.", "device", "error_log_type")
	smartAttribute   = NewGauge("smartctl_device_attribute", "Attributes of a SATA disk. Their meaning depends on the vendor.", "device", "attribute_name",
		"attribute_flags_short", "attribute_flags_long", "attribute_value_type", "attribute_id")
)

// temperatureLimits has the temperature above which a disk is too hot, in °C by type of disk. The values are what vendors allow. NVMe disks
// throttle from about 80 °C.
var temperatureLimits = map[string]float64{hardware.HardDisk: 60, hardware.SSD: 70, hardware.NVMe: 80}

// DiskSpec returns the collector of the health of this node's disks.
func DiskSpec() Spec {
	families := []*Family{
		diskInfo, diskState, diskReadAt, diskFailing, diskErrors, diskPending, diskSpareLow, diskWear, diskTemperature, diskHot,
		diskIOErrors, osdDiskLost, smartDevices, smartVersion, smartDevice, smartOn,
		smartTemperature, smartSpeed, smartLog, smartRead, smartWritten, smartAttribute,
	}
	for _, f := range slices.Concat(smartFields, smartSCSIErrors) {
		if !slices.Contains(families, f.family) {
			families = append(families, f.family)
		}
	}

	return Spec{
		Name: "disk", Scope: Node,
		Help:     "Health, wear and temperature of this node's disks, read every 5 minutes with smartctl. The names `smartctl_*` are those of smartctl_exporter.",
		Families: families,
		Has:      func(s Sources) bool { return s.Disks != nil },
		Lacks:    "smartctl is not installed, or the exporter has only a token: run it on a node with the package smartmontools",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			disks, err := s.Disks(ctx)
			errs := []error{err}
			seen := map[string]bool{}
			count := 0
			for _, d := range disks {
				m.addDiskState(d)
				if d.Report == nil {
					continue
				}
				r, err := hardware.NewReport(d.Report)
				if err != nil {
					errs = append(errs, fmt.Errorf("%s: %w", d.Path, err))
					continue
				}

				// A disk can have two paths, for example its own one and one through a RAID controller. Export its report only once.
				id := r.Model() + r.Text("serial_number")
				if seen[id] {
					continue
				}
				// Mark the disk as seen only if it has a serial number. Without one, two disks of the same model would look like one.
				seen[id] = r.Text("serial_number") != ""

				count++
				if count == 1 {
					m.addSmartVersion(r)
				}
				m.addDisk(d, r)
				m.addSmart(d, r)
			}

			m.addOSDDisks(disks)
			isUnknown := slices.ContainsFunc(disks, func(d hardware.Disk) bool { return d.State == hardware.DiskUnknown })
			if disks != nil && !isUnknown {
				m.Add(smartDevices, float64(count))
			}
			return errors.Join(errs...)
		},
	}
}

// addDiskState adds the metrics that exist even for a disk without a report from smartctl.
func (m *Metrics) addDiskState(d hardware.Disk) {
	if d.State != "" {
		m.Add(diskState, 1, d.Node, d.Device, d.Path, d.Model, d.Serial, d.Use, string(d.State))
	}
	if d.IOErrorsKnown {
		m.Add(diskIOErrors, float64(d.IOErrors), d.Node, d.Device, d.Path, d.Model, d.Serial, d.Use)
	}
	if !d.ReadAt.IsZero() {
		m.Add(diskReadAt, float64(d.ReadAt.Unix()), d.Node, d.Device, d.Path, d.Model, d.Serial, d.Use)
	}
}

// addOSDDisks adds, for each disk of an OSD, whether that disk is lost.
func (m *Metrics) addOSDDisks(disks []hardware.Disk) {
	type osdDisk struct{ node, disk, osd string }
	// A missing disk and its replacement can have the same name. The map merges them, so that no series exists twice.
	lost := map[osdDisk]bool{}
	for _, d := range disks {
		for use := range strings.SplitSeq(d.Use, ", ") {
			if osd, err := pve.ParseOSDID(use); err == nil && !d.State.IsUnknown() {
				key := osdDisk{d.Node, cmp.Or(d.Serial, d.Device), osd.String()}
				lost[key] = lost[key] || d.State.IsLost()
			}
		}
	}
	for key, is := range lost {
		m.Add(osdDiskLost, boolean(is), key.node, key.disk, key.osd)
	}
}

// addDisk adds the quorate_disk_* metrics from the report of smartctl.
func (m *Metrics) addDisk(d hardware.Disk, r hardware.Report) {
	kind := r.Type()
	add := func(f *Family, v float64, more ...string) {
		m.Add(f, v, append([]string{d.Node, d.Device, d.Path, r.Model(), r.Text("serial_number"), d.Use}, more...)...)
	}
	add(diskInfo, 1, kind)
	if failing, known := r.Failing(); known {
		add(diskFailing, boolean(failing))
	}

	if n, known := r.MediaErrors(); known {
		add(diskErrors, n, "media")
	}
	if n, known := r.LinkErrors(); known {
		add(diskErrors, n, "link")
	}
	if n, known := r.PendingSectors(); known {
		add(diskPending, n)
	}

	spare, hasSpare := r.Number("nvme_smart_health_information_log.available_spare")
	threshold, hasThreshold := r.Number("nvme_smart_health_information_log.available_spare_threshold")
	if hasSpare && hasThreshold {
		add(diskSpareLow, boolean(spare < threshold))
	}
	if wear, known := r.Wear(); known {
		add(diskWear, wear)
	}

	if t, _ := r.Number("temperature.current"); t > 0 && !d.Asleep { // a disk without a sensor reports 0
		add(diskTemperature, t)
	}
	// The limit depends on the type of the disk, and the type comes from the rotation rate. So add no limit if that rate is invalid.
	if !r.Unreadable("rotation_rate") {
		add(diskHot, temperatureLimits[kind])
	}
}

func (m *Metrics) addSmartVersion(r hardware.Report) {
	// smartctl writes a version as a list of numbers: [7, 4] is "7.4".
	version := func(path string) string {
		numbers, _ := r.Get(path).([]any)
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(numbers...), "[]"), " ", ".")
	}
	m.Add(smartVersion, 1, version("json_format_version"), version("smartctl.version"), r.Text("smartctl.svn_revision"), r.Text("smartctl.build_info"))
}

// addSmart adds the smartctl_* metrics of a disk, as smartctl_exporter has them.
func (m *Metrics) addSmart(d hardware.Disk, r hardware.Report) {
	m.Add(smartDevice, 1, d.Device, r.Text("device.type"), r.Text("device.protocol"), cmp.Or(r.Text("model_family"), "unknown"),
		r.Model(), r.Text("serial_number"), cmp.Or(r.Text("ata_additional_product_id"), "unknown"),
		r.Text("firmware_version"), r.Text("ata_version.string"), r.Text("sata_version.string"), r.Text("form_factor.name"),
		r.Text("scsi_vendor"), r.Text("scsi_product"), r.Text("scsi_revision"), r.Text("scsi_version"))

	for _, f := range slices.Concat(smartFields, smartSCSIErrors) {
		v, known := r.Number(f.path)
		isMeaningful := v > 0 || !f.positive
		if known && isMeaningful {
			m.Add(f.family, v*f.unit, append([]string{d.Device}, f.label...)...)
		}
	}
	if hours, known := r.Number("power_on_time.hours"); known && !r.Unreadable("power_on_time.minutes") {
		minutes, _ := r.Number("power_on_time.minutes")
		m.Add(smartOn, hours*3600+minutes*60, d.Device)
	}

	temperatures, _ := r.Get("temperature").(map[string]any)
	for kind := range temperatures {
		if v, known := r.Number("temperature." + kind); known && !d.Asleep {
			m.Add(smartTemperature, v, d.Device, kind)
		}
	}

	for _, kind := range []string{"max", "current"} {
		if units, known := r.Number("interface_speed." + kind + ".units_per_second"); known {
			if bits, known := r.Number("interface_speed." + kind + ".bits_per_unit"); known {
				m.Add(smartSpeed, units*bits, d.Device, kind)
			}
		}
	}

	logs, _ := r.Get("ata_smart_error_log").(map[string]any)
	for kind := range logs {
		if path := "ata_smart_error_log." + kind + ".count"; !r.Unreadable(path) {
			n, _ := r.Number(path)
			m.Add(smartLog, n, d.Device, kind)
		}
	}

	for name, f := range map[string]*Family{"read": smartRead, "write": smartWritten} {
		if n, known := r.Number("scsi_error_counter_log." + name + ".gigabytes_processed"); known {
			m.Add(f, n*1e9, d.Device)
		}
	}
	for _, a := range r.Attributes() {
		m.addAttribute(d.Device, a)
	}
}

// addAttribute adds one SMART attribute of a SATA disk, with a series for its value, worst value, threshold and raw value.
func (m *Metrics) addAttribute(device string, a hardware.Report) {
	var flags []string
	for _, flag := range []string{"prefailure", "updated_online", "performance", "error_rate", "event_count", "auto_keep"} {
		if on, _ := a.Number("flags." + flag); on == 1 {
			flags = append(flags, flag)
		}
	}
	id, _ := a.Number("id")
	for kind, path := range map[string]string{"value": "value", "worst": "worst", "thresh": "thresh", "raw": "raw.value"} {
		if v, known := a.Number(path); known {
			m.Add(smartAttribute, v, device, a.Text("name"), a.Text("flags.string"), strings.Join(flags, ","), kind, fmt.Sprint(id))
		}
	}
}
