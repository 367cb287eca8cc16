package dashboards

// These graphs choose their ten guests once for the whole time range. To join all guests in each step costs several times as much.

// inRange follows a selector, and gives its value at each step of the graph. All samples of a week would be too many.
const inRange = `[$__range:$__interval] @ end()`

// ofBusiest keeps the series of the ten guests that have the highest values of rank, among the chosen ones that have these labels. It adds
// the label name.
func ofBusiest(rank, matchers string) string {
	return ` * on (cluster, id) group_left (name) (topk(10, max by (cluster, id) (` + rank + `)
  * on (cluster, id) group_left (name) topk by (cluster, id) (1,
    last_over_time(pve_guest_info{` + matchers + `, template="0", node=~"$node", id=~"$guest"}` + inRange + `))) >= bool 0)`
}

// atEitherEnd has the series of a selector in the last hour of the time range, or at its start. At its very end, the cluster can be down.
func atEitherEnd(selector string) string {
	return `(last_over_time(` + selector + `[1h]) or ` + selector + ` offset $__range)`
}

// busiestOfLate has the ten chosen guests with the highest peak of a metric in the last hour of the time range, and the ten of its last
// day. weight follows the peak, and may be empty.
func busiestOfLate(metric, weight string) string {
	const stepTime = `(0 * up{CLUSTER} + time())` // timestamp() would need seconds for a week
	top := func(period, step string) string {
		unlessBeforeRange := `
  unless on (cluster, instance) ` + stepTime + ` < min_over_time(` + stepTime + `[$__range:` + step + `] @ end())`
		return `topk(10, max by (cluster, id) (max_over_time((` + metric + `{CLUSTER}` + unlessBeforeRange + `)[` + period + `:` + step + `])` + weight + `)
  and on (cluster, id) ` + atEitherEnd(chosenGuests) + `)`
	}
	return top("1h", "1m") + " or " + top("1d", "10m")
}

func topCPUVariable() Variable {
	return preselection(topCPU, busiestOfLate("pve_cpu_usage_ratio", ` * `+atEitherEnd("pve_cpu_usage_limit")))
}

func topMemoryVariable() Variable {
	return preselection(topMemory, busiestOfLate("pve_memory_usage_bytes", ""))
}

const aboutBusiest = ", for the ten guests with the highest peak in the time range. Only the busiest of its last hour and of its last day count."

// unlessLost drops the values that Proxmox VE repeats for the guests of a lost node. The exporter omits their pve_up.
func unlessLost(matchers string) string { return "\n  and ignoring (name) pve_up{" + matchers + "}" }

func guestGraph(title, about, unit, expr string) Panel {
	return graph(title, about, unit, line(`max by (cluster, id, name) (`+expr+withQuorum+`)`, guestLegend)).atMostPoints(guestPoints)
}

func guestCPUGraph() Panel {
	guests := preselected(topCPU)
	ratio := `pve_cpu_usage_ratio{` + guests + `}`
	cpus := `pve_cpu_usage_limit{` + guests + `}`
	peak := `max_over_time(` + ratio + inRange + `) * max_over_time(` + cpus + inRange + `)`
	return guestGraph("CPU of guests", "Number of used CPUs"+aboutBusiest, "none",
		cpus+` * ignoring (name) group_left (name) (`+ratio+ofBusiest(peak, guests)+`)`+unlessLost(guests))
}

func guestMemoryGraph() Panel {
	guests := preselected(topMemory)
	used := `pve_memory_usage_bytes{` + guests + `}`
	return guestGraph("Memory of guests", "Used memory"+aboutBusiest, "bytes",
		used+ofBusiest(`max_over_time(`+used+inRange+`)`, guests)+unlessLost(guests))
}

// guestTrafficGraph shows the sum of the rates of two counters. It has no preselection, which would also run while its row is collapsed.
func guestTrafficGraph(title, what, in, out string) Panel {
	total := `increase(` + in + inRange + `) + increase(` + out + inRange + `)`
	return guestGraph(title, what+", for the ten guests with the most in the time range.", "Bps",
		`rate(`+in+`[$__rate_interval]) + ignoring (name) group_left (name) (rate(`+out+`[$__rate_interval])`+ofBusiest(total, "CLUSTER")+`)`)
}
