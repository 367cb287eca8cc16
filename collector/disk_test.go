package collector

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/source/hardware"
)

// diskLines returns the metrics of disks whose names begin with prefix.
func diskLines(t *testing.T, prefix string, wantErr error, disks ...hardware.Disk) string {
	t.Helper()
	collect := built(t, DiskSpec(), Sources{Disks: func(context.Context) ([]hardware.Disk, error) { return disks, wantErr }})
	var lines []string
	for _, l := range haLines(t, scraped{t: t, collect: collect, wantErr: wantErr}) {
		if strings.HasPrefix(l, prefix) {
			lines = append(lines, l)
		}
	}
	return strings.Join(lines, "\n")
}

func TestDisksOfAllKindsAreJudged(t *testing.T) {
	for name, c := range map[string]struct{ report, want string }{
		"a SAS disk": {"hitachi-sas.json", `
quorate_disk_errors{device="x",model="HITACHI H109060SESUN600G",node="pve1",path="/dev/x",serial="S0000000000001",type="media",use="osd.4"} 0
quorate_disk_failing{device="x",model="HITACHI H109060SESUN600G",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0
quorate_disk_info{device="x",model="HITACHI H109060SESUN600G",node="pve1",path="/dev/x",serial="S0000000000001",type="hdd",use="osd.4"} 1
quorate_disk_temperature_celsius{device="x",model="HITACHI H109060SESUN600G",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 26
quorate_disk_temperature_limit_celsius{device="x",model="HITACHI H109060SESUN600G",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 60`},
		"a hard disk with old reallocated sectors": {"seagate-reallocated.json", `
quorate_disk_errors{device="x",model="ST3500418AS",node="pve1",path="/dev/x",serial="S0000000000001",type="link",use="osd.4"} 0
quorate_disk_errors{device="x",model="ST3500418AS",node="pve1",path="/dev/x",serial="S0000000000001",type="media",use="osd.4"} 304
quorate_disk_failing{device="x",model="ST3500418AS",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0
quorate_disk_info{device="x",model="ST3500418AS",node="pve1",path="/dev/x",serial="S0000000000001",type="hdd",use="osd.4"} 1
quorate_disk_pending_sectors{device="x",model="ST3500418AS",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0
quorate_disk_temperature_celsius{device="x",model="ST3500418AS",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 33
quorate_disk_temperature_limit_celsius{device="x",model="ST3500418AS",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 60`},
		"a bad cable": {"wd-crc-errors.json", `
quorate_disk_errors{device="x",model="WDC WD1003FBYX-01Y7B0",node="pve1",path="/dev/x",serial="S0000000000001",type="link",use="osd.4"} 644
quorate_disk_errors{device="x",model="WDC WD1003FBYX-01Y7B0",node="pve1",path="/dev/x",serial="S0000000000001",type="media",use="osd.4"} 0
quorate_disk_failing{device="x",model="WDC WD1003FBYX-01Y7B0",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0
quorate_disk_info{device="x",model="WDC WD1003FBYX-01Y7B0",node="pve1",path="/dev/x",serial="S0000000000001",type="hdd",use="osd.4"} 1
quorate_disk_pending_sectors{device="x",model="WDC WD1003FBYX-01Y7B0",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0
quorate_disk_temperature_celsius{device="x",model="WDC WD1003FBYX-01Y7B0",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 24
quorate_disk_temperature_limit_celsius{device="x",model="WDC WD1003FBYX-01Y7B0",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 60`},
		"an SSD that has replaced 4 blocks": {"intel-ssd.json", `
quorate_disk_errors{device="x",model="INTEL SSDSC2KB240G7",node="pve1",path="/dev/x",serial="S0000000000001",type="link",use="osd.4"} 0
quorate_disk_errors{device="x",model="INTEL SSDSC2KB240G7",node="pve1",path="/dev/x",serial="S0000000000001",type="media",use="osd.4"} 0
quorate_disk_failing{device="x",model="INTEL SSDSC2KB240G7",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0
quorate_disk_info{device="x",model="INTEL SSDSC2KB240G7",node="pve1",path="/dev/x",serial="S0000000000001",type="ssd",use="osd.4"} 1
quorate_disk_temperature_celsius{device="x",model="INTEL SSDSC2KB240G7",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 23
quorate_disk_temperature_limit_celsius{device="x",model="INTEL SSDSC2KB240G7",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 70
quorate_disk_wear_ratio{device="x",model="INTEL SSDSC2KB240G7",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0.45`},
		"an NVMe disk whose capacitor has failed": {"samsung-nvme-failing.json", `
quorate_disk_errors{device="x",model="SAMSUNG MZWLL3T2HAJQ-00005",node="pve1",path="/dev/x",serial="S0000000000001",type="media",use="osd.4"} 0
quorate_disk_failing{device="x",model="SAMSUNG MZWLL3T2HAJQ-00005",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 1
quorate_disk_info{device="x",model="SAMSUNG MZWLL3T2HAJQ-00005",node="pve1",path="/dev/x",serial="S0000000000001",type="nvme",use="osd.4"} 1
quorate_disk_spare_low{device="x",model="SAMSUNG MZWLL3T2HAJQ-00005",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0
quorate_disk_temperature_celsius{device="x",model="SAMSUNG MZWLL3T2HAJQ-00005",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 40
quorate_disk_temperature_limit_celsius{device="x",model="SAMSUNG MZWLL3T2HAJQ-00005",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 80
quorate_disk_wear_ratio{device="x",model="SAMSUNG MZWLL3T2HAJQ-00005",node="pve1",path="/dev/x",serial="S0000000000001",use="osd.4"} 0`},
		"an NVMe disk that reports only that its endurance is used up": {`{"device":{"protocol":"NVMe"},"model_name":"PM9A1","serial_number":"A",
"smart_status":{"passed":false},"nvme_smart_health_information_log":{"critical_warning":4,"percentage_used":100,"media_errors":2}}`, `
quorate_disk_errors{device="x",model="PM9A1",node="pve1",path="/dev/x",serial="A",type="media",use="osd.4"} 2
quorate_disk_failing{device="x",model="PM9A1",node="pve1",path="/dev/x",serial="A",use="osd.4"} 0
quorate_disk_info{device="x",model="PM9A1",node="pve1",path="/dev/x",serial="A",type="nvme",use="osd.4"} 1
quorate_disk_temperature_limit_celsius{device="x",model="PM9A1",node="pve1",path="/dev/x",serial="A",use="osd.4"} 80
quorate_disk_wear_ratio{device="x",model="PM9A1",node="pve1",path="/dev/x",serial="A",use="osd.4"} 1`},
		"a failing disk in a USB case": {`{"device":{"protocol":"ATA","type":"usbjmicron"},"model_name":"HDS721050DLE630","serial_number":"B","rotation_rate":7200,
"smart_status":{"passed":false},"ata_smart_attributes":{"table":[{"id":5,"raw":{"string":"1975"}},{"id":197,"raw":{"string":"8 (9 10)"}}]}}`, `
quorate_disk_errors{device="x",model="HDS721050DLE630",node="pve1",path="/dev/x",serial="B",type="media",use="osd.4"} 1983
quorate_disk_failing{device="x",model="HDS721050DLE630",node="pve1",path="/dev/x",serial="B",use="osd.4"} 1
quorate_disk_info{device="x",model="HDS721050DLE630",node="pve1",path="/dev/x",serial="B",type="hdd",use="osd.4"} 1
quorate_disk_pending_sectors{device="x",model="HDS721050DLE630",node="pve1",path="/dev/x",serial="B",use="osd.4"} 8
quorate_disk_temperature_limit_celsius{device="x",model="HDS721050DLE630",node="pve1",path="/dev/x",serial="B",use="osd.4"} 60`},
		"a disk without SMART": {`{"device":{"protocol":"SCSI"},"scsi_model_name":"Raid 1 Volume","smart_status":{}}`, `
quorate_disk_info{device="x",model="Raid 1 Volume",node="pve1",path="/dev/x",serial="",type="hdd",use="osd.4"} 1
quorate_disk_temperature_limit_celsius{device="x",model="Raid 1 Volume",node="pve1",path="/dev/x",serial="",use="osd.4"} 60`},
	} {
		t.Run(name, func(t *testing.T) {
			report := []byte(c.report)
			if strings.HasSuffix(c.report, ".json") {
				var err error
				if report, err = os.ReadFile("testdata/smartctl/" + c.report); err != nil {
					t.Fatal(err)
				}
			}
			got := diskLines(t, "quorate_disk_", nil, hardware.Disk{Node: "pve1", Device: "x", Path: "/dev/x", Use: "osd.4", Report: report})
			if d := cmp.Diff(strings.TrimSpace(c.want), got); d != "" {
				t.Error(d)
			}
		})
	}
}

