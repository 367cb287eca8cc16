package rolling

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
)

// checkAll refreshes the package lists of the remaining nodes, and plans their updates. It refuses the whole update if one of the
// nodes cannot be updated.
func (r *rollingRun) checkAll(ctx context.Context) error {
	s, err := readStateWithRetry(ctx, r.c)
	if err != nil {
		return err
	}
	log := r.c.Log("rolling-update")
	if s, err = r.c.ShownIn(log, "").WaitLostOSDs(ctx, s, r.update.Accept); err != nil {
		return err
	}

	failures := refreshAll(ctx, r.c, s, r.left)
	var refused operation.RefusedError
	var blocked []string
	for i, err := range failures {
		if err == nil {
			continue
		}
		if ctx.Err() != nil || !isRepositoryError(err) {
			return err
		}
		blocked = append(blocked, r.left[i])
		refused.Reasons = append(refused.Reasons, err.Error())
	}

	// If this update has already changed a node, the checks may fail only because the cluster is still recovering, so wait for them to
	// succeed. Otherwise, decide on the first plan that could be made.
	check := func(ctx context.Context, s cluster.State) (bool, string, error) {
		r.plan, err = planNodes(ctx, r.c, r.update, s, r.left, r.saved)
		mustWait := !r.plan.OK() && r.hasChanged()
		return err == nil && !mustWait, strings.Join(r.plan.obstacles(), "; "), err
	}
	limit := readStateLimit
	if r.hasChanged() {
		limit = checkLimit
	}
	if err := r.c.ShownIn(log, "").WaitState(ctx, "the checks of all nodes to succeed", recoveryInterval, limit, check); err != nil {
		return err
	}

	for _, n := range r.plan.Nodes {
		if n.Blocks {
			blocked = append(blocked, n.Node)
		}
	}
	if blocked == nil {
		return nil
	}

	slices.Sort(blocked)
	refused.What = "update " + strings.Join(slices.Compact(blocked), ", ")
	refused.Reasons = append(refused.Reasons, r.plan.obstacles()...)
	return &refused
}

// refreshAll refreshes the package lists of the nodes that are online. It returns an error or nil for each name.
func refreshAll(ctx context.Context, c *operation.Cluster, s cluster.State, names []string) []error {
	log := c.Log("rolling-update")
	log.Progress("", "refresh the package lists of "+strings.Join(names, ", ")+", and check the nodes")
	defer c.Waiting(progress.Wait{For: "the package lists of all nodes", Until: c.Clock.Now().Add(operation.TaskLimit)})()
	report := onlyProgress(log)
	failures, _ := parallel.Map(names, func(node string) (error, error) {
		if n, _ := s.Node(node); !n.Online {
			return nil, nil // the plan reports that the node is offline
		}
		return refreshLists(ctx, c, node, report), nil
	})
	return failures
}

// onlyProgress returns a Reporter for tasks that run at the same time. It passes only their progress events to log, one at a time.
func onlyProgress(log *operation.EventLog) operation.Reporter {
	// A channel serves as the lock. log.Send can block, and a goroutine that waits for a mutex would stop the clock of testing/synctest.
	sending := make(chan struct{}, 1)
	return operation.Reporter{Send: func(e ui.Event) {
		sending <- struct{}{}
		defer func() { <-sending }()
		if e.Event == ui.EventProgress {
			log.Send(e)
		}
	}}
}

// planNodes plans the update of nodes.
func planNodes(
	ctx context.Context, c *operation.Cluster, u Update, s cluster.State, left []string, saved *savedUpdate,
) (*Report, error) {
	r := &Report{Cluster: c.Name, Planned: true}
	continues := false
	stay := u.Leave
	for len(left) > 0 {
		next, err := nextNode(ctx, c, s, left, saved)
		if err != nil {
			return r, err
		}
		left = without(left, next.Node)
		v := &nodeRun{NodeUpdate: next, c: c, update: u}
		continues = continues || next.Resumed
		if err := v.planNode(ctx, s, r.isUnchanged(), continues); err != nil {
			return r, err
		}
		r.Nodes = append(r.Nodes, *v.NodeUpdate)
		stay = operation.Union(stay, v.bound)
	}

	if !continues {
		r.proposeLeave(ctx, c, u, s, stay)
	}
	return r, nil
}

// proposeLeave blocks each node with a guest that has to stay and is not in u.Leave. All of them get the same advice, with one list for
// the whole update. stay are the guests that do not move, however much memory is free.
func (r *Report) proposeLeave(ctx context.Context, c *operation.Cluster, u Update, s cluster.State, stay []int) {
	var rebooting []string
	for _, n := range r.Nodes {
		if n.Reboot && !n.isUnread() {
			rebooting = append(rebooting, n.Node)
		}
	}
	stay = maintenance.ProposeLeave(ctx, c, s, rebooting, stay, u.Accept)
	advice := maintenance.LeaveReasons(s, u.Leave, stay).Texts()

	for i, n := range r.Nodes {
		isMissing := func(g pve.Guest) bool {
			return g.Node == n.Node && slices.Contains(stay, g.VMID) && !slices.Contains(u.Leave, g.VMID)
		}
		if slices.ContainsFunc(s.Guests, isMissing) {
			r.Nodes[i].Reasons = append(n.Reasons, advice...)
			r.Nodes[i].Blocks = true
		}
	}
}

