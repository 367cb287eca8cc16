package runner

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// publishInterval is how often a publisher writes the record if it has changed, and reads whether the operation has to stop.
const publishInterval = 2 * time.Second

// errReplaced ends a resumed operation if a person has started another one of its kind in the meantime. The newer request wins.
var errReplaced = errors.New("a newer command has replaced this operation")

// A publisher keeps the record of one operation in /etc/pve up to date. If a write fails, the operation continues. Its record then gets
// old, and `quorate status` no longer shows it as running.
type publisher struct {
	shell   nodes.Shell
	redact  *ui.Redactor
	stop    func() // is called when a person asks the operation to stop
	resumes bool   // an earlier start of the unit has published the record

	writing chan struct{} // a mutex: holds an element while publish reads and writes the record file

	mu     sync.Mutex // guards the fields below
	record progress.Record
	waits  []*progress.Wait
	// announced is true once the operation may publish its record. That is the case when it has the cluster lock, or when it was resumed
	// and has found its own record in /etc/pve.
	announced bool
	hasSerial bool             // the record has its serial number
	previous  *progress.Record // the record of the previous operation, which this one has replaced
	skew      time.Duration    // how far the clock of the nodes is ahead of the clock of this machine
	changed   bool
	written   time.Time
}

func newPublisher(shell nodes.Shell, r Request, host, unit string, redact *ui.Redactor, stop func()) *publisher {
	record := progress.Record{Kind: r.Kind, ID: r.ID, Command: r.Command, Host: host, Unit: unit}
	return &publisher{shell: shell, redact: redact, stop: stop, writing: make(chan struct{}, 1), record: record}
}

// update calls change with the mutex locked, and notes that the record has to be written.
func (p *publisher) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	p.changed = true
}

// state returns a copy of the record for writing it now, and p.announced. The times in the copy are by the clock of the nodes.
func (p *publisher) state() (r progress.Record, announced bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	r = p.record
	r.Alive = time.Now().Add(p.skew)
	if n := len(p.waits); n > 0 && !r.Ended {
		w := *p.waits[n-1]
		if !w.Until.IsZero() {
			w.Until = w.Until.Add(p.skew)
		}
		r.Wait = &w
	}
	return r, p.announced
}

// observe stores the text of a change event as the current step in the record. It ignores other events.
func (p *publisher) observe(e ui.Event) {
	if e.Event != ui.EventChange {
		return
	}

	// Make the step "NODE: TEXT". Do not repeat the node if the text begins with it already, and omit ": " if the event has no node.
	prefix := e.Node + ": "
	step := prefix + strings.TrimPrefix(e.Text, prefix)
	step = strings.TrimPrefix(step, ": ")
	p.update(func() { p.record.Step = p.redact.Clean(step) })
}

// waiting adds a wait to the record, until done is called.
func (p *publisher) waiting(w progress.Wait) (done func()) {
	w.For = p.redact.Clean(w.For)
	p.update(func() { p.waits = append(p.waits, &w) })

	isThisWait := func(other *progress.Wait) bool { return other == &w }
	return func() {
		p.update(func() { p.waits = slices.DeleteFunc(p.waits, isThisWait) })
	}
}

// readCurrent reads the record in /etc/pve for this kind of operation, which can be that of another operation. It returns nil if the file
// is missing or damaged.
func (p *publisher) readCurrent(ctx context.Context) (*progress.Record, error) {
	text, err := readRecordFiles(ctx, p.shell, p.record.Kind)
	if err != nil {
		return nil, err
	}
	records, _ := progress.Parse([]byte(text))
	if len(records) == 0 {
		return nil, nil
	}
	return &records[0], nil
}

// announce begins to publish the record. again is true if this operation has published a record before. In that case announce fails if a
// newer operation has replaced the record, or if this operation has ended or was asked to stop.
func (p *publisher) announce(ctx context.Context, again bool) error {
	if again {
		current, err := p.readCurrent(ctx)
		switch {
		case err != nil:
			return err
		case current != nil && current.ID != p.record.ID:
			return errReplaced
		case current != nil && current.Ended:
			return context.Canceled
		case p.isAskedToStop(ctx):
			return context.Canceled
		}
	}
	p.update(func() { p.announced = true })
	p.publish(ctx)
	return nil
}

