package hardware

import (
	"fmt"
	"strings"
	"testing"
)

// ataReport returns the report of a SATA disk. An attribute is "ID NAME VALUE RAW", and more is the start of the JSON object.
func ataReport(t *testing.T, more string, attributes ...string) Report {
	t.Helper()
	var table []string
	for _, a := range attributes {
		f := strings.Fields(a)
		table = append(table, fmt.Sprintf(`{"id":%s,"name":%q,"value":%s,"raw":{"string":%q}}`, f[0], f[1], f[2], f[3]))
	}
	r, err := NewReport([]byte(`{` + more + `,"ata_smart_attributes":{"table":[` + strings.Join(table, ",") + `]}}`))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func shown(v float64, known bool) string {
	if !known {
		return "absent"
	}
	return fmt.Sprint(v)
}

func TestWearIsReadOnlyWhereItsMeaningIsKnown(t *testing.T) {
	const statistic = `,"ata_device_statistics":{"pages":[{"number":1,"table":[{"offset":8,"value":77}]},{"number":7,"table":[{"offset":8%s}]}]}`
	for _, c := range []struct {
		name, family, more string
		attributes         []string
		want               string
	}{
		{"the statistic comes first", "Samsung based SSDs", fmt.Sprintf(statistic, `,"value":12`), []string{"177 Wear_Leveling_Count 99 5"}, "0.12"},
		{"a statistic above 100", "", fmt.Sprintf(statistic, `,"value":130`), nil, "1.3"},
		{"a statistic that is not valid", "Samsung based SSDs", fmt.Sprintf(statistic, ""), []string{"177 Wear_Leveling_Count 90 5"}, "0.1"},
		{"Phison counts in the raw value", "Phison Driven SSDs", "", []string{"231 SSD_Life_Left 100 74"}, "0.26"},
		{"Phison with a value that counts up", "Phison Driven SSDs", "", []string{"231 SSD_Life_Left 2 98"}, "0.02"},
		{"Phison without a raw value", "Phison Driven OEM SSDs", "", []string{"231 SSD_Life_Left 100 0"}, "absent"},
		{"Silicon Motion", "Silicon Motion based SSDs", "", []string{"169 Remaining_Lifetime_Perc 100 96", "177 Wear_Leveling_Count 100 50"}, "0.04"},
		{"WD counts in either direction", "WD Blue / Red / Green SSDs", "", []string{"230 Media_Wearout_Indicator 1 0x012800140128"}, "absent"},
		{"WD with the statistic", "WD Blue / Red / Green SSDs", fmt.Sprintf(statistic, `,"value":2`), []string{"230 Media_Wearout_Indicator 2 0"}, "0.02"},
		{"177 does not hide 231", "Kingston SSDNow UV400/500", "", []string{"177 Wear_Leveling_Count 100 9", "231 SSD_Life_Left 1 99"}, "0.99"},
		{"a default name on an unknown model", "", "", []string{"177 Wear_Leveling_Count 100 9", "233 Media_Wearout_Indicator 1 4711"}, "absent"},
		{"a value that may stay at 100", "Apacer SSDs", "", []string{"231 Lifetime_Left 100 60"}, "absent"},
		{"a value above 100", "SK hynix SATA SSDs", "", []string{"231 SSD_Life_Left 253 0"}, "absent"},
		{"Micron", "Micron 5100 / 52x0 / 5300 / 5400 SSDs", "", []string{"202 Percent_Lifetime_Remain 93 7"}, "0.07"},
		{"a used part that agrees with the value", "Crucial/Micron RealSSD m4/C400", "", []string{"202 Perc_Rated_Life_Used 80 20"}, "0.2"},
		{"a used part that does not", "ATP SATA III Superior Line SSDs", "", []string{"202 Percent_Lifetime_Used 3 3"}, "absent"},
		{"a hard disk", "", `,"rotation_rate":7200`, []string{"231 SSD_Life_Left 40 0"}, "absent"},
	} {
		r := ataReport(t, fmt.Sprintf(`"model_family":%q`, c.family)+c.more, c.attributes...)
		if got := shown(r.Wear()); got != c.want {
			t.Errorf("%s: wear %s, want %s", c.name, got, c.want)
		}
	}
}

func TestOnlyCountersOfErrorsThatWereReadCount(t *testing.T) {
	const hdd, ssd = `"rotation_rate":7200`, `"rotation_rate":0`
	const defects, log = `"scsi_grown_defect_list":56`, `"scsi_error_counter_log":{"read":{"total_uncorrected_errors":2}}`
	const failed = `,"smartctl":{"exit_status":4}`
	for _, c := range []struct {
		name, more string
		attributes []string
		want       string // media, link, pending
	}{
		{"a hard disk", hdd, []string{"5 Reallocated_Sector_Ct 90 380", "197 Current_Pending_Sector 100 7", "199 UDMA_CRC_Error_Count 200 3"}, "387 3 7"},
		{"the table is missing", hdd + failed, nil, "absent absent absent"},
		{"OCZ counts reads and writes", ssd, []string{"198 Host_Reads_GiB 100 5021", "199 Host_Writes_GiB 100 7310"}, "absent absent absent"},
		{"Indilinx too", ssd, []string{"187 Total_Unc_NAND_Reads 100 1", "198 Read_Sectors_Tot_Ct 0 99", "199 Write_Sectors_Tot_Ct 0 99"}, "1 absent absent"},
		{"an SSD with other names", ssd, []string{"187 Reported_UE_Counts 100 2", "197 Current_Pending_ECC_Cnt 100 1", "199 SATA_CRC_Error 100 0"}, "2 0 absent"},
		{"a SAS disk", defects + "," + log, nil, "58 absent absent"},
		{"a SAS disk without a list of defects", log, nil, "2 absent absent"},
		{"a SAS disk whose list could not be read", log + failed, nil, "absent absent absent"},
		{"an NVMe disk whose log could not be read", `"device":{"protocol":"NVMe"}` + failed, nil, "absent absent absent"},
	} {
		r := ataReport(t, c.more, c.attributes...)
		if got := shown(r.MediaErrors()) + " " + shown(r.LinkErrors()) + " " + shown(r.PendingSectors()); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
