package promcheck

import (
	"testing"
	"time"
)

func TestTheCheckWaitsForANewScrapeOfAnExporterWithOnlyAToken(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	s := snapshot{targets: []target{{instance: "pve1:9921"}, {instance: "monitor:9921", isRemote: true}}}

	for after, want := range map[time.Duration]string{-time.Second: "the next scrape of monitor:9921", time.Second: ""} {
		s.targets[1].LastScrape = began.Add(after)
		if got := s.pendingRemote(began); got != want {
			t.Errorf("scraped %s after the start of the check: it waits for %q, want %q", after, got, want)
		}
	}
}
