package migrate

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// The keys of Move.Budget, which sets an upper limit for each of these times.
const (
	BudgetDowntime = "downtime" // measured by QEMU
	BudgetGap      = "gap"      // measured by the probe
	BudgetDuration = "duration" // from the request until the guest runs on the target
)

// A Move is the migration of a guest.
type Move struct {
	VMID   int
	Guest  string // instead of VMID: the ID in any form, such as vm:100 or qemu/100, or a name that only one guest has
	Target string
	Probe  operation.Prober // checks during the migration whether the guest answers; may be nil
	Budget operation.Budget
	Accept []string // names of the risks that the user accepts, see operation.Acceptable
}

// moveLimit is the timeout of a migration. It is so long that it should never apply, because guests can be large and networks slow.
// A caller that needs a shorter limit sets it in its context.
const moveLimit = 24 * time.Hour

// Kinds of migrations.
const (
	MoveLive    = "live"
	MoveOffline = "offline" // the guest does not run
	MoveRestart = "restart" // a running container is stopped, moved and started again, because it cannot move live
)

// Run moves a guest. The error is a *RefusedError if nothing was changed, and an *UnfinishedError if the guest may not
// be on its target.
func Run(ctx context.Context, c *operation.Cluster, m Move) (*MoveReport, error) {
	return RunWithProgress(ctx, c, m, nil)
}

// ShowProgress is called after each read of the status of a migration's task.
type ShowProgress func(ctx context.Context, upid string, status operation.TaskStatus, g pve.Guest)

// RunWithProgress is like Run, but calls show to report the progress. If show is nil, it reports the progress as Run does.
func RunWithProgress(ctx context.Context, c *operation.Cluster, m Move, show ShowProgress) (*MoveReport, error) {
	selector, err := guestSelector(m.Guest, m.VMID)
	if err != nil {
		return nil, err
	}

	what := fmt.Sprintf("migrate %s to %s", selector, m.Target)
	withOptionalLock := *c
	withOptionalLock.LockOptional = true // the cluster lock is not essential here, because Proxmox VE itself locks the guest
	c, s, unlock, err := withOptionalLock.Begin(ctx, what, what)
	if err != nil {
		return nil, err
	}
	defer unlock()

	listed, err := selector.Find(s.Guests)
	if err != nil {
		return nil, operation.Refuse(what, operation.Because(operation.NoSuchGuest, "%v", err))
	}
	what = fmt.Sprintf("migrate %s to %s", listed, m.Target)
	g := operation.GuestStatus{Guest: listed}
	if n, _ := s.Node(g.Node); n.Online && g.Node != m.Target {
		if g, err = c.GuestStatus(ctx, listed); err != nil {
			return nil, err
		}
	}

	r := &MoveReport{Cluster: c.Name, Guest: g.SID(), Name: g.Name, Source: g.Node, Target: m.Target, HA: s.UnderHA(g.Guest)}
	if g.Node == m.Target {
		return r, nil
	}

	finder := NewTargetFinder(c, s, g.Guest)
	finder.nodes = []string{g.Node, m.Target}
	reasons, err := finder.moveReasons(ctx, g.Guest, m)
	if err := cmp.Or(err, operation.Refuse(what, reasons)); err != nil {
		return nil, err
	}

	r.Moved = true
	r.Way = MoveLive
	if g.IsOff() {
		r.Way = MoveOffline
	} else if g.Kind == "lxc" {
		r.Way = MoveRestart
	}

	v := &runningMove{c: c, guest: g.Guest, log: c.Log("migrate"), show: show, report: r}
	if show == nil {
		v.show = c.MigrationReporter(v.log).ReportTask
	}
	return r, v.run(ctx, m)
}

// guestSelector returns a selector for the guest that text names. If text is empty, it selects the guest with the VMID.
func guestSelector(text string, vmid int) (pve.GuestSelector, error) {
	if text == "" {
		return pve.GuestSelector{ID: pve.GuestID{VMID: vmid}}, nil
	}
	selector, err := pve.ParseGuestSelector(text)
	if err != nil {
		return selector, &operation.UsageError{Text: err.Error()}
	}
	return selector, nil
}

