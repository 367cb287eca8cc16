package collector

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// ClusterState converts the metrics to the state of the cluster. The subject of a collector that is off looks absent: without the collector
// ceph, for example, the state shows a cluster without Ceph.
func (f MetricSet) ClusterState(at time.Time) cluster.State {
	r := f.readFaultState(at)
	if r.Remote && r.Quorate != nil && !*r.Quorate {
		r.readPartition()
	}
	r.readStoppedGuests()
	r.Boots = f.ClusterBoots()
	r.GuestFailures = f.ClusterGuestFailures()
	r.Disks = f.ClusterDisks()
	r.Blind = f.unreadHardware(r.SourceNode)
	r.FailedServices = f.ClusterFailedServices()
	r.FailedRoots = f.failedRoots()
	r.RootUse = f.By(metricname.RootUsedRatio, "node")
	r.BadPorts = f.ClusterBadPorts()
	if r.Ceph.Runs() {
		r.Ceph.Fill = f.osdFill()
	}
	r.IsExporterOpen = f.Is(exporterOpen.Name, 1)
	r.FailedReplications = f.failedReplications()
	r.OverdueBackups = f.overdueBackups()
	r.Backups = f.backups(r.State)
	return r.State
}

// readFaultState is readLossState with the storages, pools and networks, which show the guests that a fault hits.
func (f MetricSet) readFaultState(at time.Time) *stateReader {
	r := f.readLossState(at)
	r.Headroom = f.ClusterHeadroom()
	r.readStorages()
	r.LocalPools = f.ClusterPools()
	r.Networks = f.ClusterNetworks()
	return r
}

// readLossState reads only the part of the state that forecast.Losses needs to forecast the failure of a node. Every scrape calls it, so it
// leaves out the rest of ClusterState to save time.
func (f MetricSet) readLossState(at time.Time) *stateReader {
	r := &stateReader{MetricSet: f, up: f.By(metricname.PVEUp, "id"), sources: f.By(metricname.SourceUp, "source")}
	r.State = cluster.State{At: at, Unread: map[cluster.Part]error{}}
	r.uptime = f.By(metricname.PVEUptimeSeconds, "id")
	r.memory = f.By(metricname.PVEMemorySizeBytes, "id")
	r.memoryUsed = f.By(metricname.PVEMemoryUsageBytes, "id")
	r.haStates = f.States(metricname.PVEHAState)
	_, r.Remote = f.One(metricname.RemoteUp)

	for c := range f.Each(metricname.PVEClusterInfo) {
		r.Name = strings.TrimPrefix(c.Label("id"), "cluster/")
	}
	// The collector tasks exports this counter with the name of this node. A Scrape prefers Sources.Node, which needs no collector.
	for c := range f.Each(metricname.PVEVMMigrateTotal) {
		if !r.Remote {
			r.SourceNode = c.Label("node")
		}
	}
	if r.isDown("corosync") && !f.cannotAsk("corosync") {
		r.Down = append(r.Down, "corosync")
	}
	if r.isDown("pmxcfs") {
		r.Down = append(r.Down, cluster.ClusterService)
	}

	r.readQuorum()
	r.readNodes()
	r.readHA()
	r.readHATimes()
	r.readGuests()
	r.readActiveStorages()
	r.readCeph()
	return r
}

// cannotAsk reports whether a source is down for a reason in the exporter, such as a missing library. Its daemon may work.
func (f MetricSet) cannotAsk(source string) bool {
	return f.By(sourceLoginFailed.Name, "source")[source] == 1
}

// A stateReader fills in a cluster.State from a MetricSet.
type stateReader struct {
	MetricSet
	up                 map[string]float64 // pve_up of nodes, guests, storages and the cluster, by ID
	sources            map[string]float64 // quorate_source_up, by source
	uptime             map[string]float64 // by ID; only for the nodes and guests that pvestatd reports
	memory, memoryUsed map[string]float64 // in bytes, by the ID of a node or guest
	haStates           map[string]string  // of nodes and guests, by ID
	cluster.State
}

