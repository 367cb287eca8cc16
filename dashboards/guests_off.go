package dashboards

// These expressions have the guests that the exporters judge to be down. Each series has the labels id, name and node, and a number of
// downWords. They only choose between the exporters.
const (
	// reportedOffStates has one series for each of these guests. If the exporters differ, the highest number wins, so a restart is
	// promised only if all of them expect it.
	reportedOffStates = `topk by (cluster, id) (1, max by (cluster, id, name, node) ((
  9 * (` + haltedVMs + `)
  or ` + lostGuests + `
  or 4 * (` + offGuests + `)
) unless timestamp(quorate_guest_outage_info)` + beforeLastScrape + unlessOutvoted + `
or 4 * ` + downGuests + `))`

	// haltedVMs leaves out a VM that was paused before its migration, which only the exporter of its old node has seen.
	haltedVMs = `quorate_guest_outage_info{CLUSTER, state="halted"} or quorate_guest_outage_info{CLUSTER, state="paused_after_migration"}
    unless on (cluster, id) label_replace(last_over_time(qemu_migration_source_paused_timestamp_seconds[1w]), "id", "qemu/$1", "vmid", "(.+)")`

	// lostGuests leaves out a node that one exporter has seen to shut down, or whose own exporter still sees guests run.
	lostGuests = `(8 * quorate_guest_outage_info{CLUSTER, state="stays_off"} or 7 * quorate_guest_outage_info{CLUSTER, state="may_not_restart"}
    or 6 * quorate_guest_outage_info{CLUSTER, state="restart_unknown"} or 5 * quorate_guest_outage_info{CLUSTER, state="restarting"})
    unless on (cluster, node) (max by (cluster, node) (quorate_node_failed) == 0 or quorate_guests_running > 0` + unlessDown + `)`

	// offGuests leaves out a guest that runs by the word of its own node. Without pvestatd, the other nodes do not see a start. And a node
	// that has not joined since its boot still lists the guests that HA has moved away.
	offGuests = `quorate_guest_outage_info{CLUSTER, state="off"} unless on (cluster, id) quorate_guest_process_up == 1
    or quorate_guest_outage_info{CLUSTER, state="not_started"}
    unless on (cluster, id) (pve_ha_service_node_info and on (cluster, node) quorate_guests_running > 0)`

	// downGuests has the guests of the alert GuestDown. A node reports its own guests also without quorum.
	downGuests = `(quorate_guest_down{CLUSTER} == 1) unless timestamp(quorate_guest_down)` + beforeLastScrape + unlessDown + `
  unless on (cluster, id) quorate_guest_excused`

	// beforeLastScrape finds a series that later scrapes have lacked. If a series ends while Prometheus restarts, its last value stays
	// for 5 minutes. The age is compared with that of up, because the scrape interval is unknown. A minute is left for samples that
	// reach a remote store later than up.
	beforeLastScrape = ` < ignoring (node, id, name, state) group_left () timestamp(up) - 60`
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
	"off: no task has stopped it. halted: QEMU hangs or has stopped it after an error, or a migration has left it paused."

// knowsItsGuests has the exporters that would report a guest that is down.
const knowsItsGuests = `quorate_guests_known == 1`

// unlessAGuestMayHang drops the clusters with a guest whose storage does not work, or that has no status, as when pvestatd waits for a NAS.
// One exporter without a status is enough: another one can have just started, and then still exports the old status.
const unlessAGuestMayHang = `
  unless on (cluster) (quorate_guest_affected_info or pve_guest_info{template!="1"} unless on (cluster, instance, id) pve_up)`

// unlessAGuestRests drops the clusters with a guest that is stopped or paused, or with an offline node, whose guests keep their old status.
const unlessAGuestRests = `
  unless on (cluster) (pve_guest_info{template!="1"} unless on (cluster, instance, id) pve_up == 1
    or quorate_guest_status or quorate_guest_process_up == 0 or pve_up{id=~"node/.+"} == 0)`

func reportedOffTile() Panel {
	return tile("Guests down", "Guests that do not run although no task has stopped them, and those of lost nodes. While a node does not answer, there can be more. "+
		"A guest with the tag no-alert counts only if it is halted or lost with its node. unknown: a node is not read, or an exporter is too old.",
		`count by (cluster) (`+reportedOffStates+`)`+orZeroIfAllAnswer(knowsItsGuests)).
		steps(fromOne(red, "GuestDown"))
}

// reportedOffTable lists the guests that do not run. Unlike guestsOffTable it needs no rules, and so has only what an exporter reports now.
func reportedOffTable() Panel {
	return table("Guests that are down", "Guests that should run and do not, with and without HA. "+aboutDownWords,
		guestKeys(Key{Label: "node", Title: "Node"}),
		Column{Title: "State", Expr: reportedOffStates, Words: downWords()},
	).
		orNote("No guests are listed", allAnswer(knowsItsGuests)+` unless on (cluster) `+allGuests). // also if the token lacks VM.Audit
		orAllClear("All guests run", allAnswer(knowsItsGuests)+unlessAGuestMayHang+unlessAGuestRests).
		orAllClear("No guest is down; some are stopped or paused", allAnswer(knowsItsGuests)+unlessAGuestMayHang).
		none("unknown: guests may hang, a node is not read, or an exporter is too old").descending("State").ascending("Guest").shows(WhileAlerting)
}
