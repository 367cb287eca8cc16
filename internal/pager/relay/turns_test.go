package relay

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

// fireWarning is fire for a warning.
func (l *resetLab) fireWarning(name string) Alert {
	a := l.fire(name, "active")
	a.Labels["severity"] = "warning"
	return a
}

func TestAStartThatIsOverIsConfirmedOnlyIfItsEndNeedsThat(t *testing.T) {
	for name, want := range map[string]error{"CephOSDFull": errUndecided, pager.QuorumAlert: nil} {
		l, a := newLabWithOpenAlert(t, name)
		l.results[endedSeries] = timeFor(a, l.now)
		a.Status = "firing"
		m, err := l.relay.withOnlyNews(t.Context(), receiversOf(l.relay.Notify)[0], Message{Alerts: []Alert{a}})
		if m.Alerts != nil || !errors.Is(err, want) {
			t.Errorf("%s: alerts %v, error %v, want %v", name, m.Alerts, err, want)
		}
	}
}

func TestAWarningThatWasPendingAtItsMessageIsKnown(t *testing.T) {
	sent := toBoth("home: ClusterQuorumAtRisk") // it is pending for 15 minutes
	for name, c := range map[string]struct {
		sentAgo time.Duration
		ended   bool
		want    []string
	}{
		"it was pending":     {sentAgo: 10 * time.Minute},
		"it has begun again": {sentAgo: 20 * time.Minute, want: sent},
		"its end was sent":   {sentAgo: 10 * time.Minute, ended: true, want: sent},
	} {
		l := newResetLab(t)
		l.now = l.now.Add(time.Hour)
		a := l.fireWarning("ClusterQuorumAtRisk")
		l.results[startSent] = timeFor(a, l.now.Add(-c.sentAgo))
		if c.ended {
			l.results[endSent] = timeFor(a, l.now.Add(-5*time.Minute))
		}
		l.webhook(a, "firing")
		l.want(name, c.want...)
	}
}
