package nodefacts

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// A Store keeps data for the next exporter.
type Store interface {
	// IsLasting reports whether the data survives a restart.
	IsLasting() bool
	// Load returns the last data, or nil.
	Load() []byte
	// Save returns when the data is on the disk.
	Save([]byte) error
}

const storedVersion = 1

// The keys of the stored facts. They are data, and no message shows them: another key would drop what an exporter has stored.
const (
	keyOfService   = "the service " // and its unit
	keyOfDiskList  = "disk list"
	keyOfSMART     = "the health of disks"
	keyOfThinPools = "thin pools"
	keyOfUpdates   = "updates"
	keyOfZFSCaches = "the cache of ZFS"
	keyOfZFSPools  = "ZFS pools"
)

// stored is what a Reader keeps across restarts. With the readings, a restart wakes no disk and ends no alert.
type stored struct {
	Version  int                        `json:"version"`
	Holds    []hold                     `json:"holds"`
	Readings map[string]json.RawMessage `json:"readings"` // by the key of the fact
}

// Keep continues with the data of an earlier Reader, and saves it from now on. Call it after Add and before Run. After an error, the
// Reader works with the part that could be read.
func (r *Reader) Keep(store Store) error {
	if store.IsLasting() {
		r.store = store
	}
	saved := store.Load()
	if len(saved) == 0 {
		return nil
	}

	var s stored
	if err := json.Unmarshal(saved, &s); err != nil {
		return fmt.Errorf("read the saved facts of the nodes: %w", err)
	}
	for _, h := range s.Holds { // also those of a later version, because forgetting one can block a node
		r.holds = append(r.holds, &h)
	}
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

// save writes the current state. The nodes of a round call it at the same time, and mostly share one write.
func (r *Reader) save() error {
	if r.store == nil {
		return nil
	}
	r.saving.Lock()
	defer r.saving.Unlock()

	data, err := r.marshal()
	if err != nil || bytes.Equal(data, r.saved) {
		return err
	}

	r.saved = nil
	if err := r.store.Save(data); err != nil {
		return err
	}
	r.saved = data
	return nil
}

func (r *Reader) marshal() (_ []byte, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	s := stored{Version: storedVersion, Readings: map[string]json.RawMessage{}}
	for _, h := range r.holds {
		s.Holds = append(s.Holds, *h)
	}
	slices.SortStableFunc(s.Holds, func(a, b hold) int { return cmp.Compare(a.Node, b.Node) })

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
