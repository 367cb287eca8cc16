// Package calendar reads the calendar events with which Proxmox VE schedules jobs, such as "mon..fri 02:30".
//
// They look like those of systemd, but differ: a single number is a minute, so "*/15" means every 15 minutes.
// The grammar is that of the crate proxmox-time.
package calendar

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An Event is a set of points in time.
type Event struct {
	utc                  bool
	weekdays             values // Monday is 0
	years, months, days  values
	hours, minutes, secs values
}

// values are the numbers that one field of an Event allows, such as its hours. nil allows all numbers.
type values []span

// A span is every step-th number from first to last.
type span struct{ first, last, step int }

func (v values) has(n int) bool {
	return v == nil || slices.ContainsFunc(v, func(s span) bool { return s.has(n) })
}

func (s span) has(n int) bool { return n >= s.first && n <= s.last && (n-s.first)%s.step == 0 }

// keywords has the short names of common events, and the event that each stands for.
var keywords = map[string]string{
	"minutely":      "*:*",
	"hourly":        "*:0",
	"daily":         "0:0",
	"weekly":        "mon",
	"monthly":       "*-1",
	"quarterly":     "1,4,7,10-1",
	"semiannually":  "1,7-1",
	"semi-annually": "1,7-1",
	"yearly":        "1-1",
	"annually":      "1-1",
}

var weekdayNames = []string{"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"}

// Parse reads [WEEKDAYS] [[YEARS-]MONTHS-DAYS] [[HOURS:]MINUTES[:SECONDS]] [UTC], or a keyword such as daily.
func Parse(text string) (Event, error) {
	e, err := parse(text)
	if err != nil {
		return Event{}, fmt.Errorf("%.80q is not a calendar event: %w", text, err)
	}
	return e, nil
}

func parse(text string) (e Event, err error) {
	text, e.utc = strings.CutSuffix(strings.TrimSpace(text), "UTC")
	text = strings.TrimSpace(text)
	if text == "" {
		return e, errors.New("it has no date and no time")
	}
	if long, ok := keywords[text]; ok {
		text = long
	}

	end := strings.IndexAny(text, " \t*0123456789") // the space after the weekdays is optional
	if end < 0 {
		end = len(text)
	}
	if end > 0 {
		if e.weekdays, err = parseWeekdays(text[:end]); err != nil {
			return e, err
		}
	}

	parts := strings.Fields(text[end:])
	if len(parts) > 0 && strings.Contains(parts[0], "-") {
		if err := e.parseDate(parts[0]); err != nil {
			return e, err
		}
		parts = parts[1:]
	}

	switch len(parts) {
	case 0:
		err = e.parseTime("0:0")
	case 1:
		err = e.parseTime(parts[0])
	default:
		err = fmt.Errorf("%.20q follows the time", parts[1])
	}
	return e, err
}

// parseWeekdays reads a list such as mon,wed..fri. A range can pass the end of the week: sat..tue.
func parseWeekdays(text string) (days values, err error) {
	for item := range strings.SplitSeq(strings.ToLower(text), ",") {
		from, to, isRange := strings.Cut(item, "..")
		if !isRange {
			to = from
		}
		first, last := weekday(from), weekday(to)
		switch {
		case first < 0 || last < 0:
			return nil, fmt.Errorf("%.20q is not a weekday", item)
		case first <= last:
			days = append(days, span{first, last, 1})
		default:
			days = append(days, span{first, 6, 1}, span{0, last, 1})
		}
	}
	return days, nil
}

func weekday(name string) int {
	return slices.IndexFunc(weekdayNames, func(long string) bool { return name == long || name == long[:3] })
}

// parseDate reads [YEARS-]MONTHS-DAYS.
func (e *Event) parseDate(text string) error {
	parts := strings.Split(text, "-")
	if len(parts) == 2 {
		parts = slices.Insert(parts, 0, "*")
	}
	if len(parts) != 3 {
		return fmt.Errorf("%.20q is not a date", text)
	}
	var yearErr, monthErr, dayErr error
	e.years, yearErr = parseValues(parts[0], 0, 2199)
	e.months, monthErr = parseValues(parts[1], 1, 12)
	e.days, dayErr = parseValues(parts[2], 1, 31)
	return errors.Join(yearErr, monthErr, dayErr)
}

// parseTime reads MINUTES, HOURS:MINUTES or HOURS:MINUTES:SECONDS.
func (e *Event) parseTime(text string) error {
	parts := strings.Split(text, ":")
	if len(parts) == 1 {
		parts = slices.Insert(parts, 0, "*")
	}
	if len(parts) == 2 {
		parts = append(parts, "0")
	}
	if len(parts) != 3 {
		return fmt.Errorf("%.20q is not a time", text)
	}
	var hourErr, minuteErr, secondErr error
	e.hours, hourErr = parseValues(parts[0], 0, 23)
	e.minutes, minuteErr = parseValues(parts[1], 0, 59)
	e.secs, secondErr = parseValues(parts[2], 0, 59)
	return errors.Join(hourErr, minuteErr, secondErr)
}

