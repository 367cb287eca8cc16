package report

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

func TestParsePeriod(t *testing.T) {
	now := time.Date(2026, 3, 4, 12, 0, 0, 0, time.FixedZone("", 3600))
	for _, tt := range []struct{ since, until, want string }{
		{"2h", "", "2026-03-04 09:00:00 UTC 2026-03-04 11:00:00 UTC"},
		{"2026-03-04 02:00", "1h", "2026-03-04 01:00:00 UTC 2026-03-04 10:00:00 UTC"},
		{"02:00", "1h 30m ago", "2026-03-04 01:00:00 UTC 2026-03-04 09:30:00 UTC"},
		{"1d", "2027-01-01", "2026-03-03 11:00:00 UTC 2026-03-04 11:00:00 UTC"},
		{"0", "", "is empty"}, {"1h", "2h", "is empty"}, {"-2h", "", "--since: "}, {"", "", "--since: "}, {"2h", "noon", "--until: "},
	} {
		p, err := ParsePeriod(tt.since, tt.until, now)
		got := human.UTC(p.From) + " " + human.UTC(p.To)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%q to %q: %s", tt.since, tt.until, got)
		}
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 500 { // a time that the report writes can be given to --since
		from := now.Add(-time.Duration(1+r.IntN(1e8)) * time.Second)
		if p, err := ParsePeriod(human.UTC(from), "", now); err != nil || !p.From.Equal(from) {
			t.Fatalf("%s: %v, %v", human.UTC(from), p, err)
		}
	}
}
