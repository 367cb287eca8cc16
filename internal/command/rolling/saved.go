package rolling

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/operation"
)

// rollingFile holds the savedUpdate. The maintenance commands also write to it: when a person begins or ends the maintenance of the
// current node, they set savedNode.Maintenance to false. They also set savedNode.Noout to false if Ceph no longer has that flag.
// If a person ends the maintenance and begins it again with ha-manager, the update does not notice that, and ends it.
const rollingFile = maintenance.UpdateFile

// savedStateLifetime is how long the record of an unfinished update stays valid. Within that time, a new command takes over its list
// of running guests, and finishes its node first.
const savedStateLifetime = 24 * time.Hour

// A savedUpdate is what a rolling update needs to continue, on any node. It is saved before the first change.
type savedUpdate struct {
	ID      string       `json:"id,omitempty"` // of the job
	Began   time.Time    `json:"began"`
	Saved   time.Time    `json:"saved"`
	Ran     []int        `json:"ran,omitempty"`  // guests that have to run at the end
	Done    []NodeUpdate `json:"done,omitempty"` // the nodes that this job has finished
	Current *savedNode   `json:"current,omitempty"`

	exists bool // an update has saved a record, in this run or before
}

// A savedNode is the node whose update has begun.
type savedNode struct {
	NodeUpdate
	Began time.Time `json:"began"`
	Noout bool      `json:"noout"` // the update has set the OSD flag noout, and has to remove it
	// Leaves is true if HA guests stay on the node. HA ignores them already before the maintenance mode begins.
	Leaves bool `json:"leaves,omitempty"`
	// Maintenance says whether the update has to end the maintenance mode of the node. Earlier releases did not save this field, so
	// nil counts as true.
	Maintenance *bool `json:"maintenance,omitempty"`
}

// readSavedUpdate reads rollingFile. If an earlier call of this job has written it, it returns that record, and sameJob is true.
// Otherwise it returns a new record, which takes over the unfinished node and the recent list of running guests from the old one.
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

// unfinishedNode returns the node that an earlier run has left in the middle of its update. A node counts only if that run has begun
// its reboot, has set noout, or leaves HA guests.
// It returns "" if there is none, or if the update of that node began more than savedStateLifetime ago.
func (s *savedUpdate) unfinishedNode(now time.Time) string {
	n := s.Current
	if n == nil {
		return ""
	}

	needsFinishing := n.Reboot || n.Noout || n.Leaves
	if needsFinishing && now.Sub(n.Began) < savedStateLifetime {
		return n.Node
	}
	return ""
}
