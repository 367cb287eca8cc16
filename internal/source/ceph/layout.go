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

// Layout returns the OSDs and the rules of the pools, or nil if something is not known.
func (s Snapshot) Layout() *crush.Layout {
	m := s.Mon.OSDMap
	if m == nil || m.Tree == nil || m.Rules == nil || s.Mgr.Usage == nil || !m.BackfillFullRatio.Known() {
		return nil
	}

	usage := map[int]OSDUsage{}
	for _, u := range s.Mgr.OSDUsage {
		usage[u.ID] = u
	}
	l := &crush.Layout{BackfillFull: float64(m.BackfillFullRatio)}
	for _, o := range m.OSDs {
		b := m.Tree[o.ID]
		if b == nil {
			continue // it is in no bucket, so it gets no data
		}
		u := usage[o.ID]
		if !(b.Weight + o.Weight + u.KB + u.KBUsed).Known() {
			return nil
		}

		osd := crush.OSD{ID: o.ID, Class: b.DeviceClass, Up: bool(o.Up), Weight: float64(b.Weight * o.Weight), Size: float64(u.KB) * 1024, Used: float64(u.KBUsed) * 1024}
		if osd.Up && osd.Weight > 0 && osd.Size == 0 {
			return nil
		}
		for above := b.parent; above != nil && len(osd.Buckets) < len(m.Tree); above = above.parent {
			osd.Buckets = append(osd.Buckets, crush.Bucket{Type: above.Type, Name: above.Name})
		}
		l.OSDs = append(l.OSDs, osd)
	}

	used := map[int64]float64{}
	for _, p := range s.Mgr.Usage.Pools {
		if !p.Stats["bytes_used"].Known() {
			return nil
		}
		used[p.ID] = float64(p.Stats["bytes_used"])
	}
	for _, p := range m.Pools {
		steps, known := m.Rules[p.Rule]
		if !known {
			return nil
		}
		l.Pools = append(l.Pools, crush.Pool{Name: p.Name, Used: used[p.ID], Parts: crush.Parts(steps, p.Size)})
	}
	return l
}
