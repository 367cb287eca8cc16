package human

import (
	"strings"
	"testing"
	"time"
)

func TestAPlannedTimeIsTheNextOneThatMatches(t *testing.T) {
	now := time.Date(2027, 1, 5, 9, 30, 20, 0, time.FixedZone("CET", 3600)) // a Tuesday
	for text, want := range map[string]string{
		"22:00":                "2027-01-05 22:00 CET",
		"09:30":                "2027-01-05 09:30 CET",
		"9:29":                 "2027-01-06 09:29 CET",
		"Sat 08:00":            "2027-01-09 08:00 CET",
		"saturday 08:00":       "2027-01-09 08:00 CET",
		"Tue 08:00":            "2027-01-12 08:00 CET",
		"2027-03-06 08:00":     "2027-03-06 08:00 CET",
		"2027-03-06 08:00 UTC": "2027-03-06 09:00 CET",
		"2027-03-06T08:00:00Z": "2027-03-06 09:00 CET",
		"2026-03-06 08:00":     "2026-03-06 08:00 CET is in the past",
		"2h":                   `"2h" is not a time`,
		"Sa 08:00":             `"Sa 08:00" is not a time`,
		"":                     `"" is not a time`,
	} {
		found, err := ParseFutureTime(text, now)
		got := Zoned(found, now)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%q gives %s, want %s", text, got, want)
		}
	}
}
