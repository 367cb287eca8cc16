package acceptance

import (
	"fmt"
	"math"
	"testing"

	"github.com/quorate/quorate/internal/test/month"
)

// pages measures the first visit of each page with 90 days in Prometheus, until nothing on it is loading.
func (b *bench) pages(nodes, guests int) func(*testing.T) {
	return func(t *testing.T) {
		for _, hasLostAll := range []bool{false, true} {
			title := fmt.Sprintf("pages, %d guests", guests)
			if hasLostAll {
				title += ", after the loss of all nodes"
			}

			t.Run(fmt.Sprint(hasLostAll), func(t *testing.T) {
				site := month.Start(t, month.Shape{Program: b.releases.now.program, Nodes: nodes, Guests: guests, Days: 90, HasLostAll: hasLostAll})
				fmt.Println(title + "; CPU time of the exporter and Prometheus")
				for _, cost := range site.MeasurePages() {
					goal := cost.Goal.Seconds() * max(1, float64(guests)/500)
					costRow{"  " + cost.Page, "%.2f s", math.NaN(), cost.CPU.Seconds()}.printAtMost(goal)
				}
			})
		}
	}
}
