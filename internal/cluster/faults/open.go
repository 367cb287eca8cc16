package faults

import (
	"encoding/json"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A Kind is a kind of fault whose start needs history. Its value is saved.
type Kind string

// The kinds of open faults.
const (
	PausedInQEMU      Kind = "pausedInQEMU" // a VM is paused since its migration, as its QEMU shows it
	PausedInAPI       Kind = "pausedInAPI"  // the same, as the API shows it
	LostHAGuest       Kind = "lostHAGuest"  // an HA guest has not run since the loss of a node
	SilentQEMU        Kind = "silentQEMU"
	OverdueBackup     Kind = "overdueBackup"
	FailedReplication Kind = "failedReplication"
	FailedService     Kind = "failedService"
	NoBackupJob       Kind = "noBackupJob"
	MissingBackup     Kind = "missingBackup"
	CorruptBackup     Kind = "corruptBackup"
)

const (
	// exactDurationLimit is longer than the time that any rule waits for the duration of a fault.
	exactDurationLimit = 15 * time.Minute
	// durationStep is the accuracy of a longer duration in the Memory, so that a lasting fault causes few writes.
	durationStep = 5 * time.Minute
)

// A Fault is a fault of one object.
type Fault struct {
	Object string // unique within a Kind
	Node   string // that has the object; "" if that does not matter
	// Instance distinguishes the object from a later one with the same name, such as a new process of a VM.
	Instance string
	// Lasted is the time for which the fault has lasted at least. It leaves out the time in which no exporter ran.
	Lasted time.Duration
}

// Open has the faults that were reported and have not ended. A fault has a symptom, which each scrape shows, and a start, which can need
// history. Open keeps that start across a restart. It has no time of day, so a step of the clock ends no fault. It is safe for concurrent
// use.
type Open struct {
	now func() time.Time

	mu      sync.Mutex
	faults  map[Kind]map[string]*openFault
	changes uint64
}

type openFault struct {
	Fault
	seenAt time.Time // when Lasted was set; zero if an earlier exporter has set it
}

// A savedFault is a Fault in the Memory.
type savedFault struct {
	Node     string `json:"node,omitempty"`
	Instance string `json:"instance,omitempty"`
	Seconds  int64  `json:"seconds,omitempty"`
}

func (f Fault) saved() savedFault {
	lasted := f.Lasted
	if lasted > exactDurationLimit {
		lasted = lasted.Truncate(durationStep)
	}
	return savedFault{Node: f.Node, Instance: f.Instance, Seconds: int64(lasted / time.Second)}
}

// worthSaving returns that part of the saved form whose change causes a write. Only the faults of a VM show their duration. Many jobs can
// fail for weeks, and their steps together would cause a write at each scrape.
func (f Fault) worthSaving(kind Kind) savedFault {
	if kind != PausedInQEMU && kind != PausedInAPI && kind != SilentQEMU {
		f.Lasted = min(f.Lasted, exactDurationLimit).Truncate(durationStep)
	}
	return f.saved()
}

// NewOpen returns an Open without faults.
func NewOpen(now func() time.Time) *Open {
	return &Open{now: now, faults: map[Kind]map[string]*openFault{}}
}

// Follow takes one scrape, and returns the faults of a kind that count: those in begun, for whose start this exporter has the evidence,
// and those that were open before and whose symptom lasts.
//
// symptom is called for each fault that was open. It can set the Node of an object that has moved. If its result is false, the fault
// ends. If it is unknown, the fault stays open but does not count, so that no value is old.
func (o *Open) Follow(kind Kind, begun []Fault, symptom func(*Fault) pve.Bool) []Fault {
	o.mu.Lock()
	defer o.mu.Unlock()

	now := o.now()
	open := o.of(kind)
	counts := map[string]bool{}
	before := make(map[string]savedFault, len(open))
	for object, f := range open {
		before[object] = f.worthSaving(kind)
		switch lasts := symptom(&f.Fault); {
		case !lasts.Known:
		case lasts.V:
			f.advance(now)
			counts[object] = true
		default:
			delete(open, object)
		}
	}

	for _, f := range begun {
		if earlier := open[f.Object]; earlier != nil {
			f.Lasted = max(f.Lasted, earlier.Lasted)
		}
		open[f.Object] = &openFault{Fault: f, seenAt: now}
		counts[f.Object] = true
	}

	var all []Fault
	hasChanged := len(open) != len(before)
	for object, f := range open {
		if counts[object] {
			all = append(all, f.Fault)
		}
		if saved, existed := before[object]; !existed || saved != f.worthSaving(kind) {
			hasChanged = true
		}
	}
	if hasChanged {
		o.changes++
	}
	return all
}

func (f *openFault) advance(now time.Time) {
	if !f.seenAt.IsZero() {
		f.Lasted += max(now.Sub(f.seenAt), 0)
	}
	f.seenAt = now
}

func (o *Open) of(kind Kind) map[string]*openFault {
	if o.faults[kind] == nil {
		o.faults[kind] = map[string]*openFault{}
	}
	return o.faults[kind]
}

// Changes returns a number that grows with each change of the Memory that is worth a write.
func (o *Open) Changes() uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.changes
}

// Memory returns the state to save, as JSON.
func (o *Open) Memory() ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	all := map[Kind]map[string]savedFault{}
	for kind, open := range o.faults {
		for object, f := range open {
			if all[kind] == nil {
				all[kind] = map[string]savedFault{}
			}
			all[kind][object] = f.saved()
		}
	}
	return json.Marshal(all)
}

// Restore continues from a saved Memory.
func (o *Open) Restore(saved []byte) error {
	var all map[Kind]map[string]savedFault
	if err := json.Unmarshal(saved, &all); err != nil {
		return err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	for kind, open := range all {
		for object, f := range open {
			fault := Fault{Object: object, Node: f.Node, Instance: f.Instance, Lasted: time.Duration(f.Seconds) * time.Second}
			o.of(kind)[object] = &openFault{Fault: fault}
		}
	}
	return nil
}
