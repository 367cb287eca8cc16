package collector

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// osdFill returns how full the OSDs are, and Ceph's limits for that.
func (f MetricSet) osdFill() cluster.OSDFill {
	fill := cluster.OSDFill{Used: map[int]float64{}}
	fill.Full, _ = f.One(cephFullRatio.Name)
	fill.NearFull, _ = f.One(cephNearfullRatio.Name)

	sizes := f.By(metricname.CephOSDStatBytes, "ceph_daemon")
	for daemon, used := range f.By(metricname.CephOSDStatBytesUsed, "ceph_daemon") {
		if id, err := pve.ParseOSDID(daemon); err == nil && sizes[daemon] > 0 {
			fill.Used[int(id)] = used / sizes[daemon]
		}
	}
	return fill
}
