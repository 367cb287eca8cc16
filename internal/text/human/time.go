package human

import (
	"fmt"
	"strings"
	"time"
)

const (
	clockLayout     = "15:04"
	dayLayout       = "2 January 15:04"
	dashboardLayout = "01-02 15:04" // used in narrow columns of the dashboards
	minutesLayout   = "2006-01-02 15:04"
	headingLayout   = "Monday, 2006-01-02" // the heading of a day in `quorate history`
)

// Clock formats a time of day in the zone of now, with its date if that is not today: 03:12, 26 December 03:12.
func Clock(t, now time.Time) string {
	t = t.In(now.Location())
	if t.Format(time.DateOnly) != now.Format(time.DateOnly) {
		return t.Format(dayLayout)
	}
	return t.Format(clockLayout)
}

// Zoned formats a time in the zone of now, with its date and the name of the zone: 2026-12-26 03:12 CET.
func Zoned(t, now time.Time) string { return t.In(now.Location()).Format(minutesLayout + " MST") }

// ExactClock is Clock with seconds: 03:12:40, 2026-12-26 03:12:40.
func ExactClock(t, now time.Time) string {
	t = t.In(now.Location())
	if t.Format(time.DateOnly) != now.Format(time.DateOnly) {
		return t.Format(time.DateTime)
	}
	return t.Format(time.TimeOnly)
}

// UTC formats a time for a text that is read in other zones: 2026-12-26 03:12:40 UTC.
func UTC(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }

// ParseTime reads a point in time: a duration before now, a date, a date with a time of day, a result of Clock, or a weekday with a time
// of day. A time is in the zone of now, unless it ends with UTC or has an offset. If the text has no date or no year, the result is the
// latest matching time that is not after now.
func ParseTime(text string, now time.Time) (time.Time, error) {
	rest := strings.TrimSpace(text)
	if d, err := ParseDuration(strings.TrimSuffix(rest, " ago")); err == nil && d >= 0 {
		return now.Add(-d), nil
	}

	if local, found := strings.CutSuffix(rest, " UTC"); found {
		rest = local
		now = now.UTC()
	}
	// At the end of summer time one hour occurs twice, and only the name of the zone (CEST or CET) says which one is meant. So the
	// layouts with a name are tried first.
	for _, layout := range []string{minutesLayout + " MST", time.DateTime + " MST"} {
		t, err := time.ParseInLocation(layout, rest, now.Location())
		// Accept only a zone name of now's location. For an unknown name, Go would assume the offset 0.
		if err == nil && t.Location() == now.Location() {
			return t, nil
		}
	}
	rest = strings.TrimSuffix(rest, now.Format(" MST"))

	for _, layout := range []string{time.DateOnly, headingLayout, minutesLayout, time.DateTime, time.RFC3339} {
		if t, err := time.ParseInLocation(layout, rest, now.Location()); err == nil {
			return t, nil
		}
	}
	for _, layout := range []string{clockLayout, time.TimeOnly} {
		if t, err := time.Parse(layout, rest); err == nil {
			return lastTimeOfDay(t, now), nil
		}
	}
	if t, ok := lastWeekday(rest, now); ok {
		return t, nil
	}

	for _, layout := range []string{dayLayout, dashboardLayout} {
		if t, err := time.Parse(layout, rest); err == nil {
			return lastDayOfYear(t, now), nil
		}
	}
	return time.Time{}, fmt.Errorf(`%q is not a duration or a time: write it as 2h, 3d or "2026-03-04 02:00"`, text)
}

// lastTimeOfDay returns the latest time, not after now, that has the hour, minute and second of t.
func lastTimeOfDay(t, now time.Time) time.Time {
	for day := now.Day(); ; day-- {
		found := time.Date(now.Year(), now.Month(), day, t.Hour(), t.Minute(), t.Second(), 0, now.Location())
		if !found.After(now) {
			return found
		}
	}
}

// lastWeekday returns the latest time, not after now, that matches a text such as "Sat 03:12".
func lastWeekday(text string, now time.Time) (time.Time, bool) {
	weekday, clock, _ := strings.Cut(text, " ")
	t, err := time.Parse(clockLayout, clock)
	if err != nil {
		return time.Time{}, false
	}
	last := lastTimeOfDay(t, now)
	for back := range 7 {
		if found := last.AddDate(0, 0, -back); found.Format("Mon") == weekday {
			return found, true
		}
	}
	return time.Time{}, false
}

// lastDayOfYear returns the latest time, not after now, that has the month, day, hour and minute of t.
func lastDayOfYear(t, now time.Time) time.Time {
	for year := now.Year(); ; year-- {
		found := time.Date(year, t.Month(), t.Day(), t.Hour(), t.Minute(), 0, 0, now.Location())
		exists := found.Month() == t.Month() // outside a leap year, time.Date turns 29 February into 1 March
		if exists && !found.After(now) {
			return found
		}
	}
}
