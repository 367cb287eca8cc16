package ruletests

import "slices"

// singleObjectCases returns the descriptions of alerts about one guest, OSD or storage.
func singleObjectCases() []namingCase {
	byVMID := map[string]string{"vmid": "101"}
	guests := []string{
		`quorate_source_up{source="pve"}`,
		`pve_guest_info{id="qemu/101", name="db", node="pve1"}`,
		`pve_guest_info{id="qemu/1010", name="other", node="pve2"}`,
	}
	migrations := slices.Concat(guests, []string{
		`quorate_migration_start_timestamp_seconds{vmid="101", task="old", node="pve2", target="pve3"} 0`,
		`quorate_migration_start_timestamp_seconds{vmid="101", task="new", node="pve3", target="pve1"}`,
		`quorate_migration_duration_seconds{vmid="101", task="new", node="pve3", target="pve1"}`,
	})
	// Proxmox VE lists a guest without its name while pvestatd of its node reports nothing, as when a storage hangs.
	nameless := []string{`quorate_source_up{source="pve"}`, `pve_guest_info{id="qemu/101", node="pve1"}`}
	const (
		noProgress = " makes no progress: the VM changes its memory as fast as QEMU sends it, or nothing is sent."
		noQuorum   = "The cluster has no quorum on any node that answers. " +
			"These nodes cannot start guests, and those with active HA guests reset themselves."
		restartOSD = "If its node is up, look for disk errors there with `dmesg -T`. " +
			"If there are none, run `systemctl reset-failed ceph-osd@12; systemctl start ceph-osd@12`."
	)

	return []namingCase{
		{
			name: "a halted VM", alert: "VMStoppedByError", labels: byVMID, series: guests,
			want: "VM 101 (db) on pve1 is halted or hangs: QEMU does not answer.",
			step: "Look at its console in the web interface before you reset it.",
		},
		{
			name: "a halted VM without a name", alert: "VMStoppedByError", labels: byVMID, series: nameless,
			want: "VM 101 on pve1 is halted or hangs: QEMU does not answer.",
			step: "Look at its console in the web interface before you reset it.",
		},
		{
			name: "a stuck migration without a name", alert: "MigrationNotConverging", labels: byVMID, series: nameless,
			want: "The migration of VM 101" + noProgress,
		},
		{
			name: "a paused VM", alert: "VMPausedAfterMigration", value: 45, labels: byVMID, series: migrations,
			want: "VM 101 (db) has been paused for 45s, since its migration from pve3 to pve1. It does not continue by itself. " +
				"Proxmox VE lists it on pve1.",
		},
		{
			name: "the newest migration is stuck", alert: "MigrationNotConverging", labels: byVMID, series: migrations,
			want: "The migration of VM 101 (db) from pve3 to pve1" + noProgress,
		},
		{name: "the stuck migration is unknown", alert: "MigrationNotConverging", labels: byVMID, want: "The migration of VM 101" + noProgress},
		{
			name: "a long pause", alert: "MigrationLongPause", value: 7, labels: byVMID, series: migrations,
			want: "VM 101 (db) was paused for at least 7s by its migration from pve3 to pve1. Clients may have lost their connections.",
		},
		{
			name: "a long pause in one of two migrations", alert: "MigrationLongPause", value: 7, labels: byVMID,
			series: slices.Concat(migrations, []string{`quorate_migration_duration_seconds{vmid="101", task="old", node="pve2", target="pve3"}`}),
			want: "VM 101 (db) was paused for at least 7s by its migration from pve2 to pve3 or from pve3 to pve1. " +
				"Clients may have lost their connections.",
		},
		{
			name: "a failed migration", alert: "HAMigrationFailed", labels: map[string]string{"id": "qemu/101", "target": "pve2"}, series: guests,
			want: "The migration of vm:101 (db) from pve3 to pve2 has failed. The guest usually stays on pve3.",
		},
		{
			name: "an old backup", alert: "GuestBackupOld", labels: map[string]string{"id": "qemu/101", "storage": "nas"}, series: guests,
			want: "The last two scheduled runs of a backup job have not saved vm:101 (db) on pve1 to nas. " +
				"If its data is lost, you can restore only an old state, or none.",
		},
		{
			name: "a replication", alert: "ReplicationFailed", labels: map[string]string{"id": "101-0"}, series: guests,
			want: "Replication job 101-0 of guest 101 (db) on pve1 fails, or is more than an hour behind its schedule. " +
				"If the node of the guest fails, all data since the last successful run is lost.",
		},
		{
			name: "an OSD", alert: "CephOSDDown", labels: map[string]string{"ceph_daemon": "osd.12", "hostname": "pve3"},
			want: "Ceph daemon osd.12 on pve3 is down, so its copies of the data are not available.",
			step: restartOSD,
		},
		{
			name: "flapping OSDs", alert: "CephOSDFlapping", value: 4, labels: map[string]string{"hostname": "pve3"},
			series: []string{
				`quorate_osd_flapping{ceph_daemon="osd.4", osd_host="pve3"}`, `quorate_osd_flapping{ceph_daemon="osd.5", osd_host="pve3"}`,
				`quorate_osd_flapping{ceph_daemon="osd.6", osd_host="pve3"} 0`, `quorate_osd_flapping{ceph_daemon="osd.0", osd_host="pve1"}`,
			},
			want: "osd.4, osd.5 on pve3 went down up to 4 times in a row. Each time, guests can hang for some seconds. " +
				"The cause is usually a network card, a cable or a disk.",
		},
		{
			name: "a missing node", alert: "ClusterQuorumLost",
			series: []string{
				`corosync_member_up{node="pve1"}`, `corosync_member_up{node="pve2"} 0`, `corosync_member_up{node="pve3"} 0`,
				`quorate_source_up{source="pve"}`, `pve_up{id="node/pve2"}`,
			},
			want: noQuorum + " Missing: pve2, pve3.",
		},
		{
			name: "a missing node with a token", alert: "ClusterQuorumLost",
			series: []string{`quorate_source_up{source="pve"}`, `pve_up{id="node/pve1"}`, `pve_up{id="node/pve2"} 0`, `pve_up{id="qemu/100"} 0`},
			want:   noQuorum + " Missing: pve2.",
		},
		{name: "the missing nodes are unknown", alert: "ClusterQuorumLost", want: noQuorum},
		{
			name: "an OSD on an unknown node", alert: "CephOSDDown", labels: map[string]string{"ceph_daemon": "osd.12"},
			want: "Ceph daemon osd.12 is down, so its copies of the data are not available. On any node, `ceph osd tree down` shows where it is.",
			step: restartOSD,
		},
	}
}
