package collector

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// The pve_* metrics in this file have the names, types and labels of prometheus-pve-exporter 3.10, so that its rules and dashboards work.
// That is why some names do not follow the naming rules of Prometheus.
var (
	pveUp = NewGauge(metricname.PVEUp,
		"1 if the node is online, the guest is running or the storage is available. A VM that is paused or was stopped by an error has 1, except on /pve. For the ID of a cluster: 1 if the node that answered has quorum. Absent for guests and storages of an online node whose pvestatd reports nothing. For those of an offline node, it is absent in place of 1, and 0 after 5 minutes, although guests of a node that is only cut off can run.", "id")
	pveVersionInfo = NewGauge("pve_version_info",
		"Proxmox VE version of the node that answered.", "release", "repoid", "version")
	pveNodeInfo = NewGauge(metricname.PVENodeInfo,
		"1 for each node of the cluster. Label level is the level of its subscription.", "id", "level", "name", "nodeid")
	pveClusterInfo = NewGauge(metricname.PVEClusterInfo,
		"Number of nodes, quorum and configuration version of the cluster, as labels. Absent if the node is not in a cluster.", "id", "nodes", "quorate", "version")
	pveQDeviceUp = NewGauge("pve_qdevice_up",
		"1 if corosync-qdevice of the node that answered is connected. Absent without a quorum device.", "id")
	pveQDeviceInfo = NewGauge("pve_qdevice_info",
		"Status of corosync-qdevice on the node that answered, as labels.", "id", "model", "algorithm", "qnetd_host", "tie_breaker", "state")
	pveNotBackedUp = NewGauge(metricname.PVENotBackedUpTotal,
		"Number of guests without a backup job.", "id")
	pveNotBackedUpInfo = NewGauge(metricname.PVENotBackedUpInfo,
		"1 for each guest without a backup job.", "id")
	pveFactsRead = NewGauge("quorate_pve_facts_read_timestamp_seconds",
		"Time when pve_version_info, pve_not_backed_up_*, pve_qdevice_* and pve_subscription_* were last read. The exporter reads them once a minute, and for /pve at each scrape.")
	pveTokenExpiry = NewGauge("quorate_pve_token_expiry_timestamp_seconds",
		"Time when the API token of the exporter, or its user, expires. Absent if neither does.")
	pveGuestInfo = NewGauge(metricname.PVEGuestInfo,
		"Node, name, type and tags of the guest, as labels.", "id", "node", "name", "type", "template", "tags")
	guestPool = NewGauge("quorate_guest_resource_pool_info",
		"1 for each guest in a resource pool.", "id", "resource_pool")
	guestStatus = NewGauge("quorate_guest_status",
		"1 for a VM whose status in Proxmox VE is neither running nor stopped, such as paused, prelaunch or io-error.", "id", "node", "status")
	pveStorageInfo = NewGauge(metricname.PVEStorageInfo,
		"1 for each storage on each node. Label content is sorted.", "id", "node", "storage", "plugintype", "content")
	pveStorageShared = NewGauge(metricname.PVEStorageShared,
		"1 if the storage is shared: all nodes see the same content.", "id")
	pveLockState = NewGauge(metricname.PVELockState,
		"1 for the lock in the configuration of the guest. Guests without a lock have series only with --collector.pve.full-state-sets.", "id", "state")

	pveOnBoot = NewGauge(metricname.PVEOnBootStatus,
		"1 if the guest starts when its node boots. On /pve it is absent if the guest's configuration has no such setting.", "id", "node", "type")
	pveReplicationInfo = NewGauge(metricname.PVEReplicationInfo,
		"1 for each storage replication job of this node's guests.", "id", "type", "source", "target", "guest")
	pveSubscriptionInfo = NewGauge("pve_subscription_info",
		"Level of the node's subscription. Label level is unknown if there is no subscription.", "id", "level")
	pveSubscriptionStatus = NewGauge("pve_subscription_status",
		"Status of the node's subscription: 1 for the current status, 0 for the others.", "id", "status")
	pveSubscriptionDue = NewGauge("pve_subscription_next_due_timestamp_seconds",
		"Time when the node's subscription ends.", "id")
)

