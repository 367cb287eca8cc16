package audit

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
)

// Names of the risks that this package's own checks find. The other risks have their names from internal/cluster or from a preflight check.
const (
	CorosyncRedundant      cluster.Code = "CorosyncRedundant"
	CorosyncSeparateNIC    cluster.Code = "CorosyncSeparateNIC"
	CephNetDistinct        cluster.Code = "CephNetDistinct"
	CorosyncLinksSharePort cluster.Code = "CorosyncLinksSharePort"
	CorosyncOnUnsafeBond   cluster.Code = "CorosyncOnUnsafeBond"
	CorosyncTimeoutLong    cluster.Code = "CorosyncTimeoutLong"
	QDeviceInsideCluster   cluster.Code = "QDeviceInsideCluster"
	PortNamesNotPinned     cluster.Code = "PortNamesNotPinned"
	NetworkChangePending   cluster.Code = "NetworkChangePending"
	BootPartitionStale     cluster.Code = "BootPartitionStale"
	ServiceNotEnabled      cluster.Code = "ServiceNotEnabled"
	NoTimeService          cluster.Code = "NoTimeService"
	JournalNotPersistent   cluster.Code = "JournalNotPersistent"
	NoHeartbeat            cluster.Code = "NoHeartbeat"
)

// A Risk is a kind of finding.
type Risk struct {
	Name        cluster.Code
	Consequence string
	Repair      string // the default advice; "" if each finding brings its own

	ofGuests    bool // the subject of a finding can be a guest
	ofVerdict   bool // the findings come from the verdict
	ofPreflight bool // the findings come from the preflight check of the same name
	onlyErrors  bool // warnings of the preflight check are ignored
}

// Risks returns all risks that an audit looks for.
func Risks() []Risk {
	return slices.Concat(forecastRisks(), verdictRisks(), backupRisks(), preflightRisks(), hostRisks())
}

func forecastRisks() []Risk {
	const (
		off   = "if its node fails, the guest stays off"
		maybe = "if its node fails, the guest can stay off"
	)

	all := []Risk{
		{Name: cluster.NoAllowedNode, Consequence: off + " until that node is back"},
		{Name: cluster.LocalDisk, Consequence: off + ", and HA moves its configuration away from its disks"},
		{Name: cluster.LocalPath, Consequence: maybe + ", or starts without its data"},
		{Name: cluster.StorageMissing, Consequence: maybe},
		{Name: cluster.FileMissing, Consequence: maybe},
		{Name: cluster.BridgeMissing, Consequence: maybe},
		{Name: cluster.DeviceMissing, Consequence: maybe},
		{Name: cluster.CPUMissing, Consequence: maybe},
		{Name: cluster.OtherArchitecture, Consequence: maybe},
		{Name: cluster.QEMUTooOld, Consequence: maybe},
		{Name: cluster.ReplicaMissing, Consequence: maybe + ", and HA moves its configuration away from its disks"},
		{Name: cluster.NotEnoughMemory, Consequence: maybe + ", or the kernel kills a guest on the other node"},
		{Name: cluster.HAAgentDown, Consequence: maybe},
		{Name: cluster.HAServiceFrozen, Consequence: off},
		{Name: cluster.FailoverUnknown, Consequence: maybe + " without a warning"},
	}
	for i := range all {
		all[i].ofGuests = true
	}

	return append(all, []Risk{
		{Name: cluster.QuorumWouldBeLost, Consequence: "no guest starts, and nodes with HA guests reset themselves"},
		{Name: cluster.MonitorQuorumWouldBeLost, Consequence: "all guests on Ceph hang"},
		{Name: cluster.PGsWouldGoOffline, Consequence: "guests on Ceph hang"},
		{Name: cluster.HAWouldNotRestart, Consequence: "the HA guests of the node stay off"},
	}...)
}

func verdictRisks() []Risk {
	const (
		diskFails = "the disk can fail soon"
		replace   = "replace the disk"
	)

	all := []Risk{
		{Name: cluster.ReplicaOld, ofGuests: true, Consequence: "if its node fails, the guest loses all newer data"},
		{Name: cluster.GuestLockLeftOver, ofGuests: true, Consequence: "its backups fail, and its node cannot go into maintenance"},
		{Name: cluster.CephRebuildImpossible, Consequence: "copies stay missing after a failure, so the next one stops guests or loses data"},
		{Name: cluster.CopiesShareHost, Consequence: "the loss of one host takes two copies, and the pool stops"},
		{Name: cluster.PoolHasFewCopies, Consequence: "one failure stops the pool, or a second one loses data", Repair: "set size 3 and min_size 2"},
		{Name: cluster.ZFSPoolDegraded, Consequence: "the next failed disk can destroy the pool", Repair: "find the disk with `zpool status`, and follow the runbook of ZFSPoolDegraded"},
		{Name: cluster.ZFSPoolErrors, Consequence: "data of the pool is damaged, or can be soon", Repair: "find the disk with `zpool status -v`"},
		{Name: cluster.RAIDArrayDegraded, Consequence: "the next failed disk can destroy the array", Repair: "find the disk with `mdadm --detail`"},
		{Name: cluster.ThinPoolMetadataNearFull, Consequence: "if the metadata is full, the volumes stop and can be damaged",
			Repair: "extend it with `lvextend --poolmetadatasize`"},
		{Name: cluster.StorageNearFull, Consequence: "guests stop when it is full", Repair: "delete data, or add space"},
		{Name: cluster.StorageGrowth, Consequence: "guests stop when it is full", Repair: "delete data, or add OSDs"},
		{Name: cluster.DiskFailing, Consequence: diskFails, Repair: replace},
		{Name: cluster.DiskDamaged, Consequence: diskFails, Repair: replace},
		{Name: cluster.DiskSpareLow, Consequence: diskFails, Repair: replace},
		{Name: cluster.DiskWearOut, Consequence: diskFails, Repair: replace},
		{Name: cluster.AlertsNotDelivered, Consequence: "an outage can stay unnoticed", Repair: "`quorate pager test` shows the error"},
	}

	for i := range all {
		all[i].ofVerdict = true
	}
	return all
}

