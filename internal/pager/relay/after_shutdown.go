package relay

import (
	"bytes"
	"os"
	"time"
)

// offAlertDelay is how long the alert ClusterOff can need to reach Alertmanager after a boot. Prometheus must start and evaluate the rule.
// If it has not yet found its Alertmanager by then, it sends the alert again only after a minute.
const offAlertDelay = 2 * time.Minute

// waitsForOffAlert returns whether an alert must wait for the inhibition by ClusterOff, because this node has just booted after `quorate
// shutdown`. Alertmanager has no alerts after a boot, and the rule about quorum can fire before the rule for ClusterOff has run. The
// relay would then report the planned outage as a loss of quorum.
//
// The wait counts from the start of the relay, not of the alert. So a start that never ends cannot delay each later alert.
func (r *Relay) waitsForOffAlert(a Alert) bool {
	subject := a.Labels["subject"]
	isInhibitedByOffAlert := subject != "" && subject != "hardware" && subject != EventSubject
	return isInhibitedByOffAlert && r.startedInShutdown && r.Now().Sub(r.startedAt) < offAlertDelay
}

// isShutDown returns whether the file with the metrics of `quorate shutdown` shows a shutdown whose start has not ended.
func isShutDown(metricsFile string) bool {
	metrics, err := os.ReadFile(metricsFile)
	return err == nil && bytes.Contains(metrics, []byte(`{state="off"`))
}
