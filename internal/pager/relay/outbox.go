package relay

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/text/jsonfile"
)

const (
	outboxName    = "outbox.json"
	outboxVersion = 1
	// allPagersTimeout is the time after the start of an alert by which the Alertmanager of each pager has tried to send it.
	allPagersTimeout = 2 * time.Minute
	// outboxRetention is the age at which the relay gives up an unsent alert that no longer fires.
	outboxRetention = 7 * 24 * time.Hour
)

type outboxFile struct {
	Version int           `json:"version"`
	Entries []outboxEntry `json:"entries"`
}

// An outboxEntry is a critical alert that a receiver may not have got.
type outboxEntry struct {
	Alert Alert     `json:"alert"`
	Since time.Time `json:"since"` // the first start of the alert; a restart of Prometheus resets Alert.StartsAt
	Owed  []string  `json:"owed"`  // paths of the receivers that still need the alert

	held     bool      // the alert waits for an inhibition, and is stored only for the case of a reset
	restored bool      // the entry was loaded from the file of the previous relay process
	goneAt   time.Time // when the alert disappeared from Alertmanager, or the entry was loaded; zero while the alert fires
}

// isDueTo returns whether a receiver still needs the alert, and may get it now.
func (e outboxEntry) isDueTo(t receiver) bool { return !e.held && slices.Contains(e.Owed, t.path) }

// An outbox has the critical alerts that may not have reached each receiver yet. It is saved, so that these alerts survive a reset of the
// node. It is safe for concurrent use.
type outbox struct {
	mu      sync.Mutex
	entries map[string]outboxEntry // by Alert.key
	saved   []byte                 // the content of the last successful save
}

// key identifies an alert by its labels. Unlike id, it is the same for each occurrence of the alert.
func (a Alert) key() string { return fmt.Sprint(a.Labels) }

// load reads the entries that the previous relay process has saved. receivers are the paths of the receivers that are configured now. Any
// other receiver is removed from the entries.
func (o *outbox) load(from Storage, receivers []string, now time.Time) error {
	data, err := from.Load(outboxName)
	if err != nil || data == nil {
		return err
	}

	var file outboxFile
	if err := jsonfile.Unmarshal(data, &file, "entries"); err != nil {
		return err
	}
	if file.Version != outboxVersion {
		return fmt.Errorf("it has version %d, and this program reads version %d", file.Version, outboxVersion)
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range file.Entries {
		e.restored = true
		e.goneAt = now
		e.Owed = intersect(e.Owed, receivers)
		o.put(e)
	}
	return nil
}

// save writes the entries if they have changed. Only the polling goroutine calls it, so an older list never replaces a newer one.
func (o *outbox) save(write saveFunc) error {
	data, err := json.Marshal(outboxFile{Version: outboxVersion, Entries: o.list()})
	if err != nil || bytes.Equal(data, o.saved) {
		return err
	}
	if err := write(outboxName, data); err != nil {
		o.saved = nil // the content of the file is unknown, so the next call must write it
		return err
	}
	o.saved = data
	return nil
}

// put stores an entry. The caller holds o.mu.
func (o *outbox) put(e outboxEntry) {
	if o.entries == nil {
		o.entries = map[string]outboxEntry{}
	}
	o.entries[e.Alert.key()] = e
}

// list returns the entries, the oldest first.
func (o *outbox) list() []outboxEntry {
	o.mu.Lock()
	defer o.mu.Unlock()
	var all []outboxEntry
	for _, key := range slices.Sorted(maps.Keys(o.entries)) {
		all = append(all, o.entries[key])
	}
	slices.SortStableFunc(all, func(a, b outboxEntry) int { return a.Since.Compare(b.Since) })
	return all
}

// An alertListing is the result of one poll of Alertmanager for one class of alerts, with the state of the receivers at that time.
type alertListing struct {
	at         time.Time
	covers     func(Alert) bool // whether an alert is of the polled class
	active     []Alert
	held       []Alert // not suppressed, but waiting for the inhibition by ClusterOff
	suppressed []Alert
	unsentTo   func(Alert) []string // paths of the receivers to which this relay has not sent an alert
	failing    []string             // paths of the receivers whose last message failed
}

// update makes the entries of one class of alerts agree with Alertmanager.
func (o *outbox) update(l alertListing) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, a := range l.suppressed {
		delete(o.entries, a.key()) // no message is due: the alert is silenced, or inhibited by the alert about its cause
	}

	active := map[string]bool{}
	for _, a := range l.active {
		active[a.key()] = true
		o.updateActive(a, l)
	}
	for _, a := range l.held {
		if e, exists := o.entries[a.key()]; !exists || e.held { // an entry from before a reset keeps its late message
			active[a.key()] = true
			o.put(outboxEntry{Alert: a, Since: a.StartsAt, Owed: l.unsentTo(a), held: true})
		}
	}

	for key, e := range o.entries {
		if !active[key] && l.covers(e.Alert) {
			o.updateGone(key, e, l.at)
		}
	}
}

