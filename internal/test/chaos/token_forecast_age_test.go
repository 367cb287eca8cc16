package chaos

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/testkit"
)

// An edit of a guest makes no task, so the forecast shows it only after the next read.
func TestATokenReadsEachHAGuestOftenAtALimitedCost(t *testing.T) {
	testkit.Slow(t)
	const end, countedFrom = 12 * time.Minute, 2 * time.Minute
	b := coreAloneBundle(t)
	for _, c := range []struct {
		guests     int // under HA
		nodes      int // that have them
		longestGap time.Duration
		reads      int // in ten minutes
	}{
		{1, 1, 150 * time.Second, 4},
		{7, 1, 150 * time.Second, 28},
		{40, 1, 150 * time.Second, 160},
		{40, 3, 150 * time.Second, 160},
		{80, 3, 300 * time.Second, 160},
	} {
		t.Run(fmt.Sprint(c.guests, " on ", c.nodes), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(epoch()))
				w := newWorld(rowCluster{}.shape(outsidePlain), 2)
				w.master = w.nodes[0]
				for i := range c.guests {
					rowCluster{}.addGuest(w, w.nodes[i%c.nodes], true)
				}

				var mu sync.Mutex
				readAt := map[string]time.Time{}
				var longestGap time.Duration
				var reads int
				r := startTokenRun(t, b, w, nil)
				r.api.step(func() {
					r.api.onRequest = func(target string) {
						mu.Lock()
						defer mu.Unlock()
						if !strings.HasSuffix(target, "/config") { // the forecast reads the pending changes too, so it sends no parameter
							return
						}
						if last, isRead := readAt[target]; isRead {
							longestGap = max(longestGap, time.Since(last))
						}
						readAt[target] = time.Now()
						if time.Since(epoch()) > countedFrom {
							reads++
						}
					}
				})
				r.play(end, w.step, synctest.Wait)

				mu.Lock()
				defer mu.Unlock()
				for _, last := range readAt {
					longestGap = max(longestGap, time.Since(last))
				}
				if len(readAt) != c.guests || longestGap > c.longestGap || reads > c.reads {
					t.Errorf("%d guests are read %d times, with gaps of up to %s; want %+v", len(readAt), reads, longestGap, c)
				}
			})
		})
	}
}

func TestBothWaysShowThatAGuestLosesItsUSBDevice(t *testing.T) {
	testkit.Slow(t)
	const note = "the USB device 1-2 (usb0) stays on pve1"
	playForecast(t, obstacle{setting: "usb0: host=1-2"}.site(), forecastIsRead, func(*forecastRun) {}, func(r *forecastRun) {
		if r.now < forecastIsRead {
			return
		}

		for how, e := range map[string]*collector.Exporter{"with a token": r.exporter, "with the package": r.onNode.Exporter} {
			families, _ := e.Scrape(r.t.Context(), collector.Filter{}).Gather() // never fails
			var got []string
			for s := range collector.NewMetricSet(families).Each("quorate_guest_failover_note_info") {
				got = append(got, s.Label("id")+": "+s.Label("text"))
			}
			if want := theGuest + ": " + note; len(got) != 1 || got[0] != want {
				r.t.Errorf("%s, the notes are %q, want %q", how, got, want)
			}
		}
		synctest.Wait() // the package reads the world without a lock
	})
}
