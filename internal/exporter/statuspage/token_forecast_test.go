package statuspage_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestThePageShowsTheAgeOfTheForecast(t *testing.T) {
	testkit.Slow(t)
	age := regexp.MustCompile(`A change of an HA guest in the last (.*) can be missing\.`)
	for guests, want := range map[int]string{6: "^(2 min|[6-9]\\d s)$", 156: "^5 min$"} {
		shape{nodes: 3, guests: guests}.play(t, func(s *site) {
			s.run(5 * time.Minute)
			if got := age.FindStringSubmatch(s.get("/")); got == nil || !regexp.MustCompile(want).MatchString(got[1]) {
				t.Errorf("with %d guests, of which half are under HA, the page has %q, want %s", guests, got, want)
			}
		})
	}
}
