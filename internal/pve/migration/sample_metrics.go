package migration

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// Metrics gives access to the metrics of one exporter.
type Metrics interface {
	// By returns the value of each series of a metric, with the value of label as the key.
	By(metric, label string) map[string]float64
}

// Samples returns the running migrations in the metrics of a node, if QEMU has reported their numbers.
func Samples(node string, metrics Metrics) []Sample {
	var all []Sample
	for _, vmid := range slices.Sorted(maps.Keys(metrics.By(metricname.QEMUMigrationActive, "vmid"))) {
		lookup := func(metric string) (float64, bool) {
			v, known := metrics.By(metric, "vmid")[vmid]
			return v, known
		}
		if s, complete := NewSample(pve.GuestIDOfKind(pve.KindVM, vmid).VMID, node, lookup); complete {
			all = append(all, s)
		}
	}
	return all
}

// NewSample builds the Sample of a VM from its metrics. lookup returns the value of a metric for this VM. complete is false if the VM is
// not migrating, or if a required metric is missing.
func NewSample(vmid int, node string, lookup func(metric string) (v float64, known bool)) (s Sample, complete bool) {
	active, _ := lookup(metricname.QEMUMigrationActive)
	complete = active == 1
	value := func(metric string) float64 {
		v, known := lookup(metric)
		complete = complete && known
		return v
	}

	s = Sample{
		VMID:      vmid,
		Source:    node,
		Pass:      int(value(metricname.QEMUMigrationIterations)),
		Sent:      int64(value(metricname.QEMUMigrationRAMTransferredBytes)),
		Total:     int64(value(metricname.QEMUMigrationRAMTotalBytes)),
		Remaining: int64(value(metricname.QEMUMigrationRAMRemainingBytes)),
		Rate:      value(metricname.QEMUMigrationThroughputBytesPerSecond),
		DirtyRate: value(metricname.QEMUMigrationDirtyBytesPerSecond),
	}
	if converges, known := lookup(metricname.QEMUMigrationConverging); known {
		s.Converges = new(converges == 1)
	}
	return s, complete
}
