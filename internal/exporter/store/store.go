// Package store has what an exporter must remember across a restart, so that no alert ends while its fault lasts. The exporter and the
// model of the tests both use it.
//
// The format is one JSON object. It has the keys of the fault tracker, and the key "sections" with one entry for each other part. Older
// releases ignore that key. A part whose format changes gets a new name.
//
// The note is stored apart from that object. It has the running requests to pvedaemon, so it changes often, and is small.
//
// The package opens no file. Run is the one loop that saves.
package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
)

const (
	formatVersion = 1
	// saveInterval is how often Run looks for changes on a node, where the tracker also follows corosync between the scrapes.
	saveInterval = time.Second
	// remoteSaveInterval is the same with only a token. There, Run also looks after each scrape, so what a scrape shows is saved at once.
	remoteSaveInterval = time.Minute
	// maxSaveDelay is how long the data of SaveLater waits for another change.
	maxSaveDelay = time.Hour
)

// A part is something whose state is saved. Memory must be safe for concurrent use. If it returns nil, the section stays as it is.
type part interface {
	Memory() ([]byte, error)
}

// A largePart is encoded only if the result of Changes has changed.
type largePart interface {
	part
	Changes() uint64
}

// A section is the saved state of one part.
type section struct {
	data      []byte
	part      part // nil if this exporter does not have it
	changes   uint64
	isEncoded bool
}

// A Store has the sections of one exporter. All parts must be added before Run begins. From then on, it is safe for concurrent use.
type Store struct {
	write func([]byte) error // nil without SaveWith
	note  note

	interval time.Duration
	wakeUps  chan struct{}

	mu           sync.Mutex
	isSaved      bool      // the last write has the data of all sections, except that of SaveLater
	delayedSince time.Time // of the first SaveLater after the last write, or zero
	hasStopped   bool      // Run has ended
	isDropped    bool
	tracker      *faults.Tracker // nil without NewTracker
	top          section         // that of the tracker
	sections     map[string]*section
}

// Open returns a Store that continues from the result of Bytes, which can be empty. If that is damaged, it returns an error together with
// an empty Store that can be used.
func Open(saved []byte) (*Store, error) {
	s := &Store{sections: map[string]*section{}, interval: saveInterval, wakeUps: make(chan struct{}, 1)}
	if len(saved) == 0 {
		return s, nil
	}

	var file struct {
		Version  int                        `json:"version"`
		Began    time.Time                  `json:"began"` // zero if no exporter with a tracker has written the file
		Sections map[string]json.RawMessage `json:"sections"`
	}
	if err := json.Unmarshal(saved, &file); err != nil {
		return s, fmt.Errorf("read the saved faults: %w", err)
	}
	if file.Version != formatVersion {
		return s, fmt.Errorf("the saved faults have the format %d, not %d", file.Version, formatVersion)
	}

	for name, data := range file.Sections {
		s.sections[name] = &section{data: data}
	}
	if file.Began.IsZero() {
		return s, nil
	}

	var err error
	s.top.data, err = withoutSections(saved)
	return s, err
}

func withoutSections(saved []byte) ([]byte, error) {
	var keys map[string]json.RawMessage
	if err := json.Unmarshal(saved, &keys); err != nil {
		return nil, err
	}
	delete(keys, "sections")
	return json.Marshal(keys)
}

// section returns the section of a name, and adds it if it is new.
func (s *Store) section(name string) *section {
	if s.sections[name] == nil {
		s.sections[name] = &section{}
	}
	return s.sections[name]
}

// Bytes returns the current state of all parts, for Open.
func (s *Store) Bytes() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.update(); err != nil {
		return nil, err
	}
	return s.encode()
}

// SaveWith sets the function that writes the result of Bytes. It is never called concurrently.
func (s *Store) SaveWith(write func([]byte) error) { s.write = write }

// Run saves each change, also the last one when ctx ends. It repeats a save that has failed, and passes each result to report. It needs
// SaveWith.
func (s *Store) Run(ctx context.Context, report func(error)) {
	for ctx.Err() == nil {
		report(s.save())
		select {
		case <-ctx.Done():
		case <-s.wakeUps:
		case <-time.After(s.interval):
		}
	}

	s.mu.Lock()
	s.hasStopped = true
	s.mu.Unlock()
	report(s.save())
}

// wake lets Run look for changes now.
func (s *Store) wake() {
	select {
	case s.wakeUps <- struct{}{}:
	default:
	}
}

// save writes the current state, unless that is saved already.
func (s *Store) save() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !s.delayedSince.IsZero() && (s.hasStopped || time.Since(s.delayedSince) >= maxSaveDelay) {
		s.isSaved = false
	}

	err := s.update()
	if err == nil && !s.isSaved {
		s.delayedSince = time.Time{}
		var data []byte
		if data, err = s.encode(); err == nil {
			err = s.write(data)
		}
	}

	s.isSaved = err == nil
	if s.isDropped {
		err = errors.Join(err, s.note.drop())
	}
	if s.tracker != nil {
		s.tracker.SetUnsaved(!s.isSaved)
	}
	return err
}

// update asks each part for its state.
func (s *Store) update() error {
	for _, one := range append(slices.Collect(maps.Values(s.sections)), &s.top) {
		changed, err := one.update()
		if err != nil {
			return err
		}
		s.isSaved = s.isSaved && !changed
	}
	return nil
}

func (s *section) update() (changed bool, err error) {
	if s.part == nil {
		return false, nil
	}

	var changes uint64
	if large, isLarge := s.part.(largePart); isLarge {
		if changes = large.Changes(); s.isEncoded && changes == s.changes {
			return false, nil
		}
	}

	data, err := s.part.Memory()
	if err != nil || data == nil {
		return false, err
	}
	changed = !bytes.Equal(data, s.data)
	s.data = data
	s.changes = changes
	s.isEncoded = true
	return changed, nil
}

// encode adds the sections to the object of the tracker. It does not parse that object, which can have megabytes.
func (s *Store) encode() ([]byte, error) {
	if s.isDropped {
		return fmt.Appendf(nil, `{"version":%d}`, formatVersion), nil
	}

	all := map[string]json.RawMessage{}
	for name, one := range s.sections {
		if one.data != nil {
			all[name] = one.data
		}
	}
	sections, err := json.Marshal(all)
	if err != nil {
		return nil, err
	}

	top := s.top.data
	if top == nil {
		top = fmt.Appendf(nil, `{"version":%d}`, formatVersion)
	}
	return fmt.Appendf(nil, `%s,"sections":%s}`, bytes.TrimSuffix(top, []byte("}")), sections), nil
}
