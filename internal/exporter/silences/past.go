package silences

import (
	"context"
	"fmt"
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/prom"
)

const (
	// maxBlindTime is how long a fault counts as the same without data. It is also how long Prometheus finds the last sample of an alert
	// after it has stopped. So a restart leaves no gap in the series ALERTS, whereas the end of an alert ends it at once.
	maxBlindTime = 5 * time.Minute
	// maxSteps limits how far the past is read: 25 hours, after which the daily reminder of a warning is due anyway.
	maxSteps = 6000
)

// A moment is the state of one alert in Prometheus at a time.
type moment struct {
	at        time.Time
	isBlind   bool // no exporter of the cluster was scraped for maxBlindTime
	isActive  bool // the alert is pending, or fires
	fires     bool
	sampledAt time.Time // the last evaluation at which it fired
}

// readPast returns the moments after from, in order. The last one is not before to.
func (s *stack) readPast(ctx context.Context, labels map[string]string, from, to time.Time, step time.Duration) ([]moment, error) {
	steps := v1.Range{End: to.Truncate(step).Add(step), Step: step}
	steps.Start = later(from.Truncate(step).Add(step), steps.End.Add(-maxSteps*step))
	if steps.Start.After(steps.End) { // the clock of Alertmanager is ahead
		steps.Start = steps.End
	}
	past := make([]moment, steps.End.Sub(steps.Start)/step+1)
	for i := range past {
		past[i].at = steps.Start.Add(time.Duration(i) * step)
	}
	at := func(t model.Time) *moment {
		return &past[min(max(int(t.Time().Sub(steps.Start)/step), 0), len(past)-1)]
	}

	query := fmt.Sprintf(`timestamp(ALERTS{alertname=%q, node=%q, id=%q})`, labels["alertname"], labels["node"], labels["id"])
	alerts, err := s.QueryRange(ctx, query, steps)
	if err != nil {
		return nil, err
	}
	for _, series := range alerts {
		if !isSeriesOf(series.Metric, labels) {
			continue
		}
		for _, sample := range series.Values {
			m := at(sample.Timestamp)
			m.isActive = true
			if series.Metric["alertstate"] == "firing" {
				m.fires = true
				m.sampledAt = time.Unix(int64(sample.Value), 0)
			}
		}
	}

	first := slices.IndexFunc(past, func(m moment) bool { return m.isActive })
	if first < 0 {
		return past, nil
	}
	query = fmt.Sprintf(`absent_over_time(%s[%s])`, prom.ExporterIDMetric, model.Duration(maxBlindTime))
	blind, err := s.QueryRange(ctx, query, v1.Range{Start: past[first].at, End: steps.End, Step: step})
	for _, series := range blind {
		for _, sample := range series.Values {
			at(sample.Timestamp).isBlind = true
		}
	}
	return past, err
}

// earlierAlerts has the series of ALERTS that fired before a start. An outage starts the alerts of hundreds of guests at once, and one
// query then shows that they have no past to read.
type earlierAlerts map[alertStart]model.Vector

type alertStart struct {
	name string
	at   time.Time
}

// has reports whether an alert has fired before its present start, as far back as readPast reads.
func (e earlierAlerts) has(ctx context.Context, s *stack, a prom.Alert, step time.Duration) (bool, error) {
	start := alertStart{a.Name(), a.StartsAt.UTC()}
	if _, isRead := e[start]; !isRead {
		query := fmt.Sprintf(`last_over_time(ALERTS{alertname=%q, alertstate="firing"}[%s])`, start.name, model.Duration(maxSteps*step))
		fired, err := s.Query(ctx, query, start.at.Add(-step/2))
		if err != nil {
			return false, err
		}
		e[start] = fired
	}
	return slices.ContainsFunc(e[start], func(fired *model.Sample) bool { return isSeriesOf(fired.Metric, a.Labels) }), nil
}

// isSeriesOf reports whether a series of ALERTS is that of an alert in Alertmanager. On its way there, an alert can gain and lose labels.
func isSeriesOf(series model.Metric, alert map[string]string) bool {
	for name, value := range series {
		if sent, has := alert[string(name)]; has && sent != string(value) {
			return false
		}
	}
	return cluster.AlertOf(series).Key() == cluster.AlertOf(alert).Key()
}
