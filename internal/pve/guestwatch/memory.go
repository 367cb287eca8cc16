package guestwatch

import (
	"encoding/json"
	"fmt"
)

const savedVersion = 1

// saved is what the next exporter needs, so that a restart ends no alert, and forgets no agent that has answered.
type saved struct {
	Version int              `json:"version"`
	Guests  map[int]guest    `json:"guests"`
	Nodes   map[string]*node `json:"nodes"`
}

// worthSaving returns the part of a guest that the next exporter cannot read again in time, and whether there is any.
func (known guest) worthSaving() (guest, bool) {
	switch v := known.VM; {
	case v == nil, v.Stuck != "", v.Listing.Level >= levelAboveLimit:
	case v.HasAnswered || !v.Thaw.Task.IsZero():
		known.VM = &vm{Started: v.Started, HasAnswered: v.HasAnswered, Thaw: failedThaw{Task: v.Thaw.Task}}
		if v.Thaw.FoundAt > 0 { // the next exporter finds it again
			known.VM.Thaw = failedThaw{}
		}
	default:
		known.VM = nil
	}
	return known, known.VM != nil || !known.Hold.SeenAt.IsZero() || known.Usual != nil
}

// An outline has those values of a guest whose change is worth a write.
type outline struct {
	level             level
	stuck             string
	hasAnswered       bool
	started, thawTask int64
	holdSeenAt        int64
	isHoldStuck       bool
}

// noteChanges counts a change if the outline of a guest has changed. w.mu must be locked.
func (w *Watch) noteChanges() {
	for _, known := range w.guests {
		now := outline{holdSeenAt: known.Hold.SeenAt.Unix(), isHoldStuck: known.Hold.IsStuck}
		if v := known.VM; v != nil {
			now.level = max(v.Listing.Level, levelNear)
			now.stuck = string(v.Stuck)
			now.hasAnswered = v.HasAnswered
			now.started = v.Started.Unix()
			now.thawTask = v.Thaw.Task.Unix()
		}
		if now != known.outline {
			known.outline = now
			w.changes++
		}
	}
}

// Changes returns a number that grows with each change of the Memory that is worth a write.
func (w *Watch) Changes() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.changes
}

// Memory returns the state to save, as JSON.
func (w *Watch) Memory() ([]byte, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	s := saved{Version: savedVersion, Guests: map[int]guest{}, Nodes: w.nodes}
	for vmid, known := range w.guests {
		if part, exists := known.worthSaving(); exists {
			s.Guests[vmid] = part
		}
	}
	return json.Marshal(s)
}

// Restore continues from a saved Memory.
func (w *Watch) Restore(data []byte) error {
	var s saved
	if err := json.Unmarshal(data, &s); err != nil {
		return err
	}
	if s.Version != savedVersion {
		return fmt.Errorf("the saved guests have the unknown version %d", s.Version)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	for vmid, known := range s.Guests {
		w.guests[vmid] = &known
	}
	for name, n := range s.Nodes {
		if n != nil {
			n.sentAt = w.now()
			w.nodes[name] = n
		}
	}
	return nil
}
