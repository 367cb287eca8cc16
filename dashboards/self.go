package dashboards

// exporters returns the page about the exporters: which data sources they cannot read, and how much CPU and memory they use.
func exporters() Dashboard {
	return Dashboard{
		UID: uidSelf, Title: "Exporters",
		Question: "Do all exporters work, and how much CPU and memory do they need?",
		First:    "Data sources",
		Variables: []Variable{
			nodeMenu(),
		},
		Rows: []Row{
			tileRow("Current state", exporterTiles()...),
			{Title: "Exporters and data sources", Panels: []Panel{
				timeline("Exporters", "Shows whether each exporter answers Prometheus.",
					ofExporters(lowest(`up{CLUSTER, job="proxmox"}`)), "{{instance}}", upWords("up", "down", orange, "QuorateDown")...).
					runbooks("ClusterUnreachable", "QuorateNoTargets", "QuorateJobNotRead", "QuorateClustersMixed", "QuorateScrapeIntervalTooLong", "QuorateCephScrapeFails").
					size(6, 11),
				timeline("Data sources", "Shows whether the source answers on all nodes. If not, its metrics are missing.",
					onAllNodes("quorate_source_up", "source"), "{{source}}", onAllNodesWords("up", "down", "QuorateSourceDown")...).size(9, 11),
				timeline("Collectors", "A collector reads one group of metrics. failed means that it had an error or took too long on at least one node.",
					onAllNodes("quorate_scrape_collector_success", "collector"), "{{collector}}",
					onAllNodesWords("OK", "failed", "QuorateCollectorFailing")...).size(9, 11),
			}},
			{Title: "Resource usage", Panels: []Panel{
				graph("Memory", "Memory that each exporter uses.", "bytes",
					line(ofExporters(`process_resident_memory_bytes{CLUSTER}`), "{{instance}}")).size(12, 7),
				graph("CPU", "CPU time that each exporter uses. 100% is one full CPU.", "percentunit",
					line(ofExporters(`rate(process_cpu_seconds_total{CLUSTER}[$__rate_interval])`), "{{instance}}")).size(12, 7),
				graph("Duration of collectors", "How long each collector needs, on the slowest node.", "s",
					line(`max by (cluster, collector) (quorate_scrape_collector_duration_seconds{CLUSTER})`, "{{collector}}")).size(24, 8),
			}},
			{Title: "Errors and versions", Collapsed: true, Panels: []Panel{
				graph("Request errors", "Failed requests to each data source, by reason.", "cps",
					line(`sum by (cluster, source, reason) (rate(quorate_source_request_errors_total{CLUSTER}[$__rate_interval])) > 0`, "{{source}} {{reason}}")).
					none("no error reported in this time range").shows(AfterErrors),
				table("Versions", "Version of each exporter.",
					[]Key{{Label: "instance", Title: "Exporter", example: "node20.example.com:9921"}, {Label: "version", Title: "Version"}, {Label: "goversion", Title: "Go"}},
					Column{Expr: `max by (cluster, instance, version, goversion) (quorate_build_info{CLUSTER}` + unlessOtherNodes + `)`}).size(12, 8).ascending("Version").ascending("Exporter"),
			}},
			Row{Title: "QEMU", Collapsed: true, Panels: []Panel{
				graph("QEMU monitors", "Requests to QEMU monitors that were busy or did not answer in time.", "cps",
					coloured(grey, `sum by (cluster) (rate(quorate_qmp_busy_total{CLUSTER}[$__rate_interval]))`, "busy {{cluster}}"),
					coloured(orange, `sum by (cluster) (rate(quorate_qmp_timeouts_total{CLUSTER}[$__rate_interval]))`, "timeouts {{cluster}}")).size(24, 8),
			}}.needsPackage(),
		},
	}
}

// unlessOtherNodes drops the exporters of the nodes that the user has not chosen. One that is down, or runs on no node, stays.
const unlessOtherNodes = ` unless on (cluster, instance) quorate_node_info{node!~"$node"}`

// ofExporters has one series for each chosen exporter.
func ofExporters(expr string) string {
	return `max by (cluster, instance) (` + expr + unlessOtherNodes + `)`
}

// onAllNodes summarizes a metric that is 0 or 1 over the chosen nodes, for each value of a label. The result is 0 if any node has 0.
// Otherwise it is 1, or 2 while an exporter is down.
func onAllNodes(metric, label string) string {
	// The second factor is 1 while all exporters are up, and 2 otherwise.
	return `min by (cluster, ` + label + `) (` + lowest(metric+`{CLUSTER}`) + unlessOtherNodes + `)
* on (cluster) group_left () (2 - min by (cluster) (` + lowest(`up{job="proxmox"}`) + `))`
}

// onAllNodesWords are the texts for the values of onAllNodes.
func onAllNodesWords(good, bad, alert string) []Word {
	return append(upWords(good, bad, orange, alert), Word{2, "unknown on some nodes", purple, ""})
}

func exporterTiles() []Panel {
	const orZero = "\nor " + `0 * (min by (cluster) (up{CLUSTER}) == 1)`
	return []Panel{
		tile("Exporters down", "Exporters that do not answer Prometheus. Data that only they have is missing.", `sum by (cluster) (1 - up{CLUSTER, job="proxmox"})`).
			of(`count by (cluster) (up{CLUSTER, job="proxmox"})`).steps(fromOne(orange, "QuorateDown")).size(5, 3),
		tile("Sources down", "Data sources that do not answer, such as corosync or Ceph. Each node counts separately.",
			`count by (cluster) (min by (cluster, instance, source) (quorate_source_up{CLUSTER}) == 0)`+orZero).
			steps(fromOne(orange, "QuorateSourceDown")).size(5, 3),
		tile("Collectors failed", "Collectors that had an error or did not finish in time. Each node counts separately.",
			`count by (cluster) (quorate_scrape_collector_success{CLUSTER} == 0)`+orZero).
			steps(fromOne(orange, "QuorateCollectorFailing")).size(5, 3),
		tile("Hanging request", "How long the longest hanging request to a data source has waited. 0 means that none has hung for 30 s.",
			`max by (cluster) (quorate_source_stuck_seconds{CLUSTER} >= 30)`+orZero).
			unit("s").steps(from(30, orange, "QuorateSourceStuck")).size(5, 3),
		tile("Slowest scrape", "How long Prometheus waits for the slowest exporter.", `max by (cluster) (scrape_duration_seconds{CLUSTER, job="proxmox"})`).unit("s").size(4, 3),
	}
}
