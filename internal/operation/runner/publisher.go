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

// publishEvery is how often a change of the record is written, and how often the request to stop is read.
const publishEvery = 2 * time.Second

// errReplaced ends a resumed operation. The newer request of a person counts.
var errReplaced = errors.New("a newer command has replaced this operation")

// A publisher keeps the record of one operation up to date. A failure to write it does not stop the operation: the record gets
// old, and is then not shown as running.
type publisher struct {
	shell   nodes.Shell
	redact  *ui.Redactor
	stop    func() // is called when a person asks the operation to stop
	resumes bool   // an earlier start of the unit has published the record

	writing chan struct{} // has an element while the file is read and written

	mu        sync.Mutex // for the rest
	record    progress.Record
	waits     []*progress.Wait
	announced bool
	placed    bool             // the record has its serial number
	before    *progress.Record // that this one has replaced
	skew      time.Duration    // of the clock of the nodes
	changed   bool
	written   time.Time
}

func newPublisher(shell nodes.Shell, r Request, host, unit string, redact *ui.Redactor, stop func()) *publisher {
	record := progress.Record{Kind: r.Kind, ID: r.ID, Command: r.Command, Host: host, Unit: unit}
	return &publisher{shell: shell, redact: redact, stop: stop, writing: make(chan struct{}, 1), record: record}
}

func (p *publisher) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	p.changed = true
}

// state returns a copy of the record, and whether the operation was announced.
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

// observe keeps the last change as the step.
func (p *publisher) observe(e ui.Event) {
	if e.Event != ui.EventChange {
		return
	}

	// The step begins with the node of the event, but only once, and only if the event has a node.
	prefix := e.Node + ": "
	step := prefix + strings.TrimPrefix(e.Text, prefix)
	step = strings.TrimPrefix(step, ": ")
	p.update(func() { p.record.Step = p.redact.Clean(step) })
}

func (p *publisher) waiting(w progress.Wait) (done func()) {
	w.For = p.redact.Clean(w.For)
	p.update(func() { p.waits = append(p.waits, &w) })

	isThisWait := func(other *progress.Wait) bool { return other == &w }
	return func() {
		p.update(func() { p.waits = slices.DeleteFunc(p.waits, isThisWait) })
	}
}

// current reads the record of the kind. It returns nil for a missing or damaged record.
func (p *publisher) current(ctx context.Context) (*progress.Record, error) {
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

// announce begins to publish. With again, the operation has published before, and must not have been replaced or stopped since.
func (p *publisher) announce(ctx context.Context, again bool) error {
	if again {
		current, err := p.current(ctx)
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

// resume publishes again before the operation has the lock, if the record is still its own. So a resumed operation shows what it
// waits for, and can be stopped.
func (p *publisher) resume(ctx context.Context) {
	if _, announced := p.state(); announced || !p.resumes {
		return
	}
	if current, _ := p.current(ctx); p.isOwn(current) && !current.Ended { // after an error, the next round reads the record again
		p.update(func() { p.announced = true })
	}
}

// isOwn reports whether a record belongs to the operation of this publisher. r may be nil.
func (p *publisher) isOwn(r *progress.Record) bool { return r != nil && r.ID == p.record.ID }

// isPlaced reports whether the record has replaced that of the operation before.
func (p *publisher) isPlaced() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.placed
}

// publish writes the record, unless a newer operation has replaced it.
func (p *publisher) publish(ctx context.Context) {
	p.writing <- struct{}{}
	defer func() { <-p.writing }()
	if _, announced := p.state(); !announced {
		return
	}

	current, err := p.current(ctx)
	if err != nil {
		return
	}
	if !p.isPlaced() && p.place(ctx, current) != nil {
		return
	}

	p.mu.Lock()
	p.changed = false
	p.written = time.Now()
	p.mu.Unlock()

	r, _ := p.state()
	isReplaced := current != nil && current.ID != r.ID && current.Serial >= r.Serial
	if !isReplaced {
		_ = writeRecord(ctx, p.shell, r) // repeated at the next heartbeat
	}
}

// place gives the record its place after the current one.
func (p *publisher) place(ctx context.Context, current *progress.Record) error {
	now, err := nodeTime(ctx, p.shell)
	if err != nil {
		return err
	}

	p.update(func() {
		p.placed = true
		p.skew = time.Until(now)
		p.record.Began = now
		switch {
		case current == nil:
		case current.ID == p.record.ID:
			p.record.Serial = current.Serial
			p.record.Began = current.Began
		case p.resumes: // it was replaced just now, so it keeps a lower serial number
		default:
			p.record.Serial = current.Serial + 1
			p.before = current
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

// start publishes in the background, until the returned function is called.
func (p *publisher) start(ctx context.Context) (end func()) {
	return every(context.WithoutCancel(ctx), publishEvery, func(ctx context.Context) {
		p.resume(ctx)

		p.mu.Lock()
		announced := p.announced
		due := p.changed || time.Since(p.written) >= progress.Heartbeat-publishEvery
		p.mu.Unlock()

		if due {
			p.publish(ctx)
		}
		if announced && p.isAskedToStop(ctx) {
			p.stop()
		}
	})
}

// finish publishes the result. An operation that has changed nothing puts the record back that it has replaced.
func (p *publisher) finish(ctx context.Context, result Result, seen bool) {
	p.resume(ctx)
	p.update(func() {
		p.record.Ended = true
		p.record.Exit = result.Exit
		p.record.Error = result.Error
		p.record.Seen = seen
	})

	wasRefused := result.Exit == operation.ExitPreflight
	if !wasRefused || p.before == nil {
		p.publish(ctx)
		return
	}
	// If the read or the write fails, the record of this operation stays. It gets old, and then does not count as running.
	if current, _ := p.current(ctx); p.isOwn(current) {
		_ = writeRecord(ctx, p.shell, *p.before)
	}
}

// every calls do after each pause, until the returned function is called. That function waits for do.
func every(ctx context.Context, pause time.Duration, do func(context.Context)) (end func()) {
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