// A runningMove holds the state of one migration, from its request to its report.
type runningMove struct {
	c            *operation.Cluster
	guest        pve.Guest       // the guest as it was before the migration
	earlierTasks map[string]bool // UPIDs of earlier migrations of the guest
	log          *operation.EventLog
	show         ShowProgress
	report       *MoveReport
}

// run starts the migration, waits for its end, and fills the report.
func (v *runningMove) run(ctx context.Context, m Move) (err error) {
	if v.earlierTasks, err = v.taskIDs(ctx); err != nil {
		return err
	}

	r := v.report
	stop := operation.WatchProbe(ctx, m.Probe, &r.ProbeResult)
	defer stop()

	v.log.Change(v.guest.Node, fmt.Sprintf("move %s to %s (%s migration)", v.guest, m.Target, r.Way))
	began := v.c.Clock.Now()
	if err := v.start(ctx); err != nil {
		return v.describeFailure(ctx, fmt.Errorf("migration of %s to %s: %w", v.guest, m.Target, err))
	}
	if r.HA {
		if err := v.waitHA(ctx); err != nil {
			return v.describeFailure(ctx, err)
		}
	}
	r.Duration = operation.SecondsOf(v.c.Clock.Now().Sub(began))

	// Wait for the next answer to the probe. The gap can be measured only once the guest answers again, which can be after the end of
	// the migration.
	if m.Probe != nil {
		v.log.Progress(m.Target, wait.Line(m.Probe.String()+" to answer", ""))
		if err := operation.AwaitAnswer(ctx, m.Probe, operation.AnswerAfter); err != nil {
			v.log.Progress(m.Target, fmt.Sprintf("%s does not answer after the migration: %v", m.Probe, err))
		}
	}
	stop()

	v.readTaskLog(ctx)
	r.Over = operation.Exceeded(m.Budget, map[string]*operation.Seconds{
		BudgetDowntime: r.Downtime,
		BudgetGap:      r.Gap,
		BudgetDuration: r.Duration,
	})
	return nil
}

// start requests the migration, and returns when its task has ended. For an HA guest, that task only passes the request to the HA
// manager, so the guest has not moved yet.
func (v *runningMove) start(ctx context.Context) error {
	p := pve.Params{"target": v.report.Target}
	switch v.report.Way {
	case MoveLive:
		p["online"] = true
		p["with-local-disks"] = true // has no effect without local disks; the checks have refused those that must not be copied
	case MoveRestart:
		p["restart"] = true
	}

	var upid string
	path := fmt.Sprintf("/nodes/%s/%s/%d/migrate", v.guest.Node, v.guest.Kind, v.guest.VMID)
	err := v.c.Nodes.API(v.guest.Node).Do(ctx, "POST", path, p, &upid)
	if err != nil {
		if upid = v.findNewTask(ctx); upid == "" {
			return err
		}
		v.log.Progress(v.guest.Node, "the reply of the API was lost, but the migration has started: "+upid)
	}

	v.report.UPID = upid
	v.log.Task(v.guest.Node, upid)
	return v.c.Tasks(moveLimit).WaitWith(ctx, upid, v.log.Reporter, func(ctx context.Context, status operation.TaskStatus) string {
		v.show(ctx, upid, status, v.guest)
		return ""
	})
}

// taskType returns the type of the task that moves the guest.
func (v *runningMove) taskType() pve.TaskType {
	if v.guest.Kind == "lxc" {
		return pve.TaskMigrateContainer
	}
	return pve.TaskMigrateVM
}

// taskIDs returns the UPIDs of all migration tasks of the guest on its source node. A new task is recognized by comparing two such
// lists. Its start time would be unreliable, because the clocks of this machine and the node can differ.
func (v *runningMove) taskIDs(ctx context.Context) (map[string]bool, error) {
	path := fmt.Sprintf("/nodes/%s/tasks?source=all&typefilter=%s&vmid=%d", v.guest.Node, v.taskType(), v.guest.VMID)
	rows, err := pve.Read[[]pve.Task](ctx, v.c.Nodes.API(v.guest.Node), path)
	all := map[string]bool{}
	for _, r := range rows {
		all[r.UPID] = true
	}
	return all, err
}

// findNewTask returns the UPID of this migration, which is the task that is not in earlierTasks. It returns "" if the migration has
// not started, or if the node does not answer.
func (v *runningMove) findNewTask(ctx context.Context) string {
	all, _ := v.taskIDs(ctx)
	for upid := range all {
		if !v.earlierTasks[upid] {
			return upid
		}
	}
	return ""
}

