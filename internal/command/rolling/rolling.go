package rolling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/operation"
)

// The values of Update.Reboot, which say when a node reboots after its update.
const (
	RebootAuto   = "auto" // only if the reboot would start another kernel
	RebootAlways = "always"
	RebootNever  = "never"
)

// An Update updates the nodes one after the other.
type Update struct {
	Nodes  []string // the nodes to update; empty for all
	Reboot string   // RebootAuto, RebootAlways or RebootNever
	Leave  []int    // VMIDs of guests that stay on their node and are stopped for its reboot
	Accept []string // names of the risks that the user accepts, see operation.Acceptable
	// NoReboot are the nodes that had no reboot in the confirmed plan. They do not reboot, even if apt finds a new kernel later.
	NoReboot []string
	// Confirm gets the plan before anything is changed. With nil, the update starts without confirmation.
	Confirm func(*Report) (bool, error)
}

// nodes returns the nodes to update, in the order of c.Names. It returns a usage error for a name that is no node of the cluster.
func (u Update) nodes(c *operation.Cluster) ([]string, error) {
	for _, n := range u.Nodes {
		if !slices.Contains(c.Names, n) {
			return nil, &operation.UsageError{Text: operation.NoSuchNodeText(n, c.Names)}
		}
	}

	names := slices.Clone(c.Names)
	if len(u.Nodes) > 0 {
		names = slices.DeleteFunc(names, func(n string) bool { return !slices.Contains(u.Nodes, n) })
	}
	return names, nil
}

// mayReboot reports whether the user allows a reboot of a node.
func (u Update) mayReboot(node string) bool {
	return u.Reboot != RebootNever && !slices.Contains(u.NoReboot, node)
}

// reboots reports whether a node with the kernels of h has to reboot now. With RebootAlways, a node that an interrupted run has
// already rebooted does not reboot again, unless that would start another kernel.
func (u Update) reboots(node string, h Host, resumed bool) bool {
	if !u.mayReboot(node) {
		return false
	}

	bootsOtherKernel := h.Kernel != h.Boots
	if u.Reboot == RebootAlways {
		alreadyRebooted := resumed && h.startedBootID != "" && h.startedBootID != h.bootID
		return !alreadyRebooted || bootsOtherKernel
	}
	return bootsOtherKernel
}

// willReboot predicts, before the installation, whether a node will reboot. It includes a kernel among the pending updates. Only
// after the installation is the answer certain.
func (u Update) willReboot(node string, h Host, resumed bool) bool {
	rebootsIntoNewKernel := u.mayReboot(node) && h.installsKernel()
	return u.reboots(node, h, resumed) || rebootsIntoNewKernel
}

// nextNode selects the next node of left to update. A node that an interrupted run has left unfinished or in maintenance mode comes
// first. The node that runs the update comes last. The HA master comes just before it, because another node has to take over that
// role when it goes into maintenance mode.
func nextNode(ctx context.Context, c *operation.Cluster, s cluster.State, left []string, saved *savedUpdate) (*NodeUpdate, error) {
	m, err := maintenance.ReadHAManager(ctx, c, s.SourceNode)
	if err != nil {
		return nil, err
	}
	for _, node := range left {
		if !m.Requested(node) {
			continue
		}
		if own, err := leftInMaintenance(ctx, c, s, saved, node); own || err != nil {
			return &NodeUpdate{Node: node, Resumed: true, ownsMaintenance: true}, err
		}
	}

	node := saved.unfinishedNode(c.Clock.Now())
	resumed := slices.Contains(left, node)
	if !resumed {
		node = firstInOrder(left, c.OwnNode, s)
	}

	// The update may own a maintenance that HA does not show yet: the request of an interrupted run can still be in the HA manager's queue.
	return &NodeUpdate{Node: node, Resumed: resumed, ownsMaintenance: saved.ownsMaintenance(node)}, nil
}

// firstInOrder returns the first node of left that is neither ownNode nor the HA master. If there is none, it returns the HA
// master. It returns ownNode only if no other node is left.
func firstInOrder(left []string, ownNode string, s cluster.State) string {
	if len(left) > 1 {
		left = without(left, ownNode)
	}
	for _, node := range left {
		if node != s.HA.Master {
			return node
		}
	}
	return left[0]
}

