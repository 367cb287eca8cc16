package chaos

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/text/measured"
)

const (
	// loadLasts is the time after which the load of the guests changes.
	loadLasts  = time.Minute
	guestCores = 4
)

// equip adds the values that a person expects on the page, and that no check needs.
func (d *Demo) equip(e *exporter, all *collector.Sources) error {
	if err := d.week.addSources(e, all); err != nil {
		return err
	}
	all.PVE.API = d.apiOf(e.self)
	all.PVE.Facts = d.facts
	all.Ceph = func(ctx context.Context) (ceph.Snapshot, error) { return d.readCeph(ctx, e) }
	all.Updates = func(context.Context) (int, bool, error) { return 0, true, nil }
	all.RebootPending = func(context.Context) (bool, bool, error) { return false, true, nil }
	all.Migrations = func(context.Context) (collector.Migrations, error) {
		return collector.Migrations{View: d.qemuView(e.viewpoint)}, nil
	}
	return nil
}

// readCeph adds the sizes of the OSDs and the pool.
func (d *Demo) readCeph(ctx context.Context, e *exporter) (ceph.Snapshot, error) {
	k := d.week
	s, err := siteSources{k, e, e.self}.readCeph(ctx)
	if err != nil {
		return s, err
	}
	pool := k.storageNamed("rbd")
	size, used := measured.Number(pool.Size), measured.Number(k.usedOf(pool))
	for i := range s.Mgr.OSDUsage {
		osd := &s.Mgr.OSDUsage[i]
		osd.KB, osd.KBUsed = d.spaceOf(k.ceph.osds[osd.ID])
	}
	s.Mon.OSDMap.Pools[0].PGNum = pgCount
	s.Mgr.Usage.Total = ceph.Space{Total: size * poolSize, Used: size * poolSize * used, UsedRaw: size * poolSize * used}
	stats := s.Mgr.Usage.Pools[0].Stats
	stats["stored"] = size * used
	stats["max_avail"] = size * (1 - used)
	if k.has(osdFull) {
		stats["max_avail"] = 0
		stats["percent_used"] = 1
	}
	return s, nil
}

// spaceOf returns the size of an OSD and its used part, in KiB.
func (d *Demo) spaceOf(o *daemon) (size, used measured.Number) {
	k := d.week
	pool := k.storageNamed("rbd")
	share := k.usedOf(pool) + float64(o.number%3-1)/50
	if o.up {
		share = max(share, k.ceph.fillOf(o))
	}
	size = measured.Number(pool.Size) * poolSize / measured.Number(len(k.ceph.osds)) / 1024
	return size, size * measured.Number(share)
}

// A demoAPI is the API of a node, with the load of guests and nodes.
type demoAPI struct{ siteAPI }

func (d *Demo) apiOf(n *node) demoAPI {
	return demoAPI{siteAPI{exporterAPI{viewpoint: viewpoint{d.week.world, n}}, d.week}}
}

func (a demoAPI) Version(context.Context) (pve.Version, error) {
	return pve.Version{Release: pve.Text(a.site.Version), Version: pve.Text(a.site.Version + ".1")}, nil
}

func (a demoAPI) NotBackedUp(context.Context) (all []pve.UncoveredGuest, err error) {
	for _, g := range a.world.guests {
		if !slices.ContainsFunc(a.site.Jobs, func(job sites.BackupJob) bool { return selects(job, g) }) {
			all = append(all, pve.UncoveredGuest{VMID: known(int64(g.vmid)), Type: g.kind, Name: pve.Text(g.name)})
		}
	}
	return all, nil
}

// QDevice returns nothing, because the cluster has none.
func (demoAPI) QDevice(context.Context) (map[string]pve.Text, error) { return nil, nil }

// TokenExpiry returns zero, because the token does not expire.
func (demoAPI) TokenExpiry(context.Context) (time.Time, error) { return time.Time{}, nil }

// loadOf returns the used share of the cores of a guest. It varies around a value of its own.
func (a demoAPI) loadOf(vmid int) float64 {
	usual := 0.05 + 0.5*newRandom(uint64(vmid), "load").Float64()
	return usual * (0.8 + 0.4*newRandom(uint64(vmid), fmt.Sprint(a.now/loadLasts)).Float64())
}

func (a demoAPI) Resources(ctx context.Context) ([]pve.Resource, error) {
	rows, err := a.siteAPI.Resources(ctx)
	busyCores := map[string]float64{}
	for i, row := range rows {
		if row.Status == "running" {
			rows[i].MaxCPU = knownFloat(guestCores)
			rows[i].CPU = knownFloat(a.loadOf(int(row.VMID.V)))
			rows[i].Mem = known(row.MaxMem.V * (35 + newRandom(uint64(row.VMID.V), "memory").Int64N(40)) / 100)
			busyCores[row.Node] += guestCores * rows[i].CPU.V
		}
	}
	for i, row := range rows {
		if row.Type == "node" && row.CPU.Known {
			rows[i].CPU.V += busyCores[row.Node] / row.MaxCPU.V
		}
	}
	return rows, err
}