var pveNumbers = newFields([]string{"id"}, []field[*pve.Resource]{
	{metricname.PVECPUUsageRatio, func(r *pve.Resource) reading { return pveFloat(r.CPU) },
		"CPU usage of the node or guest, from 0 to 1. The value 1 means all CPUs of pve_cpu_usage_limit."},
	{metricname.PVECPUUsageLimit, func(r *pve.Resource) reading { return pveFloat(r.MaxCPU) },
		"Number of CPUs of the node or guest."},
	{metricname.PVEMemorySizeBytes, func(r *pve.Resource) reading { return pveInt(r.MaxMem) },
		"Memory of the node or guest."},
	{metricname.PVEMemoryUsageBytes, func(r *pve.Resource) reading { return pveInt(r.Mem) },
		"Used memory of the node or guest."},
	{metricname.PVEDiskSizeBytes, func(r *pve.Resource) reading { return pveInt(r.MaxDisk) },
		"Size of the storage, of the node's root file system or of the guest's boot disk."},
	{metricname.PVEDiskUsageBytes, func(r *pve.Resource) reading { return pveInt(r.Disk) },
		"Used part of pve_disk_size_bytes. Always 0 for VMs: see quorate_guest_filesystem_used_bytes."},
	{metricname.PVEUptimeSeconds, func(r *pve.Resource) reading { return pveInt(r.Uptime) },
		"Time since the node or guest was started."},
	{"pve_network_transmit_bytes_total", func(r *pve.Resource) reading { return pveInt(r.NetOut) },
		"Bytes that the guest sent on its network since its start."},
	{"pve_network_receive_bytes_total", func(r *pve.Resource) reading { return pveInt(r.NetIn) },
		"Bytes that the guest received on its network since its start."},
	{"pve_disk_written_bytes_total", func(r *pve.Resource) reading { return pveInt(r.DiskWrite) },
		"Bytes that the guest wrote to its disks since its start."},
	{"pve_disk_read_bytes_total", func(r *pve.Resource) reading { return pveInt(r.DiskRead) },
		"Bytes that the guest read from its disks since its start."},
	{"pve_network_transmit_bytes", func(r *pve.Resource) reading { return pveInt(r.NetOut) },
		"Same as pve_network_transmit_bytes_total, for dashboards that use the old name."},
	{"pve_network_receive_bytes", func(r *pve.Resource) reading { return pveInt(r.NetIn) },
		"Same as pve_network_receive_bytes_total, for dashboards that use the old name."},
	{"pve_disk_write_bytes", func(r *pve.Resource) reading { return pveInt(r.DiskWrite) },
		"Same as pve_disk_written_bytes_total, for dashboards that use the old name."},
	{"pve_disk_read_bytes", func(r *pve.Resource) reading { return pveInt(r.DiskRead) },
		"Same as pve_disk_read_bytes_total, for dashboards that use the old name."},
})

// guestStateNumbers are the metrics of a guest that the faults and the forecast need (see readLossState). They are therefore built even if
// a Reduction later removes them from the response.
var guestStateNumbers = pveNumbers.only(metricname.PVEMemorySizeBytes, metricname.PVEMemoryUsageBytes, metricname.PVEUptimeSeconds)

// containerStateNumbers are the further metrics of a container that addHeadroom needs.
var containerStateNumbers = pveNumbers.only(metricname.PVEDiskSizeBytes, metricname.PVEDiskUsageBytes)

const replicationNextSync = "pve_replication_next_sync_timestamp_seconds"

var pveReplication = newFields([]string{"id"}, []field[pve.ReplicationJob]{
	{"pve_replication_duration_seconds", func(j pve.ReplicationJob) reading { return pveFloat(j.Duration) },
		"Duration of the last replication."},
	{metricname.PVEReplicationLastSyncTimestamp, func(j pve.ReplicationJob) reading { return pveInt(j.LastSync) },
		"Time of the last successful replication, 0 if there was none."},
	{"pve_replication_last_try_timestamp_seconds", func(j pve.ReplicationJob) reading { return pveInt(j.LastTry) },
		"Time of the last replication, successful or not. 0 if there was none."},
	{replicationNextSync, func(j pve.ReplicationJob) reading { return pveInt(j.NextSync) },
		"Time of the next replication."},
	{metricname.PVEReplicationFailedSyncs, func(j pve.ReplicationJob) reading { return pveInt(j.FailCount) },
		"Number of failed replications since the last successful one."},
})

func pveClusterFamilies() []*Family {
	return slices.Concat([]*Family{
		pveUp, pveNodeInfo, pveClusterInfo, pveVersionInfo, pveQDeviceUp, pveQDeviceInfo,
		pveNotBackedUp, pveNotBackedUpInfo, pveFactsRead, pveTokenExpiry, pveGuestInfo, guestPool, guestStatus,
		pveStorageInfo, pveStorageShared, pveLockState,
		remoteUp, remoteURLsFailed, remoteNodeUp, remoteVotes, remoteConfiguredVotes, sourceNodeFailed, trustedCAExpires,
	}, pveNumbers.families, logFamilies())
}

