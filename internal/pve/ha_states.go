package pve

import (
	"maps"
	"slices"
)

// An HAState is the state of a resource in the HA manager, or "" if the manager does not have the resource.
type HAState string

// The states of a resource.
const (
	HAServiceStopped             HAState = "stopped"
	HAServiceRequestStop         HAState = "request_stop"
	HAServiceRequestStart        HAState = "request_start"
	HAServiceRequestStartBalance HAState = "request_start_balance" // it moves to a better node before its start
	HAServiceStarted             HAState = "started"
	HAServiceFence               HAState = "fence"    // its node is to be fenced
	HAServiceRecovery            HAState = "recovery" // its node is fenced, and the manager searches a new one
	HAServiceMigrate             HAState = "migrate"
	HAServiceRelocate            HAState = "relocate"
	HAServiceFreeze              HAState = "freeze" // not managed: its LRM restarts, or HA is disarmed
	HAServiceError               HAState = "error"
)

// An HAPhase is what an HAState means.
type HAPhase int

const (
	// HAUnlisted is the phase of a state that this package does not know.
	HAUnlisted HAPhase = iota
	// HAUnmanaged means that the resource has no state: it is new, or ignored.
	HAUnmanaged
	// HAOff means that the manager keeps the guest off.
	HAOff
	// HAStopping means that the manager has requested a stop, and the guest may still run.
	HAStopping
	// HAStarting means that the guest is off, and the manager is about to start it.
	HAStarting
	// HAOn means that the manager keeps the guest running.
	HAOn
	// HAMoving means that the guest migrates, or restarts on another node.
	HAMoving
	// HAFailingOver means that the node of the guest is lost, and the guest has no new one yet.
	HAFailingOver
	// HAHalted means that the manager does nothing for the guest, which can be on or off.
	HAHalted
)

// haStates has the phase of each state. The states are those of $valid_service_states in pve-ha-manager, src/PVE/HA/Manager.pm.
var haStates = map[HAState]HAPhase{
	HAServiceStopped:             HAOff,
	HAServiceRequestStop:         HAStopping,
	HAServiceRequestStart:        HAStarting,
	HAServiceRequestStartBalance: HAStarting,
	HAServiceStarted:             HAOn,
	HAServiceMigrate:             HAMoving,
	HAServiceRelocate:            HAMoving,
	HAServiceFence:               HAFailingOver,
	HAServiceRecovery:            HAFailingOver,
	HAServiceFreeze:              HAHalted,
	HAServiceError:               HAHalted,
}

// Phase returns what the state means.
func (s HAState) Phase() HAPhase {
	if s == "" {
		return HAUnmanaged
	}

	return haStates[s]
}

// HAServiceStates returns all states of a resource, sorted.
func HAServiceStates() []string { return sortedWords(haStates) }

// An HARequest is the state that a user has requested for a resource, or "" if the resource is not configured.
type HARequest string

// The states that a user can request.
const (
	HARequestStarted  HARequest = "started"
	HARequestStopped  HARequest = "stopped"
	HARequestDisabled HARequest = "disabled" // stopped, and not moved from a lost node; this request also ends the state error
	HARequestIgnored  HARequest = "ignored"
)

// An haDuty is what an HARequest means.
type haDuty int

const (
	unknownDuty haDuty = iota
	keepsOn
	keepsOff
	leavesAlone
)

// haRequests has the values of the option "state" in pve-ha-manager, src/PVE/HA/Resources.pm. See ParseHARequest for "enabled".
var haRequests = map[HARequest]haDuty{
	HARequestStarted:  keepsOn,
	HARequestStopped:  keepsOff,
	HARequestDisabled: keepsOff,
	HARequestIgnored:  leavesAlone,
}

// ParseHARequest returns the request for a value of the option "state". It translates "enabled", the old word for "started".
func ParseHARequest(word string) HARequest {
	if word == "enabled" {
		return HARequestStarted
	}

	return HARequest(word)
}

// IsManaged reports whether the HA manager decides whether and where the guest runs. A request that this package does not know counts as
// managed.
func (r HARequest) IsManaged() bool { return r != "" && haRequests[r] != leavesAlone }

// KeepsOff reports whether the HA manager should keep the guest off.
func (r HARequest) KeepsOff() bool { return haRequests[r] == keepsOff }

// IsUnlisted reports whether the request is a value that this package does not know.
func (r HARequest) IsUnlisted() bool { return r != "" && haRequests[r] == unknownDuty }

// HARequestedStates returns all states that a user can request, sorted.
func HARequestedStates() []string { return sortedWords(haRequests) }

// The states of a node in the HA manager.
const (
	HANodeOnline      = "online"
	HANodeMaintenance = "maintenance"
	HANodeUnknown     = "unknown" // not a member of the partition
	HANodeFence       = "fence"   // to be fenced, not yet confirmed
	HANodeGone        = "gone"    // no longer configured; forgotten an hour later
)

// haNodeIsLost has the values of $valid_node_states in pve-ha-manager, src/PVE/HA/NodeStatus.pm, and for each whether the manager has lost
// the node. A node in maintenance is not lost, but only an online node gets guests.
var haNodeIsLost = map[string]bool{
	HANodeOnline:      false,
	HANodeMaintenance: false,
	HANodeUnknown:     true,
	HANodeFence:       true,
	HANodeGone:        true,
}

// IsLostForHA reports whether the HA manager has lost a node in this state.
func IsLostForHA(state string) bool { return haNodeIsLost[state] }

// HANodeStates returns all states of a node, sorted.
func HANodeStates() []string { return sortedWords(haNodeIsLost) }

// An LRMState is the state of the local resource manager of a node.
type LRMState string

// The values of $valid_states in pve-ha-manager, src/PVE/HA/LRM.pm.
const (
	LRMIdle          LRMState = "wait_for_agent_lock"
	LRMActive        LRMState = "active"
	LRMInMaintenance LRMState = "maintenance"
	LRMLostLock      LRMState = "lost_agent_lock"
)

// MayHaveWatchdog reports whether an LRM in this state may have armed the watchdog, which resets the node if it loses quorum. That is
// assumed for each state except LRMIdle, even for one that this package does not know.
func (s LRMState) MayHaveWatchdog() bool { return s != LRMIdle }

// An LRMMode is what the local resource manager of a node is doing.
type LRMMode string

// The modes that pve-ha-manager, src/PVE/HA/LRM.pm, writes.
const (
	LRMModeActive      LRMMode = "active"
	LRMModeRestart     LRMMode = "restart"     // the LRM or its node restarts; the manager freezes the guests of the node
	LRMModeShutdown    LRMMode = "shutdown"    // its node shuts down; the manager recovers its guests afterwards
	LRMModeMaintenance LRMMode = "maintenance" // the manager moves its guests away
	LRMModeDisarm      LRMMode = "disarm"      // the LRM releases its watchdog
)

// MayBeOfShutdown reports whether the shutdown of a node can set the mode. With the policy migrate, it sets maintenance.
func (m LRMMode) MayBeOfShutdown() bool {
	return m == LRMModeRestart || m == LRMModeShutdown || m == LRMModeMaintenance
}

// sortedWords returns the keys of a table as sorted strings.
func sortedWords[Word ~string, Meaning comparable](table map[Word]Meaning) []string {
	var words []string
	for _, word := range slices.Sorted(maps.Keys(table)) {
		words = append(words, string(word))
	}

	return words
}
