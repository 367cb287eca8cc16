package human

import (
	"fmt"
	"strings"
	"time"
)

// ParseFutureTime reads the start of something that is planned: a time of day, a weekday with a time of day, or a date with a time of day.
// Without a date, the result is the next matching time. The current minute still counts. The zone is that of now, unless the text has one.
func ParseFutureTime(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	earliest := now.Truncate(time.Minute)

	weekday, clock, hasWeekday := strings.Cut(text, " ")
	if !hasWeekday {
		clock = text
	}
	if t, err := time.Parse(clockLayout, clock); err == nil {
		for days := range 8 {
			found := time.Date(now.Year(), now.Month(), now.Day()+days, t.Hour(), t.Minute(), 0, 0, now.Location())
			isDay := !hasWeekday || strings.EqualFold(weekday, found.Format("Mon")) || strings.EqualFold(weekday, found.Format("Monday"))
			if isDay && !found.Before(earliest) {
				return found, nil
			}
		}
	}

	// ParseTime takes a text without a year for a time in the past.
	_, dateErr := time.Parse(time.DateOnly, text[:min(len(text), len(time.DateOnly))])
	t, err := ParseTime(text, now)
	switch {
	case dateErr != nil || err != nil:
		return time.Time{}, fmt.Errorf(`%q is not a time: write it as 22:00, "Sat 08:00" or "%s"`, text, now.AddDate(0, 0, 1).Format(minutesLayout))
	case t.Before(earliest):
		return time.Time{}, fmt.Errorf("%s is in the past: it is now %s", Zoned(t, now), Zoned(now, now))
	}
	return t, nil
}
