package hardware

import (
	"math"
	"slices"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// Wear returns the used fraction of an SSD's rated endurance. It is unknown for a hard disk.
//
// Wear prefers the values that a standard defines: those of NVMe and SCSI, and the device statistics of ATA. Without them, it uses those
// SMART attributes whose meaning is known for the disk's family.
func (r Report) Wear() (ratio float64, known bool) {
	for _, path := range []string{"nvme_smart_health_information_log.percentage_used", "scsi_percentage_used_endurance_indicator"} {
		if percent, known := r.Number(path); known {
			return percent / 100, true
		}
	}

	if rate, _ := r.Number("rotation_rate"); rate > 0 {
		return 0, false
	}
	if percent, known := r.enduranceStatistic(); known {
		return percent / 100, true
	}

	var attributes []Attribute
	for _, a := range r.Attributes() {
		value, hasValue := a.Number("value")
		if !hasValue {
			value = math.Inf(1)
		}
		attributes = append(attributes, Attribute{Name: a.Text("name"), Value: value, Raw: a.Text("raw.string")})
	}
	return wearOf(r.Text("model_family")+" "+r.Model(), attributes)
}

// An Attribute is a SMART attribute of a SATA disk.
type Attribute struct {
	Name  string
	Value float64 // the normalized one
	Raw   string
}

// WearOfModel returns the wear of a SATA SSD whose family in smartctl's database is not given, as by the API of Proxmox VE. It is unknown
// if it depends on that family, and neither the model nor the names of the attributes show it.
func WearOfModel(model string, attributes []Attribute) (ratio float64, known bool) {
	isNamedAsInRaw := func(a Attribute) bool { return namesOfCountsInRaw.MatchString(a.Name) }
	switch {
	case modelCountsInRaw.MatchString(model), slices.ContainsFunc(attributes, isNamedAsInRaw):
		return wearOf("Phison "+model, attributes)
	case modelCountsInValue.MatchString(model):
		return wearOf(model, attributes)
	}
	return wearOf(model, slices.DeleteFunc(slices.Clone(attributes), dependsOnFamily))
}

// dependsOnFamily reports whether an attribute gives another life in the families of countsInRaw than in the others. Many of the others
// leave the raw value at 0 or 1. In the former, such a raw value comes only with a value of 99 or 100.
func dependsOnFamily(a Attribute) bool {
	raw, hasRaw := Report{"raw": a.Raw}.Number("raw")
	isPercentage := hasRaw && raw <= 100 && (raw > 1 || a.Value >= 99)
	return (a.Name == "SSD_Life_Left" || a.Name == "Remaining_Lifetime_Perc") && isPercentage && raw != a.Value
}

// wearOf returns the wear of a SATA SSD from its attributes. family has its family and its model. If several attributes give the remaining
// life, the worst one counts, because some stay at 100 for the whole life of the disk.
func wearOf(family string, attributes []Attribute) (ratio float64, known bool) {
	for _, a := range attributes {
		if left, ok := lifeLeft(family, a); ok {
			ratio = max(ratio, (100-left)/100)
			known = true
		}
	}
	return ratio, known
}

// enduranceStatistic returns the device statistic "Percentage Used Endurance Indicator".
func (r Report) enduranceStatistic() (percent float64, known bool) {
	const solidStatePage, enduranceOffset = 7, 8
	for _, page := range r.objects("ata_device_statistics.pages") {
		if number, _ := page.Number("number"); number != solidStatePage {
			continue
		}
		for _, entry := range page.objects("table") {
			if offset, _ := entry.Number("offset"); offset == enduranceOffset {
				return entry.Number("value") // smartctl omits a value that is not valid
			}
		}
	}
	return 0, false
}

var (
	// remainingNames are attributes with the remaining percentage. These names can be trusted, because smartctl gives them only to the
	// attributes of disk models that it knows.
	remainingNames = []string{
		"SSD_Life_Left", "Perc_Rated_Life_Remain", "Remaining_Lifetime_Perc", "Percent_Lifetime_Remain", "Lifetime_Left",
		"PCT_Life_Remaining", "Lifetime_Remaining", "Percent_Life_Remaining",
	}
	// usedNames are attributes that have the used percentage in the raw value.
	usedNames = []string{"Percent_Lifetime_Used", "Perc_Rated_Life_Used"}
	// defaultNames are the names that smartctl gives to the attributes 177 and 233 of any SSD, whatever the SSD counts in them. So these
	// attributes can be trusted only for some families of disks. For example, Media_Wearout_Indicator counts up or down on SSDs of WD,
	// depending on the firmware.
	defaultNames = []string{"Wear_Leveling_Count", "Media_Wearout_Indicator"}

	// countsDown matches the families in which the attributes of defaultNames go from 100 down to 0.
	countsDown = lazyregexp.New(`(?i)samsung|\bMZ7|intel|solidigm|\bSSDSC|plextor|RealSSD`)
	// countsInRaw matches the families that have the remaining percentage in the raw value. Their normalized value can stay at 100.
	countsInRaw = lazyregexp.New(`Phison|Silicon Motion`)
	// namesOfCountsInRaw matches the names that smartctl's database gives to attributes only in these families.
	namesOfCountsInRaw = lazyregexp.New(`Phison|SiliconMotion|^Bad_Blk_Ct_(Erl/Lat|Lat/Erl)$|^TLC_Writes_32MiB$`)
	// modelCountsInRaw and modelCountsInValue match common models whose raw value and value add up to 100, in opposite ways.
	modelCountsInRaw   = lazyregexp.New(`^KINGSTON +SA400`)
	modelCountsInValue = lazyregexp.New(`^KINGSTON +SUV[45]00`)
)

// lifeLeft returns the remaining percentage of the endurance from the SMART attribute a. known is false unless the attribute is known to
// hold this percentage in this family of disks.
func lifeLeft(family string, a Attribute) (percent float64, known bool) {
	name, value := a.Name, a.Value
	hasValue := value <= 100
	raw, hasRaw := Report{"raw": a.Raw}.Number("raw")
	switch {
	case slices.Contains(remainingNames, name) && countsInRaw.MatchString(family):
		unused := raw == 0 && value == 100 // the disk does not maintain this attribute
		return raw, hasRaw && raw <= 100 && !unused
	case slices.Contains(remainingNames, name):
		ambiguous := value == 100 && raw > 1 && raw < 100 // the value is stuck at 100, and raw could be the used or the remaining part
		return value, hasValue && !ambiguous
	case slices.Contains(usedNames, name):
		// raw is the used and value is the remaining percentage, so they must add up to about 100. The sum may be higher when the
		// endurance is used up, because value stops at 1 or 0 while raw keeps rising.
		isAtLeast100 := raw >= 99-value
		isAtMost100 := raw <= 101-value || value <= 1
		return value, hasValue && hasRaw && isAtLeast100 && isAtMost100
	case slices.Contains(defaultNames, name):
		return value, hasValue && countsDown.MatchString(family)
	}
	return 0, false
}
