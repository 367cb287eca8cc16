package human

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/prometheus/common/model"
)

func TestFormats(t *testing.T) {
	now := time.Date(2026, 12, 27, 10, 0, 0, 0, time.FixedZone("CET", 3600))
	for _, c := range []struct{ got, want string }{
		{Count(1, "node"), "1 node"},
		{Count(0, "node"), "0 nodes"},
		{ShortList(strings.Fields("a b c d e")), "a, b, c, d, e"},
		{ShortList(strings.Fields("a b c d e f")), "a, b, c, d and 2 more"},
		{CountedList("guest", nil), "0 guests"},
		{CountedList("guest", strings.Fields("a")), "1 guest: a"},
		{CountedList("guest", strings.Fields("a b c d e")), "5 guests: a, b, c, d, e"},
		{CountedList("guest", strings.Fields("a b c d e f")), "6 guests: a, b, c, d, e and 1 more"},
		{Size(int64(60 << 30)), "60.0 GiB"},
		{Duration(200 * time.Minute), "3h 20m"},
		{RoundedDuration(89 * time.Second), "89 s"},
		{RoundedDuration(200 * time.Minute), "3 h"},
		{MeasuredDuration(63400 * time.Microsecond), "63ms"},
		{MeasuredDuration(72300 * time.Millisecond), "1m12s"},
		{Days(23 * time.Hour), "less than a day"},
		{Days(47 * time.Hour), "1 day"},
		{Clock(now.Add(-time.Hour).UTC(), now), "09:00"},
		{Clock(now.Add(-day), now), "26 December 10:00"},
		{UTC(now), "2026-12-27 09:00:00 UTC"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "1.5h": 90 * time.Minute, "30min": 30 * time.Minute, "3d": 3 * day, "1.5d": 36 * time.Hour, "1w2d": 9 * day,
		" 3h 20m ": 200 * time.Minute, "4 days": 4 * day, "250ms": 250 * time.Millisecond, "1y": 365 * day, ".5d": 12 * time.Hour,
	} {
		if got, err := ParseDuration(text); got != want || err != nil {
			t.Errorf("%q is %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "8", "h", "3 months", "1h8", "1,5h", "-3 days", "293y", "200y 200y"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q is %v, want an error", text, got)
		}
	}
}

func TestEachFormatOfADurationIsReadBack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		d := time.Duration(random.Int64N(int64(time.Second) << random.IntN(26))).Round(time.Millisecond)
		for _, text := range []string{d.String(), model.Duration(d).String()} {
			if got, err := ParseDuration(text); got != d || err != nil {
				t.Fatalf("%q is %v, %v; want %v", text, got, err, d)
			}
		}
		for _, text := range []string{Duration(d), RoundedDuration(d), MeasuredDuration(d)} {
			if got, err := ParseDuration(text); (got-d).Abs() > max(time.Second, d/2) || err != nil {
				t.Fatalf("%q is %v, %v; want about %v", text, got, err, d)
			}
		}
	}
}

func TestParseTime(t *testing.T) {
	now := time.Date(2026, 12, 27, 10, 0, 0, 0, time.FixedZone("CET", 3600))
	for text, want := range map[string]string{
		"1.5h":                      "2026-12-27 07:30:00 UTC",
		"3h 20m ago":                "2026-12-27 05:40:00 UTC",
		"2026-12-26":                "2026-12-25 23:00:00 UTC",
		"2026-12-26 03:00":          "2026-12-26 02:00:00 UTC",
		"2026-12-26 03:00 CET":      "2026-12-26 02:00:00 UTC",
		"2026-12-26 03:00 UTC":      "2026-12-26 03:00:00 UTC",
		"2026-12-26 03:00:07 UTC":   "2026-12-26 03:00:07 UTC",
		"2026-12-26T03:00:00+02:00": "2026-12-26 01:00:00 UTC",
		"03:12":                     "2026-12-27 02:12:00 UTC",
		"23:12:05":                  "2026-12-26 22:12:05 UTC",
		"26 December 03:12":         "2026-12-26 02:12:00 UTC",
		"28 December 03:12":         "2025-12-28 02:12:00 UTC",
		"29 February 03:12":         "2024-02-29 02:12:00 UTC",
		"Sat 23:12":                 "2026-12-26 22:12:00 UTC",
		"Sun 03:12":                 "2026-12-27 02:12:00 UTC",
		"Sun 23:12":                 "2026-12-20 22:12:00 UTC",
		"Saturday, 2026-12-26":      "2026-12-25 23:00:00 UTC",
	} {
		if got, err := ParseTime(text, now); UTC(got) != want || err != nil {
			t.Errorf("%q is %s, %v; want %s", text, UTC(got), err, want)
		}
	}
	for _, text := range []string{"", "8", "-2h", "-3d", "2026-12-26 03:00 EST", "2026-13-01", "yesterday"} {
		if got, err := ParseTime(text, now); err == nil {
			t.Errorf("%q is %v, want an error", text, got)
		}
	}
}

func TestATimeFromBeforeTheEndOfSummerTimeIsReadBack(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 10, 25, 10, 0, 0, 0, berlin)
	for text, want := range map[string]string{
		"2026-10-24 23:00:07 CEST": "2026-10-24 21:00:07 UTC",
		"2026-10-25 02:30 CEST":    "2026-10-25 00:30:00 UTC",
		"2026-10-25 02:30 CET":     "2026-10-25 01:30:00 UTC",
	} {
		if got, err := ParseTime(text, now); UTC(got) != want || err != nil {
			t.Errorf("%q is %s, %v; want %s", text, UTC(got), err, want)
		}
	}
}

func TestEachFormatOfATimeIsReadBack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	now := time.Date(2026, 12, 27, 10, 0, 0, 0, time.FixedZone("CET", 3600))
	for range 2000 {
		want := now.Add(-time.Duration(random.IntN(1<<random.IntN(20))) * time.Minute)
		for _, text := range []string{Clock(want, now), UTC(want)} {
			if got, err := ParseTime(text, now); !got.Equal(want) || err != nil {
				t.Fatalf("%q is %v, %v; want %v", text, got, err, want)
			}
		}
	}
}
