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

// A RunDir is the directory with the record of a run: events.jsonl, the plan, and the old versions of changed configurations. It holds a
// lock file, so that a user has only one run for each cluster at a time.
type RunDir struct {
	Path string

	redact *ui.Redactor
	lock   *os.File
	events *os.File

	mu  sync.Mutex
	err error // the first error of writing an event; Close returns it
}

// OpenRunDir creates base/cluster/TIME, and locks base/cluster. It fails with ErrLocked if another run has the lock.
func OpenRunDir(base, cluster string, now time.Time, r *ui.Redactor) (*RunDir, error) {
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

// createUnique calls create with path. If that path exists, it appends separator and 1, 2, 3 and so on, until it finds a free one. It
// returns the path that was used.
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
func (d *RunDir) Record(e ui.Event) {
	d.noteError("record event", ui.WriteEvent(d.redact.Writer(d.events), e))
}

// noteError keeps err for Close, if it is the first error.
func (d *RunDir) noteError(what string, err error) {
	if err != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.err = cmp.Or(d.err, fmt.Errorf("%s: %w", what, err))
	}
}

// Keep writes data without secrets to a new file of the run.
func (d *RunDir) Keep(name string, data []byte) error {
	return d.write(name, d.redact.Clean(string(data)))
}

// KeepPlan writes a plan without secrets to plan.json.
func (d *RunDir) KeepPlan(p *Plan) error {
	var text strings.Builder
	if err := ui.WriteJSON(&text, p.Redacted(d.redact)); err != nil {
		return err
	}
	return d.write("plan.json", text.String())
}

// write creates a new file in the directory. It never overwrites one: if the name is in use, the file gets a number.
func (d *RunDir) write(name, text string) error {
	name = strings.ReplaceAll(strings.TrimLeft(name, "."), "/", "_")
	_, err := createUnique(filepath.Join(d.Path, name), ".", func(path string) error {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		_, err = f.WriteString(text)
		return errors.Join(err, f.Close())
	})
	if err != nil {
		return fmt.Errorf("cannot save the record of the run on this machine: %w; free space there, or use --state-dir", err)
	}
	return nil
}

// Close releases the lock. Its error includes the first error of writing an event.
func (d *RunDir) Close() error {
	return errors.Join(d.err, d.events.Close(), d.lock.Close())
}
