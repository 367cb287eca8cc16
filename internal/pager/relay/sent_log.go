package relay

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/text/jsonfile"
)

const (
	sentLogName    = "sent.json"
	sentLogVersion = 1
	// recordRetention is how long the record of a message is kept. It is longer than each reminder interval, so an alert that was sent and
	// still fires always has a record.
	recordRetention = 25 * time.Hour
)

type sentLogFile struct {
	Version   int                      `json:"version"`
	Records   []sentRecord             `json:"records"`
	Addresses map[string]addressRecord `json:"addresses"` // by the path of the receiver
}

// An addressRecord identifies the address behind the path of a receiver, so that the relay notices when the user changes that address.
type addressRecord struct {
	Checksum string    `json:"checksum"`
	Since    time.Time `json:"since,omitzero"` // when the address was changed; zero if no change is known
}

// A sentRecord is the last message of this relay about one alert to one receiver.
type sentRecord struct {
	To      string `json:"to"`      // path of the receiver
	Address string `json:"address"` // checksum of the receiver's address
	Alert   Alert  `json:"alert"`   // its status shows whether the message was a start or an end
	// Since is the start in the first message about this fault. Alert.StartsAt can be later, because a restart of Prometheus resets it.
	Since time.Time `json:"since"`
	At    time.Time `json:"at"` // when the message was sent
	// Adopted is true if another pager has sent the start. If that pager does not send the end, this relay does.
	Adopted bool `json:"adopted,omitempty"`
	// Named is the time that the message gave for the start of the fault. It is zero if another pager has sent the message.
	Named collector.FaultTime `json:"named,omitzero"`
	// EarlierEnd is the time of an end that was sent before this message, by a pager whose clock was ahead. That time can be later than At.
	// The relay remembers it, so that it does not mistake that end for the latest message.
	EarlierEnd time.Time `json:"earlier_end,omitzero"`
}

// isOpen returns whether the start of the alert was sent, and its end is still to be sent.
func (r sentRecord) isOpen() bool { return r.Alert.Status == "firing" && r.Alert.needsEndMessage() }

type recordKey struct{ to, labels string }

// A sentLog has the last message of this relay about each alert to each receiver. It keeps a record for a day, or for as long as the end of
// its alert is still to be sent. It is safe for concurrent use.
type sentLog struct {
	mu        sync.Mutex
	records   map[recordKey]sentRecord
	addresses map[string]addressRecord // by the path of the receiver; not changed after load
	changes   int                      // counts the changes, so that save can skip an unchanged log

	saving sync.Mutex
	saved  int // the value of changes at the last successful save
}

// checksum identifies the address of a receiver. It has only two bytes, so that it cannot reveal a secret in the address.
func (r receiver) checksum() string {
	sum := sha256.Sum256([]byte(r.to.URL))
	return fmt.Sprintf("%x", sum[:2])
}

// last returns the record of an alert, which is zero if there is none.
func (l *sentLog) last(t receiver, a Alert) sentRecord {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.records[recordKey{t.path, a.key()}]
}

// has returns whether this relay's last message about an alert was about the same occurrence (the same StartsAt) with the same status.
func (l *sentLog) has(t receiver, a Alert) bool {
	last := l.last(t, a)
	return !last.Adopted && last.Alert.id() == a.id() && last.Alert.Status == a.Status
}

// addressSince returns when the receiver at a path got its current address, or zero. Earlier messages went to another address.
func (l *sentLog) addressSince(path string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.addresses[path].Since
}

// add notes that a receiver has got the start or the end of an alert.
func (l *sentLog) add(t receiver, a Alert, at time.Time) { l.put(newSentRecord(t, a, at)) }

// adopt records a start that another pager has sent, so that this relay can send the end. It does nothing if the log already awaits the end
// of that alert, or has a later message about it.
func (l *sentLog) adopt(t receiver, a Alert, at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := recordKey{t.path, a.key()}
	if last := l.records[key]; last.isOpen() || !at.After(last.At) {
		return
	}
	record := newSentRecord(t, a, at)
	record.Adopted = true
	l.records[key] = record
	l.changes++
}

