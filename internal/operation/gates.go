package operation

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
)

// Names of risks that people can accept, beside those of internal/cluster and the codes of Ceph's health checks. A problem
// has such a name only if the cluster keeps quorum and data, and Proxmox VE allows the change.
const (
	AcceptLocalDisks = "local-disks" // disks are copied to another node while their guest runs
	AcceptCPU        = "cpu"         // a running VM gets another CPU
	AcceptDevices    = "devices"     // an HA guest uses a device of its node, which other nodes may not have
	AcceptTasks      = "tasks"       // tasks run, or guests are locked

	// AcceptOfflineOSDs confirms that the OSDs of an offline node still run, as Ceph reports.
	AcceptOfflineOSDs = "offline-osds"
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
	}
}

// LossReasons are the reasons why a node must not go down after its guests were migrated. Another node must not be offline, and
// Ceph must be healthy, except for the risks in accept.
func (c *Cluster) LossReasons(ctx context.Context, s cluster.State, node string, accept ...string) (Reasons, error) {
	if reasons := OfflineReasons(s, node); reasons != nil {
		return reasons, nil
	}
	if err := c.readLoss(ctx, &s, node, accept); err != nil {
		return nil, err
	}
	reasons, s := obstacleReasons(s, s.NodeFailure(node), accept, func(subject string) bool { return subject != node })
	loss := s.PlannedLoss(node)
	reasons = reasons.with(Unaccepted(loss.Reasons, accept))
	if len(reasons) == 0 { // a known reason hides what is unknown, also if it is accepted
		loss.Unknown = s.ClusterUnknown(node)
	}
	if loss.Unknown != "" {
		reasons = append(reasons, unknownLoss(node, loss.Unknown))
	}
	return reasons, nil
}

// obstacleReasons are the reasons against a failure on purpose, beside those of the forecast. Each health check that stops operations is
// one of them or is accepted. So these are muted in the state that it returns, and the forecast does not repeat them.
func obstacleReasons(s cluster.State, f cluster.Failure, accept []string, concerns func(subject string) bool) (Reasons, cluster.State) {
	reasons := ProblemReasons(s, accept, concerns)
	if !s.Ceph.Runs() {
		return reasons, s
	}
	return append(reasons, Unaccepted(s.RecoveryObstacles(f), accept)...), s.Accept(s.Ceph.BlockingCodes())
}

// unknownLoss is the reason if it is unknown whether the cluster survives the loss of a node.
func unknownLoss(node, why string) Reason {
	p := cluster.Problem{Text: fmt.Sprintf("it is unknown whether the cluster survives the loss of %s: %s", node, why)}
	if why == cluster.OfflineOSDsAreUp {
		p.Fix = "bring that node back, or check that its OSDs answer `ceph tell osd.ID version`"
		p.Accept = AcceptOfflineOSDs
	}
	return Reason{Code: LossUnknown, Text: p.Reason()}
}

// OfflineReasons is a reason if a node does not exist or is offline.
func OfflineReasons(s cluster.State, node string) Reasons {
	switch n, ok := s.Node(node); {
	case !ok:
		return Because(NoSuchNode, "%s", NoSuchNodeText(node, s.NodeNames()))
	case !n.Online:
		return Because(NodeAlreadyOffline, "%s is already offline; start it first", node)
	}
	return nil
}

// NoSuchNodeText is the text of a reason or an error.
func NoSuchNodeText(node string, all []string) string {
	return fmt.Sprintf("the cluster has no node %s; its nodes are %s", node, strings.Join(all, ", "))
}

// ProblemReasons are the problems of some subjects that block operations and are not accepted.
func ProblemReasons(s cluster.State, accept []string, concerns func(subject string) bool) Reasons {
	var blocking []cluster.Problem
	for _, p := range s.Accept(accept).Obstacles() {
		if concerns(p.Subject) {
			blocking = append(blocking, p)
		}
	}
	return Unaccepted(blocking, accept)
}

// IsCeph reports whether the subject of a problem is Ceph.
func IsCeph(subject string) bool { return subject == "Ceph" }

// TaskReasons are the tasks that run on a node, and the migrations on other nodes.
func (c *Cluster) TaskReasons(ctx context.Context, s cluster.State, node string, accept []string) (reasons Reasons, err error) {
	tasks, err := c.ClusterTasks(ctx, s.Reader)
	for _, t := range tasks {
		canAffectNode := t.Node == node || IsMigration(t)
		if t.Runs() && canAffectNode && !IsHarmless(t) {
			task := s.NamedTask(string(t.Type), string(t.ID)) + " on " + t.Node
			reasons = append(reasons, UnlessAccepted(accept, AcceptTasks, TaskRunning, "a task is running: %s; wait until it ends", task)...)
		}
	}
	return reasons, err
}