// isDown reports whether a source does not answer. It is false for a source that this machine does not have.
func (r *stateReader) isDown(source string) bool {
	up, has := r.sources[source]
	return has && up != 1
}

// readQuorum reads the quorum from the metrics of corosync. If corosync does not answer, it uses those of the API.
func (r *stateReader) readQuorum() {
	if r.cannotAsk("corosync") {
		r.Unread[cluster.PartQuorum] = errors.New("the exporter cannot load a library of corosync; run `quorate check` on this node")
		return
	}

	quorum, known := r.One(metricname.PVEClusterQuorum)
	if !known && r.Remote {
		r.Unread[cluster.PartQuorum] = errors.New("a node that may have quorum has not answered yet")
		return
	}
	if !known || r.isDown("corosync") {
		quorum, known = r.up["cluster/"+r.Name]
	}
	if !known {
		r.Unread[cluster.PartQuorum] = errors.New("corosync cannot be read on this node")
		return
	}
	r.Quorate = new(quorum == 1)
}

// readNodes reads the nodes, their votes, and the corosync links that are down. A node is online if it is a corosync member and the API
// shows it as online, which means that its pmxcfs works. If only corosync or only the API lists the node, that source decides. Without
// quorum the API is ignored, because it then keeps showing the last state of the nodes.
func (r *stateReader) readNodes() {
	members := map[string]bool{}
	for m, v := range r.Each(metricname.CorosyncMemberUp) {
		members[m.Label("node")] = v == 1
	}
	r.Votes = r.votes(members)

	online := maps.Clone(members)
	for id, v := range r.up {
		if name, is := strings.CutPrefix(id, "node/"); is && r.Quorate != nil && *r.Quorate {
			isMember, knownToCorosync := members[name]
			leftCorosync := knownToCorosync && !isMember
			online[name] = v == 1 && !leftCorosync
		}
	}
	// If the local pmxcfs has not joined the others, the API shows no quorum or no online node. That says nothing about their pmxcfs.
	apiHasJoined := r.up["cluster/"+r.Name] == 1 && slices.Contains(slices.Collect(maps.Values(online)), true)

	cpus := map[string]int{}
	for m, n := range r.Each(metricname.PVECPUUsageLimit) {
		if name, isNode := strings.CutPrefix(m.Label("id"), "node/"); isNode {
			cpus[name] = int(n)
		}
	}

	for _, name := range slices.SortedFunc(maps.Keys(online), human.CompareNames) {
		id := "node/" + name
		memory, memoryUsed := cluster.Usage(lookUp(r.memory, id), lookUp(r.memoryUsed, id))
		r.Nodes = append(r.Nodes, cluster.Node{
			Name:       name,
			Online:     online[name],
			HA:         r.haStates[id],
			Uptime:     int64(r.uptime[id]),
			Memory:     memory,
			MemoryUsed: memoryUsed,
			Silent:     online[name] && r.isPVEStatdSilent(name),
			CPUs:       cpus[name],

			OnlyInCorosync: apiHasJoined && members[name] && !online[name],
		})
	}

	for l, v := range r.Each(metricname.CorosyncLinkConnected) {
		if v != 1 {
			r.Links = append(r.Links, cluster.Link{Peer: l.Label("peer"), Number: l.Label("link")})
		}
	}
}

// readPartition reads the nodes for a remote exporter without quorum, which has no corosync to ask. The online ones are those that the
// answering node still reaches. The nodes stay unknown if the API shows none or a majority as online: its pmxcfs has then not joined the
// cluster, or repeats the last state because corosync is down.
func (r *stateReader) readPartition() {
	var nodes []cluster.Node
	online := 0
	for id, up := range r.up {
		if name, isNode := strings.CutPrefix(id, "node/"); isNode {
			nodes = append(nodes, cluster.Node{Name: name, Online: up == 1})
			online += int(up)
		}
	}
	if online == 0 || online > len(nodes)/2 {
		return
	}

	slices.SortFunc(nodes, func(a, b cluster.Node) int { return human.CompareNames(a.Name, b.Name) })
	r.Nodes = nodes
}