// without returns a copy of the list all, with the element one removed.
func without(all []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(n string) bool { return n == one })
}

// Plan returns what Run would do, from the current package lists. It changes nothing.
func Plan(ctx context.Context, c *operation.Cluster, u Update) (*Report, error) {
	left, err := u.nodes(c)
	if err != nil {
		return nil, err
	}
	s, err := c.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	saved, _, err := readSavedUpdate(ctx, c)
	if err != nil {
		return nil, err
	}
	r, err := planNodes(ctx, c, u, s, left, saved)
	if err != nil {
		return nil, err
	}
	r.Problems = status.CriticalProblems(ctx, c)
	return r, nil
}

// Run updates the nodes. It checks all of them before its first change, and stops at the first node that fails. The next run
// continues with that node.
func Run(ctx context.Context, c *operation.Cluster, u Update) (*Report, error) {
	left, err := u.nodes(c)
	if err != nil {
		return nil, err
	}

	if u.Confirm != nil {
		plan, err := Plan(ctx, c, u)
		if err != nil {
			return nil, err
		}
		if yes, err := u.Confirm(plan); err != nil || !yes {
			return nil, cmp.Or(err, operation.ErrNotConfirmed)
		}
		u.NoReboot = plan.WithoutReboot()
	}

	c, _, unlock, err := maintenance.Begin(ctx, c, "rolling-update", "update "+strings.Join(left, ", "))
	if err != nil {
		return nil, err
	}
	defer unlock()

	r := &rollingRun{c: c, update: u, left: left, nodeCount: len(left), report: &Report{Cluster: c.Name}}
	r.report.unchecked = slices.DeleteFunc(slices.Clone(c.Names), func(n string) bool { return slices.Contains(left, n) })
	if r.saved, r.sameJob, err = readSavedUpdate(ctx, c); err != nil {
		return nil, err
	}
	for _, n := range r.saved.Done {
		r.report.Nodes = append(r.report.Nodes, n)
		r.left = without(r.left, n.Node)
	}

	if err = r.run(ctx); err != nil {
		err = r.describeFailure(ctx, err)
	}
	if ctx.Err() == nil {
		r.report.Problems = status.CriticalProblems(ctx, c)
	}
	return r.report, err
}

// A rollingRun is one call of a rolling update.
type rollingRun struct {
	c      *operation.Cluster
	update Update
	left   []string // the nodes that are not updated yet
	// nodeCount is the number of all nodes to update, for the progress in percent.
	nodeCount int
	saved     *savedUpdate
	sameJob   bool    // this job has written saved in an earlier call, for example before its own node rebooted
	plan      *Report // the plan that checkAll has made; nil until then
	report    *Report
}

func (r *rollingRun) run(ctx context.Context) error {
	if err := maintenance.WaitReturn(ctx, r.c, checkLimit); err != nil {
		return err
	}

	for len(r.left) > 0 {
		if err := r.updateNext(ctx); err != nil {
			return err
		}
	}

	stranded, unchecked, err := maintenance.StrandedGuests(ctx, r.c) // includes guests that an earlier run has left off
	if err != nil {
		return err
	}
	r.report.Warnings = unchecked
	if r.report.NotRunning, err = operation.WaitRunning(ctx, r.c, operation.Union(r.saved.Ran, stranded)); err != nil {
		return err
	}

	if err := r.finish(ctx); err != nil {
		return err
	}
	r.report.Duration = operation.SecondsOf(r.c.Clock.Now().Sub(r.saved.Began))
	return nil
}

// finish removes the saved state after the last node. If the update runs as a job, the file stays and has the results, so that a job
// that is resumed after this point does not begin again. The file also stays while it has an unfinished node.
func (r *rollingRun) finish(ctx context.Context) error {
	nothingSaved := !r.hasChanged() && len(r.saved.Ran) == 0
	keepsEarlierRecord := r.saved.Current != nil && r.report.isUnchanged() // an earlier run has left a node unfinished
	switch {
	case nothingSaved, keepsEarlierRecord:
		return nil
	case r.saved.ID == "" && r.saved.Current == nil:
		return operation.RemoveSaved(ctx, r.c, rollingFile)
	}

	r.saved.Ran = nil
	return r.saved.save(ctx, r.c)
}

