package history

import (
	"context"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
)

// skipEmpty returns the time from which to read a period: from or, if the data of Prometheus begins much later, a time shortly before the
// data. A longer period gets a longer step, so years without data would hide short events.
func skipEmpty(ctx context.Context, api v1.API, from, to time.Time) time.Time {
	const precision = 24 * time.Hour
	if to.Sub(from) <= maxSteps*scrapeInterval {
		return from
	}
	if first := time.Unix(0, 0); from.Before(first) {
		from = first
	}

	// Binary search: Prometheus has no data in [from, empty], and has some in [from, filled]. The requests are cheap, because Prometheus
	// answers them from the index of its blocks.
	empty, filled := from, to
	for filled.Sub(empty) > precision {
		middle := empty.Add(filled.Sub(empty) / 2)
		jobs, _, _, err := api.LabelValues(ctx, "job", []string{`up{job="proxmox"}`, coreSources}, from, middle)
		if err != nil {
			break // if Prometheus is down, the next query reports that; other servers may only lack this request
		}
		if len(jobs) > 0 {
			filled = middle
		} else {
			empty = middle
		}
	}

	if empty.Sub(from) < precision {
		return from
	}
	return empty.Add(-time.Hour) // with a margin, so that the first event does not seem to start before the period
}
