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
	// recordRetention is longer than each repeat_interval: an alert that was sent and still fires was sent in this time.
	recordRetention = 25 * time.Hour
)

type sentLogFile struct {
	Version   int                      `json:"version"`
	Records   []sentRecord             `json:"records"`
	Addresses map[string]addressRecord `json:"addresses"` // by path
}

// An addressRecord is the address that the path of a receiver has.
type addressRecord struct {
	Checksum string    `json:"checksum"`
	Since    time.Time `json:"since,omitzero"` // zero if no other address is known
}

// A sentRecord is the last message of this relay about one alert to one receiver.
type sentRecord struct {
	To      string    `json:"to"`      // path of the receiver
	Address string    `json:"address"` // its checksum
	Alert   Alert     `json:"alert"`   // its status is that in the message
	Since   time.Time `json:"since"`   // the first start without an end: a restart of Prometheus changes that of the alert
	At      time.Time `json:"at"`
	// Adopted is true if another pager has sent the start. This relay sends the end if that one does not.
	Adopted bool `json:"adopted,omitempty"`
	// Named is the time of the fault in the message. It is zero if this relay has not sent that.
	Named collector.FaultTime `json:"named,omitzero"`
	// EarlierEnd is the time of an end that was sent before this message. After a step of a clock, it can be later than At.
	EarlierEnd time.Time `json:"earlier_end,omitzero"`
}

// isOpen returns whether the end of the alert is still to be sent.
func (r sentRecord) isOpen() bool { return r.Alert.Status == "firing" && r.Alert.needsEndMessage() }

type recordKey struct{ to, labels string }

// A sentLog has what this relay has sent in the last day, and each open alert. It is safe for concurrent use.
type sentLog struct {
	mu        sync.Mutex
	records   map[recordKey]sentRecord
	addresses map[string]addressRecord // it is not changed after load
	changes   int

	saving sync.Mutex
	saved  int // the changes that are on the disk
}

// checksum changes if a path gets another address. It is too short to show the secret of the address.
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

// has returns whether the last message about an alert had the same start and status.
func (l *sentLog) has(t receiver, a Alert) bool {
	last := l.last(t, a)
	return !last.Adopted && last.Alert.id() == a.id() && last.Alert.Status == a.Status
}

// addressSince returns the time before which the messages to a path went to another address.
func (l *sentLog) addressSince(path string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.addresses[path].Since
}

// add notes that a receiver has got the start or the end of an alert.
func (l *sentLog) add(t receiver, a Alert, at time.Time) { l.put(newSentRecord(t, a, at)) }

// adopt notes a start that another pager has sent, unless the alert is open or has a later record.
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

// addEnd notes that a receiver needs no further end of an alert.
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

// expire removes the old records that need no further message.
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

// load reads the records of the last process. It leaves out those of other addresses.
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
			continue // the record of its end can have expired; it is adopted again if it still fires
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

// readSentLog returns an empty file if there is none, and with an error.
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

// save writes the records if they have changed. It does nothing while another call waits for the disk, so an older list never
// replaces a newer one.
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
