package remote

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync/nodelist"
)

const (
	// devicePause is how long a node is not asked for its quorum device after two timeouts. If corosync-qdevice hangs, each request blocks
	// one of the three workers of pvedaemon.
	devicePause = 15 * time.Minute
	// deviceChangeTime is the time after a change of corosync.conf in which `pvecm qdevice` has started or stopped the device on all nodes.
	deviceChangeTime = 5 * time.Minute
	// noDeviceLifetime is how long a node is not asked again in a cluster that has shown no quorum device, unless corosync.conf changes.
	noDeviceLifetime = 10 * time.Minute
)

// A voteState is what the API shows of the votes. It does not show whether a quorum device is configured: a node whose corosync-qdevice
// is dead answers like one without a device. So each node is asked, and a device that was seen is remembered.
type voteState struct {
	ring      map[string]nodelist.Node // nil until it was read
	version   pve.Int                  // of corosync.conf, when ring was read
	cluster   string                   // the name of the cluster with that file
	changedAt time.Time                // when a new version was last seen
	err       error                    // of the last read of ring
	failures  int                      // of that read, in a row
	device    pve.Settings             // the last answer of a node that has one; nil if the cluster has no device
}

// A deviceAnswer is the last answer of one node about its quorum device.
type deviceAnswer struct {
	settings pve.Settings // nil if it is unknown; empty if the node has none
	timeouts int          // in a row
	refusals int          // in a row. The API fails if corosync-qdevice is dead, and has left its socket behind.
	askedAt  time.Time
}

// hangs reports whether corosync-qdevice does not answer on a node whose API does. It does not vote then.
func (a deviceAnswer) hangs() bool { return a.timeouts >= lastingFailures }

// isNone reports whether the node has answered the last request, and has no quorum device.
func (a deviceAnswer) isNone() bool {
	return a.settings != nil && len(a.settings) == 0 && a.timeouts == 0 && a.refusals == 0
}

// mayHaveDevice reports whether a quorum device was seen, or may just have been added. version is the current one of corosync.conf.
func (s voteState) mayHaveDevice(version pve.Int) bool {
	return s.device != nil || s.version != version || time.Since(s.changedAt) < deviceChangeTime
}

// lacksDevice reports whether the cluster is known to have no quorum device.
func (c *Cluster) lacksDevice() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last.isStandalone() {
		return true
	}
	return c.last.Quorate && c.endpoints[c.last.index].device.isNone() && !c.votes.mayHaveDevice(c.last.Members.Version)
}

// readDevice asks the node of a view for its quorum device, if that is due.
func (c *Cluster) readDevice(ctx context.Context, v View) {
	e := c.endpoints[v.index]
	c.mu.Lock()
	answer := e.device
	hasNone := answer.isNone() && !c.votes.mayHaveDevice(v.Members.Version)
	// After a restart or a gap, one failed request confirms a known failure.
	if answer.askedAt.IsZero() && c.deviceFails[v.Members.Node] {
		answer.timeouts = lastingFailures - 1
		answer.refusals = lastingFailures - 1
	}
	c.mu.Unlock()

	switch {
	case !v.isQuorateMember():
		answer = deviceAnswer{}
	case hasNone && time.Since(answer.askedAt) < noDeviceLifetime: // the answer still counts
	case !answer.hangs() || time.Since(answer.askedAt) >= devicePause:
		limited, cancel := context.WithTimeout(ctx, viewTimeout)
		defer cancel()
		settings, err := pve.ReadQDevice(limited, v.Client)
		switch {
		case ctx.Err() != nil: // the exporter ends, and saves what was known before
			return
		case err == nil:
			answer = deviceAnswer{settings: settings}
		case pve.IsKind(err, pve.Timeout):
			answer.timeouts++
		default:
			answer.refusals++
		}

		if answer.refusals >= lastingFailures {
			answer.settings = pve.Settings{}
		}
		answer.askedAt = time.Now()
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	e.device = answer
	if len(answer.settings) > 0 {
		c.votes.device = answer.settings
	}

	switch {
	case answer.askedAt.IsZero():
	case answer.hangs(), answer.refusals >= lastingFailures:
		c.deviceFails[v.Members.Node] = true
	default:
		delete(c.deviceFails, v.Members.Node)
	}
}

// readRing reads the nodes of corosync.conf, if that file has changed. It also forgets a quorum device that was removed with the change.
func (c *Cluster) readRing(ctx context.Context, v View) {
	c.mu.Lock()
	state := c.votes
	c.mu.Unlock()

	if state.ring == nil || state.version != v.Members.Version {
		ctx, cancel := context.WithTimeout(ctx, viewTimeout)
		defer cancel()
		ring, err := pve.ReadRing(ctx, v.Client)
		if err != nil {
			c.noteRingError(explain(ctx, v.Client, err)) // Votes has no result for the new version, and the next check tries again
			return
		}

		state.failures = 0
		// A saved state can be that of another cluster, whose file has the same version.
		isOtherCluster := state.cluster != "" && state.cluster != v.Members.Name
		isNewVersion := state.version.Known && state.version != v.Members.Version
		if isOtherCluster || isNewVersion {
			state.changedAt = time.Now()
		}
		state.ring = ring
		state.cluster = v.Members.Name
		state.version = v.Members.Version
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	hasDevice := func(e *endpoint) bool { return len(e.device.settings) > 0 || e.device.hangs() }
	if time.Since(state.changedAt) < deviceChangeTime && !slices.ContainsFunc(c.endpoints, hasDevice) {
		state.device = nil
	}
	c.votes = state
}

func (c *Cluster) noteRingError(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.votes.err = err
	c.votes.failures++
}

// Votes estimates the votes of members with quorum. It returns nil for a standalone node, and until the first check has read them.
func (c *Cluster) Votes(members pve.Members) *pve.Votes {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.votes.ring) == 0 || c.votes.version != members.Version {
		return nil
	}

	getsVote := map[string]bool{}
	for _, e := range c.endpoints {
		if _, online := members.Has(e.url.node); online && (e.device.settings != nil || e.device.hangs()) {
			getsVote[e.url.node] = pve.HasDeviceVote(e.device.settings) && !e.device.hangs()
		}
	}
	if len(getsVote) == 0 {
		return nil
	}

	return new(pve.VotesOf(members, c.votes.ring, c.votes.device, getsVote))
}