// isPVEStatdSilent reports whether the pvestatd of a node sends nothing: the API has answered, but shows neither the uptime nor the used
// memory of that node.
func (r *stateReader) isPVEStatdSilent(node string) bool {
	id := "node/" + node
	if lookUp(r.uptime, id).Known || lookUp(r.memoryUsed, id).Known {
		return false
	}
	othersReport := len(r.uptime) > 0
	return othersReport || r.listsWithoutStatus(node)
}

// listsWithoutStatus reports whether the API lists a storage or guest of a node without a status. It is false if any storage or guest in
// the cluster is up. If no node has an uptime, either pvestatd is silent everywhere or the API was not read. Such an entry shows that the
// API was read.
func (r *stateReader) listsWithoutStatus(node string) (lists bool) {
	for _, metric := range []string{metricname.PVEStorageInfo, metricname.PVEGuestInfo} {
		for m := range r.Each(metric) {
			up, known := r.up[m.Label("id")]
			switch {
			case up == 1:
				return false
			case !known && m.Label("node") == node && m.Label("template") != "1":
				lists = true
			}
		}
	}
	return lists
}

func (r *stateReader) readHA() {
	_, collectorRan := r.By(metricname.ScrapeCollectorSuccess, "collector")["ha"]
	if collectorRan && !r.Is(metricname.PVEHAQuorate, 1) {
		r.Unread[cluster.PartHA] = errors.New("its state cannot be read on this node")
		return
	}

	r.HA = &pve.HA{Arming: pve.HAStandby}
	switch {
	case r.Is(metricname.PVEHAArmed, 1):
		r.HA.Arming = pve.HAArmed
	case r.Is(metricname.PVEHADisarmed, 1):
		r.HA.Arming = pve.HADisarmed
	}
	for m := range r.Each(metricname.PVEHAManagerInfo) {
		r.HA.Master = m.Label("node")
	}

	requested := r.States(metricname.PVEHARequestedState)
	nodes := make(map[string]string, len(requested))
	for m := range r.Each(metricname.PVEHAServiceNodeInfo) {
		nodes[m.Label("id")] = m.Label("node")
	}
	failed := r.By(metricname.PVEHAServiceFailedStarts, "id")

	r.HA.Services = slices.Grow(r.HA.Services, len(requested))
	for _, id := range slices.Sorted(maps.Keys(requested)) {
		r.HA.Services = append(r.HA.Services, pve.HAService{
			SID:         pve.SIDOfLabel(id),
			Known:       r.haStates[id] != "",
			State:       pve.HAState(r.haStates[id]),
			Node:        nodes[id],
			Requested:   pve.HARequest(requested[id]),
			FailedNodes: int(failed[id]),
		})
	}

	r.LostWith = map[string]string{}
	for m, lasted := range r.Each(haCondition.Name) {
		if lasted > 0 && m.Label("condition") == string(hawatch.KindLost) {
			r.LostWith[pve.SIDOfLabel(m.Label("id"))] = m.Label("node")
		}
	}
}

