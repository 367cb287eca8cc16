package history

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
)

// vm:100 moves from pve1 to pve2 at 02:30. It reads 1,000 bytes a second, and at 02:20 Proxmox VE has no answer from it.
func TestTheChartsOfAGuestFollowItsNodeAndSkipALostCounter(t *testing.T) {
	n := newCoreNight(t, at(0, 1))
	const guest = `job="quorate",id="qemu/100"`
	n.add(`pve_guest_info{`+guest+`,node="pve1"}`, at(0, 1), at(30, nan))
	n.add(`pve_guest_info{`+guest+`,node="pve2"}`, at(30, 1))
	n.add(`quorate_node_io_wait_ratio{job="quorate",node="pve1"}`, at(0, 0.01), at(10, 0.4), at(13, 0.01), at(50, 0.9))
	n.add(`quorate_node_io_wait_ratio{job="quorate",node="pve2"}`, at(0, 0.8), at(15, 0.02))
	var read [][2]float64
	for minute := 0.0; minute < 60; minute += 0.25 {
		bytes := 1e12 + 60e3*minute
		if minute >= 20 && minute < 20.5 {
			bytes = 0
		}
		read = append(read, at(minute, bytes))
	}
	n.add(`pve_disk_read_bytes_total{`+guest+`}`, read...)

	api, err := prom.Direct(n.serve(t), "").Unlimited()
	if err != nil {
		t.Fatal(err)
	}
	end := n.begin.Add(time.Hour)
	for _, length := range []time.Duration{time.Hour, 24 * time.Hour} {
		_, c, err := readCharts(t.Context(), api, Subject{Guest: pve.IDOfVM(100)}, Period{end.Add(-length), end})
		if err != nil || len(c.All) != 2 {
			t.Fatalf("%s has %d charts: %v", length, len(c.All), err)
		}
		for i, want := range []float64{0.4, 1000} {
			if peak := slices.Max(slices.DeleteFunc(c.All[i].Lines[0].Values, math.IsNaN)); math.Abs(peak/want-1) > 0.01 {
				t.Errorf("%s of %s has the peak %g, want %g", c.All[i].Title, length, peak, want)
			}
		}
	}
}
