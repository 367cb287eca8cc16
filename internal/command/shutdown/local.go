package shutdown

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
)

// A localSet runs all commands on this machine.
type localSet struct {
	nodes.Set
	shell nodes.Shell
}

// Shell implements nodes.Set.
func (s localSet) Shell(string) nodes.Shell { return s.shell }

// prepareHere prepares the node of this process for its next boot without SSH. That is needed if the node does not answer over SSH,
// because no worker can prepare it then. If no saved state lists the node, its guests are unknown, and the node is not changed.
func (v *shutdownRun) prepareHere(ctx context.Context) {
	if v.local == nil || v.here == "" || v.peer(v.here).answers {
		return
	}

	c := *v.Cluster
	c.Nodes = localSet{c.Nodes, v.local}
	_, err := nodes.Read(ctx, nodes.WithTimeout(v.local, answerTimeout), startDropIn)
	if !errors.Is(err, fs.ErrNotExist) { // the drop-in exists or cannot be read, so the node may be prepared already
		v.warn(err)
		return
	}

	state := v.state
	text, err := json.Marshal(state)
	// v.saved is what stateFile has. If the state differs from it, the write has failed, so the node has to keep its own part.
	storeOnNode := string(text) != v.saved
	if state.Began.IsZero() { // another process was the worker, so read the state that it has saved
		storeOnNode = false
		state, err = readState(ctx, &c, v.here)
	}

	if err == nil && !state.OnlyLateNodesLeft && slices.Contains(state.Nodes, v.here) {
		_, err = prepareNode(ctx, &c, state, v.beganAt(state), v.here, storeOnNode)
	}
	v.warn(err)
}

// stopHAHere stops the HA services on the node of this process without SSH, if disarmUntil could not stop them over SSH. Otherwise
// their watchdog would reset this node when the others go off, before it has told the UPS to cut the power.
func (v *shutdownRun) stopHAHere(ctx context.Context) {
	if v.local != nil && v.haRunsHere {
		_, err := nodes.Run(ctx, nodes.WithTimeout(v.local, answerTimeout), stopHAServices())
		v.warn(err)
	}
}
