package remote

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// savedDevice is what a Cluster remembers of the quorum device across a restart. The API shows none whose daemon is dead or hangs.
type savedDevice struct {
	Cluster   string   `json:"cluster,omitempty"`
	Algorithm string   `json:"algorithm"`
	Version   int64    `json:"configVersion"` // of corosync.conf; with another one, the device may have been removed
	Failing   []string `json:"failing,omitempty"`
}

// Memory returns the known quorum device as JSON, for Restore. It is null without one.
func (c *Cluster) Memory() ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var saved *savedDevice
	if c.votes.device != nil {
		saved = &savedDevice{
			Cluster:   c.votes.cluster,
			Algorithm: c.votes.device["Algorithm"],
			Version:   c.votes.version.V,
			Failing:   slices.Sorted(maps.Keys(c.deviceFails)),
		}
	}
	return json.Marshal(saved)
}

// Restore continues from a saved Memory. It must be called before Run.
func (c *Cluster) Restore(text []byte) error {
	var saved *savedDevice
	if err := json.Unmarshal(text, &saved); err != nil || saved == nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.votes.device = pve.Settings{"Algorithm": saved.Algorithm}
	c.votes.cluster = saved.Cluster
	c.votes.version = pve.Int{V: saved.Version, Known: saved.Version != 0}
	for _, node := range saved.Failing {
		c.deviceFails[node] = true
	}
	return nil
}
