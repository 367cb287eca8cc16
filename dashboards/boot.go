package dashboards

import "github.com/quorate/quorate/internal/source/boot/bootreason"

// bootRow shows when and why the nodes have booted.
func bootRow() Row {
	const about = "When and why each node has booted, from its journal. The fault is from the last 3 minutes before, and need not be the cause. " +
		"With only a token, the reason is from the tasks, which show only whether the node was shut down."
	return Row{Title: "Resets", Panels: []Panel{
		table("Last boot", about,
			[]Key{
				{Label: "node", Title: "Node"},
				{Label: "why", Title: "Reason", Texts: reasonTexts, isLast: true},
				{Label: "before", Title: "Fault before", Texts: faultTexts, isLast: true},
			},
			Column{Title: "Booted", Unit: "dateTimeFromNow", Expr: `1000 * max by (cluster, node, why, before) (
  label_join(quorate_boot_timestamp_seconds{CLUSTER, node=~"$node"}, "why", "/", "journal", "reason"))`},
		).none("unknown").descending("Booted").ascending("Node").size(24, fiveRows).runbooks("NodeRebootedUnexpectedly"),
	}}
}

// reasonTexts has the texts for the labels journal and reason, joined by a slash. What the reason "unknown" means depends on the journal.
func reasonTexts() map[string]string {
	texts := map[string]string{}
	for _, journal := range []bootreason.JournalState{bootreason.JournalRead, bootreason.JournalUnreadable, bootreason.OnlyTasks} {
		for _, code := range bootreason.Codes() {
			if why := (bootreason.Summary{Reason: code, Journal: journal}); why.Valid() {
				texts[string(journal)+"/"+string(code)] = why.Sentence()
			}
		}
	}

	// An exporter with only a token also reports this, if it knows no tasks from before the boot. So the text names no journal.
	texts[string(bootreason.JournalMissing)+"/"+string(bootreason.Unknown)] = "not recorded"
	return texts
}

func faultTexts() map[string]string {
	texts := map[string]string{}
	for _, f := range bootreason.Faults() {
		texts[string(f)] = f.Sentence()
	}
	return texts
}

// watchdogTable shows when the watchdog of each node nearly expired. Only an exporter on the node has quorate_boot_id.
func watchdogTable() Panel {
	return table("HA watchdog", "The last time since the boot at which an HA daemon updated the watchdog less than 10 s before it would have reset the node.",
		[]Key{{Label: "node", Title: "Node"}},
		Column{
			Title: "Nearly expired", Unit: "dateTimeFromNow", Words: []Word{{0, "not seen", grey, ""}}, Plain: true,
			Expr: `max by (cluster, node) (1000 * quorate_watchdog_near_miss_timestamp_seconds{CLUSTER, node=~"$node"}
  or 0 * quorate_boot_id{CLUSTER, node=~"$node"})`,
		},
	).none("no data").descending("Nearly expired").ascending("Node").runbooks("WatchdogNearlyExpired")
}
