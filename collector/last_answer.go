package collector

import (
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/metricname"
)

const (
	lastAnswerVersion = 1
	// lastAnswerInterval is how often the last answer is renewed while the cluster does not change. Each time, the exporter writes its
	// whole state.
	lastAnswerInterval = time.Hour
)

// LastAnswers remembers the last scrape in which a node has answered an exporter with only a token. The zero value is ready for use. It is
// safe for concurrent use.
//
// A summary costs a verdict and a write. So it is made only when the answers end, or when the outline of the cluster has changed. The
// second is for an exporter that fails together with its cluster.
type LastAnswers struct {
	mu       sync.Mutex
	summary  cluster.LastAnswer // zero if no node has ever answered
	outline  outline            // at the time of summary
	newer    *Scrape            // the last answer, if summary is older
	quorumAt time.Time
	changes  uint64
}

// An outline has the values of a scrape that change with a larger fault.
type outline struct {
	hasQuorum      bool
	onlineNodes    int
	cephHealth     int
	trackerChanges uint64 // these cause a write anyway, and keep the summary as new as the saved guests
}

type savedLastAnswer struct {
	Version int `json:"version"`
	cluster.LastAnswer
}

// observe takes a gathered scrape of the cluster, and its metrics.
func (l *LastAnswers) observe(s *Scrape, f MetricSet) {
	quorum, hasAnswer := f.One(clusterQuorum.Name)
	hasAnswer = hasAnswer && f.By(metricname.SourceUp, "source")["pve"] == 1

	now := outline{hasQuorum: quorum == 1, onlineNodes: f.Sum(remoteNodeUp.Name), cephHealth: f.Sum(metricname.CephHealthStatus)}
	if tracker := s.exporter.sources.Faults; tracker != nil {
		now.trackerChanges = tracker.Changes()
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if hasAnswer && now.hasQuorum {
		l.quorumAt = s.gatheredAt
	}
	s.quorumAt = l.quorumAt

	switch {
	case hasAnswer && now == l.outline && s.gatheredAt.Sub(l.summary.At).Abs() < lastAnswerInterval:
		l.newer = s
	case hasAnswer:
		l.outline = now
		l.summarize(s)
	case l.newer != nil && f.Is(remoteUp.Name, 0):
		l.summarize(l.newer)
	}

	if f.Is(remoteUp.Name, 0) && !l.summary.At.IsZero() {
		s.lastAnswer = new(l.summary)
	}
}

func (l *LastAnswers) summarize(s *Scrape) {
	state, facts := s.stateAt(s.gatheredAt)
	facts.AddGuestEnds(&state)

	nodes := l.summary.Nodes
	l.summary = verdict.LastAnswerOf(state)
	if l.summary.Nodes == nil { // a node without quorum may not show the members
		l.summary.Nodes = nodes
	}
	l.newer = nil
	l.changes++
}

// Changes returns a number that grows with each change of the Memory.
func (l *LastAnswers) Changes() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changes
}

// Memory returns the state to save as JSON, or nil if no node has ever answered.
func (l *LastAnswers) Memory() ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.summary.At.IsZero() {
		return nil, nil
	}
	return json.Marshal(savedLastAnswer{lastAnswerVersion, l.summary})
}

// Restore continues from a Memory.
func (l *LastAnswers) Restore(text []byte) error {
	var saved savedLastAnswer
	if err := json.Unmarshal(text, &saved); err != nil {
		return err
	}
	if saved.Version != lastAnswerVersion {
		return fmt.Errorf("it has the format %d, not %d", saved.Version, lastAnswerVersion)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.summary = saved.LastAnswer
	l.quorumAt = saved.QuorumAt
	return nil
}