func (r *stateReader) readGuests() {
	if len(r.up) == 0 {
		r.Unread[cluster.PartNodes] = errors.New("the API of Proxmox VE cannot be read on this node")
		return
	}

	forgotten := r.forgottenNodes()
	locks := r.States(metricname.PVELockState)
	others := map[string]pve.GuestStatus{} // statuses other than running and stopped, by guest ID
	for g := range r.Each(guestStatus.Name) {
		others[g.Label("id")] = pve.GuestStatus(g.Label("status"))
	}

	pools := r.resourcePools()
	all := make([]pve.Guest, 0, len(r.up))
	for g := range r.Each(metricname.PVEGuestInfo) {
		id := g.Label("id")
		guestID, _ := pve.ParseGuestID(id)
		guest := pve.Guest{
			VMID:       guestID.VMID,
			Kind:       guestID.Kind,
			Name:       g.Label("name"),
			Node:       g.Label("node"),
			Memory:     int64(r.memory[id]),
			MemoryUsed: int64(r.memoryUsed[id]),
			Status:     pve.StatusStopped,
			Template:   g.Label("template") == "1",
			Lock:       pve.GuestLock(locks[id]),
			Tags:       g.Label("tags"),
			Pool:       pools[id],
		}

		_, reports := r.uptime[id]
		up, known := r.up[id]
		switch {
		case others[id] != "":
			guest.Status = others[id]
		case !known, up == 0 && !reports && forgotten[guest.Node]:
			// Either pve_up is absent, or it is 0 only because Proxmox VE has dropped the values of the guest's node.
			guest.Status = pve.StatusUnknown
		case up == 1:
			guest.Status = pve.StatusRunning
		}
		all = append(all, guest)
	}
	r.SetGuests(all)
}

// resourcePools returns the resource pool of each guest that has one, by its ID.
func (f MetricSet) resourcePools() map[string]string {
	pools := map[string]string{}
	for s := range f.Each(guestPool.Name) {
		pools[s.Label("id")] = s.Label("resource_pool")
	}
	return pools
}

// forgottenNodes returns the offline nodes whose last values Proxmox VE has dropped. pve_up is 0 for all guests of such a node, although
// their status is unknown.
func (r *stateReader) forgottenNodes() map[string]bool {
	forgotten := map[string]bool{}
	for id, up := range r.up {
		name, isNode := strings.CutPrefix(id, "node/")
		_, hasValues := r.uptime[id]
		mayBeOffline := up == 0 || !r.HasQuorum() // if corosync is down on this node, the API shows every node as online
		if isNode && mayBeOffline && !hasValues {
			forgotten[name] = true
		}
	}
	return forgotten
}

// readHATimes reads when the HA master (CRM) and each node's local resource manager (LRM) last wrote their status.
func (r *stateReader) readHATimes() {
	if r.HA == nil {
		return
	}
	if at, known := r.One(metricname.PVEHAManagerLastUpdateTimestamp); known {
		r.HA.Updated = time.Unix(int64(at), 0)
	}
	for m, at := range r.Each(metricname.PVEHALRMLastUpdateTimestamp) {
		r.HA.LRMs = append(r.HA.LRMs, pve.HALRM{Node: m.Label("node"), Updated: time.Unix(int64(at), 0)})
	}
}

// readStoppedGuests reads the running tasks that can lock a guest, and the guests of this node that have crashed or that QEMU has halted.
func (r *stateReader) readStoppedGuests() {
	onBoot := r.By(metricname.PVEOnBootStatus, "id")
	started := r.By(metricname.GuestStartTimestamp, "id")
	stopped := r.By(metricname.GuestStopTimestamp, "id")

	r.Locking = map[string]pve.LockingTasks{}
	for m, running := range r.Each(metricname.GuestTasksRunning) {
		tasks := r.Locking[m.Label("node")]
		if m.Label("kind") == "backup" {
			tasks.Backups = int(running)
		} else {
			tasks.Others = int(running)
		}
		r.Locking[m.Label("node")] = tasks
	}

	for _, g := range r.Guests {
		if g.IsOff() {
			id := g.ID().Label()
			r.AddCrashed(g, onBoot[id] == 1, time.Unix(int64(started[id]), 0), time.Unix(int64(stopped[id]), 0))
		}
	}
	r.Halted = r.HaltedVMs()
}

