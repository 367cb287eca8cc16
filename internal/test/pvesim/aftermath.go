package pvesim

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// What the configuration of a cluster leads to later: after weeks of backups, at the next start of a guest, and after the loss of a node.
// Nothing here changes the cluster.

// The kinds of outages that LaterOutages adds.
const (
	GuestUnprotected OutageKind = "does not fail over"
	NodeOverfilled   OutageKind = "has too little memory"
	GuestMisplaced   OutageKind = "fails over to where it cannot start"
	GuestUnsaved     OutageKind = "has no backup after a failover"
	GuestResetLater  OutageKind = "is reset if another node fails"
	PoolStopsLater   OutageKind = "stops if a node fails"
	GuestHasTwin     OutageKind = "has the address of another guest or a node"
)

// BackupsAfter returns the backups that would exist if the jobs ran by their schedules for some whole days after a day.
func (c *Cluster) BackupsAfter(day time.Time, days int) []Backup {
	return read(c, func() []Backup {
		groups := map[Backup][]Backup{} // the key has no time
		for _, b := range c.backups {
			key := Backup{Storage: b.Storage, VMID: b.VMID}
			groups[key] = append(groups[key], b)
		}

		year, month, date := day.In(c.opt.Zone).Date()
		from := time.Date(year, month, date+1, 0, 0, 0, 0, c.opt.Zone)
		for hour := from; hour.Before(from.AddDate(0, 0, days)); hour = hour.Add(time.Hour) {
			for _, job := range c.live.objects[backupJobs] {
				if minute, isDue := minuteOf(job.set["schedule"], hour); isDue {
					c.playJob(job, hour.Add(time.Duration(minute)*time.Minute), groups)
				}
			}
		}
		return slices.Concat(slices.Collect(maps.Values(groups))...)
	})
}

// minuteOf returns whether a schedule has a time in an hour, and its minute. It knows hourly, and [WEEKDAY] HOUR[,HOUR]:MINUTE.
func minuteOf(schedule string, hour time.Time) (minute int, isDue bool) {
	if schedule == "hourly" {
		return 0, true
	}
	weekday, clock, hasWeekday := strings.Cut(schedule, " ")
	if !hasWeekday {
		clock = schedule
	} else if !strings.EqualFold(weekday, hour.Format("Mon")) {
		return 0, false
	}
	hours, minutes, isTime := strings.Cut(clock, ":")
	refuseIf(!isTime, 501, "the schedule %q is not simulated", schedule)
	return numberOr(minutes, 0), slices.ContainsFunc(listFields(hours), func(h string) bool { return numberOr(h, -1) == hour.Hour() })
}

// playJob adds the backups of one run of a job, and prunes.
func (c *Cluster) playJob(job *object, at time.Time, groups map[Backup][]Backup) {
	s := c.live.find(storages, job.set["storage"])
	for _, g := range c.live.guests {
		r := c.live.find(haResources, g.sid())
		isRefused := job.set["mode"] == "stop" && r != nil && wantsRunning(r) // exec_backup_task in PVE::VZDump
		if isRefused || !c.saves(job, g, g.node) {
			continue
		}

		key := Backup{Storage: s.id, VMID: g.vmid}
		made := Backup{Storage: s.id, VMID: g.vmid, Made: at}
		retention := cmp.Or(job.set["prune-backups"], s.set["prune-backups"], g.node.defaultRetention())
		if retention == "" || retention == "keep-all=1" {
			groups[key] = append(groups[key], made)
		} else {
			groups[key] = c.prune(groups[key], made, properties(retention, ""))
		}
	}
}

// saves reports whether a job backs a guest up while that is on a node.
func (c *Cluster) saves(job *object, g *guestConf, n *node) bool {
	s := c.live.find(storages, job.set["storage"])
	works := job.set["enabled"] != "0" && s != nil && slices.Contains(s.list("content"), "backup")
	return works && selects(job, g) && n.enables(s) && cmp.Or(job.set["node"], n.name) == n.name
}