func TestDisksHaveTheMetricsOfSmartctlExporter(t *testing.T) {
	report, err := os.ReadFile("testdata/smartctl/hitachi-sas.json")
	if err != nil {
		t.Fatal(err)
	}
	const want = `
smartctl_device_block_size{blocks_type="logical",device="sda"} 512
smartctl_device_bytes_read{device="sda"} 1.62438759e+14
smartctl_device_bytes_written{device="sda"} 1.2755126e+14
smartctl_device_capacity_blocks{device="sda"} 1.172123568e+09
smartctl_device_capacity_bytes{device="sda"} 6.00127266816e+11
smartctl_device_power_cycle_count{device="sda"} 70
smartctl_device_power_on_seconds{device="sda"} 8.051352e+07
smartctl_device_rotation_rate{device="sda"} 10020
smartctl_device_smart_status{device="sda"} 1
smartctl_device_smartctl_exit_status{device="sda"} 0
smartctl_device_temperature{device="sda",temperature_type="current"} 26
smartctl_device_temperature{device="sda",temperature_type="drive_trip"} 85
smartctl_devices 1
smartctl_device{ata_additional_product_id="unknown",ata_version="",device="sda",firmware_version="",form_factor="2.5 inches",interface="scsi",model_family="unknown",model_name="HITACHI H109060SESUN600G",protocol="SCSI",sata_version="",scsi_product="H109060SESUN600G",scsi_revision="A31A",scsi_vendor="HITACHI",scsi_version="SPC-4",serial_number="S0000000000001"} 1`
	if d := cmp.Diff(strings.TrimSpace(want), diskLines(t, "smartctl_device", nil, hardware.Disk{Device: "sda", Report: report})); d != "" {
		t.Error(d)
	}
	const attribute = `smartctl_device_attribute{attribute_flags_long="prefailure,updated_online,event_count,auto_keep",attribute_flags_short="PO--CK",attribute_id="5",attribute_name="Reallocated_Sector_Ct",attribute_value_type="raw",device="sda"} 304`
	if report, err = os.ReadFile("testdata/smartctl/seagate-reallocated.json"); err != nil {
		t.Fatal(err)
	}
	if got := diskLines(t, "smartctl_device_attribute", nil, hardware.Disk{Device: "sda", Report: report}); !strings.Contains(got, attribute+"\n") {
		t.Errorf("%s is missing in:\n%s", attribute, got)
	}
}

