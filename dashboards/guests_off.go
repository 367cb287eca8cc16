package dashboards

// These expressions have the guests that do not run, as the exporters report them. Each series has the labels id, name and node.
const (
	// lostGuests and stillOff drop the series that later scrapes have lacked. If a series ends while Prometheus restarts, its last value
	// stays for 5 minutes. The age is compared with that of up, because the scrape interval is unknown.
	lostGuests = `quorate_guest_lost_info{CLUSTER} unless timestamp(quorate_guest_lost_info)` + beforeLastScrape
	stillOff   = ` unless timestamp(quorate_guest_off_timestamp_seconds)` + beforeLastScrape

	// beforeLastScrape leaves a minute for samples that reach a remote store later than up.
	beforeLastScrape = ` < ignoring (node, id, name, outcome, cause) group_left () timestamp(up) - 60`

	// lostOutcomes has lostGuests with the number in downWords for what HA does. An outcome that is not listed is unknown.
	lostOutcomes = `(5 * quorate_guest_lost_info{outcome="starts"} or 7 * quorate_guest_lost_info{outcome="may-not-start"}
    or 8 * quorate_guest_lost_info{outcome=~"stays-off|disarmed|no-ha"} or 6 * quorate_guest_lost_info)
    and (` + lostGuests + `)`

	// reportedLost has the guests that ran on a node that is not a member, unless the node was shut down or still runs guests.
	reportedLost = lostOutcomes + `
    unless on (cluster, node) (max by (cluster, node) (quorate_node_failed) == 0 or quorate_guests_running > 0` + unlessDown + `)`

	// offOnOwnNode has the guests that should run and are off, as their own node reports it, also without quorum.
	offOnOwnNode = `clamp_max(quorate_guest_off_timestamp_seconds{CLUSTER, cause=~"onboot|oom_kill|interrupted"} > 0, 1)
 ` + stillOff + unlessDown

	// reportedOff has those that any node reports. A guest that HA moves is off for a moment. Without pvestatd, other nodes do not see a
	// start, so the process counts.
	reportedOff = `quorate_guest_off_timestamp_seconds{CLUSTER, cause=~"ha|node_lost"} > 0 < time() - 30
   ` + stillOff + ` unless on (cluster, id) quorate_guest_process_up == 1`

	// offWithoutQuorum has the HA guests that reportedOff lacks without quorum: HA had given them up, or their node has been reset. A node
	// that has not joined since its boot still lists the guests that HA has moved away.
	offWithoutQuorum = `pve_guest_info{CLUSTER} and on (cluster, instance, id) pve_ha_requested_state{state="started"} == 1
    and on (cluster, instance, id) (pve_ha_state{state="error"} == 1 unless ignoring (state) pve_up == 1
      or pve_ha_service_node_info and on (cluster, node) quorate_node_not_joined == 1
      unless on (cluster, id) (pve_ha_service_node_info and on (cluster, node) quorate_guests_running > 0))`

	// haltedVMs has the VMs that QEMU or Proxmox VE reports as halted.
	haltedVMs = `pve_guest_info{CLUSTER} and on (cluster, id) (quorate_guest_status{status=~".+-error|guest-panicked|watchdog"} or ` + haltedInQEMU + `)`

	// reportedOffStates has one series for each of these guests, with a number of downWords. If the exporters differ, the highest wins, so
	// a restart is promised only if all of them expect it.
	reportedOffStates = `topk by (cluster, id) (1, max by (cluster, id, name, node) ((
  9 * ` + haltedVMs + `
  or ` + reportedLost + `
  or 4 * clamp_max(` + reportedOff + `, 1)
  or 4 * ` + offWithoutQuorum + `
)` + unlessOutvoted + `
or 4 * ` + offOnOwnNode + `))`
)

// downWords are the texts for reportedOffStates. Their numbers are above those of the other states of a guest.
func downWords() []Word {
	return []Word{
		{4, "off", red, "GuestDown"},
		{5, "to be restarted by HA", orange, ""},
		{6, "restart unknown", red, "NodeDown"},
		{7, "may not restart", red, "NodeDown"},
		{8, "stays off", red, "NodeDown"},
		{9, "halted", red, "VMStoppedByError"},
	}
}

// aboutDownWords explains downWords.
const aboutDownWords = "For a guest of a lost node, the state is what happens next. to be restarted by HA: on another node. " +
	"stays off: nothing starts it before its node is back. A node that is only cut off can still run it. " +
	"off: no task has stopped it. halted: QEMU has stopped it after an error, or a migration has left it paused."

// haltedInQEMU has the label id of each VM that QEMU has stopped after an error, or that a migration has left paused.
const haltedInQEMU = `label_replace(
    qemu_vm_halted{status!~"paused|suspended|debug"} or quorate_migration_paused_seconds > 30 or qemu_paused_after_migration_seconds > 30
    unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds[1w]), "id", "qemu/$1", "vmid", "(.+)")`

// allGuestsAreRead has an exporter with only a token, if it can tell for each guest whether it is off by mistake. For one that does not
// run, that depends on its configuration, which is read in the background.
const allGuestsAreRead = allTasksAreRead + `
  unless on (cluster) quorate_node_status_unknown == 1
  unless on (cluster) (pve_guest_info{template!="1"} unless on (cluster, id) (pve_up == 1 or pve_onboot_status))`

// knowsItsGuests has the exporters that would report a guest that is down.
const knowsItsGuests = `(quorate_guests_running or ` + allGuestsAreRead + `) and pve_cluster_quorum == 1`

// unlessAGuestMayHang drops the clusters with a guest whose storage does not work, or that has no status, as when pvestatd waits for a NAS.
// One exporter without a status is enough: another one can have just started, and then still exports the old status.
const unlessAGuestMayHang = `
  unless on (cluster) (quorate_guest_affected_info or pve_guest_info{template!="1"} unless on (cluster, instance, id) pve_up)`

// unlessAGuestRests drops the clusters with a guest that is stopped or paused, or with an offline node, whose guests keep their old status.
const unlessAGuestRests = `
  unless on (cluster) (pve_guest_info{template!="1"} unless on (cluster, instance, id) pve_up == 1
    or quorate_guest_status or quorate_guest_process_up == 0 or pve_up{id=~"node/.+"} == 0)`

func reportedOffTile() Panel {
	return tile("Guests down", "Guests that do not run although no task has stopped them, and those of lost nodes. While a node does not answer, there can be more.",
		`count by (cluster) (`+reportedOffStates+`)`+orZeroIfAllAnswer(knowsItsGuests)).
		steps(fromOne(red, "GuestDown"))
}

// reportedOffTable lists the guests that do not run. Unlike guestsOffTable it needs no rules, and so has only what an exporter reports now.
func reportedOffTable() Panel {
	return table("Guests that are down", "Guests that should run and do not, with and without HA. "+aboutDownWords,
		guestKeys(Key{Label: "node", Title: "Node", Width: 70}),
		Column{Title: "State", Expr: reportedOffStates, Words: downWords(), pixels: statePixels},
	).
		orNote("No guests are listed", allAnswer(knowsItsGuests)+` unless on (cluster) `+allGuests). // also if the token lacks VM.Audit
		orAllClear("All guests run", allAnswer(knowsItsGuests)+unlessAGuestMayHang+unlessAGuestRests).
		orAllClear("No guest is down; some are stopped or paused", allAnswer(knowsItsGuests)+unlessAGuestMayHang).
		none("unknown: guests may hang, or a node is not read").descending("State").thenAscending("Guest").shows(WhileAlerting)
}
