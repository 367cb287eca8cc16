package operate

import (
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
)

// A Report is the result of an operation.
type Report interface {
	Text() string // for people
	OK() bool     // whether there is no problem; else the exit code is 6
}

// A Cluster is the one that a command works on.
type Cluster struct {
	Name    string   // as the cluster file has it
	Names   []string // of its nodes, in the order of the file
	Nodes   nodes.Set
	Clock   wait.Clock
	OnEvent func(ui.Event) // gets the progress; may be nil
	Wait    bool           // wait until another run has ended that changes the cluster; else refuse the operation
	Limit   time.Duration  // of a short task of Proxmox VE; default 15 minutes
	// Here is the node on which this program runs, "" on another machine. A rolling update takes it last, and a drill refuses it.
	Here string
	// Job is only for Quorate's own code, which runs long operations as systemd units. Other programs leave it empty.
	Job operation.Job
	// Prometheus is the URL from which Status reads the alerts. If it is "", Status reads those of the pagers.
	Prometheus string

	// Deprecated: Use OnEvent.
	Tell func(ui.Event)
}

// core returns the cluster as the packages below internal/ use it.
func (c *Cluster) core() *operation.Cluster {
	core := operation.NewCluster(c.Name, c.Names, c.Nodes, c.Clock)
	core.OnEvent = c.onEvent()
	core.Wait = c.Wait
	core.Limit = c.Limit
	core.OwnNode = c.Here
	core.Job = c.Job
	core.Prometheus = c.Prometheus
	return core
}

// Names of risks that people can accept, beside those of the state of the cluster and the codes of Ceph's health checks.
const (
	AcceptLocalDisks = operation.AcceptLocalDisks // disks are copied to another node while their guest runs
	AcceptCPU        = operation.AcceptCPU        // a running VM gets another CPU
	AcceptDevices    = operation.AcceptDevices    // an HA guest uses a device of its node, which other nodes may not have
	AcceptTasks      = operation.AcceptTasks      // tasks run, or guests are locked
)

// Acceptable returns the names of all risks that people can accept.
func Acceptable() []string { return operation.Acceptable() }
