package relay

import (
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

// offAlertDelay is how long after a boot Alertmanager can post an alert that ClusterOff should have inhibited. Prometheus needs up to a
// minute to start. If it has not found its Alertmanager at the first evaluation, it sends ClusterOff again only after another minute. And a
// webhook that Alertmanager has prepared just before can wait a third minute for the other pagers.
const offAlertDelay = 3 * time.Minute

// SubjectsSentWhileOff returns the values of the label "subject" that the alert ClusterOff does not inhibit. It inhibits all other alerts
// that have this label.
func SubjectsSentWhileOff() []string { return []string{"hardware", EventSubject} }

// waitsForOffAlert returns whether an alert must wait for the inhibition by ClusterOff, because this pager has just started, and the cluster
// is or was off on purpose. That is so in the boot after `quorate shutdown`, and if a shutdown follows a restart of the pager. A new
// Alertmanager has no alerts, and the alert about quorum can reach it before ClusterOff. The relay would then report the planned outage.
//
// The wait counts from the start of the relay, not of the alert. So a start that never ends cannot delay each later alert.
func (r *Relay) waitsForOffAlert(a Alert) bool {
	subject := a.Labels["subject"]
	isInhibitedByOffAlert := subject != "" && !slices.Contains(SubjectsSentWhileOff(), subject)
	if !isInhibitedByOffAlert || r.Now().Sub(r.startedAt) >= offAlertDelay {
		return false
	}
	return r.startedInShutdown || isShutDown(r.Shutdown)
}

// isSupersededNotice returns whether an alert says that the cluster runs again although the next shutdown has begun, or the reverse. That
// is possible because Alertmanager prepares a webhook before it waits for its peers.
func (r *Relay) isSupersededNotice(a Alert) bool {
	switch a.Labels["alertname"] {
	case pager.StartedAlert:
		return isShutDown(r.Shutdown)
	case pager.ShutdownAlert:
		metrics, err := os.ReadFile(r.Shutdown)
		return err == nil && pager.ShowsClusterBack(string(metrics))
	}
	return false
}

// isShutDown returns whether the file with the metrics of `quorate shutdown` shows a shutdown whose start has not ended.
func isShutDown(metricsFile string) bool {
	metrics, err := os.ReadFile(metricsFile)
	return err == nil && pager.ShowsClusterOff(string(metrics))
}
