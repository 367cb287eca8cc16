package relay

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A Storage keeps the files of a relay across a reset of its node. Saves of different files can run at the same time.
type Storage interface {
	// Load returns the data of the last Save, or nil if there was none.
	Load(name string) ([]byte, error)
	Save(name string, data []byte) error
}

// A StateDir is a Storage in a directory.
type StateDir string

// OpenStateDir returns the Storage in dir, and removes the temporary files of saves that a reset has interrupted. No other relay may use
// the directory.
func OpenStateDir(dir string) StateDir {
	atomicfile.RemoveLeftovers(dir)
	return StateDir(dir)
}

func (d StateDir) file(name string) string { return filepath.Join(string(d), name) }

// Load implements Storage.
func (d StateDir) Load(name string) ([]byte, error) {
	data, err := os.ReadFile(d.file(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// Save implements Storage. It syncs the data to the disk, because a reset by the watchdog discards the page cache.
func (d StateDir) Save(name string, data []byte) error {
	return atomicfile.Write(d.file(name), data, 0o644)
}

// saveTimeout is the time after which a save that has not returned counts as failed.
const saveTimeout = time.Minute

// A fileState is the state of one file of the Storage.
type fileState struct {
	lostAt      time.Time // when the relay failed to read the file; zero if the file was readable or did not exist
	savingSince time.Time // the start of the running save; zero if none is running
	saveErr     error     // the result of the last finished save
}

// fileStates has the state of each file. It is only in memory, so that it can be reported when the disk fails. It is safe for concurrent
// use.
type fileStates struct {
	mu     sync.Mutex
	byName map[string]fileState
}

func (s *fileStates) get(name string) fileState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byName[name]
}

func (s *fileStates) update(name string, change func(*fileState)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.byName[name]
	change(&state)
	s.byName[name] = state
}

// A saveFunc replaces a file of the Storage.
type saveFunc func(name string, data []byte) error

// saveFile saves a file in the Storage, and records the start and the result, so that a failing or hanging disk shows in the metrics.
func (r *Relay) saveFile(name string, data []byte) error {
	r.files.update(name, func(s *fileState) { s.savingSince = r.Now() })
	err := r.Storage.Save(name, data)
	if err != nil {
		err = fmt.Errorf("save %s: %w", name, err)
	}

	r.files.update(name, func(s *fileState) {
		s.savingSince = time.Time{}
		s.saveErr = err
	})
	return err
}

// reportLostFile logs and records that a file cannot be read. The relay continues without its content, and overwrites it at the next save.
func (r *Relay) reportLostFile(name, message string, err error) {
	r.Log.Error(message, "file", name, "err", err)
	r.files.update(name, func(s *fileState) { s.lostAt = r.Now() })
}

// listFiles returns the state of each file. Without a Storage, there are none.
func (r *Relay) listFiles() []collector.PagerFile {
	all := []collector.PagerFile{}
	if r.Storage == nil {
		return all
	}

	for _, name := range []string{outboxName, sentLogName} {
		s := r.files.get(name)
		hangs := !s.savingSince.IsZero() && r.Now().Sub(s.savingSince) >= saveTimeout
		all = append(all, collector.PagerFile{Node: r.Node, Name: name, Unsaved: s.saveErr != nil || hangs, LostAt: s.lostAt})
	}
	return all
}

// fileMetrics returns the state of each file as metrics. The exporter of this node exports that state too, so that the other pagers see it.
// They must, because with a full disk this pager's Prometheus cannot store the metrics.
func (r *Relay) fileMetrics() string {
	var unsaved, lost strings.Builder
	for _, f := range r.listFiles() {
		value := 0
		if f.Unsaved {
			value = 1
		}
		fmt.Fprintf(&unsaved, "%s{node=%q,file=%q} %d\n", metricname.PagerFileUnsaved, f.Node, f.Name, value)
		if !f.LostAt.IsZero() {
			fmt.Fprintf(&lost, "%s{node=%q,file=%q} %d\n", metricname.PagerFileLostTimestamp, f.Node, f.Name, f.LostAt.Unix())
		}
	}
	return unsaved.String() + lost.String()
}
