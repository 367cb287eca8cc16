package engine

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/ui"
)

// A RunDir contains the record of a run: events.jsonl, the plan, and copies of changed configurations. It holds a lock, so
// that a user has only one run for each cluster.
type RunDir struct {
	Path string

	redact *Redactor
	lock   *os.File
	events *os.File

	mu  sync.Mutex
	err error // the first one
}

// OpenRunDir creates base/cluster/TIME, and locks base/cluster. It fails with ErrLocked if another run has the lock.
func OpenRunDir(base, cluster string, now time.Time, r *Redactor) (*RunDir, error) {
	home := filepath.Join(base, cluster)
	if err := os.MkdirAll(home, 0o700); err != nil {
		return nil, err
	}

	lock, err := os.OpenFile(filepath.Join(home, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	d := &RunDir{redact: r, lock: lock}

	// The kernel releases this lock when the process ends.
	err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = fmt.Errorf("%w (lock file: %s)", ErrLocked, lock.Name())
	} else if err == nil {
		mkdir := func(path string) error { return os.Mkdir(path, 0o700) }
		d.Path, err = createUnique(filepath.Join(home, now.UTC().Format("20060102T150405Z")), "-", mkdir)
	}
	if err == nil {
		d.events, err = os.OpenFile(filepath.Join(d.Path, "events.jsonl"), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return d, nil
}

// createUnique calls create with path, then with numbers behind it, until the path does not exist yet.
func createUnique(path, separator string, create func(path string) error) (string, error) {
	name := path
	for i := 1; ; i++ {
		err := create(name)
		if !errors.Is(err, os.ErrExist) || i > 1000 {
			return name, err
		}
		name = fmt.Sprintf("%s%s%d", path, separator, i)
	}
}

// Record writes an event to events.jsonl.
func (d *RunDir) Record(e Event) {
	d.noteError("record event", ui.WriteEvent(d.redact.Writer(d.events), e))
}

func (d *RunDir) noteError(what string, err error) {
	if err != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.err = cmp.Or(d.err, fmt.Errorf("%s: %w", what, err))
	}
}

// Keep writes data without secrets to a new file of the run.
func (d *RunDir) Keep(name string, data []byte) { d.write(name, d.redact.Clean(string(data))) }

// KeepPlan writes a plan without secrets to plan.json.
func (d *RunDir) KeepPlan(p *Plan) {
	var text strings.Builder
	d.noteError("keep the plan", WriteJSON(&text, p.Redacted(d.redact)))
	d.write("plan.json", text.String())
}

func (d *RunDir) write(name, text string) {
	name = strings.ReplaceAll(strings.TrimLeft(name, "."), "/", "_")
	_, err := createUnique(filepath.Join(d.Path, name), ".", func(path string) error {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		_, err = f.WriteString(text)
		return errors.Join(err, f.Close())
	})
	d.noteError("keep "+name, err)
}

// Close ends the run and releases the lock.
func (d *RunDir) Close() error {
	return errors.Join(d.err, d.events.Close(), d.lock.Close())
}
