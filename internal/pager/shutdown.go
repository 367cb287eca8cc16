package pager

import (
	"fmt"
	"strings"
	"time"
)

const (
	// RelayScrapeInterval is how often the Prometheus of a pager scrapes its relay, which exports the state of the last shutdown.
	RelayScrapeInterval = 5 * time.Second
	// ShutdownReportTime is how long the first pager needs to report a shutdown after ClusterOffMetric was written. That is one scrape
	// of the relay, one evaluation of the rules at the same interval, and 5 s for the delivery.
	ShutdownReportTime = 2*RelayScrapeInterval + 5*time.Second
)

// NoticeTimeLabel is the label of ShutdownAlert and StartedAlert that distinguishes one shutdown or start from the next.
const NoticeTimeLabel = "time"

// ClusterOffMetric returns the metric that a node has from the beginning of `quorate shutdown` until the start reports its result.
func ClusterOffMetric(began time.Time) []byte { return shutdownMetric("off", "", began) }

// ClusterBackMetric returns the metric with the result of the start after a shutdown. missing describes what does not run again.
func ClusterBackMetric(missing string, at time.Time) []byte {
	return shutdownMetric("back", missing, at)
}

// ShowsClusterOff reports whether a text of metrics has the one of ClusterOffMetric.
func ShowsClusterOff(metrics string) bool { return strings.Contains(metrics, `{state="off"`) }

// ShowsClusterBack reports whether a text of metrics has the one of ClusterBackMetric.
func ShowsClusterBack(metrics string) bool { return strings.Contains(metrics, `{state="back"`) }

func shutdownMetric(state, missing string, at time.Time) []byte {
	return fmt.Appendf(nil, "# TYPE quorate_shutdown_timestamp_seconds gauge\nquorate_shutdown_timestamp_seconds{state=%q,missing=%s} %d\n",
		state, labelValue(missing), at.Unix())
}

// labelValue quotes a text as a label value. %q does not work for that, because Prometheus accepts fewer escape sequences than Go.
func labelValue(text string) string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", " ")
	return `"` + escape.Replace(strings.ToValidUTF8(text, "?")) + `"`
}
