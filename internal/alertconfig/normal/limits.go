package normal

import (
	"strconv"
	"time"
)

// ThinMetadataPercent is the default threshold of ThinPoolMetadataNearFull.
const ThinMetadataPercent = 80

// A Limit is the default limit of a value that the exporter measures.
type Limit struct {
	Alert   string
	Default float64 // in Unit
	Unit    Unit
	IsFixed bool // the file cannot change it
}

// A Unit is that of a threshold in the file.
type Unit string

// The units. A limit in DaysLeft is a lower one, and the others are upper ones.
const (
	Percent  Unit = "%"
	DaysLeft Unit = "days"
	Seconds  Unit = "s"
)

// inBaseUnit returns a threshold as a ratio or in seconds.
func (u Unit) inBaseUnit(threshold float64) float64 {
	switch u {
	case Percent:
		return threshold / 100
	case DaysLeft:
		return threshold * (24 * time.Hour).Seconds()
	}
	return threshold
}

// Format returns a threshold with its unit.
func (u Unit) Format(threshold float64) string {
	number := strconv.FormatFloat(threshold, 'f', -1, 64)
	if u == "" {
		return number
	}
	return number + " " + string(u)
}

// limits is the only place with these numbers. The page, `quorate status`, the core, the dashboards and the full set all get them from here.
var limits = [...]Limit{
	{Alert: "CephPoolNearFull", Default: 85, Unit: Percent},
	{Alert: "ContainerDiskNearFull", Default: 90, Unit: Percent},
	{Alert: "ContainerMemoryLow", Default: 95, Unit: Percent},
	{Alert: "DiskWearOut", Default: 85, Unit: Percent},
	{Alert: "MigrationLongPause", Default: 5, Unit: Seconds}, // of one part of the pause; the full set adds the parts, and has its own default
	{Alert: "NodeCertificateExpires", Default: 14, Unit: DaysLeft},
	{Alert: "NodeClockWrong", Default: 60, Unit: Seconds},
	{Alert: "NodeMemoryLow", Default: 90, Unit: Percent},
	{Alert: "QuorateTokenExpires", Default: 7, Unit: DaysLeft, IsFixed: true},
	{Alert: "StorageFull", Default: 98, Unit: Percent},
	{Alert: "StorageNearFull", Default: 90, Unit: Percent},
	{Alert: "ThinPoolMetadataFull", Default: 95, Unit: Percent, IsFixed: true},
	{Alert: "ThinPoolMetadataNearFull", Default: ThinMetadataPercent, Unit: Percent},
	{Alert: "VMDiskFull", Default: 98, Unit: Percent},
	{Alert: "VMDiskNearFull", Default: 90, Unit: Percent},
}

// Limits returns all limits, in the order of their alerts' names.
func Limits() []Limit {
	all := limits
	return all[:]
}

// LimitOf returns the limit of an alert, and whether the exporter has one.
func LimitOf(alert string) (Limit, bool) {
	for _, l := range limits {
		if l.Alert == alert {
			return l, true
		}
	}
	return Limit{}, false
}

// Base returns the default as a ratio or in seconds.
func (l Limit) Base() float64 { return l.Unit.inBaseUnit(l.Default) }

// IsPassed reports whether a value is beyond a limit. Both are ratios, or in seconds.
func (l Limit) IsPassed(value, limit float64) bool {
	switch {
	case l.Unit == DaysLeft:
		return value < limit
	case l.Alert == "DiskWearOut": // disks report whole percents
		const roundingError = 1e-9
		return value >= limit-roundingError
	}
	return value > limit
}