func backupRisks() []Risk {
	return []Risk{
		{Name: cluster.GuestBackupMissing, ofGuests: true, Consequence: "the guest cannot be restored from these backups",
			Repair: "back it up now, and check the prune jobs of the server and the namespace of the storage"},
		{Name: cluster.GuestBackupCorrupt, ofGuests: true, Consequence: "a restore of the newest backup fails",
			Repair: "back it up now, verify the new backup, and check the disks of the server"},
	}
}

const clockEffects = "logins can fail and, with Ceph, monitors can leave their quorum"

func preflightRisks() []Risk {
	all := []Risk{
		{Name: "PoolSize", onlyErrors: true, Consequence: "the pool always lacks a copy", Repair: "add OSDs on more nodes"},
		{Name: "PoolMinSize", onlyErrors: true, Consequence: "one failed disk can lose data", Repair: "`ceph osd pool set POOL min_size 2`"},
		{Name: "UniqueMachineID", Consequence: "bridges of two nodes can get the same MAC address, and lose packets",
			Repair: "run `rm -f /etc/machine-id /var/lib/dbus/machine-id && systemd-machine-id-setup` on the node, and reboot it"},
		{Name: "HostnameResolves", Consequence: "the cluster file system may not start at the next boot",
			Repair: "write the address and the name of the node to its /etc/hosts"},
		{Name: "TimeSync", Consequence: "if clocks differ, " + clockEffects, Repair: "`chronyc sources` shows why"},
		{Name: "MTUEqual", Consequence: "OSDs hang when they send large packets", Repair: "set the same MTU on the nodes and on the switch"},
		{Name: "RAMForOSD", onlyErrors: true, Consequence: "the kernel can kill OSDs or guests during a recovery",
			Repair: "add memory, or move OSDs to other nodes"},
	}
	for i := range all {
		all[i].ofPreflight = true
	}
	return all
}

func hostRisks() []Risk {
	const (
		reset    = "nodes with HA guests reset themselves"
		noQuorum = "nodes lose quorum, and those with HA guests reset themselves"
	)

	return []Risk{
		{Name: CorosyncRedundant, Consequence: "if the network of this link fails, " + noQuorum},
		{Name: CorosyncSeparateNIC, Consequence: "this traffic can delay corosync until " + noQuorum},
		{Name: CephNetDistinct, Consequence: "a recovery of Ceph can delay corosync until " + noQuorum},
		{Name: CorosyncLinksSharePort, Consequence: "if this port or bond fails, the node loses all links"},
		{Name: CorosyncOnUnsafeBond, Consequence: "if a port of the bond fails silently while corosync uses this link, nodes with HA guests can reset themselves",
			Repair: "use LACP with `bond-lacp-rate fast` in /etc/network/interfaces and the fast rate on the switch, or use active-backup"},
		{Name: CorosyncTimeoutLong, Consequence: "if one node fails, the others can be without quorum for too long, and " + reset,
			Repair: "lower token or token_coefficient in corosync.conf"},
		{Name: QDeviceInsideCluster, Consequence: "if that node fails, the vote of the device is lost too, and the others can lose quorum",
			Repair: "run corosync-qnetd on a machine outside the cluster: `pvecm qdevice remove`, then `pvecm qdevice setup ADDRESS`"},
		{Name: PortNamesNotPinned, Consequence: "a new kernel or card can rename the ports, and the node boots without a network",
			Repair: "run `pve-network-interface-pinning generate` (pve-manager 8.4.9 or later), and reboot the node"},
		{Name: NetworkChangePending, Consequence: "the next boot applies a network configuration that was never tried",
			Repair: "apply or revert the change under System > Network"},
		{Name: BootPartitionStale, Consequence: "the node may not boot if a boot disk fails",
			Repair: "run `proxmox-boot-tool refresh`; after the change of a disk, run `proxmox-boot-tool init` and `clean`"},
		{Name: ServiceNotEnabled, Consequence: "after the next boot, the node does not join the cluster or starts no HA guest",
			Repair: "`systemctl enable SERVICE`"},
		{Name: NoTimeService, Consequence: "the clock drifts until " + clockEffects,
			Repair: "`systemctl enable --now chrony`"},
		{Name: JournalNotPersistent, Consequence: "the reason of a reset is lost with it, so the outage can repeat",
			Repair: "run `mkdir /var/log/journal`, and remove Storage= from journald.conf"},
		{Name: NoHeartbeat, Consequence: "if the whole cluster or its network fails, no message is sent",
			Repair: "add a heartbeat address with `quorate pager install`"},
	}
}

func findRisk(name cluster.Code) (Risk, bool) {
	all := Risks()
	i := slices.IndexFunc(all, func(r Risk) bool { return r.Name == name })
	if i < 0 {
		return Risk{}, false
	}
	return all[i], true
}

// Acceptable returns the names of the risks that users can accept. The others are defects with alerts of their own.
func Acceptable() []cluster.Code {
	names := cluster.AcceptableRisks()
	for _, r := range slices.Concat(preflightRisks(), hostRisks()) {
		names = append(names, r.Name)
	}
	return names
}

func canAccept(name cluster.Code) bool { return slices.Contains(Acceptable(), name) }

func isOfGuests(name cluster.Code) bool {
	risk, _ := findRisk(name)
	return risk.ofGuests
}
