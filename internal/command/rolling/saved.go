package rolling

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/operation"
)

// rollingFile has the savedUpdate. The maintenance commands change Maintenance and Noout of its savedNode.
const rollingFile = maintenance.UpdateFile

// savedLife is how long a new command takes over the guests and the flag of an update that has not ended.
const savedStateLifetime = 24 * time.Hour

// A savedUpdate is what a rolling update needs to continue, on any node. It is saved before the first change.
type savedUpdate struct {
	ID      string       `json:"id,omitempty"` // of the job
	Began   time.Time    `json:"began"`
	Saved   time.Time    `json:"saved"`
	Ran     []int        `json:"ran,omitempty"`  // guests that have to run at the end
	Done    []NodeUpdate `json:"done,omitempty"` // by this job
	Current *savedNode   `json:"current,omitempty"`

	exists bool // an update has saved a record, in this run or before
}

// A savedNode is the node whose update has begun.
type savedNode struct {
	NodeUpdate
	Began time.Time `json:"began"`
	Noout bool      `json:"noout"` // the update has to remove this OSD flag
	// Maintenance says whether the update has to end the maintenance mode of the node. It is nil, which counts as true, in the
	// record of an earlier release.
	Maintenance *bool `json:"maintenance,omitempty"`
}

// readSavedUpdate returns the saved state of this job, or a new one that has what an unfinished update has left.
func readSavedUpdate(ctx context.Context, c *operation.Cluster) (s *savedUpdate, sameJob bool, err error) {
	old, err := operation.ReadSaved[savedUpdate](ctx, c, rollingFile, "began")
	if err != nil {
		return nil, false, err
	}
	old.exists = !old.Saved.IsZero() || old.Current != nil
	if old.ID != "" && old.ID == c.Job.ID {
		return &old, true, nil
	}
	s = &savedUpdate{ID: c.Job.ID, Began: c.Clock.Now(), Current: old.Current, exists: old.exists}
	if c.Clock.Now().Sub(old.Saved) < savedStateLifetime {
		s.Ran = old.Ran
	}
	return s, false, nil
}

func (s *savedUpdate) save(ctx context.Context, c *operation.Cluster) error {
	s.Saved = c.Clock.Now()
	s.exists = true
	return operation.WriteSaved(ctx, c, rollingFile, s)
}

// node returns what is saved about a node, or nil.
func (s *savedUpdate) node(name string) *savedNode {
	if s.Current != nil && s.Current.Node == name {
		return s.Current
	}
	return nil
}

// ownsMaintenance reports whether the update has requested the maintenance mode of a node.
func (s *savedUpdate) ownsMaintenance(node string) bool {
	n := s.node(node)
	if n == nil {
		return false
	}
	return n.Maintenance == nil || *n.Maintenance
}

// unfinishedNode returns the node that an earlier run has begun to reboot, or for which it has set noout.
func (s *savedUpdate) unfinishedNode(now time.Time) string {
	n := s.Current
	if n == nil {
		return ""
	}

	needsFinishing := n.Reboot || n.Noout
	if needsFinishing && now.Sub(n.Began) < savedStateLifetime {
		return n.Node
	}
	return ""
}
