package forecast

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// A label with the age of a replica would begin a new series with each scrape.
func TestTheAgeOfAReplicaIsNoLastingNote(t *testing.T) {
	s := clustertest.WithGuest("scsi0: zfs:a\nusb0: host=1-2", nil)
	offer := s.Failover.Nodes["pve1"]
	offer.Replicas = map[int][]pve.Replica{100: {{Target: "pve2", LastSync: pve.Int{V: 999_400, Known: true}}}}
	s.Failover.Nodes["pve1"] = offer

	g := NodeLoss(s, "pve1").Guests[0]
	if want := []string{"the USB device 1-2 (usb0) stays on pve1"}; len(g.Notes) != 2 || !slices.Equal(g.LastingNotes(), want) {
		t.Errorf("of %q, %q last; want %q", g.Notes, g.LastingNotes(), want)
	}
}
