package dashboards

// exporters returns the page about the exporters: which data sources they cannot read, and how much CPU and memory they use.
func exporters() Dashboard {
	return Dashboard{
		UID: uidSelf, Title: "Exporters",
		Question: "Do all exporters work, and how much CPU and memory do they need?",
		First:    "Data sources",
		Variables: []Variable{
			{Name: "node", Label: "Node", Query: `label_values(quorate:instance_node{CLUSTER}, node)`},
		},
		Rows: []Row{
			{Title: "Current state", Panels: exporterTiles()},
			{Title: "Exporters and data sources", Panels: []Panel{
				timeline("Exporters", "Shows whether the exporter of the node answers Prometheus.",
					`max by (cluster, node) (`+onChosenNodes(`up{CLUSTER, job="proxmox"}`)+`)`, "{{node}}", upWords("up", "down", orange, "QuorateDown")...).
					runbooks("ClusterUnreachable", "QuorateNoTargets", "QuorateJobNotRead", "QuorateClustersMixed", "QuorateScrapeIntervalTooLong", "QuorateCephScrapeFails"),
				timeline("Data sources", "Shows whether the source answers on all nodes. If not, its metrics are missing.",
					onAllNodes("quorate_source_up", "source"), "{{source}}", onAllNodesWords("up", "down", "QuorateSourceDown")...),
				timeline("Collectors", "A collector reads one group of metrics. failed means that it had an error or took too long on at least one node.",
					onAllNodes("quorate_scrape_collector_success", "collector"), "{{collector}}",
					onAllNodesWords("OK", "failed", "QuorateCollectorFailing")...).size(24, 10),
				table("Versions", "Version of Quorate on each node.",
					[]Key{{Label: "node", Title: "Node"}, {Label: "version", Title: "Version"}, {Label: "goversion", Title: "Go", Width: 100}},
					Column{Expr: `max by (cluster, node, version, goversion) (` + onChosenNodes(`quorate_build_info{CLUSTER}`) + `)`}).size(12, 8),
			}},
			{Title: "Resource usage", Collapsed: true, Panels: []Panel{
				graph("Request errors", "Failed requests to each data source, by reason.", "cps",
					line(`sum by (cluster, source, reason) (rate(quorate_source_request_errors_total{CLUSTER}[$__rate_interval])) > 0`, "{{source}} {{reason}}")).
					shows(AfterErrors),
				graph("Duration of collectors", "How long each collector needs, on the slowest node.", "s",
					line(`max by (cluster, collector) (quorate_scrape_collector_duration_seconds{CLUSTER})`, "{{collector}}")),
				graph("Memory", "Memory that each exporter uses.", "bytes",
					line(exporterFact(`process_resident_memory_bytes`), "{{node}}")),
				graph("CPU", "CPU time that each exporter uses. 1 is one full CPU.", "none",
					line(`max by (cluster, node) (`+onChosenNodes(`rate(process_cpu_seconds_total{CLUSTER}[$__rate_interval]) and on (cluster, job, instance) quorate_build_info`)+`)`, "{{node}}")),
				graph("QEMU monitors", "Requests to QEMU monitors that were busy or did not answer in time.", "cps",
					coloured(grey, `sum by (cluster) (rate(quorate_qmp_busy_total{CLUSTER}[$__rate_interval]))`, "busy {{cluster}}"),
					coloured(orange, `sum by (cluster) (rate(quorate_qmp_timeouts_total{CLUSTER}[$__rate_interval]))`, "timeouts {{cluster}}")),
			}},
		},
	}
}

// exporterFact returns a process_* metric of the exporter on each chosen node. Other programs have metrics of the same names, so it keeps
// only the targets that have quorate_build_info.
func exporterFact(metric string) string {
	return `max by (cluster, node) (` + onChosenNodes(metric+`{CLUSTER} and on (cluster, job, instance) quorate_build_info`) + `)`
}

func exporterTiles() []Panel {
	return sized(6, 3,
		tile("Exporters up", "Exporters that answer Prometheus.", `sum(up{CLUSTER, job="proxmox"})`),
		tile("Exporters down", "Exporters that do not answer Prometheus. Data that only they have is missing.", `sum(up{CLUSTER, job="proxmox"} == bool 0)`).
			steps(fromOne(orange, "QuorateDown")).detail(uidSelf),
		tile("Sources down", "Data sources that do not answer, such as corosync or Ceph. Each node counts separately.", `sum(min by (cluster, instance, source) (quorate_source_up{CLUSTER}) == bool 0)`).
			steps(fromOne(orange, "QuorateSourceDown")).unknownWhile(exporterIsDown),
		tile("Collectors failed", "Collectors that had an error or did not finish in time. Each node counts separately.", `sum(min by (cluster, instance, collector) (quorate_scrape_collector_success{CLUSTER}) == bool 0)`).
			steps(fromOne(orange, "QuorateCollectorFailing")).unknownWhile(exporterIsDown),
		tile("Hanging request", "How long the longest hanging request to a data source has waited. 0 means that none hangs.", `max(quorate_source_stuck_seconds{CLUSTER})`).
			unit("s").steps(from(30, orange, "QuorateSourceStuck")).unknownWhile(exporterIsDown),
		tile("Slowest scrape", "How long Prometheus waits for the slowest exporter.", `max(scrape_duration_seconds{CLUSTER, job="proxmox"})`).unit("s"),
		rulesTile(),
	)
}
