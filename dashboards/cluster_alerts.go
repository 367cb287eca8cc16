package dashboards

// hasSubject matches the alerts of both sets of rules, also if a user has changed the label. Most alerts of other projects lack it.
// The alert for teams only repeats another one.
const hasSubject = `subject!="", alertname!="GuestAffected"`

const (
	// ourAlerts has the pending and the firing alerts.
	ourAlerts    = `ALERTS{CLUSTER, ` + hasSubject + `}`
	firingAlerts = `ALERTS{CLUSTER, alertstate="firing", ` + hasSubject + `}`
)

// rulesAreLoaded has the exporters that the full set of rules reads. The core records no series, so it cannot be shown.
const rulesAreLoaded = `quorate:instance_node`

// lowestSeverity stands for info. Grafana sorts by the value of a label, and info would come before warning.
const lowestSeverity = "z-info"

// withAlertKeys gives alerts the labels of alertKeys.
func withAlertKeys(alerts string) string {
	return withWhere(`label_replace(label_replace(label_replace(` + alerts + `,
    "id", "qemu/$1", "vmid", "(.+)"), "link", "link $1", "link", "(.+)"), "severity", "` + lowestSeverity + `", "severity", "info")`)
}

func severities() []string { return []string{"critical", "warning", "info"} }

func alertKeys() []Key {
	return []Key{
		{
			Label: "severity", Title: "Severity", values: severities(),
			Texts:   func() map[string]string { return map[string]string{lowestSeverity: "info"} },
			Colours: map[string]string{"critical": red, "warning": orange, lowestSeverity: blue},
		},
		{Label: "alertname", Title: "Problem", Runbook: true, Texts: problemTexts},
		{Label: "id", Title: "Guest", guest: true},
		{Label: "where", Title: "Where", example: "mon.pve20 pve20"},
	}
}

func alertTable() Panel {
	const about = "The alerts of the core or of the full set, also silenced ones. pending: the fault has not yet lasted long enough for a message. " +
		"No alerts: the full set is loaded, and all exporters answer and have quorum. Only `quorate check` shows whether the core is loaded."
	alerts := `max by (cluster, severity, alertname, id, where) (` + withAlertKeys(firingAlerts+` or 0 * `+ourAlerts) + `)`

	// The first query only carries the all-clear, for which the second is too long. Without "> 0", VictoriaMetrics keeps an
	// empty series for an alert that has just ended, and that series takes the place of the all-clear.
	return table("Alerts", about, alertKeys(),
		Column{Expr: `group by (cluster) (` + ourAlerts + ` > 0)`},
		Column{Title: "State", Expr: alerts, Words: []Word{{0, "pending", grey, ""}, {1, "firing", grey, ""}}, Plain: true},
	).
		orAllClear("No alerts", allAnswer(`pve_cluster_quorum == 1 and on (cluster, instance) `+rulesAreLoaded)).
		orNote("No alerts, if core.yaml is loaded", allAnswer(`pve_cluster_quorum == 1`)).
		none("none listed; rules or data may be missing").ascending("Severity").descending("State").shows(WhileAlerting)
}

// An episode of an alert lasts until Prometheus has seen that the alert is neither firing nor pending. The start that Prometheus records
// cannot identify an episode, because a restart can reset it. So each minute of an episode gets the time of the next end as a label.
const (
	// pastPeriod is a day plus the time range, such as 1d3600s. So the default range of an hour still shows the last night.
	pastPeriod  = `1d$__range`
	pastMinutes = `[` + pastPeriod + `:1m]`

	// ofAnyCluster is ourAlerts for the right side of unless, where the left side has chosen the clusters.
	ofAnyCluster = `ALERTS{` + hasSubject + `}`

	// prometheusRuns has the targets while Prometheus has run for long enough that the rules have found their faults again.
	prometheusRuns = `(up{job="proxmox"} and last_over_time(up{job="proxmox"}[1m] offset 210s))`

	// alertEnds has the current time in the hour after an episode. If Prometheus has not seen an end for that long, it has that time
	// plus half a second. That also ends the episode of an alert that fires now, because the future has no samples.
	alertEnds = `time() * (last_over_time(` + firingAlerts + `[1h])
      unless ignoring (alertstate) (` + ofAnyCluster + ` or last_over_time(` + ofAnyCluster + `[1m]))
      and on (cluster) ` + prometheusRuns + `)
    or (time() + 0.5) * (` + firingAlerts + ` offset 1h
      unless ignoring (alertstate) last_over_time(` + ofAnyCluster + `[55m]))`

	firedInMinute = `last_over_time(` + firingAlerts + `[1m])`

	// outlastsSearch stands in for the end of an alert that still fires where the search for its end stops, long after a range of the past.
	outlastsSearch = `0.5 * last_over_time(ALERTS[1h] @ end() offset -` + pastPeriod + `)`

	// inEpisodes keeps the series of each alert that has fired in the last minute, and adds the label end.
	inEpisodes = `
  * ignoring (alertstate, end) group_left (end) count_values without (alertstate) ("end", (min_over_time((
    ` + alertEnds + `
  )` + pastMinutes + ` offset -` + pastPeriod + `) or ` + outlastsSearch + `) and ` + firedInMinute + `)`

	// pendingSince has the time at which an alert became pending. vmalert does not record it for an alert without a wait.
	pendingSince = `(min_over_time(ALERTS_FOR_STATE{CLUSTER, ` + hasSubject + `}[1m])
  or time() * max without (alertstate) (` + firedInMinute + ` unless ignoring (alertstate) ALERTS_FOR_STATE{` + hasSubject + `}))`

	episodeStarts = `min_over_time((` + pendingSince + inEpisodes + `)` + pastMinutes + `)`

	// episodeLengths adds the latest time and the negative of the earliest start, so that it finds the episodes only once.
	episodeLengths = `sum without (alertstate) (max_over_time(((time() * ` + firedInMinute + `
  or -` + pendingSince + `)` + inEpisodes + `)` + pastMinutes + `))`
)

// pastAlertsTable has a row for each episode of an alert.
func pastAlertsTable() Panel {
	const about = "Each alert that has fired: those without an end first, and then the newest. Began: when its rule first saw the fault. " +
		"Lasted: from then until it last fired, to about a minute. An alert can outlast its fault by some minutes. " +
		"no end seen: it still fires, it went on for over a day after this time range, or Prometheus did not run for an hour."
	const byEpisode = `max by (cluster, severity, alertname, id, where, boot, end`
	began := `label_replace(label_replace(1000 * ` + episodeStarts + `,
  "state", "ended", "", ""), "state", "no end seen", "end", ".+[.]5")`

	keys := append(alertKeys(), Key{Label: "state", Title: "State", values: []string{"ended", "no end seen"}}, Key{Label: "boot"}, Key{Label: "end"})
	for i := range keys {
		keys[i].isLast = true
	}

	return table("Alerts of this time range and the day before", about, keys,
		Column{Title: "Began", Expr: byEpisode + `, state) (` + withAlertKeys(began) + `)`, Unit: "time:MM-DD HH:mm"},
		Column{
			Title: "Lasted", Expr: byEpisode + `) (` + withAlertKeys(`60 * floor(`+episodeLengths+` / 60)`) + `)`,
			Unit: "s", Words: []Word{{0, "< 1 min", grey, ""}}, Plain: true,
		},
	).none("none recorded; rules or data may be missing").descending("State").descending("Began").shows(WhileAlerting)
}
