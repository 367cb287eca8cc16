package steps

import (
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/repair"
	"github.com/quorate/quorate/provision/spec"
)

// A Job is a change of a running cluster that no cluster file describes, such as the replacement of a disk. One Job belongs to one
// command: it remembers what its plan has shown.
type Job interface {
	// Steps returns the steps in their order.
	Steps(*Env) []engine.Step
	// Next lists what the user has to do after a successful run.
	Next() []string
	// Faults lists what does not work after the run, although all changes were made.
	Faults() []string
}

// An OSDReplacement is the Job of `quorate osd replace`. ID is the number of the OSD. Disk is the serial number or path of the new disk, or
// "" if it is not installed yet. DBDisk replaces the disk that has the DB of the old OSD. Again is the command line without --disk. The
// method Next shows it to the user, for the second run with the new disk.
type OSDReplacement repair.OSDReplacement

// Steps implements Job.
func (r *OSDReplacement) Steps(e *Env) []engine.Step {
	return (*repair.OSDReplacement)(r).Steps(e.shared())
}

// Next implements Job.
func (r *OSDReplacement) Next() []string { return (*repair.OSDReplacement)(r).Next() }

// Faults implements Job.
func (r *OSDReplacement) Faults() []string { return (*repair.OSDReplacement)(r).Faults() }

// A NodeAddition is the Job of `quorate node add`. The cluster file of its steps describes the members and, as its last node, the new
// machine.
//
// If the cluster has an offline member with the name of the machine, the machine is a new installation of that member. The old member is
// then removed first, but its OSDs, its guests and the settings that name it stay.
type NodeAddition repair.NodeAddition

// NewNodeAddition prepares the join of a node. staysOff and asks are as in NewNodeRemoval.
func NewNodeAddition(n spec.Node, staysOff string, asks bool) *NodeAddition {
	return (*NodeAddition)(repair.NewNodeAddition(n, staysOff, asks))
}

// ConfirmDead lets the user type the name of the node as a confirmation, if the plan replaces its old installation.
func (a *NodeAddition) ConfirmDead(ask func(question string) (string, error)) error {
	return (*repair.NodeAddition)(a).ConfirmDead(ask)
}

// Steps implements Job.
func (a *NodeAddition) Steps(e *Env) []engine.Step {
	return (*repair.NodeAddition)(a).Steps(e.shared())
}

// Next implements Job.
func (a *NodeAddition) Next() []string { return (*repair.NodeAddition)(a).Next() }

// Faults implements Job.
func (a *NodeAddition) Faults() []string { return (*repair.NodeAddition)(a).Faults() }

// A NodeRemoval is the Job of `quorate node remove`. In the Env of its steps, Spec must not list the node, but Nodes must have a connection
// to it. Accept lists the risks that the user accepts for the migrations of its guests.
type NodeRemoval repair.NodeRemoval

// NewNodeRemoval prepares the removal of a node. staysOff is the name of the node if the user has confirmed that it will never start again.
// asks is true if the caller will call ConfirmDead before the first change.
func NewNodeRemoval(node, staysOff string, asks bool) *NodeRemoval {
	return (*NodeRemoval)(repair.NewNodeRemoval(node, staysOff, asks))
}

// ConfirmDead lets the user type the name of the node as a confirmation, if the plan treats the node as dead.
func (r *NodeRemoval) ConfirmDead(ask func(question string) (string, error)) error {
	return (*repair.NodeRemoval)(r).ConfirmDead(ask)
}

// Steps implements Job.
func (r *NodeRemoval) Steps(e *Env) []engine.Step {
	return (*repair.NodeRemoval)(r).Steps(e.shared())
}

// Next implements Job.
func (r *NodeRemoval) Next() []string { return (*repair.NodeRemoval)(r).Next() }

// Faults implements Job.
func (r *NodeRemoval) Faults() []string { return (*repair.NodeRemoval)(r).Faults() }