// HaltedVMs returns the VMs of the exporter's node that QEMU has halted, for example after an I/O error, or whose QEMU does not answer.
func (f MetricSet) HaltedVMs() (all []cluster.HaltedVM) {
	paused := f.By(metricname.QEMUPausedAfterMigrationSeconds, "vmid")
	for vm := range f.Each(metricname.QEMUVMHalted) {
		vmid := vm.Label("vmid")
		all = append(all, cluster.HaltedVM{
			VMID:           vmid,
			Status:         pve.GuestStatus(vm.Label("status")),
			AfterMigration: time.Duration(paused[vmid]) * time.Second,
		})
	}
	for vm, seconds := range f.Each(metricname.QEMUVMSilentSeconds) {
		if seconds > 0 {
			all = append(all, cluster.HaltedVM{VMID: vm.Label("vmid"), Status: cluster.NoAnswer, Silent: time.Duration(seconds) * time.Second})
		}
	}
	return all
}

// readActiveStorages reads the name and the node of each storage, and whether it is available. That is all that the forecast needs. For the
// type and the usage, see readStorages.
func (r *stateReader) readActiveStorages() {
	for s := range r.Each(metricname.PVEStorageInfo) {
		r.Storages = append(r.Storages, cluster.Storage{Name: s.Label("storage"), Node: s.Label("node"), Available: r.up[s.Label("id")] == 1})
	}
}

// readStorages reads the storages, and the root file systems of nodes and containers.
func (r *stateReader) readStorages() {
	r.Storages = r.storages()
	size := r.By(metricname.PVEDiskSizeBytes, "id")
	used := r.By(metricname.PVEDiskUsageBytes, "id")
	for i, n := range r.Nodes {
		r.Nodes[i].RootSize, r.Nodes[i].RootUsed = cluster.Usage(lookUp(size, "node/"+n.Name), lookUp(used, "node/"+n.Name))
	}
	for _, g := range r.Guests {
		if g.Kind == pve.KindContainer {
			id := g.ID().Label()
			r.Headroom.SetContainerDisk(g.VMID, lookUp(size, id), lookUp(used, id))
		}
	}
}

// storages returns each storage as each node reports it.
func (f MetricSet) storages() (all []cluster.Storage) {
	up := f.ofStorages(metricname.PVEUp)
	size := f.ofStorages(metricname.PVEDiskSizeBytes)
	used := f.ofStorages(metricname.PVEDiskUsageBytes)
	shared := f.ofStorages(metricname.PVEStorageShared)
	for s := range f.Each(metricname.PVEStorageInfo) {
		id := s.Label("id")
		all = append(all, cluster.Storage{
			Name:      s.Label("storage"),
			Node:      s.Label("node"),
			Type:      s.Label("plugintype"),
			Content:   s.Label("content"),
			Shared:    shared[id] == 1,
			Available: up[id] == 1,
		}.WithUsage(lookUp(size, id), lookUp(used, id)))
	}
	return all
}

// ofStorages returns the values that a metric has for storages, by ID.
func (f MetricSet) ofStorages(name string) map[string]float64 {
	return f.withIDPrefix(name, "storage/")
}

// withIDPrefix returns the values of a metric whose ID has a prefix, by ID. It is cheaper than By, because most series are those of guests.
func (f MetricSet) withIDPrefix(name, prefix string) map[string]float64 {
	all := map[string]float64{}
	for s, v := range f.Each(name) {
		if id := s.Label("id"); strings.HasPrefix(id, prefix) {
			all[id] = v
		}
	}
	return all
}

// lookUp returns the value of a series, which may be absent.
func lookUp(values map[string]float64, id string) pve.Int {
	v, known := values[id]
	return pve.Int{V: int64(v), Known: known}
}

