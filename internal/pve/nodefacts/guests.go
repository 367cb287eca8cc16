package nodefacts

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// GuestRequests decides what a node is asked about its VMs, as guestwatch.Watch does.
type GuestRequests interface {
	HasWork(node string) bool
	Work(ctx context.Context, api pve.API, node string)
}

// AddGuestRequests lets the Reader send such requests, in the lane OfGuests. Call it before Keep and Run.
func (r *Reader) AddGuestRequests(requests GuestRequests) {
	Add(r, Fact[struct{}]{
		Key:     keyOfGuests,
		Name:    "the VMs and their agents",
		Lane:    OfGuests,
		Every:   time.Hour,
		HasWork: func(n Node) bool { return requests.HasWork(n.Name) },
		Read: func(ctx context.Context, api pve.API, node string, _ struct{}) (struct{}, error) {
			requests.Work(ctx, api, node)
			return struct{}{}, nil
		},
	})
}
