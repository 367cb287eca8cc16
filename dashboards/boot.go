package dashboards

import "github.com/quorate/quorate/internal/source/boot/bootreason"

const lastBoots = `max by (cluster, node, reason, before, journal) (quorate_boot_timestamp_seconds{CLUSTER, node=~"$node"})`

// bootRow shows why the nodes have booted, and when their watchdog nearly expired.
func bootRow() Row {
	// boots is 1 for each node. It gives the column of the watchdog all labels of the table's keys. "or 0 * boots" gives 0, shown as "-",
	// for a node whose watchdog never nearly expired.
	const boots = `group by (cluster, node, reason, before, journal) (quorate_boot_id{CLUSTER, node=~"$node"})`
	return Row{Title: "Resets", Panels: []Panel{
		table("Last boot", "Why each node has booted, from its journal. The fault is from the last 3 minutes before, and need not be the cause. "+
			"With only a token, the reason is from the tasks, which show only an orderly shutdown, and the watchdog is not read.",
			[]Key{
				{Label: "node", Title: "Node", Width: 90},
				{Label: "reason", Title: "Reason", Texts: reasonTexts},
				{Label: "before", Title: "Fault before", Texts: faultTexts},
				{Label: "journal", Title: "Journal", Width: 95},
			},
			Column{Title: "Booted", Unit: "dateTimeFromNow", Expr: lastBoots + ` * 1000`},
			Column{
				Title: "Watchdog nearly expired", Unit: "dateTimeFromNow", Words: []Word{{0, "-", grey, ""}}, Plain: true,
				Expr: boots + `
* on (cluster, node) group_left () max by (cluster, node) (quorate_watchdog_near_miss_timestamp_seconds{CLUSTER}) * 1000
or 0 * ` + boots,
			},
		).size(24, 6).runbooks("NodeRebootedUnexpectedly", "WatchdogNearlyExpired"),
	}}
}

func reasonTexts() map[string]string {
	texts := map[string]string{}
	for _, c := range bootreason.Codes() {
		texts[string(c)] = c.Sentence()
	}
	texts[string(bootreason.Unknown)] = "unknown" // this code is also used if the journal could not be read
	return texts
}

func faultTexts() map[string]string {
	texts := map[string]string{}
	for _, f := range bootreason.Faults() {
		texts[string(f)] = f.Sentence()
	}
	return texts
}
