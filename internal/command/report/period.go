package postmortem

import (
	"fmt"
	"time"

	"github.com/prometheus/common/model"
)

// A Period is the time that a report covers.
type Period struct{ From, To time.Time }

// ParsePeriod reads --since and --until. Each is a duration before now, or a time in the zone of now. until can be "".
func ParsePeriod(since, until string, now time.Time) (Period, error) {
	from, err := parseTime(since, now)
	if err != nil {
		return Period{}, fmt.Errorf("--since: %w", err)
	}
	p := Period{From: from, To: now}
	if until != "" {
		if p.To, err = parseTime(until, now); err != nil {
			return Period{}, fmt.Errorf("--until: %w", err)
		}
	}
	if p.To.After(now) {
		p.To = now
	}
	if !p.From.Before(p.To) {
		return Period{}, fmt.Errorf("the period from %s to %s is empty: give an earlier --since", stamp(p.From), stamp(p.To))
	}
	return p, nil
}

func parseTime(text string, now time.Time) (time.Time, error) {
	if d, err := model.ParseDuration(text); err == nil {
		return now.Add(-time.Duration(d)), nil
	}
	for _, layout := range []string{time.DateOnly, "2006-01-02 15:04", time.DateTime, time.RFC3339, time.DateTime + " UTC"} {
		in := now.Location()
		if layout == time.DateTime+" UTC" { // as the report writes it
			in = time.UTC
		}
		if t, err := time.ParseInLocation(layout, text, in); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf(`%q is not a duration or a time: write it as 2h, 3d or "2026-03-04 02:00"`, text)
}

func (p Period) contains(t time.Time) bool { return !t.Before(p.From) && !t.After(p.To) }

func stamp(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }
