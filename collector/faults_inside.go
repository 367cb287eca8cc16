package collector

import (
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	guestFileSystemUsed = NewGauge(metricname.GuestFileSystemUsedBytes,
		"Used bytes of a file system in a VM, [as its agent last reported them](exporter.md#inside-of-vms).", "id", "mountpoint", "fstype")
	guestFileSystemSize = NewGauge(metricname.GuestFileSystemSizeBytes,
		"Used and available bytes of that file system, so without its reserve for root.", "id", "mountpoint", "fstype")
	vmDiskUsed = NewGauge("quorate_vm_disk_used_ratio",
		"Used share of a file system in a VM. Absent below 0.5.", "node", "id", "name", "mountpoint")
	vmNotSeen = NewGauge("quorate_vm_not_seen_info",
		"1 for each running VM whose file systems are unknown. The status page explains the reason.", "id", "reason")
	guestStuck = NewGauge("quorate_guest_stuck_seconds",
		"Time for which a guest has not worked at least. The reason is hang, frozen, lock or asleep. Else absent, also with the tag no-alert.",
		"node", "id", "name", "reason")
	guestPressure = NewGauge(metricname.GuestPressureRatio,
		"Share of 10 s in which the process of a VM has waited for cpu, io or memory. Read about every 5 minutes, since Proxmox VE 9.",
		"id", "resource")
)

func insideFamilies() []*Family {
	return []*Family{guestFileSystemUsed, guestFileSystemSize, vmDiskUsed, vmNotSeen, guestStuck, guestPressure}
}

// addInside passes the guests of this scrape to their watch, and adds its results.
func (s *Scrape) addInside(m *Metrics, f MetricSet, state cluster.State) {
	api := s.exporter.sources.PVE
	if api == nil || api.Guests == nil || s.metrics.resources == nil || !state.HasQuorum() {
		return
	}

	reading := s.guestReading(f, state)
	s.inside = api.Guests.Observe(reading)
	for _, g := range reading.Guests {
		id := g.ID().Label()
		inside := s.inside.Inside[g.VMID]
		if inside.NotSeen != "" {
			m.Add(vmNotSeen, 1, id, string(inside.NotSeen))
		}
		for _, one := range inside.FileSystems {
			m.Add(guestFileSystemUsed, float64(one.Used), id, one.MountPoint, one.Type)
			m.Add(guestFileSystemSize, float64(one.Size), id, one.MountPoint, one.Type)
			if one.Share() >= minContainerUse {
				m.Add(vmDiskUsed, one.Share(), g.Node, id, g.Name, one.MountPoint)
			}
		}

		if pressure, isRead := s.inside.Pressures[g.VMID]; isRead {
			for resource, share := range pressure.Shares() {
				m.Add(guestPressure, share, id, resource)
			}
		}
	}

	for _, stuck := range s.inside.Stuck {
		g, _ := state.Guest(stuck.VMID)
		m.Add(guestStuck, max(stuck.Lasted.Truncate(time.Second).Seconds(), 1), g.Node, g.ID().Label(), g.Name, string(stuck.Reason))
	}
}

// guestReading returns the nodes and guests that this exporter watches.
func (s *Scrape) guestReading(f MetricSet, state cluster.State) guestwatch.Reading {
	r := guestwatch.Reading{
		Nodes:         map[string]guestwatch.Node{},
		ClusterNodes:  len(state.Nodes),
		ClusterGuests: len(state.Guests),
		IsAlone:       state.Remote,
		Limits: func(g pve.Guest, one pve.FileSystem) (nearlyFull, full float64) {
			o := cluster.FileSystemObject(g, one)
			return state.Normal.Limit(string(cluster.VMDiskNearFull), o), state.Normal.Limit(string(cluster.VMDiskFull), o)
		},
	}
	for _, n := range state.Nodes {
		if n.Online && state.Watches(n.Name) {
			r.Nodes[n.Name] = s.watchedNode(n, state.At)
		}
	}

	mustRun := f.guestsThatMustRun(state.HA)
	schedules, replications := s.backupSchedules(), s.nextReplications()
	for i := range s.metrics.resources {
		row := &s.metrics.resources[i]
		if !isGuest(row) || row.Template.V || !state.Watches(row.Node) {
			continue
		}

		g := guestwatch.GuestOf(row)
		g.MustRun = mustRun[row.ID]
		g.BackupSchedules = schedules[row.ID]
		g.NextReplication = replications[g.VMID]
		r.Guests = append(r.Guests, g)
	}
	return r
}

func (s *Scrape) watchedNode(n cluster.Node, now time.Time) guestwatch.Node {
	one := guestwatch.Node{IsSilent: n.Silent, Clock: now}
	remote := s.metrics.remote
	if remote == nil {
		one.Tasks = s.metrics.tasks
		if nodeTime := s.exporter.sources.NodeTime; nodeTime != nil {
			one.Clock = nodeTime()
		}
		return one
	}

	view := remote.Nodes[n.Name]
	if view.HasAllTasks {
		one.Tasks = &view.Tasks
	}
	if view.Zone != nil {
		one.Clock = now.Add(view.ClockAhead).In(view.Zone)
	}
	return one
}

// guestsThatMustRun returns the guests that HA should keep running, and the others with "Start at boot", by ID. ha can be nil.
func (f MetricSet) guestsThatMustRun(ha *pve.HA) map[string]bool {
	all := map[string]bool{}
	for id, onBoot := range f.By(pveOnBoot.Name, "id") {
		all[id] = onBoot == 1
	}
	if ha == nil {
		return all
	}

	for _, v := range ha.Services {
		if id, isGuest := pve.ParseGuestID(v.SID); isGuest && v.Requested != pve.HARequestIgnored {
			all[id.Label()] = v.Requested == pve.HARequestStarted
		}
	}
	return all
}

// backupSchedules returns the schedules of the jobs that select each guest, by its ID.
func (s *Scrape) backupSchedules() map[string][]string {
	all := map[string][]string{}
	add := func(guests []watch.GuestSchedule) {
		for _, g := range guests {
			for _, job := range g.Selections {
				all[g.ID] = append(all[g.ID], job.Schedule)
			}
		}
	}

	if own := s.metrics.schedules; own != nil {
		add(*own)
	}
	if remote := s.metrics.remote; remote != nil {
		for _, guests := range remote.schedules {
			add(guests)
		}
	}
	return all
}

// nextReplications returns the next run of each replication job, by the VMID of its guest.
func (s *Scrape) nextReplications() map[int][]time.Time {
	all := map[int][]time.Time{}
	for _, jobs := range s.metrics.replications {
		for _, j := range jobs {
			all[int(j.Guest.V)] = append(all[int(j.Guest.V)], pve.UnixTime(j.NextSync))
		}
	}
	return all
}

// stuckGuests returns the guests in quorate_guest_stuck_seconds.
func (f MetricSet) stuckGuests() (all []pve.StuckGuest) {
	for s, seconds := range f.Each(guestStuck.Name) {
		all = append(all, pve.StuckGuest{VMID: vmidOf(s), Reason: pve.StuckReason(s.Label("reason")), Lasted: time.Duration(seconds) * time.Second})
	}
	return all
}
