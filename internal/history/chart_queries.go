package history

import (
	"fmt"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A Subject is what a page is about: a guest, a storage, a pool of Ceph, a node, or with no field set, the cluster.
type Subject struct {
	Guest       pve.GuestID // with its kind
	MountPoints []string    // of the file systems of a VM that are drawn

	Storage      string
	StorageNodes []string // whose values of the storage are read

	PoolID string

	Node string
}

func (s Subject) isGuest() bool { return s.Guest.VMID != 0 }

func (s Subject) isNode() bool { return s.Node != "" }

// id returns the label id of a guest or a node.
func (s Subject) id() string {
	if s.isGuest() {
		return s.Guest.Label()
	}
	return nodePrefix + s.Node
}

func (s Subject) scope() scope {
	if s.isGuest() {
		return scope{hasGuests: true, guests: idMatcher(s.id())}
	}
	return scope{}
}

// Metrics that only the charts read.
const (
	diskReadMetric        = "pve_disk_read_bytes_total"
	diskWrittenMetric     = "pve_disk_written_bytes_total"
	networkReceiveMetric  = "pve_network_receive_bytes_total"
	networkTransmitMetric = "pve_network_transmit_bytes_total"
	nodeMemoryMetric      = "quorate_node_memory_used_ratio"
	storageUsedMetric     = "quorate_storage_used_ratio"
	cephTrafficMetric     = "quorate_ceph_client_bytes_per_second"
	cephUsedMetric        = "ceph_cluster_total_used_raw_bytes"
	cephSizeMetric        = "ceph_cluster_total_bytes"
	migrationStartMetric  = "quorate_migration_start_timestamp_seconds"
)

// ChartMetrics returns the metrics that Prometheus must store for the charts.
func ChartMetrics() []string {
	return []string{
		metricname.PVECPUUsageRatio, metricname.PVEMemoryUsageBytes, metricname.PVEMemorySizeBytes,
		diskReadMetric, diskWrittenMetric, networkReceiveMetric, networkTransmitMetric,
		metricname.GuestPressureRatio, metricname.GuestFileSystemUsedBytes, metricname.GuestFileSystemSizeBytes,
		nodeMemoryMetric, metricname.NodeIOWaitRatio, metricname.NodeLoad1,
		metricname.NodeNetworkReceiveBytesPerSecond, metricname.NodeNetworkTransmitBytesPerSecond,
		cephTrafficMetric, cephUsedMetric, cephSizeMetric, metricname.CephPoolPercentUsed,
		migrationStartMetric, metricname.GuestBackupTimestamp, metricname.GuestTasksRunning,
	}
}

// A chartQuery says what a chart shows.
type chartQuery struct {
	title string
	unit  Unit
	lines []lineQuery
}

func chartOf(title string, unit Unit, lines ...lineQuery) chartQuery {
	return chartQuery{title: title, unit: unit, lines: lines}
}

// A lineQuery says what a line shows. Its query depends on the step.
type lineQuery struct {
	name    string
	isLimit bool
	read    func(*chartReader) ([]float64, error)
}

func gauge(name, metric, matchers string) lineQuery {
	return lineQuery{name: name, read: func(r *chartReader) ([]float64, error) { return r.values(r.highest(metric, matchers)) }}
}

func counter(name, metric, matchers string) lineQuery {
	return lineQuery{name: name, read: func(r *chartReader) ([]float64, error) { return r.values(r.highestRate(rate, metric, matchers)) }}
}

func diskCounter(name, metric, matchers string) lineQuery {
	return lineQuery{name: name, read: func(r *chartReader) ([]float64, error) { return r.readDiskRate(metric, matchers) }}
}

// share returns the line of one gauge as a share of another.
func share(name, part, whole, matchers string) lineQuery {
	return lineQuery{name: name, read: func(r *chartReader) ([]float64, error) {
		return r.values(r.highest(part, matchers) + " / " + r.highest(whole, matchers))
	}}
}

func limit(q lineQuery) lineQuery {
	q.isLimit = true
	return q
}

// charts returns the queries of a subject. They read no recorded series, so they work with both sets of rules. The first line decides
// where the axis begins.
func (s Subject) charts() []chartQuery {
	switch {
	case s.isGuest():
		return s.guestCharts()
	case s.isNode():
		return s.nodeCharts()
	case s.Storage != "":
		var ids []string
		for _, node := range s.StorageNodes {
			ids = append(ids, "storage/"+node+"/"+s.Storage)
		}
		return []chartQuery{spaceChart("Space", oneOf("id", ids...))}
	case s.PoolID != "":
		return []chartQuery{chartOf("Used space", Ratio, gauge("used", metricname.CephPoolPercentUsed, fmt.Sprintf("pool_id=%q", s.PoolID)))}
	}

	return []chartQuery{
		chartOf("CPU of the busiest node", Ratio, gauge("CPU", metricname.PVECPUUsageRatio, `id=~"node/.+"`)),
		chartOf("Memory of the fullest node", Ratio, gauge("memory", nodeMemoryMetric, "")),
		chartOf("Traffic of Ceph", BytesPerSecond,
			gauge("read", cephTrafficMetric, `operation="read"`), gauge("written", cephTrafficMetric, `operation="write"`)),
		chartOf("Raw space of Ceph", Bytes, gauge("used", cephUsedMetric, ""), limit(gauge("size", cephSizeMetric, ""))),
	}
}

func spaceChart(title, id string) chartQuery {
	return chartOf(title, Bytes, gauge("used", metricname.PVEDiskUsageBytes, id), limit(gauge("size", metricname.PVEDiskSizeBytes, id)))
}

func loadCharts(id string) []chartQuery {
	return []chartQuery{
		chartOf("CPU", Ratio, gauge("CPU", metricname.PVECPUUsageRatio, id)),
		chartOf("Memory", Bytes, gauge("used", metricname.PVEMemoryUsageBytes, id), limit(gauge("size", metricname.PVEMemorySizeBytes, id))),
	}
}

func (s Subject) guestCharts() []chartQuery {
	id := idMatcher(s.id())
	all := append(loadCharts(id),
		chartOf("I/O wait", Ratio,
			gauge("guest", metricname.GuestPressureRatio, id+`, resource="io"`),
			lineQuery{name: "its node", read: func(r *chartReader) ([]float64, error) { return r.readWaitOfNode(id) }}),
		chartOf("Disks", BytesPerSecond, diskCounter("read", diskReadMetric, id), diskCounter("written", diskWrittenMetric, id)),
		chartOf("Network", BytesPerSecond, counter("received", networkReceiveMetric, id), counter("sent", networkTransmitMetric, id)),
	)
	if s.Guest.Kind == pve.KindContainer {
		return append(all, spaceChart("Root disk", id))
	}

	fileSystems := chartOf("File systems", Ratio)
	for _, mount := range s.MountPoints {
		matchers := fmt.Sprintf("%s, mountpoint=%q", id, mount)
		fileSystems.lines = append(fileSystems.lines,
			share(mount, metricname.GuestFileSystemUsedBytes, metricname.GuestFileSystemSizeBytes, matchers))
	}
	return append(all, fileSystems)
}

func (s Subject) nodeCharts() []chartQuery {
	id, node := idMatcher(s.id()), fmt.Sprintf("node=%q", s.Node)
	return append(loadCharts(id),
		chartOf("I/O wait", Ratio, gauge("I/O wait", metricname.NodeIOWaitRatio, node)),
		chartOf("Load", Number, gauge("load", metricname.NodeLoad1, node)),
		chartOf("Network", BytesPerSecond,
			gauge("received", metricname.NodeNetworkReceiveBytesPerSecond, node), gauge("sent", metricname.NodeNetworkTransmitBytesPerSecond, node)),
		spaceChart("Root disk", id),
	)
}