var replicationDue = NewGauge("quorate_replication_due_timestamp_seconds",
	"Time at which the replication job should run next. Absent if it is disabled, is being removed, or waits for its target node.", "id")

var cephMgrEnabled = NewGauge("quorate_ceph_mgr_enabled",
	"1 if the systemd unit of a Ceph manager is enabled on this node, so that a manager should run.", "node")

func pveNodeFamilies() []*Family {
	return slices.Concat([]*Family{pveOnBoot, pveReplicationInfo}, pveReplication.families,
		[]*Family{replicationDue, pveSubscriptionInfo, pveSubscriptionStatus, pveSubscriptionDue, cephMgrEnabled, certificateExpiry})
}

// pveLocks are the guest locks that prometheus-pve-exporter exports. Containers can have further locks, which are not in its list.
var pveLocks = []string{"backup", "clone", "create", "migrate", "rollback", "snapshot", "snapshot-delete", "suspended", "suspending"}

func (m *Metrics) addPVE(d pveData) {
	cluster := ""
	if d.status.Name != "" {
		cluster = "cluster/" + d.status.Name
		m.Add(pveUp, boolean(d.status.Quorate), cluster)
		quorate := flagText(pve.Bool{V: d.status.Quorate, Known: true})
		m.Add(pveClusterInfo, 1, cluster, strconv.Itoa(len(d.status.Nodes)), quorate, numberText(d.status.Version))
	}
	for _, n := range d.status.Nodes {
		m.Add(pveUp, boolean(n.Online.V), "node/"+n.Name)
		m.Add(pveNodeInfo, 1, "node/"+n.Name, n.Level, n.Name, numberText(n.ID))
	}

	silent := d.silentNodes()
	resources := sortedByID(d.resources)
	m.addOnDemand(func(m *Metrics, d demand) { m.addPVENumbers(resources, d) })
	for _, r := range resources {
		// Add pve_up for storages and guests. For nodes it comes from the cluster status, and not from the resources.
		switch {
		case r.Status == "unknown" && silent[r.Node]: // no series, because 0 would claim that it is down
		case r.Type == "storage":
			m.Add(pveUp, boolean(r.Status == "available"), r.ID)
		case isGuest(r) && d.onlyRunningIsUp:
			m.Add(pveUp, boolean(r.Guest().Status == pve.StatusRunning), r.ID)
		case isGuest(r):
			m.addGuestStatus(r.ID, r.Guest())
		}
		m.addPVEResource(r, &d)
	}

	if v := d.version; v.Version != "" {
		m.Add(pveVersionInfo, 1, string(v.Release), string(v.RepoID), string(v.Version))
	}
	if q := d.qdevice; len(q) > 0 && cluster != "" {
		m.Add(pveQDeviceUp, boolean(q["State"] == "Connected"), cluster)
		m.Add(pveQDeviceInfo, 1, cluster, string(q["Model"]), string(q["Algorithm"]), string(q["QNetd host"]), string(q["Tie-breaker"]), string(q["State"]))
	}

	if d.notBackedUp != nil {
		uncovered := *d.notBackedUp
		m.addOnDemand(func(m *Metrics, d demand) { m.addNotBackedUp(uncovered, d) })
		if cluster == "" && len(d.status.Nodes) == 1 {
			// A standalone node has no cluster name. Use the name of the node instead, as prometheus-pve-exporter does.
			cluster = "cluster/" + d.status.Nodes[0].Name
		}
		if cluster != "" {
			m.Add(pveNotBackedUp, float64(len(*d.notBackedUp)), cluster)
		}
	}
}

// addGuestStatus adds pve_up and quorate_guest_status for a guest. The alert rules read pve_up == 0 as a guest that is down. So a paused VM
// gets 1, because a user has paused it. A VM that an error has halted gets 1 too, because it has an alert of its own.
func (m *Metrics) addGuestStatus(id string, g pve.Guest) {
	switch g.Activity() {
	case pve.Running, pve.Paused, pve.NotBooted, pve.Faulted:
		m.Add(pveUp, 1, id)
	case pve.Off, pve.Unreported, pve.Arriving, pve.Departed:
		m.Add(pveUp, 0, id)
	}

	switch g.Status {
	case pve.StatusRunning, pve.StatusStopped, pve.StatusUnknown:
	default:
		m.Add(guestStatus, 1, id, g.Node, string(g.Status))
	}
}

func (m *Metrics) addNotBackedUp(guests []pve.UncoveredGuest, d demand) {
	if d.noCopies {
		return
	}
	for _, g := range guests {
		m.Add(pveNotBackedUpInfo, 1, pve.GuestID{Kind: g.Type, VMID: int(g.VMID.V)}.Label())
	}
}

