package install

import (
	"fmt"
	"math/bits"
	"regexp"
	"strconv"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/text/human"
)

// seriesPer is the estimated number of series that a pager stores for each node, corosync link and guest. A node is assumed to have ten
// disks and OSDs. `make bench` measures the real numbers.
type seriesPer struct{ node, link, guest int }

func allSeries() seriesPer  { return seriesPer{node: 1900, link: 32, guest: 105} }
func leanSeries() seriesPer { return seriesPer{node: 550, link: 18, guest: 50} }

func (per seriesPer) of(nodes, guests int) int {
	const linksPerPeer = 2
	return per.node*nodes + per.link*linksPerPeer*nodes*(nodes-1) + per.guest*guests
}

const (
	// leanSeriesThreshold is the number of series above which a pager stores only the series that rules, dashboards and commands read.
	leanSeriesThreshold = 30000

	defaultRetention = model.Duration(30 * 24 * time.Hour)
	// A series has 5,760 samples a day. In a TSDB block, a sample takes about 1 byte, including its share of the index.
	bytesPerSeriesAndDay = 5760
	// The write-ahead log holds the last 3 hours (720 samples of 5 bytes for each series), and counts towards the disk limit.
	logBytesPerSeries = 720 * 5

	// The memory limit is baseMemory plus memoryPerSeries for each series. That is more than twice what Prometheus needs without queries,
	// so the cluster can grow.
	baseMemory      = 256 * mebibyte
	memoryPerSeries = 10 << 10
	// samplesPerGibibyte is the number of samples that one query may load, for each GiB of the memory limit. Prometheus runs at most eight
	// queries at once, and eight of this size take a third of the memory.
	samplesPerGibibyte = 2_500_000
)

// A Disk is the file system of a node that has the data of Prometheus. All numbers are bytes. The zero value is an unknown disk.
type Disk struct {
	Free  int64
	Used  int64 // by the data of Prometheus
	Limit int64 // the disk limit in the installed unit of Prometheus; 0 if there is none
}

// Limits are the resource limits of the Prometheus on one node.
type Limits struct {
	Lean      bool // store only the series that rules, dashboards and commands read
	Series    int  // the estimated number of series
	Retention model.Duration
	Disk      int64 // bytes
	Memory    int64 // bytes
}

// Limits returns the limits for the size of the cluster, the disk of a node and the settings.
func (c Config) Limits(disk Disk) Limits {
	l := Limits{
		Series:    allSeries().of(len(c.Nodes), c.Guests),
		Retention: c.Settings.Retention,
		Disk:      c.Settings.DiskLimit,
		Memory:    c.Settings.MemoryLimit,
	}
	if l.Series > leanSeriesThreshold && !c.Settings.KeepAllSeries {
		l.Lean = true
		l.Series = leanSeries().of(len(c.Nodes), c.Guests)
	}

	// Choose each limit that the user has not set.
	if l.Retention == 0 {
		l.Retention = defaultRetention
	}
	if l.Memory == 0 {
		needed := baseMemory + int64(l.Series)*memoryPerSeries
		l.Memory = (needed + gibibyte - 1) / gibibyte * gibibyte // rounded up to whole GiB
	}
	if l.Disk == 0 {
		l.Disk = disk.limitFor(l.bytesFor(time.Duration(l.Retention)))
	}
	return l
}

// bytesFor returns the estimated disk space that the data of a duration takes.
func (l Limits) bytesFor(d time.Duration) int64 {
	return int64(float64(l.Series) * (logBytesPerSeries + bytesPerSeriesAndDay*d.Hours()/24))
}

// limitFor returns a disk limit for the number of bytes in needed, but at most a quarter of the space that is available to Prometheus. The
// limit is a power of two, so that it stays the same between runs of setup if the free space changes a little. If a higher limit is
// installed and still fits, it stays, because lowering it would delete data.
func (d Disk) limitFor(needed int64) int64 {
	limit := max(gibibyte, powerOfTwoAbove(needed))
	if d == (Disk{}) {
		return limit
	}

	quarter := (d.Free + d.Used) / 4
	limit = min(limit, powerOfTwoAbove(quarter)/2)
	limit = max(limit, minDiskLimit)
	if d.Limit > limit && d.Fits(d.Limit) {
		return d.Limit
	}
	return limit
}

// powerOfTwoAbove returns the smallest power of two that is greater than n.
func powerOfTwoAbove(n int64) int64 { return 1 << bits.Len64(uint64(n)) }

// Fits reports whether at least half of the free space remains if the data grows to limit. It is true for an unknown disk.
func (d Disk) Fits(limit int64) bool { return d == (Disk{}) || limit-d.Used <= d.Free/2 }

// Kept returns for how long the pager is expected to keep data: the retention, or less if the disk limit is reached first.
func (l Limits) Kept() time.Duration {
	diskPerSeries := float64(l.Disk) / float64(max(l.Series, 1))
	days := (diskPerSeries - logBytesPerSeries) / bytesPerSeriesAndDay
	if days >= time.Duration(l.Retention).Hours()/24 {
		return time.Duration(l.Retention)
	}
	return time.Duration(max(days, 0) * 24 * float64(time.Hour))
}

// String describes the limits for a plan.
func (l Limits) String() string {
	roundedSeries := (l.Series + 500) / 1000 * 1000
	return fmt.Sprintf("Prometheus stores about %d series for %s, in at most %s on disk and %s of memory",
		roundedSeries, human.Days(l.Kept()), human.Size(l.Disk), human.Size(l.Memory))
}

var diskFlag = regexp.MustCompile(`--storage\.tsdb\.retention\.size=(\d+)([MG])B`)

// InstalledDiskLimit returns the disk limit in bytes from the text of a Prometheus unit, or 0 if it has none.
func InstalledDiskLimit(unit string) int64 {
	found := diskFlag.FindStringSubmatch(unit)
	if found == nil {
		return 0
	}
	n, _ := strconv.ParseInt(found[1], 10, 32) // on overflow, ParseInt returns the largest value
	if found[2] == "G" {
		return n * gibibyte
	}
	return n * mebibyte
}

// A HistoryNeed says how far back the rule of an alert reads.
type HistoryNeed struct {
	Alert string
	Needs time.Duration
}

// HistoryNeeds returns the alerts that compare with earlier days, longest need first. For all other alerts, 25 hours of data are enough.
func HistoryNeeds() []HistoryNeed {
	const day = 24 * time.Hour
	return []HistoryNeed{
		{"DiskWearOut", 14 * day}, {"TemperatureUnusual", 8 * day}, {"DiskErrors", 7 * day}, {"NetworkPortSlow", 7 * day},
		{"CephPoolGrowth", 2 * day}, {"StorageGrowth", 2 * day},
	}
}

// Lacking returns the alerts that cannot work if Prometheus has data only for the duration history.
func Lacking(history time.Duration) (alerts []string) {
	for _, n := range HistoryNeeds() {
		if n.Needs > history {
			alerts = append(alerts, n.Alert)
		}
	}
	return alerts
}
