package chaos

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/testkit"
)

// watchDemo plays a demo whose pages have its clock. next lets time pass, and returns the text of the header of pve1's page.
func watchDemo(t *testing.T, play func(d playedDemo, next func(time.Duration) string)) {
	testkit.Slow(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		d := playDemo(t)
		play(d, func(wait time.Duration) string {
			time.Sleep(wait)
			d.must(d.Advance(t.Context(), time.Now()))
			pages, err := d.Exporter("1")
			d.must(err)

			page := httptest.NewRecorder()
			pages.ServeHTTP(page, httptest.NewRequest("GET", "/", nil))
			return textOf(pageHead.FindString(page.Body.String()))
		})
	})
}

func TestTheTimeOfAFailedFailoverDoesNotJump(t *testing.T) {
	watchDemo(t, func(d playedDemo, next func(time.Duration) string) {
		d.must(d.Inject(incidents.FailoverFailed))
		next(3 * time.Minute)

		since := regexp.MustCompile(`failover of [^|]*\|[^|]* since ([\d:]+)`)
		times := map[string]bool{}
		for range 12 {
			if found := since.FindStringSubmatch(next(tick)); found != nil {
				times[found[1]] = true
			}
		}
		if loss := epoch().Local().Format(time.TimeOnly); len(times) != 1 || !times[loss] {
			t.Errorf("the page has the times %v, want only %s", times, loss)
		}
	})
}

func TestAfterItsResetANodeNamesItsClusterAndTheGuests(t *testing.T) {
	watchDemo(t, func(d playedDemo, next func(time.Duration) string) {
		d.must(d.Inject(incidents.QuorumLost))
		head := next(2 * time.Minute)
		for _, want := range []string{"lab: NOT HEALTHY", "11 guests may still be off", "vm:100 (mail)", "ct:106 (dns2)"} {
			if !strings.Contains(head, want) {
				t.Errorf("the page lacks %q: %s", want, head)
			}
		}
	})
}

func TestAKilledGuestOfAnotherNodeIsNamedBeforeItsAlertFires(t *testing.T) {
	watchDemo(t, func(d playedDemo, next func(time.Duration) string) {
		d.must(d.Inject("qemu-killed", "111"))
		if head := next(90 * time.Second); !strings.Contains(head, "|vm:111 (gitlab) should run, but is reported as off|") {
			t.Errorf("the page says: %s", head)
		}
	})
}
