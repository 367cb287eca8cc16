package dashboards

import "github.com/quorate/quorate/internal/alertconfig/normal"

// Each object can have a limit of its own, which a fixed threshold of Grafana cannot follow. So a table has the exporter's judgement in a
// column, and only a graph has a line, at the default limit.

// defaultLimit returns the exporter's default for an alert, as a ratio.
func defaultLimit(alert string) float64 {
	limit, _ := normal.LimitOf(alert) // TestThresholdsAreTheAlerts finds a wrong name
	return limit.Base()
}

const aboutDefaultLine = " A line is the default limit of an alert; your alerts file can set another one."

// pastLimit has the objects whose value has passed their limit for an alert.
func pastLimit(alert string) string {
	operator := " > "
	if alert == "DiskWearOut" {
		operator = " >= "
	}
	return `quorate_alert_value{CLUSTER, alert="` + alert + `"}` + operator + `quorate_alert_limit{alert="` + alert + `"}`
}

// limitColumn shows which limit each row has passed. faults has 1 for a warning and 2 for a critical alert, and measured has each row
// with a value. Both have only the labels of the table. No row is green, because the last value of a lost node can be old.
func limitColumn(faults, measured string, words ...Word) Column {
	return Column{Title: "Limit", Expr: faults + "\nor 0 * (" + measured + ")", Words: append([]Word{{0, "below", transparent, ""}}, words...)}
}
