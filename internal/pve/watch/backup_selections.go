package watch

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"
)

// Selections remembers across a restart since when each backup job selects each guest. Without that, a guest that was never saved would
// get two more runs after each start. The zero value is ready, and it is safe for concurrent use.
type Selections struct {
	mu      sync.Mutex
	known   map[selectedGuest]selectionStart
	changes uint64
}

type selectedGuest struct{ id, schedule, storage string }

type selectionStart struct {
	seenSince int64 // in Unix seconds
	isNew     bool
}

// savedSelection has the guests that one job has selected since the same time.
type savedSelection struct {
	Schedule  string   `json:"schedule"`
	Storage   string   `json:"storage"`
	SeenSince int64    `json:"seenSince"`
	IsNew     bool     `json:"new,omitempty"`
	Guests    []string `json:"guests"`
}

// Continue takes the schedules of a read by node, and returns them with the starts that an earlier exporter has seen. It forgets each
// selection that the read lacks, and does not change its argument.
func (s *Selections) Continue(byNode map[string][]GuestSchedule) map[string][]GuestSchedule {
	s.mu.Lock()
	defer s.mu.Unlock()

	known := make(map[selectedGuest]selectionStart, len(s.known))
	continued := make(map[string][]GuestSchedule, len(byNode))
	for node, guests := range byNode {
		guests = slices.Clone(guests)
		for i, g := range guests {
			guests[i].Selections = slices.Clone(g.Selections)
			for j, job := range g.Selections {
				key := selectedGuest{id: g.ID, schedule: job.Schedule, storage: job.Storage}
				if before, isKnown := s.known[key]; isKnown && !job.IsNew && before.seenSince < job.SeenSince.Unix() {
					job.SeenSince = time.Unix(before.seenSince, 0)
					job.IsNew = before.isNew
				}
				guests[i].Selections[j] = job
				known[key] = selectionStart{seenSince: job.SeenSince.Unix(), isNew: job.IsNew}
			}
		}
		continued[node] = guests
	}

	if !maps.Equal(known, s.known) {
		s.changes++
	}
	s.known = known
	return continued
}

// Changes returns a number that grows with each change of the Memory.
func (s *Selections) Changes() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changes
}

// Memory returns the state to save, as JSON.
func (s *Selections) Memory() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	type group struct {
		schedule, storage string
		selectionStart
	}
	guests := map[group][]string{}
	for key, start := range s.known {
		g := group{schedule: key.schedule, storage: key.storage, selectionStart: start}
		guests[g] = append(guests[g], key.id)
	}

	all := make([]savedSelection, 0, len(guests))
	for g, ids := range guests {
		slices.Sort(ids)
		all = append(all, savedSelection{Schedule: g.schedule, Storage: g.storage, SeenSince: g.seenSince, IsNew: g.isNew, Guests: ids})
	}
	slices.SortFunc(all, func(a, b savedSelection) int {
		return cmp.Or(cmp.Compare(a.Storage, b.Storage), cmp.Compare(a.Schedule, b.Schedule), cmp.Compare(a.Guests[0], b.Guests[0]))
	})
	return json.Marshal(all)
}

// Restore continues from a saved Memory.
func (s *Selections) Restore(saved []byte) error {
	var all []savedSelection
	if err := json.Unmarshal(saved, &all); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.known = map[selectedGuest]selectionStart{}
	for _, job := range all {
		for _, id := range job.Guests {
			s.known[selectedGuest{id: id, schedule: job.Schedule, storage: job.Storage}] = selectionStart{seenSince: job.SeenSince, isNew: job.IsNew}
		}
	}
	return nil
}