func (r *stateReader) readCeph() {
	_, has := r.sources["ceph"]
	health, known := r.One(metricname.CephHealthStatus)
	switch {
	case known:
		r.Ceph = &cluster.Ceph{Health: []string{"HEALTH_OK", "HEALTH_WARN", "HEALTH_ERR"}[min(int(health), 2)]}
	case r.cannotAsk("ceph"):
		r.Unread[cluster.PartCeph] = errors.New("the exporter cannot log in; run `quorate check` on this node")
		return
	case has && r.isDown("ceph"):
		r.Ceph = &cluster.Ceph{Silent: true}
		return
	case has || r.isDown("ceph_mgr") || r.isDown("pmxcfs"):
		// Either Ceph's health is missing, or pmxcfs is down. Without pmxcfs, ceph.conf cannot be read, so it is unknown whether the
		// cluster has Ceph.
		r.Unread[cluster.PartCeph] = errors.New("its state cannot be read on this node")
		return
	default:
		r.Ceph = &cluster.Ceph{Absent: true}
		return
	}

	c := r.Ceph
	r.countPGs(c)
	c.NoPGs = r.isDown("ceph_mgr") && c.PGs == 0
	r.readPools(c)
	c.ToRecover = r.Sum(metricname.CephNumObjectsDegraded) + r.Sum(metricname.CephNumObjectsMisplaced)
	for _, rate := range r.Each(metricname.CephPoolRecoveringObjectsPerSec) {
		c.RecoveryRate += rate
	}

	c.Checks = r.cephChecks()
	r.readFlags(c)
	r.readDaemons(c)
	r.readRebuilds(c)
	r.readCephJudgements(c)
}

// cephChecks returns the health checks that Ceph raises, ordered by their codes.
func (f MetricSet) cephChecks() (all []cluster.Check) {
	muted := f.By(metricname.CephHealthMuted, "name")
	for k, raised := range f.Each(metricname.CephHealthDetail) {
		if code := k.Label("name"); raised == 1 {
			all = append(all, cluster.Check{Code: code, Muted: muted[code] == 1, Error: k.Label("severity") == "HEALTH_ERR"})
		}
	}

	slices.SortFunc(all, func(a, b cluster.Check) int { return cmp.Compare(a.Code, b.Code) })
	return all
}

// readFlags reads the OSD flags of the whole cluster, and of groups: single OSDs, CRUSH buckets and device classes. c.Checks must already
// be set.
func (r *stateReader) readFlags(c *cluster.Ceph) {
	for name, family := range cephFlags {
		if r.Is(family.Name, 1) {
			c.Flags = append(c.Flags, name)
		}
	}
	if r.Is(cephPaused.Name, 1) {
		c.Flags = append(c.Flags, cephhealth.Pause)
	}

	type groupFlag struct{ group, flag string }
	osds := map[groupFlag][]int{}
	for f := range r.Each(cephOtherFlag.Name) {
		if f.Label("group") == "" {
			c.Flags = append(c.Flags, f.Label("flag"))
			continue
		}
		key := groupFlag{f.Label("group"), f.Label("flag")}
		ids := osds[key] // a group without OSDs gets an entry too
		if id, err := pve.ParseOSDID(f.Label("ceph_daemon")); err == nil {
			ids = append(ids, int(id))
		}
		osds[key] = ids
	}
	for key, ids := range osds {
		c.GroupFlags = append(c.GroupFlags, cephhealth.GroupFlag{Group: key.group, Name: key.flag, OSDs: ids})
	}

	slices.Sort(c.Flags)
	slices.SortFunc(c.GroupFlags, func(a, b cephhealth.GroupFlag) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Name, b.Name))
	})
	raised := slices.ContainsFunc(c.Checks, func(k cluster.Check) bool { return k.Code == cephhealth.GroupFlags })
	c.GroupFlagsUnread = raised && len(c.GroupFlags) == 0
}

