package exporter

import (
	"log/slog"
	"time"

	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/pve/nodefacts"
)

// watchGuests gives the source of the collector pve a watch of the guests, whose requests reader sends.
func (s *Sources) watchGuests(reader *nodefacts.Reader, log *slog.Logger) {
	s.PVE.Guests = guestwatch.New(s.guestAgents, time.Now, reader.Wake, log)
	reader.AddGuestRequests(s.PVE.Guests)
}
