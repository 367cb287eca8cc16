package report

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// A Period is the time that a report covers.
type Period struct{ From, To time.Time }

// ParsePeriod parses the values of --since and --until, in the formats of human.ParseTime. An empty until means now.
func ParsePeriod(since, until string, now time.Time) (Period, error) {
	from, err := human.ParseTime(since, now)
	if err != nil {
		return Period{}, fmt.Errorf("--since: %w", err)
	}
	p := Period{From: from, To: now}
	if until != "" {
		if p.To, err = human.ParseTime(until, now); err != nil {
			return Period{}, fmt.Errorf("--until: %w", err)
		}
	}
	if p.To.After(now) {
		p.To = now
	}
	if !p.From.Before(p.To) {
		return Period{}, fmt.Errorf("the period from %s to %s is empty: give an earlier --since", human.UTC(p.From), human.UTC(p.To))
	}
	return p, nil
}

func (p Period) contains(t time.Time) bool { return !t.Before(p.From) && !t.After(p.To) }