// sortedByID returns pointers to the resources, sorted by ID. Adding series in this order saves sorting each family later. The argument
// itself is not sorted, because concurrent scrapes share it.
func sortedByID(all []pve.Resource) []*pve.Resource {
	sorted := make([]*pve.Resource, len(all))
	for i := range all {
		sorted[i] = &all[i]
	}
	slices.SortStableFunc(sorted, func(a, b *pve.Resource) int { return strings.Compare(a.ID, b.ID) })
	return sorted
}

func (m *Metrics) addPVENumbers(resources []*pve.Resource, d demand) {
	omitGuestUsage := d.noUsage || d.noCopies
	for _, r := range resources {
		if !omitGuestUsage || !isGuest(r) {
			pveNumbers.add(m, r, r.ID)
			continue
		}

		guestStateNumbers.add(m, r, r.ID)
		if r.Type == pve.KindContainer {
			containerStateNumbers.add(m, r, r.ID)
		}
	}
}

// silentNodes returns the online nodes whose pvestatd reports nothing. Proxmox VE does not know whether their guests run.
func (d pveData) silentNodes() map[string]bool {
	nodes := map[string]bool{}
	for _, r := range d.resources {
		if r.Type == "node" && r.Status == "unknown" {
			_, online := d.status.Has(r.Node)
			nodes[r.Node] = online
		}
	}
	return nodes
}

func isGuest(r *pve.Resource) bool { return r.Type == pve.KindVM || r.Type == pve.KindContainer }

func (m *Metrics) addPVEResource(r *pve.Resource, d *pveData) {
	if r.Shared.Known {
		m.Add(pveStorageShared, boolean(r.Shared.V), r.ID)
	}

	switch {
	case isGuest(r):
		m.Add(pveGuestInfo, 1, r.ID, r.Node, string(r.Name), r.Type, flagText(r.Template), string(r.Tags))
		if r.Pool != "" && !d.haStates { // prometheus-pve-exporter has no such metric
			m.Add(guestPool, 1, r.ID, string(r.Pool))
		}
		if d.allLocks {
			m.addStates(pveLockState, r.ID, r.Lock, pveLocks)
		}
		if isInSet := d.allLocks && slices.Contains(pveLocks, r.Lock); r.Lock != "" && !isInSet {
			m.Add(pveLockState, 1, r.ID, r.Lock)
		}
		if d.haStates {
			m.addStates(haState, r.ID, r.HAState, haServiceStates)
		}
	case r.Type == "storage":
		content := strings.Split(string(r.Content), ",")
		slices.Sort(content)
		m.Add(pveStorageInfo, 1, r.ID, r.Node, string(r.Storage), r.PluginType, strings.Join(content, ","))
	case r.Type == "node" && d.haStates:
		m.addStates(haState, r.ID, r.HAState, haNodeStates)
	}
}

// addPVENode adds the replication jobs and the subscription of a node. kinds has the type of each guest (qemu or lxc), by VMID.
func (m *Metrics) addPVENode(node string, d pveData, kinds map[int64]string) {
	for _, j := range d.replication {
		guest := numberText(j.Guest)
		if kind := kinds[j.Guest.V]; kind != "" {
			guest = pve.GuestID{Kind: kind, VMID: int(j.Guest.V)}.Label()
		}
		m.Add(pveReplicationInfo, 1, j.ID, j.Type, "node/"+j.Source, "node/"+j.Target, guest)
		pveReplication.add(m, j, j.ID)
	}

	s := d.subscription
	if s.Status == "" { // the subscription was not read
		return
	}
	m.Add(pveSubscriptionInfo, 1, "node/"+node, cmp.Or(string(s.Level), "unknown"))
	m.addStates(pveSubscriptionStatus, "node/"+node, s.Status, []string{"new", "notfound", "active", "invalid", "expired", "suspended"})
	// The date has no time zone. It is meant in that of the node.
	if due, err := time.ParseInLocation(time.DateOnly, string(s.NextDueDate), cmp.Or(d.zone, time.Local)); err == nil {
		m.Add(pveSubscriptionDue, float64(due.Unix()), "node/"+node)
	}
}

// numberText formats a number as a label value. It returns "" if the number is unknown.
func numberText(n pve.Int) string {
	if !n.Known {
		return ""
	}
	return strconv.FormatInt(n.V, 10)
}

// flagText formats a flag as a label value: "0", "1", or "" if the flag is unknown.
func flagText(b pve.Bool) string {
	if !b.Known {
		return ""
	}
	return strconv.Itoa(int(boolean(b.V)))
}
