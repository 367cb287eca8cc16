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
func (r *Relay) waitsForOffAlert(a Alert) bool {
	if !a.isAboutCluster() || r.Now().Sub(r.startedAt) >= offAlertDelay {
		return false
	}

	metrics, err := os.ReadFile(r.Shutdown)
	return err == nil && bytes.Contains(metrics, []byte(`{state="off"`))
}
