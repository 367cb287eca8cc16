package dashboards

// These graphs choose their ten guests once for the whole time range. To join all guests in each step costs several times as much.

// inRange follows a selector, and gives its value at each step of the graph. All samples of a week would be too many.
const inRange = `[$__range:$__interval] @ end()`

// ofBusiest keeps the series of the ten chosen guests that have the highest values of rank, and adds the label name.
func ofBusiest(rank string) string {
	return ` * on (cluster, id) group_left (name) (topk(10, max by (cluster, id) (` + rank + `)
  * on (cluster, id) group_left (name) topk by (cluster, id) (1,
    last_over_time(pve_guest_info{CLUSTER, template="0", node=~"$node", id=~"$guest"}` + inRange + `))) >= bool 0)`
}

// unlessLost drops the values that Proxmox VE repeats for the guests of a lost node. The exporter omits their pve_up.
const unlessLost = `
  and ignoring (name) pve_up`

func guestGraph(title, about, unit, expr string) Panel {
	return graph(title, about+" in the time range.", unit,
		line(`max by (cluster, id, name) (`+expr+withQuorum+`)`, guestLegend)).atMostPoints(guestPoints)
}

func guestCPUGraph() Panel {
	const peak = `max_over_time(pve_cpu_usage_ratio` + inRange + `) * max_over_time(pve_cpu_usage_limit` + inRange + `)`
	return guestGraph("CPU of guests", "Number of used CPUs, for the ten guests with the highest peak", "none",
		`pve_cpu_usage_limit * ignoring (name) group_left (name) (pve_cpu_usage_ratio`+ofBusiest(peak)+`)`+unlessLost)
}

func guestMemoryGraph() Panel {
	return guestGraph("Memory of guests", "Used memory, for the ten guests with the highest peak", "bytes",
		`pve_memory_usage_bytes`+ofBusiest(`max_over_time(pve_memory_usage_bytes`+inRange+`)`)+unlessLost)
}

// guestTrafficGraph shows the sum of the rates of two counters.
func guestTrafficGraph(title, what, in, out string) Panel {
	total := `increase(` + in + inRange + `) + increase(` + out + inRange + `)`
	return guestGraph(title, what+", for the ten guests with the most", "Bps",
		`rate(`+in+`[$__rate_interval]) + ignoring (name) group_left (name) (rate(`+out+`[$__rate_interval])`+ofBusiest(total)+`)`)
}