// defaultRetention returns prune-backups in the node's /etc/vzdump.conf.
func (n *node) defaultRetention() string {
	for line := range strings.Lines(n.files["/etc/vzdump.conf"].content) {
		if value, found := strings.CutPrefix(line, "prune-backups:"); found {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// LaterOutages says for each outage that can come later whether it would: at the next start of each guest, and after the loss of each node.
// A guest that HA does not keep started has no entry for a failover.
func (c *Cluster) LaterOutages() map[Outage]bool {
	return read(c, func() map[Outage]bool {
		all := map[Outage]bool{}
		free := map[*node]int64{}
		for _, n := range c.nodes {
			free[n] = n.spec.MemoryBytes - n.spec.OwnMemoryBytes
		}
		for _, g := range c.live.guests {
			all[Outage{GuestStranded, g.sid()}] = !c.hasStoragesOn(g, g.node) || !g.fitsOn(g.node)
			all[Outage{GuestHasTwin, g.sid()}] = c.hasTwin(g)
			all[Outage{GuestMisplaced, g.sid()}] = false
			if c.running[g.vmid] != nil {
				all[Outage{GuestResetLater, g.sid()}] = c.resetsAfterALoss(g.node)
				free[g.node] -= g.configuredMemory()
			}
		}

		bySID := slices.SortedFunc(slices.Values(c.live.sortedGuests()), func(a, b *guestConf) int { return strings.Compare(a.sid(), b.sid()) })
		for _, n := range c.nodes {
			all[Outage{NodeOverfilled, n.name}] = free[n] < 0
			left, arrived := maps.Clone(free), map[string]int{}
			for _, g := range bySID { // as the HA manager recovers them
				if r := c.live.find(haResources, g.sid()); g.node == n && r != nil && wantsRunning(r) {
					to, runs := c.failOver(g, r, left, arrived)
					savesThere := func(job *object) bool { return c.saves(job, g, to) }
					all[Outage{GuestUnprotected, g.sid()}] = !runs
					all[Outage{GuestMisplaced, g.sid()}] = !runs && to != nil
					if runs {
						all[Outage{GuestUnsaved, g.sid()}] = !slices.ContainsFunc(c.live.objects[backupJobs], savesThere)
					}
				}
			}
		}

		if c.ceph != nil {
			for _, p := range c.ceph.pools {
				all[Outage{PoolStopsLater, p.name}] = slices.ContainsFunc(c.nodes, func(n *node) bool { return c.ceph.stopsWithout(p, n) })
			}
		}
		return all
	})
}

// failOver returns the node on which a guest ends after the loss of its own, and whether it runs there. It takes its memory from free, and
// counts it in arrived. HA relocates it after a failed start, but a migration needs its storages on both nodes.
func (c *Cluster) failOver(g *guestConf, r *object, free map[*node]int64, arrived map[string]int) (to *node, runs bool) {
	tried := []string{g.node.name}
	for range 1 + r.num("max_relocate", 1) {
		name := c.selectNodeAfter(arrived, &service{}, r, tried)
		i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.name == name })
		if i < 0 {
			break
		}
		if to = c.nodes[i]; !c.hasStoragesOn(g, to) {
			break
		}
		if g.fitsOn(to) {
			free[to] -= g.configuredMemory()
			arrived[name]++
			return to, free[to] >= 0
		}
		tried = append(tried, name)
	}
	return to, false
}

// resetsAfterALoss reports whether the watchdog resets a node after the loss of another one: it has a started HA guest, and no quorum then.
// A quorum device would vote for the nodes that are left.
func (c *Cluster) resetsAfterALoss(n *node) bool {
	isArmed := slices.ContainsFunc(c.live.sortedGuests(), func(g *guestConf) bool {
		r := c.live.find(haResources, g.sid())
		return g.node == n && r != nil && wantsRunning(r)
	})
	return isArmed && c.qdevice == "" && slices.ContainsFunc(n.mates(), func(lost *node) bool {
		left := map[int]bool{}
		for _, m := range n.mates() {
			left[m.id] = m != lost
		}
		return lost != n && !n.majority(left)
	})
}

// stopsWithout reports whether a placement group of a pool can have so many copies on a node that fewer than min_size are elsewhere.
func (s *cephState) stopsWithout(p *cephPool, n *node) bool {
	r := s.ruleOf(p)
	buckets := map[string]bool{}
	for _, o := range s.osds {
		if o.n == n && (r.class == "" || o.class == r.class) {
			buckets[s.bucketOf(o, r)] = true
		}
	}
	return len(buckets) > 0 && p.size-len(buckets) < p.minSize
}

// addressRE matches a MAC address or an IPv4 address in the settings of a card.
var addressRE = regexp.MustCompile(`(?i)(?:[0-9a-f]{2}:){5}[0-9a-f]{2}|ip=[0-9.]+/`)

// hasTwin reports whether another guest or a node has an address of a guest. It does not distinguish VLANs.
func (c *Cluster) hasTwin(g *guestConf) bool {
	addressesOf := func(g *guestConf) (all []string) {
		for key, value := range g.conf {
			if netKeyRE.MatchString(key) || strings.HasPrefix(key, "ipconfig") {
				all = append(all, addressRE.FindAllString(strings.ToLower(value), -1)...)
			}
		}
		return all
	}

	var taken []string
	for _, other := range c.live.guests {
		if other != g {
			taken = append(taken, addressesOf(other)...)
		}
	}
	for _, n := range c.nodes {
		address, _, _ := strings.Cut(n.spec.Address, "/")
		taken = append(taken, "ip="+address+"/")
	}
	return slices.ContainsFunc(addressesOf(g), func(address string) bool { return slices.Contains(taken, address) })
}

func (g *guestConf) configuredMemory() int64 {
	return int64(numberOr(properties(g.conf["memory"], "current")["current"], 512)) << 20
}

// hasStoragesOn reports whether a node has the disks of a guest.
func (c *Cluster) hasStoragesOn(g *guestConf, n *node) bool {
	for key, value := range g.conf {
		if !diskKeyRE.MatchString(key) || strings.HasPrefix(value, "/") || properties(value, "file")["media"] == "cdrom" {
			continue
		}
		s, _ := c.live.volume(value)
		if s == nil || !n.enables(s) || !slices.Contains(s.list("content"), choose(g.lxc, "rootdir", "images")) || n != g.node && !s.on("shared") {
			return false
		}
	}
	return true
}

// fitsOn reports whether a node has the bridges, the PCI devices and the paths of a guest, and a thread for each CPU of a VM
// (config_to_command in PVE::QemuServer). QEMU refuses more vcpus than cores.
func (g *guestConf) fitsOn(n *node) bool {
	for key, value := range g.conf {
		p := properties(value, "first")
		switch {
		case netKeyRE.MatchString(key) && p["bridge"] != "" && n.active[p["bridge"]] == nil:
			return false
		case strings.HasPrefix(key, "hostpci") && !n.exists("/sys/bus/pci/devices/"+p["first"]):
			return false
		case diskKeyRE.MatchString(key) && strings.HasPrefix(p["first"], "/") && !n.exists(p["first"]):
			return false
		}
	}
	cpus := numberOr(g.conf["cores"], 1) * numberOr(g.conf["sockets"], 1)
	return g.lxc || cpus <= n.spec.CPUs && numberOr(g.conf["vcpus"], 0) <= cpus && g.configuredMemory() <= n.spec.MemoryBytes
}

// PoolClasses returns the sorted device classes of the OSDs on which the rule of a pool puts data, by the name of the pool.
func (c *Cluster) PoolClasses() map[string][]string {
	return read(c, func() map[string][]string {
		all := map[string][]string{}
		if c.ceph == nil {
			return all
		}
		for _, p := range c.ceph.pools {
			classes := map[string]bool{}
			for _, o := range c.ceph.osds {
				if class := c.ceph.ruleOf(p).class; class == "" || class == o.class {
					classes[o.class] = true
				}
			}
			all[p.name] = sortedKeys(classes)
		}
		return all
	})
}
