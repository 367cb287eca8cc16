package faults

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestLastingFaultsCauseFewWrites(t *testing.T) {
	const scrape, scrapesPerHour = 15 * time.Second, 240
	for _, tt := range []struct {
		kind   Kind
		faults int    // one begins at each of the first scrapes
		want   uint64 // in the second hour
	}{
		{FailedReplication, 20, 0},
		{OverdueBackup, 20, 0},
		{PausedInQEMU, 1, 12},
	} {
		now := time.Unix(1_800_000_000, 0)
		open := NewOpen(func() time.Time { return now })

		var inFirstHour uint64
		for i := range 2 * scrapesPerHour {
			var begun []Fault
			if i < tt.faults {
				begun = []Fault{{Object: fmt.Sprint(i)}}
			}
			if i == scrapesPerHour {
				inFirstHour = open.Changes()
			}
			open.Follow(tt.kind, begun, func(*Fault) pve.Bool { return pve.Bool{V: true, Known: true} })
			now = now.Add(scrape)
		}

		if got := open.Changes() - inFirstHour; got != tt.want {
			t.Errorf("%d of %s cause %d writes in an hour, want %d", tt.faults, tt.kind, got, tt.want)
		}
	}
}
