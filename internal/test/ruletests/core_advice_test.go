package ruletests

import "fmt"

// lostStorageCases returns the descriptions of the alerts about storages that do not work.
func lostStorageCases() []namingCase {
	const (
		canHang     = " can hang, because a storage is lost or probably hangs"
		notMoved    = " HA does not move these guests."
		cannotStart = ". Guests with disks there cannot start, and backups to it fail."

		checkServer = "Check that the server of the storage runs."
		checkShared = checkServer + " On the node of such a guest, `pvesm status` prints the error, or hangs too."
		runPvesm    = ", run `pvesm status`, which prints the error. "
		checkDisks  = "The storage is local: look for its disks there with `lsblk` and `zpool status`."

		db = `quorate_guest_affected_info{node="pve1", id="qemu/101", name="db", effect="storage"}`
	)
	lacks := func(node, storage string) string {
		return fmt.Sprintf(`quorate_storage_unavailable{node=%q, storage=%q}`, node, storage)
	}
	var seven []string
	for i := 1; i <= 7; i++ {
		seven = append(seven, lacks(fmt.Sprint("pve", i), "nas"))
	}

	return []namingCase{
		{
			name: "guests on a lost NAS", alert: "GuestStorageLost", value: 2,
			series: []string{
				db,
				`quorate_guest_affected_info{node="pve2", id="qemu/102", name="web", effect="storage"}`,
				`quorate_guest_affected_info{node="pve3", id="qemu/103", name="other", effect="reset"}`,
				lacks("pve1", "nas"), lacks("pve2", "nas"), lacks("pve1", "local") + " 0", lacks("pve3", "usb"),
				`pve_storage_shared{id="storage/pve1/nas"}`, `pve_storage_shared{id="storage/pve1/local"} 0`,
			},
			want: "2 running guests" + canHang + ": vm:101 (db) on pve1, vm:102 (web) on pve2. Storage nas is not available." + notMoved,
			step: checkShared,
		},
		{
			name: "a guest on a lost local storage", alert: "GuestStorageLost", value: 1,
			series: []string{db, lacks("pve1", "tank"), `pve_storage_shared{id="storage/pve1/tank"} 0`},
			want:   "1 running guest" + canHang + ": vm:101 (db) on pve1. Storage tank is not available." + notMoved,
			step:   "On pve1" + runPvesm + checkDisks,
		},
		{
			name: "a storage that probably hangs", alert: "GuestStorageLost", value: 1,
			series: []string{db, `quorate_storage_probably_hangs{node="pve1", storage="nas"}`},
			want: "1 running guest" + canHang + ": vm:101 (db) on pve1. Storage nas probably hangs. " +
				"The only sign is that pvestatd reports nothing." + notMoved,
			step: "Check that the server of the storage runs, and whether such a guest still works. " +
				"If it does, look for another storage that hangs on its node, such as one for backups.",
		},
		{name: "the storage is unknown", alert: "GuestStorageLost", value: 2, want: "2 running guests" + canHang + "." + notMoved, step: checkShared},
		{
			name: "a local storage is missing", alert: "StorageUnavailable", value: 1, labels: map[string]string{"storage": "tank"},
			series: []string{lacks("pve1", "tank") + " 0", lacks("pve2", "tank"), `pve_storage_shared{id="storage/pve2/tank"} 0`},
			want:   "Storage tank is not available on pve2" + cannotStart,
			step:   "On pve2" + runPvesm + checkDisks + " If that node should not have it, choose its nodes in Datacenter > Storage.",
		},
		{
			name: "seven nodes lack a NAS", alert: "StorageUnavailable", value: 7, labels: map[string]string{"storage": "nas"},
			series: append(seven, `pve_storage_shared{id="storage/pve1/nas"}`, `pve_storage_shared{id="storage/pve1/local-nas"} 0`),
			want:   "Storage nas is not available on pve1, pve2, pve3, pve4, pve5 and 2 more" + cannotStart,
			step:   "On pve1" + runPvesm + checkServer,
		},
		{
			name: "the nodes without a storage are unknown", alert: "StorageUnavailable", value: 2, labels: map[string]string{"storage": "nas"},
			want: "Storage nas is not available on 2 nodes" + cannotStart,
			step: "On such a node" + runPvesm + checkServer,
		},
	}
}

// guestOffCases returns the descriptions of the alerts about a guest that does not run. In the state error, Proxmox VE refuses each
// request but "disabled" (pve-ha-manager, check_service_state).
func guestOffCases() []namingCase {
	const (
		crashed = " should run, but has crashed, was shut down from inside, or has not started."
		repair  = "Remove the cause, which the status page or the log of its last failed task shows. Then run "
		enable  = "`ha-manager set vm:101 --state disabled`, wait until `ha-manager status` shows that state, " +
			"and run `ha-manager set vm:101 --state started`."
		ifGivenUp = " If it has the HA state error, remove the cause, run " + enable

		inError = `quorate_ha_condition_seconds{id="qemu/101", condition="error"}`
	)
	off := func(cause string) string {
		return fmt.Sprintf(`quorate_guest_off_timestamp_seconds{node="pve1", id="qemu/101", name="db", cause=%q}`, cause)
	}
	named := map[string]string{"id": "qemu/101", "name": "db"}
	byID := map[string]string{"id": "qemu/101"}

	return []namingCase{
		{
			name: "a guest without HA", alert: "GuestDown", labels: named,
			series: []string{off("onboot"), `quorate_guest_off_timestamp_seconds{node="pve2", id="qemu/101", name="db", cause="ha"} 0`},
			want:   "Guest vm:101 (db) on pve1" + crashed,
			step: "Start it in the web interface of Proxmox VE. If that fails, the log of the task has the reason. " +
				`If it is off on purpose, turn off its option "Start at boot", or give it the tag no-alert.`,
		},
		{
			name: "an HA guest that HA has not given up", alert: "GuestDown", labels: named, series: []string{off("ha"), inError + " 0"},
			want: "Guest vm:101 (db) on pve1" + crashed,
			step: "On a node, run `ha-manager status`. Only the HA agent (lrm) of its node can start it." + ifGivenUp,
		},
		{
			name: "an HA guest in the state error", alert: "GuestDown", labels: named, series: []string{off("ha"), inError},
			want: "Guest vm:101 (db) on pve1 should run, but HA has given up on it (state error). Proxmox VE refuses to start it in that state.",
			step: repair + enable,
		},
		{
			name: "the guest that is down is unknown", alert: "GuestDown", labels: named,
			want: "Guest vm:101 (db)" + crashed,
			step: "Start it in the web interface of Proxmox VE." + ifGivenUp,
		},
		{
			name: "a failover that has ended in the state error", alert: "HAFailoverFailed", labels: byID, series: []string{off("ha"), inError},
			want: "Guest vm:101 (db) was lost with node pve3. HA could not start it on pve1, and has given up (state error).",
			step: repair + enable,
		},
		{
			name: "a failover that hangs", alert: "HAFailoverFailed", labels: byID, series: []string{lostGuest("qemu/101", "db", "starts")},
			want: "Guest vm:101 (db) was lost with node pve3. HA has not started it on another node.",
			step: "Open the exporter's status page, which shows why. Or run `ha-manager status`." + ifGivenUp,
		},
	}
}
