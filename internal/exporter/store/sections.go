package store

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/pve/watch"
)

// The names of the sections.
const (
	openFaults   = "open"
	selections   = "selections"
	silences     = "silences"
	ownBackups   = "backups"
	nodeBackups  = "nodeBackups"
	quorumDevice = "quorumDevice"
	ofCluster    = "cluster"
	nodeFacts    = "nodeFacts"
	guestOwners  = "owners"
	alertsFile   = "alertsFile"
	lastAnswer   = "lastAnswer"
	alertPath    = "alertPath"
	guestWatch   = "guests"
)

// A restorable is a part that exists before its state is read. After an error of Restore, it must work without that state.
type restorable interface {
	part
	Restore(saved []byte) error
}

// Continue gives the sources of an exporter their saved state, and saves them from now on. It must be called before their first use.
// A section that cannot be read costs only its own state.
func (s *Store) Continue(src *collector.Sources, now func() time.Time) error {
	src.Open = faults.NewOpen(now)
	src.Selections = &watch.Selections{}
	src.Owners = &collector.Owners{}
	errs := []error{s.keep(openFaults, src.Open), s.keep(selections, src.Selections), s.keep(guestOwners, src.Owners)}

	if local, isLocal := src.Services.(*nodefacts.Local); isLocal {
		errs = append(errs, local.Keep(s.Record(nodeFacts)))
	}

	api := src.PVE
	if api == nil {
		return errors.Join(errs...)
	}

	if api.Silences != nil {
		errs = append(errs, s.keep(silences, api.Silences))
	}
	if api.Guests != nil {
		errs = append(errs, s.keep(guestWatch, api.Guests))
	}
	if api.Nodes != nil {
		src.LastAnswers = &collector.LastAnswers{}
		errs = append(errs, s.keep(lastAnswer, src.LastAnswers))
	}
	if api.Nodes != nil && api.Nodes.Watch != nil {
		errs = append(errs, s.keep(nodeBackups, api.Nodes.Watch))
	}
	if api.Nodes != nil && api.Nodes.Facts != nil {
		errs = append(errs, api.Nodes.Facts.Keep(s.Record(nodeFacts)))
	}
	if cluster, isRemote := api.Remote.(*remote.Cluster); isRemote {
		errs = append(errs, s.keep(quorumDevice, cluster))
		s.interval = remoteSaveInterval
		src.AfterScrape = s.wake
	}
	return errors.Join(errs...)
}

func (s *Store) keep(name string, p restorable) error {
	kept := s.section(name)
	kept.part = p
	if kept.data == nil {
		return nil
	}

	if err := p.Restore(kept.data); err != nil {
		return fmt.Errorf("section %s: %w", name, err)
	}
	return nil
}

// NewTracker returns a fault tracker that continues from its saved state, and is saved from now on. It can be used after an error too.
func (s *Store) NewTracker(now time.Time) (_ *faults.Tracker, err error) {
	s.tracker, err = faults.New(s.top.data, now)
	s.top.part = s.tracker
	return s.tracker, err
}

// NewBackupTracker is like NewTracker, for the failed backups of an exporter on a node. Releases up to 0.13.0 have saved these in their
// own files. readOld returns the content of those, and is called only if the section is missing. It can be nil.
func (s *Store) NewBackupTracker(sources watch.BackupSources, readOld func() ([]byte, error)) (*watch.BackupTracker, error) {
	kept := s.section(ownBackups)
	saved := kept.data
	var readErr error
	if saved == nil && readOld != nil {
		saved, readErr = readOld()
	}

	tracker, err := watch.NewBackupTracker(sources, saved)
	kept.part = tracker
	return tracker, errors.Join(readErr, err)
}

// A Record is a section for a state that must be on the disk before its owner continues.
type Record struct {
	store   *Store
	section *section
}

// Record returns the Record of a name.
func (s *Store) Record(name string) Record { return Record{store: s, section: s.section(name)} }

// AlertsFile returns the Record of the last good alerts file.
func (s *Store) AlertsFile() Record { return s.Record(alertsFile) }

// AlertPath returns the Record of the watch over Prometheus and Alertmanager.
func (s *Store) AlertPath() Record { return s.Record(alertPath) }

// IsLasting reports whether the record survives a restart. It does not without a state directory.
func (r Record) IsLasting() bool { return r.store.write != nil }

// Load returns the JSON of the last Save, or nil.
func (r Record) Load() []byte {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()
	return r.section.data
}

// Save replaces the record with a JSON text, and returns when that is written. It also works after the end of Run.
func (r Record) Save(data []byte) error {
	r.store.mu.Lock()
	r.section.data = data
	r.store.isSaved = false
	r.store.mu.Unlock()

	if !r.IsLasting() {
		return nil
	}
	return r.store.save()
}

// SaveLater replaces the record with a JSON text that is written with the next change, after maxSaveDelay, or at the end of Run.
func (r Record) SaveLater(data []byte) {
	s := r.store
	s.mu.Lock()
	if s.delayedSince.IsZero() && !bytes.Equal(data, r.section.data) {
		s.delayedSince = time.Now()
	}
	r.section.data = data
	hasStopped := s.hasStopped
	s.mu.Unlock()

	if hasStopped {
		_ = s.save() // the data may be lost
	}
}
