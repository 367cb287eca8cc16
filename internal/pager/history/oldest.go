package history

import (
	"context"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
)

// skipEmpty returns the time from which a period is read. That is from or, if the data of Prometheus begins much later, a time
// shortly before the data. The step grows with the period, so years without data would hide short events.
func skipEmpty(ctx context.Context, api v1.API, from, to time.Time) time.Time {
	const precision = 24 * time.Hour
	if to.Sub(from) <= maxSteps*scrapeInterval {
		return from
	}
	if first := time.Unix(0, 0); from.Before(first) {
		from = first
	}

	// Prometheus has no data in [from, empty], and has some in [from, filled]. It answers from the index of its blocks.
	empty, filled := from, to
	for filled.Sub(empty) > precision {
		middle := empty.Add(filled.Sub(empty) / 2)
		jobs, _, _, err := api.LabelValues(ctx, "job", []string{`up{job="proxmox"}`}, from, middle)
		if err != nil {
			break // the following queries report it, unless only this request is not supported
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
	return empty.Add(-time.Hour) // so that an event at the beginning of the data does not count as older
}
