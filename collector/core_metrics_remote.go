package collector

import "time"

// remoteOutageTime is the wait of ClusterUnreachable in the core.
const remoteOutageTime = 2 * time.Minute

var remoteOutage = NewGauge("quorate_remote_outage",
	"1 if quorate_remote_up has been 0 for 2 minutes, or since the exporter started. Else absent. That explains why its sources are down.")

// addRemoteOutage adds whether ClusterUnreachable reports the failure of all URLs. Shorter failures are left to QuorateSourceDown, which
// adds them up.
func (j *CoreMetrics) addRemoteOutage(m *Metrics, now time.Time, f MetricSet) {
	switch {
	case f.Is(remoteUp.Name, 1):
		j.remoteUpAt = now
	case f.Is(remoteUp.Name, 0) && now.Sub(j.remoteUpAt) > remoteOutageTime:
		m.Add(remoteOutage, 1)
	}
}
