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

// prepareHere prepares the node of this process for its next start, if its SSH does not answer: no worker can do that then. Without
// a state that has the guests of the node, it stays as it is.
func (v *shutdownRun) prepareHere(ctx context.Context) {
	if v.local == nil || v.here == "" || v.peer(v.here).answers {
		return
	}

	c := *v.Cluster
	c.Nodes = localSet{c.Nodes, v.local}
	_, err := nodes.Read(ctx, nodes.WithTimeout(v.local, answerTimeout), startDropIn)
	if !errors.Is(err, fs.ErrNotExist) { // it was prepared before its SSH failed, or may have been
		v.warn(err)
		return
	}

	state := v.state
	text, err := json.Marshal(state)
	storeOnNode := string(text) != v.saved
	if state.Began.IsZero() { // another process was the worker
		storeOnNode = false
		state, err = readState(ctx, &c, v.here)
	}

	if err == nil && !state.OnlyLateNodesLeft && slices.Contains(state.Nodes, v.here) {
		_, err = prepareNode(ctx, &c, state, v.here, storeOnNode)
	}
	v.warn(err)
}

// stopHAHere stops the services of HA on the node of this process, if disarm could not reach it over SSH. Their watchdog would reset
// the node when the others go off, before it has told the UPS to cut the power.
func (v *shutdownRun) stopHAHere(ctx context.Context) {
	if v.local != nil && v.haRunsHere {
		_, err := nodes.Run(ctx, nodes.WithTimeout(v.local, answerTimeout), stopHAServices())
		v.warn(err)
	}
}
