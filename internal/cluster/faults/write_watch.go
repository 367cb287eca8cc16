package faults

import (
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// writeLasts is how long a write shows that the storage of its guest works. An idle system writes its logs more often.
const writeLasts = 3 * time.Minute

// A WriteWatch finds the guests that still write, although Proxmox VE reports nothing about their storage. The plugins of some vendors never
// give pvestatd a status. The zero value is ready for use. It is not saved, and is safe for concurrent use.
type WriteWatch struct {
	mu     sync.Mutex
	guests map[pve.GuestID]seenWrites
}

type seenWrites struct {
	since   time.Time // of the first reading without a status of the storage
	bytes   int64
	wroteAt time.Time
}

// Observe takes the written bytes of each guest whose only storage has no status, and returns those that have written since, and lately.
func (w *WriteWatch) Observe(now time.Time, written map[pve.GuestID]int64) (writers []pve.GuestID) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.guests == nil {
		w.guests = map[pve.GuestID]seenWrites{}
	}
	maps.DeleteFunc(w.guests, func(id pve.GuestID, _ seenWrites) bool {
		_, isListed := written[id]
		return !isListed
	})

	for id, bytes := range written {
		seen, isKnown := w.guests[id]
		if !isKnown {
			seen.since = now
		}
		// The first reports of a guest can still have writes from before the loss.
		if bytes > seen.bytes && now.Sub(seen.since) >= statusSettleTime {
			seen.wroteAt = now
		}
		seen.bytes = bytes
		w.guests[id] = seen

		if now.Sub(seen.wroteAt) < writeLasts {
			writers = append(writers, id)
		}
	}
	return writers
}
