package dashboards

// newEvents returns by how much a counter has grown in a period, such as $__interval. It subtracts the last value from before the period,
// so each event is in exactly one step of a graph. increase() would extrapolate, and miss an event between two steps. So it is used only
// if the exporter has restarted, or if there is no earlier value.
func newEvents(counter, period string) string {
	during := counter + `[` + period + `]`
	recent := during
	if period == "$__range" {
		recent = counter + `[1h]` // to read the whole range once less
	}
	before := `last_over_time(` + counter + `[1h] offset ` + period + `)`
	return `
  last_over_time(` + recent + `) - ` + before + `
    and resets(` + during + `) == 0
    unless min_over_time(` + during + `) < ` + before + `
  or round(increase(` + during + `))
`
}

// haEventsInRange returns the events of a counter of HA in the time range. Each exporter counts those of all nodes.
func haEventsInRange(counter string) string {
	return `sum by (cluster) (max by (cluster, node) (` + newEvents(counter+"{CLUSTER}", "$__range") + `))`
}

// haEventsPerStep returns the same events for each step of a graph, for the whole cluster. Exporters can report one event in different steps.
// So it reads only one for each lost node: the exporter that has seen the most events.
func haEventsPerStep(counter string) string {
	return `sum by (cluster) ((` + newEvents(counter+"{CLUSTER}", "$__interval") + `)` + ofBestWitness(counter) + `)`
}

// haEventMarks has 1 for each step with such an event of a node. It needs no exact number, and so costs about half of haEventsPerStep.
func haEventMarks(counter string) string {
	during := counter + `{CLUSTER}[$__interval]`
	return `group by (cluster, node) ((increase(` + during + `) > 0
  or last_over_time(` + during + `) > last_over_time(` + counter + `[1h] offset $__interval))` + ofBestWitness(counter) + `)`
}

// ofBestWitness keeps the series of the exporter whose counter has grown the most in the time range.
func ofBestWitness(counter string) string {
	return ` and topk by (cluster, node) (1, increase(` + counter + `[$__range] @ end()))`
}
