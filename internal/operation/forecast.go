package operation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
)

// forecastLimit is the time limit for each kind of data that is read for a forecast.
const forecastLimit = 30 * time.Second

// ReadFailover sets s.Failover, from which the forecast derives where HA guests can start. If the read fails, the error is stored in
// s.Unread, and that part of the forecast is unknown.
func (c *Cluster) ReadFailover(ctx context.Context, s *cluster.State) {
	err := Within(ctx, forecastLimit, func(ctx context.Context) error { return c.StateReader().ReadFailover(ctx, s) })
	if err != nil {
		s.Unread[cluster.PartFailover] = err
	}
}

// maxParallelCephCommands is the number of Ceph commands that run at the same time. They share one SSH connection, for which sshd allows ten
// sessions by default.
const maxParallelCephCommands = 5

// ReadAllNeeded asks Ceph for each node whether placement groups would go offline without the OSDs of that node. It stores the answers
// in s.Ceph.Needed. If an answer is unknown, s.Ceph.Unsure has the reason.
func (c *Cluster) ReadAllNeeded(ctx context.Context, s cluster.State) {
	if !s.Ceph.Runs() {
		return
	}
	failures, _ := parallel.MapLimit(s.Nodes, maxParallelCephCommands, func(n cluster.Node) (forecast.Failure, error) {
		return c.AskCeph(ctx, s.Ceph, forecast.Failure{Nodes: []string{n.Name}}), nil
	})
	for _, f := range failures {
		if f.Needed.Known {
			s.Ceph.Needed[f.Nodes[0]] = f.Needed.V
		} else if f.Unsure != "" {
			s.Ceph.Unsure = f.Unsure
		}
	}
}

// AskCeph asks Ceph whether placement groups would go offline if the failure f happened. It returns a copy of f with the answer in Needed.
// If there is no answer, Unsure says why.
func (c *Cluster) AskCeph(ctx context.Context, state *cluster.Ceph, f forecast.Failure) forecast.Failure {
	ids := forecast.LostOSDs(state, f)
	if len(ids) == 0 {
		return f
	}
	ctx, cancel := context.WithTimeout(ctx, forecastLimit)
	defer cancel()
	needed, unsure, err := c.OKToStop(ctx, state.Node, ids)
	f.Unsure = unsure
	if err != nil {
		f.Unsure = err.Error()
	}
	f.Needed.Known = f.Unsure == ""
	f.Needed.V = needed != ""
	return f
}

// cephAnswers are outputs of Ceph commands that were run over SSH, by the prefix of the command. The type implements ceph.Commander, so
// that the parser of the exporter can read these outputs.
type cephAnswers map[string]string

func (a cephAnswers) Send(c ceph.Command) ([]byte, error) { return []byte(a[c.Prefix]), nil }

// ReadLayout adds the OSDs and the CRUSH rules to state. It does nothing if Ceph does not run.
func (c *Cluster) ReadLayout(ctx context.Context, state *cluster.Ceph) error {
	if !state.Runs() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, forecastLimit)
	defer cancel()
	commands := ceph.LayoutCommands()
	outputs, err := parallel.MapLimit(commands, maxParallelCephCommands, func(command ceph.Command) (nodes.Output, error) {
		words := strings.Fields("ceph " + command.Prefix + " " + command.Detail + " --format json")
		return c.Nodes.Shell(state.Node).Run(ctx, nodes.Query(words...))
	})
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return fmt.Errorf("cannot read whether Ceph has room for a rebuild: %s", first)
	}

	answers := cephAnswers{}
	for i, command := range commands {
		answers[command.Prefix] = outputs[i].Stdout
	}
	layout, err := ceph.ReadLayout(answers)
	if err != nil {
		return fmt.Errorf("cannot read whether Ceph has room for a rebuild: %w", err)
	}

	forecast.SetLayout(state, layout)
	return nil
}

// CrashReasons returns the reasons why a node must not crash now, while its guests still run on it. It also returns the forecast for that
// crash. If the guests are migrated away first, use LossReasons instead.
func (c *Cluster) CrashReasons(ctx context.Context, s cluster.State, node string, accept ...string) (Reasons, forecast.Loss, error) {
	if reasons := OfflineReasons(s, node); reasons != nil {
		return reasons, forecast.Loss{}, nil
	}
	if err := c.readLoss(ctx, &s, node, accept); err != nil {
		return nil, forecast.Loss{}, err
	}
	if s.HA != nil && s.HA.Master == node {
		c.ReadHAManagers(ctx, &s)
	}
	reasons, s := obstacleReasons(s, forecast.NodeFailure(s, node), accept, func(subject string) bool { return subject != node })
	loss := forecast.NodeLoss(s, node)
	reasons = reasons.merge(Unaccepted(loss.Reasons, accept))

	// If a part of the forecast is unknown, that is a further reason to refuse. It is left out if the forecast has found a problem and the
	// operation is refused anyway. But if the user has accepted all problems, it must be added, or the operation would start.
	hasNoRefusal := len(reasons) == 0
	clusterUnknown := forecast.ClusterUnknown(s, node)
	showsClusterUnknown := hasNoRefusal || len(loss.Reasons) == 0
	failoverUnknown := loss.Unknown
	if hasNoRefusal {
		failoverUnknown = cmp.Or(loss.Unknown, loss.AlsoUnknown)
	}

	switch {
	case clusterUnknown != "" && showsClusterUnknown:
		reasons = append(reasons, unknownLoss(node, clusterUnknown))
	case failoverUnknown != "":
		reasons = append(reasons, UnlessAccepted(accept, cluster.AcceptFailover, LossUnknown,
			"it is unknown whether the HA guests of %s start on other nodes: %s", node, failoverUnknown)...)
	}
	return reasons, loss, nil
}

// OSDLossReasons returns the reasons why an OSD that is up must not stop now.
func (c *Cluster) OSDLossReasons(ctx context.Context, s cluster.State, id int, accept ...string) (Reasons, error) {
	if slices.Contains(accept, AcceptOfflineOSDs) {
		s.TrustsOfflineOSDs = true
	}
	needed, unsure, err := c.OKToStop(ctx, s.Ceph.Node, []int{id})
	if err != nil {
		return nil, err
	}
	f := forecast.Failure{OSDs: []int{id}, Needed: pve.Bool{V: needed != "", Known: unsure == ""}, Unsure: unsure}

	reasons, s := obstacleReasons(s, f, accept, IsCeph)
	lost, unknown := forecast.CephLoss(s, f)
	reasons = reasons.merge(Unaccepted(lost, accept))
	switch {
	case unsure != "":
		reasons.Add(cluster.PGsWouldGoOffline, "Ceph cannot lose this OSD: %s", unsure)
	case unknown != "":
		reasons = append(reasons, unknownLoss(f.String(), unknown))
	}
	return reasons, nil
}

// readLoss reads what the forecast needs for the loss of a node, and adds it to s: whether Ceph needs the OSDs of the node, where the
// quorum device runs, and where the HA guests of the node can start.
func (c *Cluster) readLoss(ctx context.Context, s *cluster.State, node string, accept []string) error {
	if slices.Contains(accept, AcceptOfflineOSDs) {
		s.TrustsOfflineOSDs = true
	}
	if err := c.ReadNeeded(ctx, s.Ceph, node); err != nil {
		return err
	}
	c.LocateQDevice(ctx, s)
	if slices.ContainsFunc(s.Guests, func(g pve.Guest) bool { return g.Node == node && s.UnderHA(g) }) {
		c.ReadFailover(ctx, s)
	}
	return nil
}
