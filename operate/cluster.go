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
	Text() string // the report as text for people
	OK() bool     // false if there is a problem; the program then exits with 6
}

// A Cluster is the access to the cluster that the operations work on, with their options.
type Cluster struct {
	Name    string   // the name of the cluster, as in the cluster file
	Names   []string // the names of the nodes, in the order of the cluster file
	Nodes   nodes.Set
	Clock   wait.Clock
	OnEvent func(ui.Event) // gets the progress; may be nil
	Wait    bool           // if another run is changing the cluster, wait for its end instead of refusing the operation
	Limit   time.Duration  // time limit of a short task of Proxmox VE; default 15 minutes
	// Here is the node on which this program runs, "" on another machine. A rolling update updates this node last, and a drill refuses
	// to take it down.
	Here string
	// Job is only for Quorate's own code, which runs long operations as systemd units. Other programs leave it empty.
	Job operation.Job
	// Prometheus is the URL from which Status reads the alerts. If it is "", Status reads the alerts from the pagers on the nodes.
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

// Names of risks that the user can accept, so that an operation runs in spite of them. Acceptable returns more such names. The code of a
// Ceph health check can be accepted too.
const (
	AcceptLocalDisks = operation.AcceptLocalDisks // disks are copied to another node while their guest runs
	AcceptCPU        = operation.AcceptCPU        // a running VM gets another CPU
	AcceptDevices    = operation.AcceptDevices    // an HA guest uses a device of its node, which other nodes may not have
	AcceptTasks      = operation.AcceptTasks      // tasks run, or guests are locked
)

// Acceptable returns the names of all risks that people can accept.
func Acceptable() []string { return operation.Acceptable() }
