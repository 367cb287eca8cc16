package metricname

// The exporter itself.
const (
	ScrapeCollectorSuccess = "quorate_scrape_collector_success" // 1 if a collector has finished in time and without an error
	SourceUp               = "quorate_source_up"                // 1 if a source has answered the last request
	SourceNodeFailed       = "quorate_source_node_failed"       // names a node that keeps a source down
	AlertsFileMistakeLine  = "quorate_alerts_file_mistake_line"
	AlertsFileRuleKey      = "quorate_alerts_file_rule_key_info"
	CoreMetricsVersion     = "quorate_core_metrics_version" // absent in an exporter that is too old for the core alerts
	NodeInfo               = "quorate_node_info"            // names the node on which the exporter runs
	GuestOwnerInfo         = "quorate_guest_owner_info"     // has the tags and the resource pool of a running guest
	RemoteUp               = "quorate_remote_up"            // only from an exporter that is not on a node
)
