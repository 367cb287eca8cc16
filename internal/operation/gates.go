package operation

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
)

// Names of risks that the user can accept with --accept. internal/cluster has more such names, and the code of a Ceph health check is one
// too. A risk has such a name only if the cluster keeps its quorum and its data in spite of it, and Proxmox VE allows the change.
const (
	AcceptLocalDisks = "local-disks" // disks are copied to another node while their guest runs
	AcceptCPU        = "cpu"         // a running VM gets another CPU
	AcceptDevices    = "devices"     // an HA guest uses a device of its node, which other nodes may not have
	AcceptTasks      = "tasks"       // tasks run, or guests are locked

	// AcceptOfflineOSDs confirms that the OSDs of an offline node still run, as Ceph reports.
	AcceptOfflineOSDs = "offline-osds"

	// AcceptPendingNetwork lets a node reboot into a network configuration that was never tried.
	AcceptPendingNetwork = "pending-network"
)

// Acceptable returns the names of all risks that people can accept.
func Acceptable() []string {
	return []string{
		cluster.AcceptNodes,
		cluster.AcceptMemory,
		AcceptLocalDisks,
		AcceptCPU,
		AcceptDevices,
		cluster.AcceptRecovery,
		cluster.AcceptHA,
		AcceptTasks,
		cluster.AcceptFailover,
		AcceptOfflineOSDs,
		AcceptPendingNetwork,
	}
}

// LossReasons returns the reasons why a node must not go down, even after its guests were migrated. For example, another node is offline,
// or Ceph is not healthy. Risks that are named in accept are left out.
func (c *Cluster) LossReasons(ctx context.Context, s cluster.State, node string, accept ...string) (Reasons, error) {
	if reasons := OfflineReasons(s, node); reasons != nil {
		return reasons, nil
	}
	if err := c.readLoss(ctx, &s, node, accept); err != nil {
		return nil, err
	}
	c.readRunningMachines(ctx, &s, s.HAGuests(node))
	s = c.WithSpares(ctx, s)

	reasons, s := obstacleReasons(s, forecast.NodeFailure(s, node), accept, func(subject string) bool { return subject != node })
	loss := forecast.PlannedLoss(s, node)
	reasons = reasons.merge(Unaccepted(loss.Reasons, accept))
	// PlannedLoss leaves loss.Unknown empty if it has found a problem, even one that the user has accepted. So if no reason is left, check
	// separately whether something is unknown.
	if len(reasons) == 0 {
		loss.Unknown = forecast.ClusterUnknown(s, node)
	}
	if loss.Unknown != "" {
		reasons = append(reasons, unknownLoss(node, loss.Unknown))
	}
	return append(reasons, c.masterReasons(ctx, s, node, accept)...), nil
}

// obstacleReasons returns the current problems of the cluster that make it unsafe to cause the failure f. concerns selects the problems by
// their subject.
//
// It also returns a copy of s for the forecast. In that copy, the Ceph health checks that block operations are muted. Each of them is
// either among the returned reasons or accepted by the user, so the forecast must not report it again.
func obstacleReasons(s cluster.State, f forecast.Failure, accept []string, concerns func(subject string) bool) (Reasons, cluster.State) {
	reasons := ProblemReasons(s, accept, concerns)
	if !s.Ceph.Runs() {
		return reasons, s
	}
	return append(reasons, Unaccepted(forecast.RecoveryObstacles(s, f), accept)...), s.Accept(s.Ceph.BlockingCodes())
}

// unknownLoss returns the reason for a refusal because it is unknown whether the cluster survives the loss of a node or an OSD.
func unknownLoss(node, why string) Reason {
	p := cluster.Problem{Text: fmt.Sprintf("it is unknown whether the cluster survives the loss of %s: %s", node, why)}
	if why == forecast.OfflineOSDsAreUp {
		p.Fix = "bring that node back, or check that its OSDs answer `ceph tell osd.ID version`"
		p.Accept = AcceptOfflineOSDs
	}
	return Reason{Code: LossUnknown, Text: p.Reason(), Accept: p.Accept}
}

// OfflineReasons returns a reason if a node does not exist or is offline, and otherwise nil.
func OfflineReasons(s cluster.State, node string) Reasons {
	switch n, ok := s.Node(node); {
	case !ok:
		return Because(NoSuchNode, "%s", NoSuchNodeText(node, s.NodeNames()))
	case !n.Online:
		return Because(NodeAlreadyOffline, "%s is already offline; start it first", node)
	}
	return nil
}

// NoSuchNodeText returns the sentence for a node name that the cluster does not have. all are the names that it has.
func NoSuchNodeText(node string, all []string) string {
	return fmt.Sprintf("the cluster has no node %s; its nodes are %s", node, strings.Join(all, ", "))
}

// ProblemReasons returns a reason for each problem that blocks operations, unless accept names it. It ignores a problem if concerns returns
// false for its subject.
func ProblemReasons(s cluster.State, accept []string, concerns func(subject string) bool) Reasons {
	var blocking []cluster.Problem
	for _, p := range forecast.Obstacles(s.Accept(accept).Accept(s.MaintenanceChecks())) {
		if concerns(p.Subject) {
			blocking = append(blocking, p)
		}
	}
	return Unaccepted(blocking, accept)
}

// IsCeph reports whether the subject of a problem is Ceph.
func IsCeph(subject string) bool { return subject == "Ceph" }

// TaskReasons returns a reason for each running task that the loss of a node could break: the tasks on that node, and all migrations.
func (c *Cluster) TaskReasons(ctx context.Context, s cluster.State, node string, accept []string) (reasons Reasons, err error) {
	tasks, err := c.ClusterTasks(ctx, s.SourceNode)
	for _, t := range tasks {
		canAffectNode := t.Node == node || IsMigration(t)
		if t.Runs() && canAffectNode && !IsHarmless(t) {
			task := s.NamedTask(string(t.Type), string(t.ID)) + " on " + t.Node
			reasons = append(reasons, UnlessAccepted(accept, AcceptTasks, TaskRunning, "a task is running: %s; wait until it ends", task)...)
		}
	}
	return reasons, err
}