// planNode fills in the plan of one node, and decides whether its reasons block the whole update.
//
// first is true for the first node that has work to do. On that node, each reason blocks the update. On a later node, a running task
// does not block it, because the task can end before that node's turn.
//
// continues is true if this node or an earlier one is resumed after an interrupt. The resumed node may be in maintenance mode, which
// distorts the checks of the cluster. So on the later nodes, only reasons about packages block the update.
func (v *nodeRun) planNode(ctx context.Context, s cluster.State, first, continues bool) (err error) {
	n, _ := s.Node(v.Node)
	if n.Online {
		if v.Host, err = readHost(ctx, v.c, v.Node); err != nil {
			return err
		}
	}

	v.Reboot = v.update.willReboot(v.Node, v.Host, v.Resumed)
	v.Skipped = n.Online && !v.Resumed && !v.hasUpdates() && !v.Reboot
	if v.Skipped {
		return nil
	}

	if first {
		v.noteCephWarnings(s)
	}
	s.IgnoresRunningMachines = !first
	reasons, err := v.reasons(ctx, s)
	if err != nil {
		return err
	}

	if v.Reboot && n.Online {
		m := maintenance.Request{Node: v.Node, Leave: v.update.Leave, Accept: v.update.Accept}
		v.noteReboot(s, m.Leave)
		if !continues {
			guests, err := v.guestReasons(ctx, s.WithoutHA(m.Leave), m, first)
			if err != nil {
				return err
			}
			reasons = append(reasons, guests...)
		}
	}

	for _, reason := range reasons {
		if !slices.Contains(v.Reasons, reason.Text) {
			v.Reasons = append(v.Reasons, reason.Text)
		}
	}

	isLasting := func(r operation.Reason) bool { return r.Code != operation.TaskRunning }
	switch {
	case first:
		v.Blocks = len(reasons) > 0
	case continues:
		v.Blocks = len(v.Host.reasons(v.Node)) > 0
	default:
		v.Blocks = slices.ContainsFunc(reasons, isLasting)
	}
	return nil
}

// guestReasons returns why guests cannot leave the node. On any node but the first, the locks of guests are ignored while a task
// runs there, because the task can end and unlock them before that node's turn.
func (v *nodeRun) guestReasons(ctx context.Context, s cluster.State, m maintenance.Request, first bool) (operation.Reasons, error) {
	guests, err := maintenance.LeavingGuests(ctx, v.c, s, m)
	if err != nil {
		return nil, err
	}
	tasks, err := v.c.ClusterTasks(ctx, s.SourceNode)
	if err != nil {
		return nil, err
	}

	keepsNodeBusy := func(t pve.Task) bool { return t.Node == v.Node && t.Runs() && !operation.IsHarmless(t) }
	if !first && slices.ContainsFunc(tasks, keepsNodeBusy) {
		for i := range guests {
			guests[i].Lock = ""
		}
	}

	reasons, bound, err := maintenance.MoveReasons(ctx, v.c, s, m, guests)
	v.bound = bound
	return append(maintenance.MemoryReasons(s, m, guests), reasons...), err
}

// noteReboot adds notes about the side effects of the node's reboot: on the guests in stay, which remain on the node, and on this
// command if it runs there.
func (v *nodeRun) noteReboot(s cluster.State, stay []int) {
	for _, g := range s.Guests {
		if g.Node != v.Node || !slices.Contains(stay, g.VMID) || !g.IsOn() {
			continue
		}
		v.Notes = append(v.Notes, fmt.Sprintf("%s is off during the reboot, and is started afterwards", g))
		if g.Activity() == pve.Paused {
			v.Notes = append(v.Notes, fmt.Sprintf("%s is paused; it is resumed for its shutdown, and runs after the reboot", g))
		}
	}

	switch {
	case v.Node != v.c.OwnNode:
	case v.c.Job.AtBoot:
		v.Notes = append(v.Notes, "this node runs the update, which continues after the reboot")
	default:
		v.Notes = append(v.Notes, endsAtReboot)
	}
}

const endsAtReboot = "this command runs on this node and ends at the reboot; run it again afterwards to finish the update"

// obstacles returns the reasons of the nodes that block the update, without duplicates.
func (r *Report) obstacles() (all []string) {
	for _, n := range r.Nodes {
		for _, text := range n.Reasons {
			if n.Blocks && !slices.Contains(all, text) {
				all = append(all, text)
			}
		}
	}
	return all
}
