package shutdown

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/parallel"
)

// save writes the state to the cluster file system, and gives each node the files that it needs at its next boot. It writes only
// what has changed. If the cluster file system cannot be written, as without quorum, each node stores its own part of the state.
func (v *shutdownRun) save(ctx context.Context) error {
	unmounted := errors.Is(v.stateErr, nodes.ErrNotMounted)
	worthRereading := v.quorate() || unmounted
	if v.stateMayBeOld && worthRereading {
		v.addClusterState(ctx)
	}
	names := v.addNodeStates(ctx)
	v.addScriptGuests(ctx, exclude(names, v.state.Nodes))
	v.state.Nodes = union(v.state.Nodes, v.up)

	text, err := json.Marshal(v.state)
	if err != nil {
		return err
	}

	// A state file that could not be read must not be replaced, unless it is damaged.
	if v.stateErr != nil && !errors.Is(v.stateErr, errDamaged) {
		err = v.stateErr
	} else if string(text) != v.saved {
		err = v.writeState(ctx, v.state)
	}
	switch {
	case err == nil:
		v.saved = string(text)
	// A failed write ends the shutdown only if the cluster has quorum, there is no time limit, and no node is prepared yet.
	case len(v.prepared) == 0 && v.quorate() && !v.hasTimeLimit():
		return err
	case v.quorate():
		v.warn(fmt.Errorf("each node keeps its part of the state: %w", err))
	}

	storeOnNode := err != nil
	fingerprints, err := parallel.Map(names, func(n string) (string, error) { return v.prepare(ctx, n, storeOnNode) })
	for i, n := range names {
		v.prepared[n] = fingerprints[i]
	}

	if ctx.Err() != nil {
		return ctx.Err()
	}
	v.hasPrepared = true
	v.warn(err)
	return nil
}

// addNodeStates merges the states that nodes have kept from an earlier shutdown into v.state. It reads each node once, so later calls
// read only new nodes, such as one that has just booted.
//
// It returns the nodes that save can prepare for their next boot. A node that could not be reached for the read is left out, because
// preparing it would overwrite its state.
func (v *shutdownRun) addNodeStates(ctx context.Context) []string {
	names := slices.DeleteFunc(slices.Clone(v.up), func(n string) bool { return !v.peer(n).answers })
	unmerged := exclude(names, v.merged)
	_, unread := v.mergeNodeStates(ctx, &v.state, unmerged)
	names = slices.DeleteFunc(names, func(n string) bool { return nodes.Unreachable(unread[n]) })
	v.merged = union(v.merged, names)
	return names
}

// addClusterState reads stateFile again, and merges it with the state of this run. That is needed if the shutdown began without quorum
// or while pmxcfs restarted, because its first read may then have missed the state of an earlier shutdown. After an error, the next
// save tries again.
func (v *shutdownRun) addClusterState(ctx context.Context) {
	var saved savedState
	saved, v.stateErr = v.clusterState(ctx)
	if v.stateErr != nil {
		return
	}
	v.stateMayBeOld = !v.quorate()
	if saved.Began.IsZero() {
		return
	}

	for _, n := range v.up {
		saved.merge(n, v.state)
	}
	// The start after the earlier shutdown has not reached its end, or merge has begun a new state. Continue with the merged state.
	if !saved.OnlyLateNodesLeft {
		v.state = saved
		v.renewState(ctx)
	}
}

// prepare calls prepareNode, unless the node already has the current files. It returns a fingerprint of the files that the node has
// now, or "" if they could not be written.
func (v *shutdownRun) prepare(ctx context.Context, node string, storeOnNode bool) (string, error) {
	text, err := renderScript(v.state, node)
	if err != nil {
		return "", err
	}
	fingerprint := fmt.Sprint(v.bootOf(node), storeOnNode, v.state.Boots[node], string(text))
	if v.prepared[node] == fingerprint {
		return fingerprint, nil
	}

	written, err := prepareNode(ctx, v.Cluster, v.state, v.beganAt(v.state), node, storeOnNode)
	if !written {
		return "", err
	}
	return fingerprint, err
}

// prepareNode writes the files that a node needs to continue the shutdown and to start its guests after the next boot, and starts
// its unit. With storeOnNode, the node also gets its part of the state. written is true if all files are in place, even if the unit
// could not be started. began is the time that the pagers report as the beginning of the shutdown.
func prepareNode(
	ctx context.Context, c *operation.Cluster, state savedState, began time.Time, node string, storeOnNode bool,
) (written bool, err error) {
	run := func(commands ...nodes.Command) error {
		return operation.Within(ctx, answerTimeout, func(ctx context.Context) error { return c.Run(ctx, node, commands...) })
	}

	state.Guests = state.guestsOn(node)
	part, err := json.Marshal(state)
	text, scriptErr := renderScript(state, node)
	if err = errors.Join(err, scriptErr); err != nil {
		return false, err
	}

	ownState := []nodes.Command{nodes.RemoveFile(nodeStateFile)}
	if storeOnNode {
		ownState = nodes.ReplaceFile(nodeStateFile, "0600", part)
	}
	commands := writeMetrics(pager.ClusterOffMetric(began))
	commands = append(commands,
		nodes.WriteFile(scriptFile, "0644", text),
		nodes.WriteFile(unitFile, "0644", []byte(unitText)),
	)
	commands = append(commands, ownState...)
	commands = append(commands,
		// The power can fail at any time. The drop-in keeps Proxmox VE from starting the guests, so the script and the unit, which
		// start them instead, must be on the disk before it.
		nodes.Change("sync", scriptFile, unitFile),
		nodes.WriteFile(startDropIn, "0644", []byte(dropInText)),
		nodes.Change("sync", startDropIn),
	)
	if err := run(commands...); err != nil {
		return false, fmt.Errorf("%s starts its guests as usual at its next boot: %w", node, err)
	}

	start := nodes.Change("systemctl", "start", "--no-block", unitName)
	if err = run(start); err != nil { // systemd may still have the removed unit of the last shutdown loaded
		err = run(nodes.Change("systemctl", "daemon-reload"), start)
	}
	if err != nil {
		return true, fmt.Errorf("%s cannot continue the shutdown if this command ends: %w", node, err)
	}
	return true, nil
}