// updateGone removes an entry whose alert Alertmanager no longer has, or keeps it for a late message. The caller holds o.mu.
func (o *outbox) updateGone(key string, e outboxEntry, now time.Time) {
	switch {
	case e.isJustRestored(now):
		// Prometheus may not run yet, so the absence of the alert means nothing.
	case e.held, len(e.Owed) == 0, now.Sub(e.Since) > outboxRetention:
		delete(o.entries, key)
	case !e.restored && !e.Alert.isQuorumLoss():
		delete(o.entries, key) // the alert has ended without a restart, so Alertmanager decides whether a message is due
	case e.goneAt.IsZero():
		e.goneAt = now
		o.put(e)
	}
}

// isJustRestored returns whether the entry was loaded from the file so recently that Prometheus may still be starting.
func (e outboxEntry) isJustRestored(now time.Time) bool {
	return e.restored && now.Sub(e.goneAt) < prometheusStartupTime
}

// updateActive adds or updates the entry of a firing alert, or removes it if another pager has sent the alert. The caller holds o.mu.
func (o *outbox) updateActive(a Alert, l alertListing) {
	e, exists := o.entries[a.key()]
	if e.isJustRestored(l.at) {
		return // so soon after a reset, Prometheus can fire the alert from samples that are older than the reset
	}

	isNewStart := !exists || e.Alert.id() != a.id()
	if isNewStart {
		if len(e.Owed) == 0 { // an entry that is still unsent keeps its first start
			e.Since = a.StartsAt
		}
		e.Owed = l.unsentTo(a)
	}

	// After allPagersTimeout, each pager has had its turn to send the alert. So assume that the receivers have got it from another pager,
	// and keep only those whose deliveries fail here. A loss of quorum is exempt, because each relay sends it itself.
	if !a.isQuorumLoss() && l.at.Sub(a.StartsAt) > allPagersTimeout {
		e.Owed = intersect(e.Owed, l.failing)
		if len(e.Owed) == 0 {
			delete(o.entries, a.key())
			return
		}
	}
	o.put(outboxEntry{Alert: a, Since: e.Since, Owed: e.Owed})
}

// firesAgain returns whether Alertmanager has a newer occurrence of the alert a: one with the same labels and a later start.
func (o *outbox) firesAgain(a Alert) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	e, exists := o.entries[a.key()]
	return exists && e.goneAt.IsZero() && e.Alert.StartsAt.After(a.StartsAt)
}

// markDone records that a receiver needs no further message from the outbox about an alert.
func (o *outbox) markDone(receiver string, a Alert) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if e, exists := o.entries[a.key()]; exists {
		e.Owed = slices.DeleteFunc(slices.Clone(e.Owed), func(path string) bool { return path == receiver })
		o.put(e)
	}
}

// intersect returns the paths that are also in allowed.
func intersect(paths, allowed []string) (both []string) {
	for _, path := range paths {
		if slices.Contains(allowed, path) {
			both = append(both, path)
		}
	}
	return both
}
