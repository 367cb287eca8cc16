package pbs

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	readInterval = time.Hour
	// faultInterval is for a guest with a fault or an error, so that a second reading confirms a fault before its alert, and ends it soon.
	faultInterval = 10 * time.Minute
	// maxReadingAge lets a slow server take two hours for all guests.
	maxReadingAge = 3 * time.Hour

	// reconnectInterval is for a server that is off. retryInterval is for all other errors, which the server logs or spends time on.
	reconnectInterval = time.Minute
	retryInterval     = 3 * time.Minute
)

// A storageWatch has the readings of one storage at one location. It is safe for concurrent use.
type storageWatch struct {
	stats   *source.Stats
	changes *source.ChangeLog

	mu        sync.Mutex
	storage   Storage
	readings  map[pve.GuestID]Reading
	roundAt   time.Time // when the last read of all guests began
	isReading bool
	wasAsked  bool
	err       error // that affects all guests
	guestErr  error // of one of the readings
	retryAt   time.Time
}

func newStorageWatch(s Storage, stats *source.Stats, log *slog.Logger) *storageWatch {
	changes := source.NewChangeLog(log.With("storage", s.Name), "cannot read the backups", "the backups are read again")
	return &storageWatch{storage: s, stats: stats, changes: changes, readings: map[pve.GuestID]Reading{}}
}

// configure takes the current settings of a storage, and reports whether that is this one, at the same location.
func (s *storageWatch) configure(now Storage) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Name != s.storage.Name || now.Location != s.storage.Location {
		return false
	}
	s.storage = now
	return true
}

func (s *storageWatch) retryNow() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retryAt = time.Time{}
}

// isDue reports whether a read should begin.
func (s *storageWatch) isDue(guests []Guest, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch {
	case s.isReading, s.storage.IsDisabled:
		return false
	case s.err != nil:
		return !now.Before(s.retryAt)
	case now.Sub(s.roundAt) >= readInterval:
		return true
	}
	return slices.ContainsFunc(guests, func(g Guest) bool { return s.isGuestDue(g, now) })
}

// isGuestDue reports whether a guest must be read. s.mu must be locked.
func (s *storageWatch) isGuestDue(g Guest, now time.Time) bool {
	r, exists := s.readings[g.ID]
	task := g.Tasks[s.storage.Name]
	switch {
	case !exists, !r.created.Equal(g.Created), r.at.Before(s.roundAt):
		return true
	case task.After(r.task) && task.After(r.Newest):
		return true
	}
	hasFault := r.Err != nil || r.IsCorrupt || r.LacksTask()
	return hasFault && now.Sub(r.at) >= faultInterval
}

// begin marks the start of a read, and returns its client.
func (s *storageWatch) begin(tokens Tokens, dial DialFunc) *Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isReading = true
	return NewClient(s.storage, tokens, dial)
}

// read reads the guests that are due. client is nil if the token was removed since the storages were read.
func (s *storageWatch) read(ctx context.Context, client *Client, guests []Guest) {
	var err error = &Error{BadTokenFile, "the server has no token"}
	if client != nil {
		err = s.readGuests(ctx, client, guests)
		client.Close()
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.isReading = false
	if ctx.Err() != nil {
		return
	}

	s.wasAsked = true
	s.err = err
	s.retryAt = time.Now().Add(retryInterval)
	if reasonOf(err) == Unreachable {
		s.retryAt = time.Now().Add(reconnectInterval)
	}

	s.guestErr = nil
	for _, g := range guests {
		if r := s.readings[g.ID]; r.Err != nil && s.guestErr == nil {
			s.guestErr = r.Err
		}
	}
	if err == nil {
		err = s.guestErr
	}
	s.changes.Report(err)
}

func (s *storageWatch) readGuests(ctx context.Context, client *Client, guests []Guest) error {
	_, err := client.Check(ctx)
	s.stats.Record(err)
	if err != nil {
		return err
	}

	for _, g := range s.dueGuests(guests) {
		all, err := client.list(ctx, g.ID.VMID)
		s.stats.Record(err)
		s.note(g, all, err)

		// These errors can have their cause in the backups of one guest. Each other one would repeat itself.
		if reason := reasonOf(err); err != nil && reason != ServerError && reason != TooLarge && reason != Malformed {
			return err
		}
	}
	return nil
}

// dueGuests returns the guests to read, and forgets those that no longer exist. Those with an error are last, so that a list that always
// times out does not hide the other guests.
func (s *storageWatch) dueGuests(guests []Guest) []Guest {
	s.mu.Lock()
	defer s.mu.Unlock()

	now := time.Now()
	if now.Sub(s.roundAt) >= readInterval {
		s.roundAt = now
	}

	var due, failed []Guest
	kept := make(map[pve.GuestID]Reading, len(guests))
	for _, g := range guests {
		r, exists := s.readings[g.ID]
		if exists {
			kept[g.ID] = r
		}

		wasCutOff := r.Err != nil && s.err != nil && reasonOf(r.Err) != Timeout
		switch {
		case !wasCutOff && !s.isGuestDue(g, now):
		case r.Err != nil:
			failed = append(failed, g)
		default:
			due = append(due, g)
		}
	}
	s.readings = kept
	return append(due, failed...)
}

// note records the answer about a guest.
func (s *storageWatch) note(g Guest, all []snapshot, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	before := s.readings[g.ID]
	if !before.created.Equal(g.Created) {
		before = Reading{}
	}

	r := before // after an error, the next reading is compared with the last good one
	r.at = time.Now()
	if err == nil {
		r = summarize(all, g)
		r.at = time.Now()
		r.noteLoss(before)
		s.err = nil
		s.wasAsked = true
	}

	// The watch of the tasks can lack a task for some time, and Proxmox VE removes old ones.
	r.task = before.task
	if task := g.Tasks[s.storage.Name]; task.After(r.task) {
		r.task = task
	}
	r.created = g.Created
	r.Err = err
	s.readings[g.ID] = r
}

func (s *storageWatch) reason() Reason {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch {
	case s.storage.IsDisabled:
		return Disabled
	case !s.wasAsked:
		return Pending
	case s.err != nil:
		return reasonOf(s.err)
	}
	return reasonOf(s.guestErr)
}

func (s *storageWatch) view() StorageView {
	reason := s.reason()

	s.mu.Lock()
	defer s.mu.Unlock()
	return StorageView{Name: s.storage.Name, Reason: reason, readings: maps.Clone(s.readings), isUsable: s.err == nil && !s.storage.IsDisabled}
}
