package chaos

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/text/measured"
)

// loadLasts is the longest time for which the Prometheus of a Demo keeps the load of the guests.
const loadLasts = time.Minute

// equip adds the values that a person expects on the page, and that no check needs.
func (d *Demo) equip(e *exporter, all *collector.Sources) error {
	if err := d.week.addSources(e, all); err != nil {
		return err
	}
	usualRoundTrip := e.roundTrip
	e.roundTrip = func(peer *node, link int) time.Duration {
		load := newWave(link, e.self.name+peer.name, 0.9).at(d.week.now)
		return time.Duration(2 * load * load * float64(usualRoundTrip(peer, link)))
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

// readCeph adds the sizes and the load of the OSDs and the pool.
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
		osd.PGs = measured.Number(pgCount * poolSize / len(k.ceph.osds))
	}
	for i := range s.Mgr.Latencies {
		osd := &s.Mgr.Latencies[i]
		osd.Stats.CommitMS = max(osd.Stats.CommitMS, d.latencyOf(k.ceph.osds[osd.ID]))
	}
	s.Mgr.ClientIO = new(d.clientIO())
	s.Mon.OSDMap.Pools[0].PGNum = pgCount
	s.Mgr.Usage.Total = ceph.Space{Total: size * poolSize, Used: size * poolSize * used, UsedRaw: size * poolSize * used}
	stats := s.Mgr.Usage.Pools[0].Stats
	stats["stored"] = size * used
	stats["max_avail"] = size * (1 - used)
	stats["objects"] = size * used / (4 << 20)
	stats["quota_bytes"] = 0
	stats["rd"], stats["wr"] = d.poolRequests()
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
type demoAPI struct {
	siteAPI
	demo *Demo
}

func (d *Demo) apiOf(n *node) demoAPI {
	return demoAPI{siteAPI{exporterAPI{viewpoint: viewpoint{d.week.world, n}}, d.week}, d}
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

func (a demoAPI) Resources(ctx context.Context) ([]pve.Resource, error) {
	rows, err := a.siteAPI.Resources(ctx)
	a.demo.addLoad(rows)
	return rows, err
}

// addLoad sets the load and the disks of the running guests, and adds it to that of their nodes.
func (d *Demo) addLoad(rows []pve.Resource) {
	guests := map[string]*guest{}
	for _, g := range d.week.guests {
		guests[g.id()] = g
	}

	busyCores := map[string]float64{}
	moreMemory := map[string]int64{}
	for i, before := range rows {
		if before.Status != "running" {
			continue
		}

		row, load := &rows[i], d.loadOf(guests[before.ID])
		row.MaxCPU = knownFloat(guestCores)
		row.CPU = knownFloat(load.cpu)
		row.Mem = known(int64(load.memory * float64(row.MaxMem.V)))
		row.MaxDisk = known(guestDisk)
		row.Disk = known(0) // Proxmox VE does not know it for a VM
		if row.Type == pve.KindContainer {
			row.Disk = known(guestDisk * (20 + row.VMID.V%7*8) / 100)
		}
		row.NetIn = known(load.received.total)
		row.NetOut = known(load.sent.total)
		row.DiskRead = known(load.read.total)
		row.DiskWrite = known(load.written.total)
		busyCores[row.Node] += guestCores * load.cpu
		moreMemory[row.Node] += row.Mem.V - before.Mem.V
	}

	for i, row := range rows {
		// For Proxmox VE, the size of an RBD storage is the data of its pool, and what the pool can still take.
		if row.Type == "storage" && strings.HasSuffix(row.ID, "/rbd") && d.week.has(osdFull) {
			rows[i].MaxDisk = row.Disk
		}
		if row.Type == "node" && row.CPU.Known {
			rows[i].CPU.V += busyCores[row.Node] / row.MaxCPU.V
			rows[i].Mem.V += moreMemory[row.Node]
			root := d.week.storageNamed("local")
			rows[i].MaxDisk = known(root.Size)
			rows[i].Disk = known(int64(float64(root.Size) * d.week.usedOf(root)))
		}
	}
}