// resume allows a resumed operation to publish its record before it has the cluster lock again. The operation can then show that it waits,
// and can be stopped during that wait. resume does nothing unless the record in /etc/pve belongs to this operation and has not ended.
func (p *publisher) resume(ctx context.Context) {
	if _, announced := p.state(); announced || !p.resumes {
		return
	}
	if current, _ := p.readCurrent(ctx); p.isOwn(current) && !current.Ended { // after an error, the next round reads the record again
		p.update(func() { p.announced = true })
	}
}

// isOwn reports whether a record belongs to the operation of this publisher. r may be nil.
func (p *publisher) isOwn(r *progress.Record) bool { return r != nil && r.ID == p.record.ID }

// hasSerialNumber reports whether assignSerial has run. The serial number shows which of two records of one kind is newer.
func (p *publisher) hasSerialNumber() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.hasSerial
}

// publish writes the record, unless a newer operation has replaced it.
func (p *publisher) publish(ctx context.Context) {
	p.writing <- struct{}{}
	defer func() { <-p.writing }()
	if _, announced := p.state(); !announced {
		return
	}

	current, err := p.readCurrent(ctx)
	if err != nil {
		return
	}
	if !p.hasSerialNumber() && p.assignSerial(ctx, current) != nil {
		return
	}

	p.mu.Lock()
	p.changed = false
	p.written = time.Now()
	p.mu.Unlock()

	r, _ := p.state()
	isReplaced := current != nil && current.ID != r.ID && current.Serial >= r.Serial
	if !isReplaced {
		_ = writeRecord(ctx, p.shell, r) // after an error, the next heartbeat writes the record again
	}
}

// assignSerial sets the serial number and the start time of the record, and measures the clock skew. current is the record in /etc/pve, or
// nil.
func (p *publisher) assignSerial(ctx context.Context, current *progress.Record) error {
	now, err := nodeTime(ctx, p.shell)
	if err != nil {
		return err
	}

	p.update(func() {
		p.hasSerial = true
		p.skew = time.Until(now)
		p.record.Began = now
		switch {
		case current == nil:
		case current.ID == p.record.ID:
			p.record.Serial = current.Serial
			p.record.Began = current.Began
		// A newer operation has just replaced this resumed one. Leave our serial number at 0, so that publish keeps the newer record.
		case p.resumes:
		default:
			p.record.Serial = current.Serial + 1
			p.previous = current
		}
	})
	return nil
}

func (p *publisher) isAskedToStop(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	id, err := nodes.Read(ctx, p.shell, stopRequestFile(p.record.Kind))
	return err == nil && strings.TrimSpace(id) == p.record.ID
}

// start publishes the record and watches for a request to stop, in the background. It does so until end is called, even if ctx ends.
func (p *publisher) start(ctx context.Context) (end func()) {
	return runPeriodically(context.WithoutCancel(ctx), publishInterval, func(ctx context.Context) {
		p.resume(ctx)

		p.mu.Lock()
		announced := p.announced
		// Write one interval before the heartbeat is due, because the next round could be too late for it.
		due := p.changed || time.Since(p.written) >= progress.Heartbeat-publishInterval
		p.mu.Unlock()

		if due {
			p.publish(ctx)
		}
		if announced && p.isAskedToStop(ctx) {
			p.stop()
		}
	})
}

// finish publishes the result. seen is true if a person has read it. If the operation was refused, it has changed nothing, so finish
// restores the record of the previous operation instead, if there was one.
func (p *publisher) finish(ctx context.Context, result Result, seen bool) {
	p.resume(ctx)
	p.update(func() {
		p.record.Ended = true
		p.record.Exit = result.Exit
		p.record.Error = result.Error
		p.record.Seen = seen
	})

	wasRefused := result.Exit == operation.ExitPreflight
	if !wasRefused || p.previous == nil {
		p.publish(ctx)
		return
	}
	// If the read or the write fails, the record of this operation stays. It gets old, and then does not count as running.
	if current, _ := p.readCurrent(ctx); p.isOwn(current) {
		_ = writeRecord(ctx, p.shell, *p.previous)
	}
}

// runPeriodically calls do after each pause, in the background, until end is called. end waits until a running call of do has returned.
func runPeriodically(ctx context.Context, pause time.Duration, do func(context.Context)) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for wait.Sleep(ctx, pause) == nil {
			do(ctx)
		}
	}()
	return func() {
		cancel()
		<-ended
	}
}