// parseValues reads one field of a date or a time: *, */STEP, or a list of N, N/STEP, N..M and N..M/STEP. least and most are the first and
// the last value of the field, such as 1 and 12 for months.
func parseValues(text string, least, most int) (all values, err error) {
	if text == "*" {
		return nil, nil
	}
	if step, ok := strings.CutPrefix(text, "*/"); ok {
		n, err := parseNumber(step, most)
		if err == nil && n == 0 {
			err = errors.New("the step is 0")
		}
		return values{{least, most, n}}, err
	}
	for item := range strings.SplitSeq(text, ",") {
		s, err := parseSpan(item, most)
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// parseSpan reads N, N/STEP, N..M or N..M/STEP. N/STEP runs up to most, the last value of the field.
func parseSpan(text string, most int) (s span, err error) {
	numbers, step, hasStep := strings.Cut(text, "/")
	from, to, isRange := strings.Cut(numbers, "..")
	if s.first, err = parseNumber(from, most); err != nil {
		return s, err
	}

	s.last = s.first
	s.step = 1
	if hasStep {
		s.last = most
		if s.step, err = parseNumber(step, most); err != nil {
			return s, err
		}
	}
	if isRange {
		if s.last, err = parseNumber(to, most); err != nil {
			return s, err
		}
	}

	if s.last < s.first {
		return s, fmt.Errorf("the range %.20q ends before it starts", numbers)
	}
	if s.step == 0 { // the step 0 means only the first value
		return span{s.first, s.first, 1}, nil
	}
	return s, nil
}

func parseNumber(text string, most int) (int, error) {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || int(n) > most {
		return 0, fmt.Errorf("%.20q is not a number from 0 to %d", text, most)
	}
	return int(n), nil
}

// searchDays is the number of days that Last and Next search. Eight years are enough to find a 29 February.
const searchDays = 8 * 366

// Last returns the last time of the event that is not after t. The event is in the time zone of t, unless its text ends with UTC.
func (e Event) Last(t time.Time) (at time.Time, found bool) {
	return e.search(t, -1, func(at time.Time) bool { return !at.After(t) })
}

// Next returns the first time of the event after t. The event is in the time zone of t, unless its text ends with UTC.
func (e Event) Next(t time.Time) (at time.Time, found bool) {
	return e.search(t, 1, func(at time.Time) bool { return at.After(t) })
}

// search goes through the times of the event, starting with the day of t, and returns the first time for which fits is true. direction is 1
// for forward and -1 for backward.
func (e Event) search(t time.Time, direction int, fits func(time.Time) bool) (time.Time, bool) {
	if e.utc {
		t = t.UTC()
	}

	hours := e.hours.list(24, direction)
	minutes := e.minutes.list(60, direction)
	secs := e.secs.list(60, direction)
	for i := range searchDays {
		day := time.Date(t.Year(), t.Month(), t.Day()+i*direction, 0, 0, 0, 0, time.UTC)
		if !e.occursOn(day) {
			continue
		}

		for _, hour := range hours {
			for _, minute := range minutes {
				start, exists := wallClock(day, hour, minute, t.Location())
				for _, sec := range secs {
					if at := start.Add(time.Duration(sec) * time.Second); exists && fits(at) {
						return at, true
					}
				}
			}
		}
	}
	return time.Time{}, false
}

// occursOn reports whether the date and the weekdays of the event allow a day.
func (e Event) occursOn(day time.Time) bool {
	weekday := (int(day.Weekday()) + 6) % 7 // the package time starts with Sunday, an Event with Monday
	return e.years.has(day.Year()) && e.months.has(int(day.Month())) && e.days.has(day.Day()) && e.weekdays.has(weekday)
}

// list returns the allowed numbers from 0 to limit-1: ascending if direction is 1, descending if it is -1.
func (v values) list(limit, direction int) (all []int) {
	for n := range limit {
		if v.has(n) {
			all = append(all, n)
		}
	}
	if direction < 0 {
		slices.Reverse(all)
	}
	return all
}

// wallClock returns the moment of a day at which the clocks in a time zone show hour:minute. A time that is skipped at the start of summer
// time does not exist, and Proxmox VE runs no job for it. For a time that occurs twice at the end of summer time, it returns the first.
func wallClock(day time.Time, hour, minute int, in *time.Location) (at time.Time, exists bool) {
	shows := func(t time.Time) bool { return t.Hour() == hour && t.Minute() == minute }
	at = time.Date(day.Year(), day.Month(), day.Day(), hour, minute, 0, 0, in)
	// If the clocks showed the same time an hour earlier, summer time has ended in between.
	if before := at.Add(-time.Hour); shows(before) {
		return before, true
	}
	return at, shows(at)
}
