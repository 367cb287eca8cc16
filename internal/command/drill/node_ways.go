package drill

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// A way is a method to take a node down, with what the drill then expects.
type way struct {
	name string
	// text, commands and undo become the fields of the same names in the drill's failure.
	text           string
	commands, undo []nodes.Command

	limit time.Duration // how long the node may take to go offline
	alert string        // the name of the alert that has to fire
	// phases turns the phases of a crash into those that this method causes. It is nil if they are the same.
	phases func(d *nodeDrill, crash []Phase) []Phase
	// nodeReasons runs the additional checks that this method needs, and returns the reasons to refuse the drill. It can be nil.
	nodeReasons func(ctx context.Context, c *operation.Cluster, n NodeDown) operation.Reasons

	returns       bool // the node comes back by itself
	byHand        bool // a person causes the failure, at an unknown time
	orderly       bool // HA follows its shutdown policy
	needsWatchdog bool // the node keeps running outside the cluster until its watchdog resets it
	blocksAll     bool // the node has no network, so only the undo timer on the node can end the failure
	migrates      bool // the test VM migrates away at the time of the failure
}

// ways returns all methods to take a node down. The first one is the default.
func ways() []way {
	return []way{{
		name:     WayHard,
		text:     "reset the node",
		commands: []nodes.Command{nodes.ResetNode()},
		limit:    offlineLimit,
		alert:    nodeDownAlert,
		returns:  true,
	}, {
		name:     WayPowerOff,
		text:     "power off the node",
		commands: []nodes.Command{nodes.Change("systemctl", "poweroff", "--force", "--force")},
		limit:    offlineLimit,
		alert:    nodeDownAlert,
	}, {
		name:          WayIsolate,
		text:          "block the corosync traffic of the node, for 10 minutes at most",
		commands:      []nodes.Command{nodes.ArmDrillUndo(nodes.MendCorosync()), nodes.CutCorosync()},
		undo:          []nodes.Command{nodes.MendCorosync(), nodes.DisarmDrillUndo()},
		limit:         offlineLimit,
		alert:         nodeDownAlert,
		nodeReasons:   isolateReasons,
		returns:       true,
		needsWatchdog: true,
	}, {
		name:   WayManual,
		text:   "pull the power plug of the node now",
		limit:  plugLimit,
		alert:  nodeDownAlert,
		byHand: true,
	}, {
		name:     WayShutdown,
		text:     "shut down the node",
		commands: []nodes.Command{nodes.Change("systemctl", "poweroff")},
		limit:    shutdownLimit,
		alert:    nodeAwayAlert,
		phases:   (*nodeDrill).shutdownPhases,
		orderly:  true,
	}, {
		name:          WayDisconnect,
		text:          "block all networks of the node, for 5 minutes at most",
		commands:      []nodes.Command{nodes.ArmReconnect(), nodes.Disconnect()},
		limit:         offlineLimit,
		alert:         nodeDownAlert,
		nodeReasons:   disconnectReasons,
		returns:       true,
		needsWatchdog: true,
		blocksAll:     true,
	}, {
		name:     WayMigration,
		text:     "reset the node",
		commands: []nodes.Command{nodes.ResetNode()},
		limit:    offlineLimit,
		alert:    nodeDownAlert,
		returns:  true,
		migrates: true,
	}}
}

// Ways returns the names of all methods to take a node down, which are the values of --way. The first one is the default.
func Ways() (names []string) {
	for _, w := range ways() {
		names = append(names, w.name)
	}
	return names
}

func wayNamed(name string) (w way, known bool) {
	for _, w := range ways() {
		if w.name == name {
			return w, true
		}
	}
	return way{}, false
}
