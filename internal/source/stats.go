package source

import (
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/text/textfile"
)

type Status struct {
	Name       string            // corosync, ceph, ceph_mgr, …
	Configured bool              // this machine has the daemon. If not, the source is not exported
	Up         bool              // the last call succeeded, and none is stuck
	Stuck      time.Duration     // age of a call that does not return, else 0
	Requests   uint64            // calls since the start
	Errors     map[string]uint64 // failed calls since the start by Reason
	LastReason string            // of the last call that failed
}

// Stats counts the calls to one source. It is safe for concurrent use.
type Stats struct {
	name string
	now  func() time.Time

	mu      sync.Mutex
	status  Status        // without Stuck
	began   time.Time     // start of the call that runs, zero if none does
	limit   time.Duration // age at which this call is stuck
	counted bool          // this call was counted as a timeout
}

// NewStats returns the counters of a source that is configured and not yet up. now may be nil. The counters of these
// reasons start at 0, because increase() does not see the first value of a new series.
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

func (s *Stats) SetConfigured(yes bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Configured = yes
}

func (s *Stats) Record(err error) {
	s.begin(s.now(), StuckAfter)
	s.end(err)
}

// Fail counts an error without a call, because the daemon is known to be down.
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
	stuck := s.checkStuck() // then it was counted as a timeout, and only the next call shows whether the source is up
	s.began = time.Time{}
	s.status.Up = err == nil && !stuck
	if err != nil && !stuck {
		s.fail(Reason(err))
	}
}

// checkStuck returns whether the call that runs is stuck, and counts this once. s.mu must be locked.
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

// ReadFile is os.ReadFile with a limit of the size. It also reads pipes, and can hang.
func ReadFile(name string) ([]byte, error) { return textfile.Read(name, textfile.MaxConfig) }
