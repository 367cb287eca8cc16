package metricname

// The messages of the pager on the exporter's node. The relays of all nodes read these metrics to learn what a receiver has got.
const (
	PagerSentTimestamp       = "quorate_pager_sent_timestamp_seconds"        // the last message for each alert name and kind of service
	PagerBootSentTimestamp   = "quorate_pager_boot_sent_timestamp_seconds"   // the message about the reason for a boot
	PagerAlertSentTimestamp  = "quorate_pager_alert_sent_timestamp_seconds"  // the last start and end of each alert, for each receiver
	PagerAlertStartTimestamp = "quorate_pager_alert_start_timestamp_seconds" // the start of an alert in Alertmanager
	PagerAlertSinceTimestamp = "quorate_pager_alert_since_timestamp_seconds" // the start of a fault, as the message stated it
)

// The files of the pager on the exporter's node.
const (
	PagerFileUnsaved       = "quorate_pager_file_unsaved"
	PagerFileLostTimestamp = "quorate_pager_file_lost_timestamp_seconds"
)
