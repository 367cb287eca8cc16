package collector

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/source/ceph"
)

var (
	cephRebuildFill = NewGauge("quorate_ceph_rebuild_fill_ratio",
		"Estimated used share of the fullest OSD of the device class after Ceph has rebuilt the copies of one lost OSD or host (label "+
			"loss), for the worst such loss. Absent if the copies have no other place, as with three copies on three nodes.", "device_class", "loss")
	cephBackfillFull = NewGauge("quorate_ceph_backfillfull_ratio",
		"Used share of an OSD, from 0 to 1, above which Ceph moves no data to it.")
)

// addRebuilds adds how full the OSDs would be after Ceph has recovered from the loss of an OSD or host, and the backfillfull ratio.
func (m *Metrics) addRebuilds(s ceph.Snapshot) {
	layout := s.Layout()
	if layout == nil {
		return
	}
	m.Add(cephBackfillFull, layout.BackfillFull)
	for _, r := range forecast.WorstRebuilds(layout) {
		m.Add(cephRebuildFill, r.Fill, r.Subject(), r.Loss)
	}
}

// readRebuilds sets c.Rebuilds from the metrics of addRebuilds.
func (r *stateReader) readRebuilds(c *cluster.Ceph) {
	limit, _ := r.One(cephBackfillFull.Name)
	for s, fill := range r.Each(cephRebuildFill.Name) {
		c.Rebuilds = append(c.Rebuilds, cluster.Rebuild{Class: s.Label("device_class"), Loss: s.Label("loss"), Fill: fill, Limit: limit})
	}
}
