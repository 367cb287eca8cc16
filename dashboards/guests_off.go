package dashboards

// These expressions have the guests that do not run, as the exporters report them. Each series has the labels id and node.
const (
	// reportedLost has the guests that ran on a node that is not a member, unless the node was shut down or still runs guests.
	reportedLost = `(
  $listed(quorate_guest_lost_info)
  unless on (cluster, node) (quorate:node_left or quorate_guests_running > 0` + unlessDown + `)
)`

	// reportedOff has the guests that should run and are off. The first branch has the causes that only the guest's own node reports, also
	// without quorum. A container that moves is off for a moment, so 30 s are allowed. Without pvestatd, other nodes do not see a start.
	reportedOff = `(
  (quorate_guest_off_timestamp_seconds{CLUSTER, cause!~"ha|node_lost|ended"}` + unlessDown + `)
  or $listed(quorate_guest_off_timestamp_seconds{cause=~"ha|node_lost"}) unless on (cluster, id) quorate_guest_process_up{CLUSTER} == 1
) > 0 < time() - 30`

	// offAfterReset has the HA guests of a node that has had no quorum since its boot. Without quorum, HA still shows them as started.
	offAfterReset = `(
  $listed(pve_ha_service_node_info{CLUSTER}) and on (cluster, job, instance, id) pve_ha_requested_state{state="started"} == 1
  and on (cluster, node) (quorate_node_not_joined == 1` + unlessDown + `)
)`

	// offAfterHAError has the guests that HA had given up before the cluster lost quorum. Without quorum, reportedOff lacks them.
	offAfterHAError = `(
  $listed(pve_ha_service_node_info{CLUSTER}) and on (cluster, job, instance, id) pve_ha_state{state="error"} == 1
  and on (cluster, job, instance, id) ` + haShouldRun + `
  and on (cluster, job, instance) pve_up{id=~"cluster/.+"} == 0
  unless on (cluster, job, instance, id) pve_up == 1
)`

	// haltedVMs has the VMs that QEMU has stopped after an error. It has no label node.
	haltedVMs = `label_replace(
  qemu_vm_halted{CLUSTER, status!~"paused|suspended"} == 1` + unlessDown + `, "id", "qemu/$1", "vmid", "(.+)"
)`
)

// reportedOffStates has a series for each guest that does not run. The factors are the numbers of the Words in reportedOffTable, and the
// first branch that has the guest wins.
func reportedOffStates() string {
	return `topk by (cluster, id) (1,
  group by (cluster, id, node) ` + offAfterReset + `
  or on (cluster, id) 0 * group by (cluster, id, node) ` + reportedLost + `
  or on (cluster, id) group by (cluster, id, node) (` + reportedOff + `)
  or on (cluster, id) group by (cluster, id, node) ` + offAfterHAError + `
  or on (cluster, id) 2 * group by (cluster, id, node) (` + withNodeLabel(haltedVMs) + `)
)`
}

func reportedOffTile() Panel {
	return tile("Guests off", "The number of guests in the table of those that are off or lost.",
		`count(`+reportedOffStates()+`) or 0 * count(quorate_guests_running{CLUSTER})`).
		steps(fromOne(red, "GuestDown")).unknownWhile(exporterIsDown + " or " + quorumIsLost)
}

// reportedOffTable lists the guests that do not run. Unlike guestsOffTable it needs no rules, and so has only what an exporter reports now.
func reportedOffTable() Panel {
	const about = "Guests that do not run although no task has stopped them, with and without HA. " +
		"lost: the cluster has lost its node, which can still run it. halted: QEMU has stopped it after an error."
	return table("Guests that are off or lost", about,
		[]Key{{Label: "id", Title: "Guest", Width: 70, guest: true}, {Label: "name", Title: "Name"}, {Label: "node", Title: "Node", Width: 62}},
		Column{Title: "State", Expr: withGuestName(reportedOffStates()), Words: []Word{
			{0, "lost", red, "NodeDown"}, {1, "off", red, "GuestDown"}, {2, "halted", red, "VMStoppedByError"},
		}},
	).ascending("Guest").shows(WhileAlerting)
}