// haReactionLimit is how long the HA manager may take to start a migration. The manager works in rounds of 10 s.
const haReactionLimit = time.Minute

// waitHA returns when the HA manager has moved the guest, and has started it if it ran before.
func (v *runningMove) waitHA(ctx context.Context) error {
	w := &haMoveWatch{move: v, began: v.c.Clock.Now()}
	w.c = v.c.ShownIn(v.log, v.guest.Node)
	return w.c.WaitService(ctx, "move", v.guest, moveLimit, func(ctx context.Context, s pve.HAService) (bool, string, error) {
		if err := w.followTask(ctx); err != nil {
			return false, "", err
		}
		done, err := w.checkService(ctx, s)
		return done, "", err
	})
}

// An haMoveWatch follows a migration that the HA manager carries out.
type haMoveWatch struct {
	move  *runningMove
	c     *operation.Cluster // shows its waits in the log of the move
	began time.Time

	task       string // UPID of the migration that HA has started, "" until there is one
	taskEnded  bool
	hasReacted bool // the HA manager has begun to move the guest
	hasArrived bool // the HA manager has listed the guest on the target
}

// followTask looks for the task of the migration, and shows its progress. It returns an error if the task has failed.
func (w *haMoveWatch) followTask(ctx context.Context) error {
	v := w.move
	if w.task == "" {
		if w.task = v.findNewTask(ctx); w.task != "" {
			v.report.UPID = w.task
			v.log.Task(v.guest.Node, w.task)
		}
	}
	if w.task == "" || w.taskEnded {
		return nil
	}

	// A failed read is no error: if the source node has failed, its task cannot be read, and only the HA state shows the result.
	status, err := v.c.Tasks(moveLimit).Status(ctx, w.task)
	v.show(ctx, w.task, status, v.guest)
	w.taskEnded = err == nil && status.Ended()
	if w.taskEnded && status.Failed() {
		return v.c.Tasks(moveLimit).Failure(ctx, w.task, status.Exit)
	}
	return nil
}

// checkService decides from the HA state of the guest whether the migration is done, has failed, or continues.
func (w *haMoveWatch) checkService(ctx context.Context, s pve.HAService) (done bool, err error) {
	guest, target := w.move.guest, w.move.report.Target
	onTarget := s.Node == target
	w.hasReacted = w.hasReacted || s.State.Phase() == pve.HAMoving || onTarget

	// If the guest has arrived and leaves the target again, it may have failed to start there: the HA manager then tries another node.
	leavesTarget := !onTarget || s.Target != ""
	if w.taskEnded && w.hasArrived && leavesTarget {
		if why := w.c.WhyNotStarted(ctx, guest.VMID, target); why != "" {
			return false, fmt.Errorf("the HA manager moves %s away from %s again%s", guest, target, why)
		}
	}
	w.hasArrived = w.hasArrived || onTarget

	runs := s.State == pve.HAServiceStarted && s.Running
	isSettled := runs || s.State == pve.HAServiceStopped
	switch {
	case s.SID == "":
		return false, fmt.Errorf("%s is no longer under HA", guest)
	case s.State == pve.HAServiceError:
		why := w.c.WhyNotStarted(ctx, guest.VMID, s.Node)
		return false, fmt.Errorf("the HA state of %s is \"error\" on %s%s; "+
			"reset it with `ha-manager set %s --state disabled`, then set the state to started", guest, s.Node, why, s.SID)
	case onTarget && isSettled:
		return true, nil
	case runs && s.Node != guest.Node:
		return false, fmt.Errorf("the HA manager moved %s to %s instead", guest, s.Node)
	case onTarget && s.Target == guest.Node:
		return false, fmt.Errorf("the HA manager moves %s back to %s, because its HA rules prefer that node; "+
			"check its HA group or node affinity rule, and failback", guest, s.Target)
	case !w.hasReacted && w.move.c.Clock.Now().Sub(w.began) > haReactionLimit:
		return false, fmt.Errorf("the HA manager did not start the migration within %s; "+
			"its HA rules may not allow %s on %s, see `journalctl -u pve-ha-crm` on the master", haReactionLimit, guest, target)
	}
	return false, nil
}
