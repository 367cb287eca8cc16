package collector

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/text/metricname"
)

// ClusterDisks returns the disks of the nodes that the exporter watches.
func (f MetricSet) ClusterDisks() []cluster.Disk {
	reported := f.reportedDisks()

	var others []cluster.Disk
	for s := range f.Each(metricname.DiskState) {
		d := f.diskOf(s)
		state := hardware.DiskState(s.Label("state"))
		d.Lost = state.IsLost()

		hasReport := slices.ContainsFunc(reported, func(other cluster.Disk) bool { return other.Node == d.Node && other.Device == d.Device })
		isUnusedDrive := state == hardware.DiskVirtual && d.Use == "" && d.IOErrors == 0
		if !d.Lost && (hasReport || isUnusedDrive) {
			continue
		}
		d.NoHealth = true
		others = append(others, d)
	}
	return append(others, reported...)
}

// reportedDisks returns the disks that have a report of smartctl.
func (f MetricSet) reportedDisks() (all []cluster.Disk) {
	damage := map[nodeObject]int{}
	for d, n := range f.Each(metricname.DiskErrors) {
		if d.Label("type") == "media" {
			damage[d.withNode("device")] = int(n)
		}
	}

	values := map[string]map[nodeObject]float64{} // by metric
	for s := range f.Each(metricname.DiskInfo) {
		d := f.diskOf(s)
		key := s.withNode("device")
		value := func(metric string) pve.Float {
			if values[metric] == nil {
				values[metric] = f.byNodeAnd(metric, "device")
			}
			v, known := values[metric][key]
			return pve.Float{V: v, Known: known}
		}

		d.NoHealth = !value(metricname.DiskFailing).Known
		d.Failing = value(metricname.DiskFailing).V == 1
		d.SpareLow = value(metricname.DiskSpareLow).V == 1
		d.Pending = int(value(metricname.DiskPendingSectors).V)
		d.Errors = damage[key]
		d.Wear = value(metricname.DiskWearRatio)
		d.Celsius = value(metricname.DiskTemperatureCelsius)
		d.Limit = value(metricname.DiskTemperatureLimitCelsius)
		if at := value(diskReadAt.Name); at.V > 0 {
			d.ReadAt = time.Unix(int64(at.V), 0)
		}
		all = append(all, d)
	}
	return all
}

// diskOf returns the disk that a series is about, with all that does not come from its report.
func (f MetricSet) diskOf(s Series) cluster.Disk {
	d := cluster.Disk{
		Node:   s.Label("node"),
		Device: s.Label("device"),
		Path:   s.Label("path"),
		Model:  s.Label("model"),
		Serial: s.Label("serial"),
		Use:    s.Label("use"),
	}
	for other, n := range f.Each(diskIOErrors.Name) {
		if other.withNode("device") == s.withNode("device") && other.Label("serial") == d.Serial {
			d.IOErrors = int(n)
		}
	}
	return d
}

// unreadHardware returns the parts of a node that its exporter cannot read: known disks, and the local pools.
func (f MetricSet) unreadHardware(node string) (all []cluster.BlindExporter) {
	for s := range f.Each(metricname.DiskState) {
		if hardware.DiskState(s.Label("state")).IsUnknown() {
			all = append(all, cluster.BlindExporter{Node: s.Label("node"), What: "the disks", Why: "the collector disk fails"})
			break
		}
	}

	if success, ran := f.By(metricname.ScrapeCollectorSuccess, "collector")["pools"]; ran && success == 0 {
		node = cmp.Or(node, "this node")
		all = append(all, cluster.BlindExporter{Node: node, What: "the local pools", Why: "the collector pools fails"})
	}
	return all
}
