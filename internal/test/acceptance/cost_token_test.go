package acceptance

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// tokenRequests counts the requests of an ordinary scrape by an exporter with only a token, in a cluster with Ceph.
func (b *bench) tokenRequests(t *testing.T) {
	var medians []int
	for _, guests := range []int{30, 500} {
		s := newTokenSite(t, pvesim.Options{Nodes: 3}, guests).withCeph(t)
		s.startExporter(t)
		want := seriesSums{"pve_guest_info{": float64(guests), "ceph_osd_up{": 6}
		s.exporter.awaitScrape(t, "/metrics", want)

		var counts []int
		for range 5 {
			time.Sleep(time.Second) // the exporter reuses results for 100 ms
			before := len(s.Calls())
			s.exporter.mustScrape(t, "/metrics", want)
			counts = append(counts, len(s.Calls())-before)
		}

		slices.Sort(counts)
		medians = append(medians, counts[2])
		fmt.Printf(rowFormat, fmt.Sprintf("requests of a scrape with only a token, %d guests", guests), "", fmt.Sprint(counts[2]), "", "")
	}

	if medians[0] != medians[1] {
		t.Errorf("the requests grow with the guests: %v", medians)
	}
}