// hasChanged reports whether this job has changed a node, in this call or in an earlier one.
func (r *rollingRun) hasChanged() bool { return r.sameJob || !r.report.isUnchanged() }

// updateNext updates the next node, and adds the result to the report. Before it begins the first new node, it checks all nodes with
// checkAll. If an earlier run has left a node unfinished, that node comes before this check, because the guests of the other nodes may
// need it as a target.
func (r *rollingRun) updateNext(ctx context.Context) error {
	s, err := readStateWithRetry(ctx, r.c)
	if err != nil {
		return err
	}
	next, err := nextNode(ctx, r.c, s, r.left, r.saved)
	if err != nil {
		return err
	}

	if !next.Resumed && r.plan == nil {
		if err := r.checkAll(ctx); err != nil {
			return err
		}
	}

	node := next.Node
	v := r.newNodeRun(next)
	err = v.run(ctx)
	r.report.Nodes = append(r.report.Nodes, *v.NodeUpdate)
	if err != nil {
		return err
	}

	r.left = without(r.left, node)
	r.saved.Done = r.report.Nodes
	if v.Skipped && v.earlier == nil {
		return nil
	}
	r.saved.Current = nil
	if err := r.saved.save(ctx, r.c); err != nil {
		return err
	}

	if len(v.notStarted) > 0 && len(r.left) > 0 { // stop here, because the guests of the next nodes could fail to start too
		return fmt.Errorf("after the update of %s: %s", node, strings.Join(v.notStarted, "; "))
	}
	return nil
}

// newNodeRun prepares the update of one node.
func (r *rollingRun) newNodeRun(next *NodeUpdate) *nodeRun {
	v := &nodeRun{NodeUpdate: next, c: r.c, update: r.update, saved: r.saved, touched: next.Resumed}
	v.log = r.c.Log("rolling-update")
	v.log.Percent = 100 * (r.nodeCount - len(r.left)) / r.nodeCount
	v.listsAreFresh = !next.Resumed && r.report.isUnchanged() // checkAll has just refreshed the package lists
	if r.hasChanged() || next.Resumed {
		v.checkLimit = checkLimit
	}
	if n := r.saved.node(next.Node); n != nil {
		v.earlier = n
		v.sameJob = r.sameJob
	}
	return v
}

// describeFailure is called when the update has failed with err. It adds the guests that do not run to the report. It returns err
// with the lists of updated and remaining nodes, unless err already describes the state or no node was updated.
func (r *rollingRun) describeFailure(ctx context.Context, err error) error {
	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()

	if len(r.saved.Ran) > 0 {
		if s, err := r.c.ReadState(ctx); err == nil { // a failed read is ignored, because err matters more
			r.report.NotRunning, _ = operation.NotRunning(ctx, r.c, s, r.saved.Ran)
		}
	}

	var done []string
	for _, n := range r.report.Nodes {
		if n.Done && !n.Skipped {
			done = append(done, n.Node)
		}
	}
	var unfinished *operation.UnfinishedError
	if errors.As(err, &unfinished) || done == nil {
		return err
	}

	state := "updated: " + strings.Join(done, ", ")
	if len(r.left) > 0 {
		state += "; not updated yet: " + strings.Join(r.left, ", ")
	}
	return operation.Unfinished(err, state, "run this command again to continue")
}

// readStateWithRetry reads the state of the cluster. It retries for a while, because an update restarts the API of its node.
func readStateWithRetry(ctx context.Context, c *operation.Cluster) (cluster.State, error) {
	return operation.ReadStateWithin(ctx, c, readStateLimit)
}

// Time limits of a rolling update.
const (
	readStateLimit   = 2 * time.Minute
	checkLimit       = 15 * time.Minute // for the checks to succeed again after the update has changed a node
	rebootLimit      = 20 * time.Minute
	answerLimit      = 15 * time.Second // for one answer of a node that is rebooting
	recoveryInterval = 15 * time.Second
	recoveryLimit    = time.Hour // for Ceph to recover after the update of a node
	upgradeLimit     = time.Hour
)