func newSentRecord(t receiver, a Alert, at time.Time) sentRecord {
	short := Alert{
		Status:      a.Status,
		Labels:      a.Labels,
		Annotations: map[string]string{"summary": a.Annotations["summary"]},
		StartsAt:    a.StartsAt,
		truncated:   a.truncated,
	}
	if link := a.Annotations[runbookAnnotation]; link != "" { // only an alert with this link gets the link to the history in its end
		short.Annotations[runbookAnnotation] = link
	}

	return sentRecord{
		To:         t.path,
		Address:    t.checksum(),
		Alert:      short,
		Since:      cmp.Or(a.firstStart, a.StartsAt),
		At:         at,
		Named:      a.faultTime,
		EarlierEnd: a.earlierEnd,
	}
}

// addEnd records that a receiver has got the end of an alert, or a message that replaces the end.
func (l *sentLog) addEnd(t receiver, a Alert, at time.Time) {
	a.Status = "resolved"
	l.add(t, a, at)
}

func (l *sentLog) put(r sentRecord) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.records[recordKey{r.To, r.Alert.key()}] = r
	l.changes++
}

// expire removes the records that are older than recordRetention, unless the end of their alert is still to be sent.
func (l *sentLog) expire(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.records, func(_ recordKey, r sentRecord) bool { return !r.isOpen() && now.Sub(r.At) > recordRetention })
}

// list returns the records, sorted by receiver and labels.
func (l *sentLog) list() (all []sentRecord) {
	l.mu.Lock()
	defer l.mu.Unlock()
	inOrder := func(a, b recordKey) int { return cmp.Or(cmp.Compare(a.to, b.to), cmp.Compare(a.labels, b.labels)) }
	for _, key := range slices.SortedFunc(maps.Keys(l.records), inOrder) {
		all = append(all, l.records[key])
	}
	return all
}

// load reads the records that the previous relay process has saved. It drops those of a receiver whose address has changed.
func (l *sentLog) load(from Storage, receivers []receiver, now time.Time) error {
	file, err := readSentLog(from) // after an error, the file is empty, and the current addresses are still noted

	// Note the current address of each receiver, and the time if it has changed.
	addresses := map[string]addressRecord{}
	for _, t := range receivers {
		address := file.Addresses[t.path]
		if file.Addresses != nil && address.Checksum != t.checksum() {
			address.Since = now
		}
		address.Checksum = t.checksum()
		addresses[t.path] = address
	}

	for _, r := range file.Records {
		if r.Adopted && now.Sub(r.At) > recordRetention {
			// Drop an old adopted record, because another pager may have sent the end so long ago that no log shows it any more. If the
			// alert still fires, it is adopted again.
			continue
		}
		if address, exists := addresses[r.To]; exists && address.Checksum == r.Address {
			l.put(r)
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.addresses = addresses
	l.changes++
	return err
}

// readSentLog returns the saved log. The result is empty if nothing was saved, or if there is an error.
func readSentLog(from Storage) (sentLogFile, error) {
	data, err := from.Load(sentLogName)
	if err != nil || data == nil {
		return sentLogFile{}, err
	}
	var file sentLogFile
	if err := jsonfile.Unmarshal(data, &file, "records"); err != nil {
		return sentLogFile{}, err
	}
	if file.Version != sentLogVersion {
		return sentLogFile{}, fmt.Errorf("it has version %d, and this program reads version %d", file.Version, sentLogVersion)
	}
	return file, nil
}

// save writes the records if they have changed. It does nothing while another save is running, so that an older list never replaces a newer
// one.
func (l *sentLog) save(write saveFunc) error {
	if !l.saving.TryLock() {
		return nil
	}
	defer l.saving.Unlock()

	l.mu.Lock()
	changes := l.changes
	l.mu.Unlock()
	if changes == l.saved {
		return nil
	}

	data, err := json.Marshal(sentLogFile{Version: sentLogVersion, Records: l.list(), Addresses: l.addresses})
	if err != nil {
		return err
	}
	if err := write(sentLogName, data); err != nil {
		return err
	}
	l.saved = changes
	return nil
}
