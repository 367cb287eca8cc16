package ceph

import (
	"errors"

	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// LayoutCommands returns the commands that ReadLayout sends.
func LayoutCommands() []Command {
	return []Command{
		{Prefix: "osd dump"}, {Prefix: "osd tree"}, {Prefix: "osd crush rule dump"}, {Prefix: "osd df"}, {Prefix: "df", Detail: "detail"},
	}
}

// ReadLayout reads only what a crush.Layout needs.
func ReadLayout(c Commander) (*crush.Layout, error) {
	r := &reading{Commander: c}
	var s Snapshot
	if s.Mon.OSDMap = get[OSDMap](r, Command{Prefix: "osd dump"}); s.Mon.OSDMap != nil {
		s.Mon.OSDMap.readCrush(r)
	}
	if df := get[struct{ Nodes []OSDUsage }](r, Command{Prefix: "osd df"}); df != nil {
		s.Mgr.OSDUsage = df.Nodes
	}
	s.Mgr.Usage = get[Usage](r, Command{Prefix: "df", Detail: "detail"})
	if r.errs != nil {
		return nil, r.errs
	}

	layout := s.Layout()
	if layout == nil {
		return nil, errors.New("the manager of Ceph does not know the size of all OSDs yet")
	}
	return layout, nil
}

// Layout returns the OSDs with their place in the CRUSH hierarchy, and the pools with their rules. It returns nil if a map or a number
// that is needed for this is unknown.
func (s Snapshot) Layout() *crush.Layout {
	m := s.Mon.OSDMap
	if m == nil || m.Tree == nil || m.Rules == nil || s.Mgr.Usage == nil || !m.BackfillFullRatio.Known() {
		return nil
	}

	osds, known := s.layoutOSDs()
	if !known {
		return nil
	}
	pools, known := s.layoutPools()
	if !known {
		return nil
	}
	return &crush.Layout{OSDs: osds, Pools: pools, BackfillFull: float64(m.BackfillFullRatio)}
}

// layoutOSDs returns the OSDs of a crush.Layout. known is false if the weight or the size of an OSD is unknown.
func (s Snapshot) layoutOSDs() (osds []crush.OSD, known bool) {
	m := s.Mon.OSDMap
	usageByID := map[int]OSDUsage{}
	for _, u := range s.Mgr.OSDUsage {
		usageByID[u.ID] = u
	}

	for _, o := range m.OSDs {
		item := m.Tree[o.ID]
		if item == nil {
			continue // the OSD is not in the CRUSH hierarchy, so it gets no data
		}
		usage := usageByID[o.ID]
		if !(item.Weight + o.Weight + usage.KB + usage.KBUsed).Known() { // an unknown number is NaN, so it makes the sum unknown
			return nil, false
		}

		osd := crush.OSD{
			ID:     o.ID,
			Class:  item.DeviceClass,
			Up:     bool(o.Up),
			Weight: float64(item.Weight * o.Weight),
			Size:   float64(usage.KB) * 1024,
			Used:   float64(usage.KBUsed) * 1024,
		}
		if osd.Up && osd.Weight > 0 && osd.Size == 0 { // a new OSD has not reported its size yet
			return nil, false
		}

		for above := item.parent; above != nil; above = above.parent {
			osd.Buckets = append(osd.Buckets, crush.Bucket{Type: above.Type, Name: above.Name})
		}
		osds = append(osds, osd)
	}
	return osds, true
}

// layoutPools returns the pools of a crush.Layout. known is false if the usage or the rule of a pool is unknown.
func (s Snapshot) layoutPools() (pools []crush.Pool, known bool) {
	used := map[int64]float64{}
	for _, p := range s.Mgr.Usage.Pools {
		if !p.Stats["bytes_used"].Known() {
			return nil, false
		}
		used[p.ID] = float64(p.Stats["bytes_used"])
	}

	for _, p := range s.Mon.OSDMap.Pools {
		steps, hasRule := s.Mon.OSDMap.Rules[p.Rule]
		if !hasRule {
			return nil, false
		}
		pools = append(pools, crush.Pool{Name: p.Name, Used: used[p.ID], Parts: crush.Parts(steps, p.Size)})
	}
	return pools, true
}
