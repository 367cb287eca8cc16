package dashboards

const (
	// reportedOffStates has one series for each guest that the exporters judge to be down, with the labels id, name and node, and a number
	// of downWords. It only chooses between the exporters: the highest level wins, unless it is old, outvoted or disputed.
	reportedOffStates = `topk by (cluster, id) (1, max by (cluster, id, name, node) (
  quorate_guest_outage_level{CLUSTER}` + unlessDown + `
  unless timestamp(quorate_guest_outage_level)` + beforeLastScrape + `
  unless on (cluster, instance, own) (pve_cluster_quorum == 0 and on (cluster) pve_cluster_quorum * up == 1)
  unless on (cluster, id, kind) (quorate_guest_outage_disputed` + unlessDown + ` or ` + pausedBefore + `)))`

	// pausedBefore has the VMs that were paused before their migration. Only the exporter of the old node has seen that, and soon forgets it.
	pausedBefore = `last_over_time(quorate_guest_outage_disputed{kind="paused"}[1w])`

	// beforeLastScrape finds a series that later scrapes have lacked. If a series ends while Prometheus restarts, its last value stays
	// for 5 minutes. The age is compared with that of up, because the scrape interval is unknown. A minute is left for samples that
	// reach a remote store later than up.
	beforeLastScrape = ` < ignoring (node, id, name, kind, own) group_left () timestamp(up) - 60`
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
		{10, "stuck", red, "GuestStuck"},
	}
}

// aboutDownWords explains downWords.
const aboutDownWords = "For a guest of a lost node, the state is what happens next. to be restarted by HA: on another node. " +
	"stays off: nothing starts it before its node is back. A node that is only cut off can still run it. " +
	"off: no task has stopped it. halted: QEMU hangs or has stopped it after an error, or a migration has left it paused. " +
	"stuck: it hangs, is frozen, sleeps, or waits for a lock."

// guestsOverview has the lowest quorate_guests_overview of each cluster. It is 0 if a target does not answer, or lacks that metric.
const guestsOverview = `min by (cluster) (up{CLUSTER, job="proxmox"} * quorate_guests_overview or 0 * up{CLUSTER, job="proxmox"})`

func reportedOffTile() Panel {
	return tile("Guests down", "Guests that do not run although no task has stopped them, and those of lost nodes. While a node does not answer, there can be more. "+
		"A guest with the tag no-alert counts only if it is halted or lost with its node. unknown: a node is not read, or an exporter is too old.",
		`count by (cluster) (`+reportedOffStates+")\nor 0 * ("+guestsOverview+` > 0)`).
		steps(fromOne(red, "GuestDown"))
}

// reportedOffTable lists the guests that do not run. Unlike guestsOffTable it needs no rules, and so has only what an exporter reports now.
func reportedOffTable() Panel {
	return table("Guests that are down", "Guests that should run and do not, with and without HA. "+aboutDownWords,
		guestKeys(Key{Label: "node", Title: "Node"}),
		Column{Title: "State", Expr: reportedOffStates, Words: downWords()},
	).
		orNote("No guests are listed", guestsOverview+` == 4`). // also if the token lacks VM.Audit
		orAllClear("All guests run", guestsOverview+` == 3`).
		orAllClear("No guest is down; some are stopped or paused", guestsOverview+` == 2`).
		none("unknown: guests may hang, a node is not read, or an exporter is too old").descending("State").ascending("Guest").shows(WhileAlerting)
}