func TestADiskWithTwoPathsIsOneDisk(t *testing.T) {
	report := []byte(`{"model_name":"M","serial_number":"S","temperature":{"current":30}}`)
	other := []byte(`{"model_name":"M","serial_number":"T","temperature":{"current":31}}`)
	got := diskLines(t, "smartctl_device_t", nil,
		hardware.Disk{Device: "sda", Report: report}, hardware.Disk{Device: "bus_0_megaraid_0", Report: report},
		hardware.Disk{Device: "sdb", Report: other, Asleep: true})
	if want := `smartctl_device_temperature{device="sda",temperature_type="current"} 30`; got != want {
		t.Errorf("got %s, want only %s: sdb sleeps", got, want)
	}
}

func TestADiskWithoutAReportHasItsStateAndNoValues(t *testing.T) {
	got := diskLines(t, "quorate_disk_", nil,
		hardware.Disk{Node: "pve1", Device: "sda", Path: "/dev/sda", Model: "M", Serial: "S", Use: "osd.1", State: hardware.DiskMissing, ReadAt: time.Unix(900, 0)},
		hardware.Disk{Node: "pve1", Device: "sda", Path: "/dev/sda", Model: "LOGICAL VOLUME", State: hardware.DiskNoData})
	const want = `
quorate_disk_report_timestamp_seconds{device="sda",model="M",node="pve1",path="/dev/sda",serial="S",use="osd.1"} 900
quorate_disk_state{device="sda",model="LOGICAL VOLUME",node="pve1",path="/dev/sda",serial="",state="no_data",use=""} 1
quorate_disk_state{device="sda",model="M",node="pve1",path="/dev/sda",serial="S",state="missing",use="osd.1"} 1`
	if d := cmp.Diff(strings.TrimSpace(want), got); d != "" {
		t.Error(d)
	}
}