// countPGs counts the placement groups by their fault. There is one metric for each word of a state such as
// active+undersized+degraded. One placement group can therefore count in several metrics, so their sum would be too high.
func (f MetricSet) countPGs(c *cluster.Ceph) {
	c.PGs = f.Sum(metricname.CephPGTotal)
	c.Unclean = c.PGs - f.Sum(metricname.CephPGClean)
	c.UnknownPGs = f.Sum(metricname.CephPGUnknown)
	notActive := max(c.PGs-f.Sum(metricname.CephPGActive)-c.UnknownPGs, 0)
	becomingActive := f.Sum(metricname.CephPGPeering) + f.Sum(metricname.CephPGActivating) + f.Sum(metricname.CephPGCreating) +
		f.Sum(metricname.CephPGPremerge)
	c.Peering = min(becomingActive, notActive)
	// A stale placement group keeps the words of its last state, so it can count as active although it is not. The metrics do not show how
	// many stale ones notActive already includes, so take the larger number.
	c.Inactive = max(notActive, f.Sum(metricname.CephPGStale)+c.Peering)
	c.Stale = c.Inactive - notActive

	// Most undersized placement groups are degraded too, so the larger number counts, not the sum.
	degraded := f.By(metricname.CephPGDegraded, "pool_id")
	for pool, undersized := range f.By(metricname.CephPGUndersized, "pool_id") {
		c.Degraded += int(max(undersized, degraded[pool]))
	}
}

func (r *stateReader) readPools(c *cluster.Ceph) {
	needed := r.By(metricname.CephPoolMinCopies, "pool_id")
	used := r.By(metricname.CephPoolPercentUsed, "pool_id")
	for p := range r.Each(metricname.CephPoolMetadata) {
		copies, _ := strconv.Atoi(strings.TrimPrefix(p.Label("description"), "replica:")) // 0 for erasure coding
		pool := pve.Pool{Name: p.Label("name"), Type: p.Label("type"), Size: copies, MinSize: int(needed[p.Label("pool_id")])}
		pool.UsedShare.V, pool.UsedShare.Known = used[p.Label("pool_id")]
		c.Pools = append(c.Pools, pool)
	}
}

func (r *stateReader) readDaemons(c *cluster.Ceph) {
	hosts := map[string]string{}
	for _, name := range []string{metricname.CephMonMetadata, metricname.CephOSDMetadata} {
		for d := range r.Each(name) {
			hosts[d.Label("ceph_daemon")], _, _ = strings.Cut(d.Label("hostname"), ".")
		}
	}

	for m, in := range r.Each(metricname.CephMonQuorumStatus) {
		c.Monitors++
		daemon := m.Label("ceph_daemon")
		name := strings.TrimPrefix(daemon, "mon.")
		// If the host is unknown, use the monitor's name: Proxmox VE names a monitor after its node.
		if in == 1 {
			c.Quorum = append(c.Quorum, name)
			c.MonNodes = append(c.MonNodes, cmp.Or(hosts[daemon], name))
		} else {
			c.MonsDown = append(c.MonsDown, cluster.Monitor{Name: name, Node: cmp.Or(hosts[daemon], name)})
		}
	}

	c.Needed = map[string]bool{}
	// Unsure is always set, but is used only for a host that has no entry in Needed.
	c.Unsure = "the Ceph manager does not report the placement groups"
	if r.Remote {
		c.Unsure = "the API does not show on which nodes Ceph has its copies now"
	}
	for h, needed := range r.Each(metricname.CephHostNeeded) {
		c.Needed[h.Label("hostname")] = needed == 1
	}

	classes := map[string]string{}
	for o := range r.Each(metricname.CephOSDMetadata) {
		classes[o.Label("ceph_daemon")] = o.Label("device_class")
	}

	var osds []pve.OSD
	in := r.By(metricname.CephOSDIn, "ceph_daemon")
	for o, up := range r.Each(metricname.CephOSDUp) {
		daemon := o.Label("ceph_daemon")
		id, _ := pve.ParseOSDID(daemon)
		osds = append(osds, pve.OSD{ID: int(id), Node: hosts[daemon], Class: classes[daemon], Up: up == 1, In: in[daemon] == 1})
	}
	c.SetOSDs(osds)
}
