package human

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/xhit/go-str2duration/v2"
)

const day = 24 * time.Hour

// Duration formats a duration with two units, for tables: 12d 4h, 3h 20m, 5m 3s, 40s.
func Duration(d time.Duration) string {
	days := int(d.Hours()) / 24
	hours := int(d.Hours()) % 24
	minutes := int(d.Minutes()) % 60
	seconds := int(d.Seconds()) % 60

	switch {
	case days > 0:
		return fmt.Sprintf("%dd %dh", days, hours)
	case hours > 0:
		return fmt.Sprintf("%dh %dm", hours, minutes)
	case minutes > 0:
		return fmt.Sprintf("%dm %ds", minutes, seconds)
	}
	return fmt.Sprintf("%ds", seconds)
}

// RoundedDuration formats a duration with one unit, for sentences: 40 s, 12 min, 3 h, 4 days.
func RoundedDuration(d time.Duration) string {
	switch {
	case d < 90*time.Second:
		return fmt.Sprintf("%.0f s", max(0, d.Seconds()))
	case d < 90*time.Minute:
		return fmt.Sprintf("%.0f min", d.Minutes())
	case d < 2*day:
		return fmt.Sprintf("%.0f h", d.Hours())
	}
	return fmt.Sprintf("%.0f days", d.Hours()/24)
}

// MeasuredDuration formats the result of a measurement. It shows milliseconds only below 10 s, where they matter: 63ms, 1m12s.
func MeasuredDuration(d time.Duration) string {
	d = d.Round(time.Millisecond)
	if d >= 10*time.Second {
		d = d.Round(time.Second)
	}
	return d.String()
}

// Days formats a duration in whole days, rounded down.
func Days(d time.Duration) string {
	if d < day {
		return "less than a day"
	}
	return Count(int(d/day), "day")
}

// durationPart matches a number with its unit at the beginning of a text.
var durationPart = regexp.MustCompile(`^(\d+(?:\.\d+)?) *([a-z]+) *`)

// ParseDuration reads a duration in the form of Go (1.5h), of Prometheus (3d) or of this package (3h 20m, 12 min, 4 days).
func ParseDuration(text string) (time.Duration, error) {
	rest := strings.TrimSpace(text)
	if d, err := str2duration.ParseDuration(rest); err == nil {
		return d, nil
	}

	var total time.Duration
	for {
		part := durationPart.FindStringSubmatch(rest)
		if part == nil {
			return 0, notADuration(text)
		}
		number, err := strconv.ParseFloat(part[1], 64)
		unit := durationUnit(part[2])
		if err != nil || unit == 0 {
			return 0, notADuration(text)
		}

		length := math.Round(number * float64(unit))
		if length >= float64(math.MaxInt64-total) {
			return 0, fmt.Errorf("%q is too long: the longest duration is 292y", text)
		}
		total += time.Duration(length)
		rest = rest[len(part[0]):]
		if rest == "" {
			return total, nil
		}
	}
}

func notADuration(text string) error {
	return fmt.Errorf("%q is not a duration: write a number with a unit, such as 90s, 30m, 1.5h or 3d", text)
}

// durationUnit returns the length of a unit, or 0 if it is unknown.
func durationUnit(name string) time.Duration {
	switch name {
	case "ms":
		return time.Millisecond
	case "s", "sec", "second", "seconds":
		return time.Second
	case "m", "min", "minute", "minutes":
		return time.Minute
	case "h", "hour", "hours":
		return time.Hour
	case "d", "day", "days":
		return day
	case "w", "week", "weeks":
		return 7 * day
	case "y", "year", "years":
		return 365 * day
	}
	return 0
}