func TestPoolsHaveTheirStates(t *testing.T) {
	pools := hardware.Pools{
		Node: "pve1", ReadAt: time.Unix(900, 0),
		ZFS: []hardware.ZFSPool{
			{Name: "rpool", State: "degraded", Errors: hardware.ZFSErrors{Known: true, Read: 1, Write: 2, Checksum: 3}, Space: hardware.Space{Used: 1 << 30}},
			{Name: "tank", State: "suspended"},
		},
		Arrays:    []hardware.Array{{Name: "md0", State: hardware.ArrayDegraded}},
		RootSpace: hardware.Space{Used: 30, Available: 10},
		Thin:      []hardware.ThinPool{{Name: "pve/data", MetadataUsed: 900, MetadataTotal: 1000}, {Name: "vg/dead", Failed: true}},
	}
	collect := built(t, PoolsSpec(), Sources{Pools: func(context.Context) (hardware.Pools, error) { return pools, nil }})
	const want = `
quorate_local_pool_full{node="pve1",pool="pve/data"} 0
quorate_local_pool_full{node="pve1",pool="rpool"} 1
quorate_md_array_state{node="pve1",pool="md0",state="degraded"} 1
quorate_pools_read_timestamp_seconds{node="pve1"} 900
quorate_root_used_ratio{node="pve1"} 0.75
quorate_thin_pool_failed{node="pve1",pool="pve/data"} 0
quorate_thin_pool_failed{node="pve1",pool="vg/dead"} 1
quorate_thin_pool_metadata_ratio{node="pve1",pool="pve/data"} 0.9
quorate_zfs_pool_errors{node="pve1",pool="rpool",type="checksum"} 3
quorate_zfs_pool_errors{node="pve1",pool="rpool",type="data"} 0
quorate_zfs_pool_errors{node="pve1",pool="rpool",type="read"} 1
quorate_zfs_pool_errors{node="pve1",pool="rpool",type="write"} 2
quorate_zfs_pool_fault{node="pve1",pool="rpool"} 1
quorate_zfs_pool_fault{node="pve1",pool="tank"} 2
quorate_zfs_pool_state{node="pve1",pool="rpool",state="degraded"} 1
quorate_zfs_pool_state{node="pve1",pool="tank",state="suspended"} 1`
	if d := cmp.Diff(strings.TrimSpace(want), strings.Join(haLines(t, scraped{t: t, collect: collect}), "\n")); d != "" {
		t.Error(d)
	}
}

func TestDisksThatCannotBeReadAreAnError(t *testing.T) {
	if got := diskLines(t, "", errors.New("no access")); got != "" {
		t.Errorf("got %s", got)
	}
}

func TestSensorsHaveTheMetricsOfNodeExporter(t *testing.T) {
	collect := built(t, SensorsSpec(), Sources{Sensors: func(context.Context) ([]hardware.Sensor, error) {
		return []hardware.Sensor{
			{Chip: "platform_coretemp_0", ChipName: "coretemp", Name: "temp1", Label: "Package id 0", Values: map[string]float64{"temp_input": 45000, "temp_crit": 100000}},
			{Chip: "platform_nct6775_656", ChipName: "nct6779", Name: "fan2", Values: map[string]float64{"fan_input": 1180}},
			{Chip: "acpi_power_meter", ChipName: "power_meter", Name: "power1", Values: map[string]float64{"power_average": 96e6}},
		}, nil
	}})
	const want = `
node_hwmon_chip_names{chip="acpi_power_meter",chip_name="power_meter"} 1
node_hwmon_chip_names{chip="platform_coretemp_0",chip_name="coretemp"} 1
node_hwmon_chip_names{chip="platform_nct6775_656",chip_name="nct6779"} 1
node_hwmon_fan_rpm{chip="platform_nct6775_656",sensor="fan2"} 1180
node_hwmon_power_average_watt{chip="acpi_power_meter",sensor="power1"} 96
node_hwmon_sensor_label{chip="platform_coretemp_0",label="Package id 0",sensor="temp1"} 1
node_hwmon_temp_celsius{chip="platform_coretemp_0",sensor="temp1"} 45
node_hwmon_temp_crit_celsius{chip="platform_coretemp_0",sensor="temp1"} 100`
	if d := cmp.Diff(strings.TrimSpace(want), strings.Join(haLines(t, scraped{t: t, collect: collect}), "\n")); d != "" {
		t.Error(d)
	}
}

func TestALostDiskNamesEachOfItsOSDs(t *testing.T) {
	got := diskLines(t, "quorate_osd_", nil,
		hardware.Disk{Node: "pve1", Device: "sda", Serial: "S", Use: "boot loader, osd.1, osd.12", State: hardware.DiskMissing},
		hardware.Disk{Node: "pve1", Device: "sdb", Use: "osd.1", State: hardware.DiskNoData})
	const want = `
quorate_osd_disk_lost{ceph_daemon="osd.1",disk="S",node="pve1"} 1
quorate_osd_disk_lost{ceph_daemon="osd.1",disk="sdb",node="pve1"} 0
quorate_osd_disk_lost{ceph_daemon="osd.12",disk="S",node="pve1"} 1`
	if d := cmp.Diff(strings.TrimSpace(want), got); d != "" {
		t.Error(d)
	}
}
