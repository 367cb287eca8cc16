package nodefacts

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// A Store keeps data for the next exporter, in two places. The state is large, so it is written only after a change. The note is small, and
// is written before each request to pvedaemon.
type Store interface {
	// IsLasting reports whether the data survives a restart.
	IsLasting() bool

	// Load returns the last state, or nil.
	Load() []byte
	// Save returns when the state is on the disk.
	Save([]byte) error
	// SaveLater takes a state that a kill may lose. It is written at the latest when the exporter stops.
	SaveLater([]byte)

	// LoadNote returns the last note, or nil.
	LoadNote() []byte
	// SaveNote returns when the note is on the disk.
	SaveNote([]byte) error
}

const storedVersion = 1

// The keys of the stored facts. They are data, and no message shows them: another key would drop what an exporter has stored.
const (
	keyOfService   = "the service " // and its unit
	keyOfDiskList  = "disk list"
	keyOfGuests    = "guests"
	keyOfLoad      = "load"
	keyOfSMART     = "the health of disks"
	keyOfThinPools = "thin pools"
	keyOfUpdates   = "updates"
	keyOfZFSCaches = "the cache of ZFS"
	keyOfZFSPools  = "ZFS pools"
)

// stored is the state of a Reader. With the readings, a restart wakes no disk and ends no alert.
type stored struct {
	Version  int                        `json:"version"`
	Holds    []hold                     `json:"holds"`    // without the running requests
	Readings map[string]json.RawMessage `json:"readings"` // by the key of the fact
}

// A note has all holds, so also the running requests.
type note struct {
	Version int    `json:"version"`
	Holds   []hold `json:"holds"`
}

// An outline changes with each part of the state that a kill must not lose.
type outline struct {
	holds   string
	changes uint64
}

// Keep continues with the data of an earlier Reader, and saves it from now on. Call it after Add and before Run. After an error, the
// Reader works with the part that could be read.
func (r *Reader) Keep(store Store) error {
	if store.IsLasting() {
		r.store = store
	}

	noteErr := r.loadNote(store.LoadNote()) // it is written before the state, so its copy of a hold is never older
	return errors.Join(noteErr, r.loadState(store.Load()))
}

func (r *Reader) loadNote(saved []byte) error {
	if len(saved) == 0 {
		return nil
	}

	var n note
	if err := json.Unmarshal(saved, &n); err != nil {
		return fmt.Errorf("read the saved requests to the nodes: %w", err)
	}
	r.loadHolds(n.Holds) // also those of a later version, because forgetting one can block a node
	return nil
}

func (r *Reader) loadState(saved []byte) error {
	if len(saved) == 0 {
		return nil
	}

	var s stored
	if err := json.Unmarshal(saved, &s); err != nil {
		return fmt.Errorf("read the saved facts of the nodes: %w", err)
	}
	r.loadHolds(s.Holds) // also those of a later version
	if s.Version != storedVersion {
		return fmt.Errorf("the saved facts of the nodes have the unknown version %d", s.Version)
	}

	var errs []error
	for _, t := range r.tasks {
		if text, isStored := s.Readings[t.key()]; isStored {
			errs = append(errs, t.load(text))
		}
	}
	return errors.Join(errs...)
}

// loadHolds adds the holds that no earlier call has added.
func (r *Reader) loadHolds(all []hold) {
	known := r.holds
	for _, h := range all {
		isSame := func(other *hold) bool {
			return other.Node == h.Node && other.Key == h.Key && other.Sent.At.Equal(h.Sent.At)
		}
		if !slices.ContainsFunc(known, isSame) {
			r.holds = append(r.holds, &h)
		}
	}
}

// save writes the note and the state, each only if it has changed. It returns the error of the note, on which the next request depends.
// The nodes of a round call it at the same time, and mostly share one write.
func (r *Reader) save() error {
	if r.store == nil {
		return nil
	}
	r.saving.Lock()
	defer r.saving.Unlock()

	err := r.saveNote()
	r.saveState()
	return err
}

func (r *Reader) saveNote() error {
	r.mu.Lock()
	data, err := json.Marshal(note{Version: storedVersion, Holds: r.storedHolds(true)})
	r.mu.Unlock()
	if err != nil || bytes.Equal(data, r.savedNote) {
		return err
	}

	r.savedNote = nil
	if err := r.store.SaveNote(data); err != nil {
		return err
	}
	r.savedNote = data
	return nil
}

// saveState writes the state if its outline has changed. The Store reports a failure, and the next call tries again.
func (r *Reader) saveState() {
	r.mu.Lock()
	holds, _ := json.Marshal(r.storedHolds(false)) // never fails
	current := outline{holds: string(holds), changes: r.changes}
	r.mu.Unlock()
	if current == r.savedOutline {
		return
	}

	r.savedOutline = outline{}
	if data, err := r.marshal(); err == nil && r.store.Save(data) == nil {
		r.savedOutline = current
	}
}

// saveRound is like save, and also passes the times of the readings to the Store. If a kill loses them, the facts are only read earlier.
func (r *Reader) saveRound() {
	if r.store == nil {
		return
	}
	_ = r.save() // if a hold stays in the note, that is safe, and the next request reports the error

	r.saving.Lock()
	defer r.saving.Unlock()
	if data, err := r.marshal(); err == nil {
		r.store.SaveLater(data)
	}
}

// storedHolds returns the holds, ordered by node. r.mu must be locked.
func (r *Reader) storedHolds(withRunning bool) (all []hold) {
	for _, h := range r.holds {
		if withRunning || !h.isAwaited {
			all = append(all, *h)
		}
	}
	slices.SortStableFunc(all, func(a, b hold) int { return cmp.Compare(a.Node, b.Node) })
	return all
}

func (r *Reader) marshal() (_ []byte, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	s := stored{Version: storedVersion, Holds: r.storedHolds(false), Readings: map[string]json.RawMessage{}}
	for _, t := range r.tasks {
		if t.lane() == InProxy {
			continue
		}
		if s.Readings[t.key()], err = t.save(); err != nil {
			return nil, err
		}
	}
	return json.Marshal(s)
}
