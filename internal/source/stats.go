package source

import (
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/text/textfile"
)

// A Status is the state of a source, and the counters of the calls to it.
type Status struct {
	Name       string            // corosync, ceph, ceph_mgr, …
	Configured bool              // this machine has the daemon; if not, the source has no metrics
	Up         bool              // the last call succeeded, and none is stuck
	Stuck      time.Duration     // the age of the running call if it is stuck, otherwise 0
	Requests   uint64            // calls since the start
	Errors     map[string]uint64 // failed calls since the start, by the Reason of their errors
	LastReason string            // the Reason of the last call that failed
}

// A NodeFailure is a node that keeps a source of a whole cluster down.
type NodeFailure struct{ Source, Node, Reason string }

// Stats counts the calls to one source. It is safe for concurrent use.
type Stats struct {
	name string
	now  func() time.Time

	mu      sync.Mutex
	status  Status        // its field Stuck is not set here, but calculated in the method Status
	began   time.Time     // the start of the running call; zero if none runs
	limit   time.Duration // the age at which the running call is stuck
	counted bool          // the running call is stuck, and was already counted as a timeout
}

// NewStats returns the counters of a source that is configured and not yet up. now may be nil.
//
// The error counters for "timeout", "stuck", "other" and the given reasons exist from the start with the value 0. Otherwise Prometheus
// would miss the first error, because increase() does not count the first value of a new series.
func NewStats(name string, now func() time.Time, reasons ...string) *Stats {
	if now == nil {
		now = time.Now
	}
	errors := map[string]uint64{"timeout": 0, "stuck": 0, "other": 0}
	for _, r := range reasons {
		errors[r] = 0
	}
	return &Stats{name: name, now: now, status: Status{Name: name, Configured: true, Errors: errors}}
}

// SetConfigured sets whether this machine has the daemon.
func (s *Stats) SetConfigured(yes bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Configured = yes
}

// Record counts a call that has already ended with err. It is for calls that do not run in a Flight.
func (s *Stats) Record(err error) {
	s.begin(s.now(), StuckAfter)
	s.end(err)
}

// Fail counts an error, but no request. It is for a call that was not made, for example because there is no connection.
func (s *Stats) Fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checkStuck()
	s.fail(Reason(err))
}

// fail counts an error. s.mu must be locked.
func (s *Stats) fail(reason string) {
	s.status.Up = false
	s.status.Errors[reason]++
	s.status.LastReason = reason
}

// Status returns a copy of the current state.
func (s *Stats) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	stuck := s.checkStuck()
	status := s.status
	status.Errors = maps.Clone(status.Errors)
	if stuck {
		status.Stuck = s.now().Sub(s.began)
	}
	return status
}

func (s *Stats) begin(now time.Time, limit time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Requests++
	s.began, s.limit, s.counted = now, limit, false
}

func (s *Stats) end(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// A stuck call was already counted as a timeout. Its late result is ignored: only the next call shows whether the source is up.
	stuck := s.checkStuck()
	s.began = time.Time{}
	s.status.Up = err == nil && !stuck
	if err != nil && !stuck {
		s.fail(Reason(err))
	}
}

// checkStuck reports whether the running call is stuck. The first time that it is, the call is counted as a timeout. s.mu must be locked.
func (s *Stats) checkStuck() bool {
	if s.began.IsZero() || s.now().Sub(s.began) < s.limit {
		return false
	}
	if !s.counted {
		s.counted = true
		s.fail("timeout")
	}
	return true
}

// ReadFile is like os.ReadFile, but limits the size to that of a configuration file. It also accepts a pipe, so it can block.
func ReadFile(name string) ([]byte, error) { return textfile.Read(name, textfile.MaxConfig) }
