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
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// A nodeRun is the update of one node. Its steps can be repeated after an interrupt: a step that is done already has no
// effect.
type nodeRun struct {
	*NodeUpdate   // the result so far
	c             *operation.Cluster
	update        Update
	log           *operation.EventLog
	checkLimit    time.Duration // how long the step check waits for the safety checks to succeed
	touched       bool          // this run or an interrupted one has changed the node
	evacuated     bool          // this run has requested maintenance mode
	ownsNoout     bool          // the OSD flag noout belongs to this update, which has to remove it
	listsAreFresh bool          // the package lists of the node were just refreshed
	saved         *savedUpdate
	earlier       *savedNode // what an interrupted run has saved about this node, or nil
	sameJob       bool       // the interrupted run was an earlier call of the same job
	rebooted      bool       // the interrupted run has installed the updates and rebooted the node
	began         time.Time
	notStarted    []string // guests that the reboot has stopped and that do not run, a sentence each
	leaves        bool     // HA guests stay on the node, so HA can be ignoring them even before the maintenance mode begins
	bound         []int    // in a plan: the guests that no other node can take
}

// run chooses the steps that the node needs, and carries them out.
func (v *nodeRun) run(ctx context.Context) error {
	v.began = v.c.Clock.Now()
	if v.sameJob {
		v.began = v.earlier.Began
	}
	v.ownsNoout = v.earlier != nil && v.earlier.Noout && v.Resumed
	v.leaves = v.earlier != nil && v.earlier.Leaves && v.Resumed
	if err := v.begin(ctx); err != nil {
		return v.describeFailure(ctx, err)
	}

	// If startedFile exists on a node that is not resumed, an earlier update has not finished there, and its packages may be half
	// installed.
	hasUnfinishedUpgrade := v.startedBootID != "" && !v.Resumed
	needsUpdate := v.hasUpdates() || v.update.reboots(v.Node, v.Host, v.Resumed) || hasUnfinishedUpgrade
	hasWork := needsUpdate && !v.rebooted
	if !hasWork && !v.Resumed {
		v.log.Progress(v.Node, "nothing to do")
		v.Skipped = true
		v.Done = true
		return nil
	}

	err := v.runSteps(ctx, v.steps(hasWork)...)
	*v.NodeUpdate = v.result()
	if err != nil {
		return v.describeFailure(ctx, err)
	}

	v.Done = true
	v.Duration = operation.SecondsOf(v.c.Clock.Now().Sub(v.began))
	v.log.Send(ui.Event{Event: ui.EventDone, Node: v.Node, Text: "(" + human.Count(len(v.Updates), "update") + ")"})
	return nil
}

// A nodeStep is one step of the update of a node. It gets a state of the cluster that was just read.
type nodeStep func(context.Context, cluster.State) error

// steps returns the steps that the node needs. Without hasWork, only the cleanup after an interrupted run is left.
func (v *nodeRun) steps(hasWork bool) []nodeStep {
	var steps []nodeStep
	switch {
	case !hasWork:
		steps = []nodeStep{v.adoptNoout}
	case v.Resumed || v.update.willReboot(v.Node, v.Host, v.Resumed):
		steps = []nodeStep{v.adoptNoout, v.check, v.saveRunningGuests, v.enterMaintenance, v.setNoout, v.check, v.upgrade, v.reboot}
	default:
		// No reboot is expected, so the guests stay. If the node needs one after all, the step reboot moves them away first.
		steps = []nodeStep{v.check, v.saveRunningGuests, v.upgrade, v.reboot}
	}
	return append(steps, v.startLeftGuests, v.waitCeph, v.unsetNoout, v.leaveMaintenance)
}

// result returns the result so far. The job may have begun this node in an earlier call, for example before it rebooted its own node.
// The result then includes what that call has done.
func (v *nodeRun) result() NodeUpdate {
	n := *v.NodeUpdate
	if !v.sameJob {
		return n
	}
	n.Resumed = v.earlier.Resumed
	n.Updates = v.earlier.Updates
	n.Removes = v.earlier.Removes
	if v.earlier.Reboot && !n.Reboot {
		n.Reboot = true
		n.Kernel = v.earlier.Kernel
		n.Boots = v.earlier.Boots
	}
	n.Notes = slices.Clone(v.earlier.Notes)
	for _, note := range v.Notes {
		if !slices.Contains(n.Notes, note) {
			n.Notes = append(n.Notes, note)
		}
	}
	return n
}

// save records this node as the current one in the saved update. It is called before a change, so that the next run can continue
// after an interrupt.
func (v *nodeRun) save(ctx context.Context) error {
	v.saved.Current = &savedNode{NodeUpdate: v.result(), Began: v.began, Noout: v.ownsNoout, Maintenance: new(v.ownsMaintenance)}
	v.saved.Current.Leaves = v.leaves
	return v.saved.save(ctx, v.c)
}

// saveOwnership saves whether the update has to remove noout and to end the maintenance mode. Unlike save, it keeps the rest of what
// is saved about the node, which may come from an earlier run.
func (v *nodeRun) saveOwnership(ctx context.Context) error {
	n := v.saved.node(v.Node)
	if n == nil {
		return v.save(ctx)
	}

	n.Noout = v.ownsNoout
	n.Leaves = v.leaves
	n.Maintenance = new(v.ownsMaintenance)
	return v.saved.save(ctx, v.c)
}

// clusterWithLog returns a copy of the cluster that shows its waits in the log of this node's update.
func (v *nodeRun) clusterWithLog() *operation.Cluster { return v.c.ShownIn(v.log, v.Node) }

// saveRunningGuests saves which guests run, so that the update can check at its end that they all run again.
func (v *nodeRun) saveRunningGuests(ctx context.Context, _ cluster.State) error {
	read := func(ctx context.Context, s cluster.State) (bool, string, error) {
		running, err := operation.RunningGuests(ctx, v.c, s)
		if err != nil {
			return false, "", err
		}
		ids, err := operation.InUse(ctx, v.c, running)
		v.saved.Ran = operation.Union(v.saved.Ran, ids)
		return err == nil, "", err
	}
	if err := v.clusterWithLog().WaitState(ctx, "the list of running guests", operation.PollEvery, readStateLimit, read); err != nil {
		return err
	}
	return v.save(ctx)
}

// runSteps runs the steps in order, until one fails. It reads the state of the cluster anew for each step.
func (v *nodeRun) runSteps(ctx context.Context, steps ...nodeStep) error {
	for _, step := range steps {
		s, err := readStateWithRetry(ctx, v.c)
		if err == nil {
			err = cmp.Or(step(ctx, s), ctx.Err())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// begin reads the updates and kernels of the node. For a resumed node, it first waits until the node is online, and tries up to
// three times: the interrupted run may have just requested a reboot, so the node can still go offline.
func (v *nodeRun) begin(ctx context.Context) error {
	if !v.Resumed {
		return v.refresh(ctx)
	}
	if v.sameJob {
		v.log.Change(v.Node, "continue the update")
	} else {
		v.log.Change(v.Node, "continue the update of an earlier run")
	}

	unlessLockLost := func(err error) bool { return !errors.Is(err, nodes.ErrLockLost) }
	policy := wait.Policy{Clock: v.c.Clock, Tries: 3, Again: unlessLockLost}
	return wait.Retry(ctx, policy, func(ctx context.Context) error {
		if err := v.waitOnline(ctx, v.Node+" to be back in the cluster", ""); err != nil {
			return err
		}
		if done, err := v.hasRebooted(ctx); done || err != nil {
			return err
		}
		return v.refresh(ctx)
	})
}

// hasRebooted reports whether an earlier run has installed the updates and rebooted the node. If so, it sets v.rebooted and v.Host,
// and the caller skips the refresh of the package lists. That refresh could fail, because the router to the repositories may be a
// guest of this node that is still off.
//
// If the same job has rebooted the node, newer updates are left for the next rolling update. Otherwise the result is false for a node
// that has updates or another kernel to boot, so that the node is updated again.
func (v *nodeRun) hasRebooted(ctx context.Context) (bool, error) {
	if v.earlier == nil || !v.earlier.Reboot {
		return false, nil
	}
	h, err := readHost(ctx, v.c, v.Node)
	if err != nil || h.startedBootID == h.bootID {
		return false, err
	}
	isOutdated := h.hasUpdates() || h.Kernel != h.Boots
	if isOutdated && !v.sameJob {
		return false, nil
	}

	v.noteKernel(h)
	v.Host = Host{Kernel: h.Kernel, Boots: h.Boots, bootID: h.bootID}
	v.rebooted = true
	return true, nil
}

// refresh updates the package lists, and reads the updates.
func (v *nodeRun) refresh(ctx context.Context) (err error) {
	if !v.listsAreFresh {
		v.log.Progress(v.Node, "refresh the package lists")
		defer v.c.Waiting(progress.Wait{For: "the package lists of " + v.Node, Until: v.c.Clock.Now().Add(operation.TaskLimit)})()
		if err = refreshLists(ctx, v.c, v.Node, v.log.Reporter); err != nil {
			return err
		}
	}
	v.Host, err = readHost(ctx, v.c, v.Node)
	return err
}

// reasons returns why the node cannot be updated now.
func (v *nodeRun) reasons(ctx context.Context, s cluster.State) (operation.Reasons, error) {
	accept := v.acceptedRisks()
	if v.Resumed || v.update.willReboot(v.Node, v.Host, v.Resumed) {
		s = s.WithoutHA(v.update.Leave)
	} else { // no guest moves, so none needs room on another node
		s.IgnoresRunningMachines = true
		accept = append(accept, cluster.AcceptMemory, cluster.AcceptFailover)
	}

	reasons, err := v.c.LossReasons(ctx, s, v.Node, accept...)
	if err != nil {
		return nil, err
	}
	inMaintenance, err := v.maintenanceReasons(ctx, s)
	if err != nil {
		return nil, err
	}
	network, err := v.pendingNetworkReasons(ctx)
	if err != nil {
		return nil, err
	}
	tasks, err := v.c.TaskReasons(ctx, s, v.Node, v.update.Accept)
	return slices.Concat(inMaintenance, reasons, network, tasks, v.Host.reasons(v.Node)), err
}

// acceptedRisks returns the risks that the user has accepted. It adds the check for OSD flags, because the update sets noout itself.
func (v *nodeRun) acceptedRisks() []string {
	return append([]string{cluster.FlagsCheck}, v.update.Accept...)
}

// check waits up to v.checkLimit until the safety checks find no reason against the update of the node. After that time, it refuses
// the update with the reasons.
func (v *nodeRun) check(ctx context.Context, _ cluster.State) error {
	var reasons operation.Reasons
	tolerates := func(ctx context.Context, s cluster.State) (_ bool, _ string, err error) {
		reasons, err = v.reasons(ctx, s)
		text := reasons.String()
		return err == nil && text == "", text, err
	}
	err := v.clusterWithLog().WaitState(ctx, "the cluster to survive the loss of "+v.Node, recoveryInterval, v.checkLimit, tolerates)
	if errors.Is(err, wait.ErrTimeout) && len(reasons) > 0 {
		return operation.Refuse("update "+v.Node, reasons)
	}
	return err
}

// upgrade installs the updates. After an interrupted run, it first finishes the installation of that run. If ctx is cancelled, apt
// still runs to its end, because packages would otherwise be half installed.
func (v *nodeRun) upgrade(ctx context.Context, _ cluster.State) error {
	v.touched = true
	if v.Resumed || v.startedBootID != "" {
		if err := v.finishPackages(ctx); err != nil {
			return err
		}
	}

	// Write the current boot ID to startedFile. The exception is a resumed run that has nothing to install: it keeps the old ID in the
	// file, because that ID shows whether the node has rebooted since the installation.
	if v.hasUpdates() || v.startedBootID == "" || !v.Resumed {
		if err := v.c.Run(ctx, v.Node, nodes.WriteFile(startedFile, "0644", []byte(v.bootID+"\n"))); err != nil {
			return err
		}
	}
	if !v.hasUpdates() {
		return nil
	}

	v.log.Change(v.Node, "install "+human.Count(len(v.Updates), "update")+" (apt-get dist-upgrade)")
	stop := context.AfterFunc(ctx, func() { v.log.Change(v.Node, "interrupted; stopping when apt has finished") })
	defer stop()
	end := "nothing does, because packages would be half installed; `quorate operation stop` stops the update when apt has finished"
	defer v.c.Waiting(progress.Wait{For: "apt on " + v.Node, Until: v.c.Clock.Now().Add(upgradeLimit), End: end})()

	err := operation.Within(context.WithoutCancel(ctx), upgradeLimit, func(ctx context.Context) error {
		return v.c.Run(ctx, v.Node, nodes.InstallPackages())
	})
	if err != nil {
		return &operation.Advice{Node: v.Node, Err: err, Do: "run `apt-get dist-upgrade` on this node to see the problem"}
	}
	return nil
}

// finishPackages configures the packages that an interrupted run has only unpacked. If the apt of that run is still running, it
// waits for its lock.
func (v *nodeRun) finishPackages(ctx context.Context) error {
	locked := func(err error) bool {
		failed, ok := errors.AsType[*nodes.CommandError](err)
		return ok && strings.Contains(failed.Stderr, "locked by another process")
	}
	poll := wait.Poll{
		Clock: v.c.Clock, What: "another apt or dpkg on " + v.Node, Every: recoveryInterval, Limit: upgradeLimit,
		Again: locked, Show: v.log.ShowWait(v.Node),
	}
	defer v.c.Waiting(progress.Wait{For: poll.What, Until: v.c.Clock.Now().Add(poll.Limit)})()
	return poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		err := v.c.Run(ctx, v.Node, nodes.FinishPackages())
		return err == nil, "", err
	})
}

// reboot reboots the node if necessary, and waits until it is online.
func (v *nodeRun) reboot(ctx context.Context, _ cluster.State) error {
	h, err := readHost(ctx, v.c, v.Node)
	if err != nil {
		return err
	}
	if len(h.Updates) > 0 {
		v.Notes = append(v.Notes, human.Count(len(h.Updates), "update")+" still available")
	}

	v.Reboot = v.update.reboots(v.Node, h, v.Resumed)
	if !v.Reboot {
		v.noteOldVersions(h)
		return nil
	}
	v.Kernel = h.Kernel
	v.Boots = h.Boots

	// The upgrade has taken time, in which a guest may have started on the node, or another node may have failed.
	if err := v.runSteps(ctx, v.enterMaintenance, v.setNoout, v.check, v.prepareReboot); err != nil {
		return err
	}
	if err := v.save(ctx); err != nil {
		return err
	}

	if v.Node == v.c.OwnNode && v.c.Job.AtBoot {
		v.announceOwnReboot()
	} else if v.Node == v.c.OwnNode {
		v.log.Warning(v.Node, "", endsAtReboot, nil)
	}
	v.log.Change(v.Node, "reboot")
	var lost *nodes.LostError // the reboot can close the SSH connection before the command returns
	if err := v.c.Run(ctx, v.Node, nodes.Reboot()); err != nil && !errors.As(err, &lost) {
		return err
	}

	if err := v.waitOnline(ctx, v.Node+" to reboot", h.bootID); err != nil {
		return &operation.Advice{Node: v.Node, Err: err, Do: "check the console of this node"}
	}
	if h, err = readHost(ctx, v.c, v.Node); err == nil {
		v.noteKernel(h)
	}
	return err
}

// announceOwnReboot tells the user that the node which runs the update reboots now. The message includes the commands that undo the
// changes, because the update cannot undo them if this node never comes back.
func (v *nodeRun) announceOwnReboot() {
	var undo []string
	if v.ownsMaintenance {
		undo = append(undo, "`quorate maintenance disable "+v.Node+" --force`")
	}
	if v.ownsNoout {
		undo = append(undo, "`ceph osd unset noout`")
	}

	e := ui.Event{
		Event: ui.EventChange,
		Node:  v.Node,
		Text:  "this node runs the update, which continues after the boot; `quorate operation follow` then shows it",
	}
	if undo != nil {
		e.IfLost = "if " + v.Node + " does not come back, run " + strings.Join(undo, " and ") + " on another node"
	}
	v.log.Send(e)
}

func (v *nodeRun) prepareReboot(ctx context.Context, s cluster.State) error {
	guests, err := maintenance.ReadGuestList(ctx, v.c, v.Node)
	if err != nil {
		return err
	}
	notes, err := guests.PrepareReboot(ctx, s, v.log)
	v.Notes = append(v.Notes, notes...)
	return err
}

// noteKernel adds a note to the result if, after its reboot, the node runs another kernel than the expected one.
func (v *nodeRun) noteKernel(h Host) {
	if h.Kernel != h.Boots {
		v.Notes = append(v.Notes,
			fmt.Sprintf("the running kernel is %s, although %s is installed; check `proxmox-boot-tool kernel list` on this node",
				h.Kernel, h.Boots))
	}
}

// startLeftGuests starts the guests that stayed on the node, and that its reboot has stopped. This comes before the wait for Ceph,
// because the recovery can take long.
func (v *nodeRun) startLeftGuests(ctx context.Context, s cluster.State) error {
	if !v.Reboot && !v.Resumed {
		return nil
	}
	guests, err := maintenance.ReadGuestList(ctx, v.c, v.Node)
	if err != nil {
		return err
	}
	return guests.AfterReboot(ctx, s, v.log)
}

// noteOldVersions adds notes to the result of a node that does not reboot. They say if the kernel or the Ceph daemons keep running in
// their old version.
func (v *nodeRun) noteOldVersions(h Host) {
	if h.Kernel != h.Boots {
		v.Notes = append(v.Notes, fmt.Sprintf("kernel %s runs until you reboot the node into %s", h.Kernel, h.Boots))
		if v.update.Reboot != RebootNever {
			v.Notes = append(v.Notes, "the confirmed plan had no reboot of this node; run this command again to reboot it")
		}
	}
	if slices.ContainsFunc(v.Updates, func(p Package) bool { return p.Name == "ceph" || strings.HasPrefix(p.Name, "ceph-") }) {
		v.Notes = append(v.Notes, "the Ceph daemons run the old version until you restart them: "+
			"run `systemctl restart ceph.target` on one node at a time, and wait for HEALTH_OK before the next one")
	}
}

// waitOnline waits until the node is in the cluster, has quorum, and answers through its API and SSH. To wait for a reboot, pass the
// boot ID from before it as oldBootID, and otherwise "".
func (v *nodeRun) waitOnline(ctx context.Context, what, oldBootID string) error {
	back := func(ctx context.Context, s cluster.State) (online bool, state string, _ error) {
		if n, _ := s.Node(v.Node); !n.Online {
			return false, "it is offline", nil
		}

		err := operation.Within(ctx, answerLimit, func(ctx context.Context) error {
			m, err := nodes.MembersAt(ctx, v.c.Nodes, v.Node)
			if err != nil || !m.Quorate {
				return cmp.Or(err, nodes.ErrNoQuorum)
			}
			id, err := v.c.Nodes.Shell(v.Node).Run(ctx, nodes.BootID())
			online = strings.TrimSpace(id.Stdout) != oldBootID
			state = "it has not shut down"
			return err
		})

		if err != nil { // wait after any error, because services that are starting can fail in unusual ways
			return false, err.Error(), nil
		}
		return online, state, nil
	}
	return v.clusterWithLog().WaitState(ctx, what, operation.PollEvery, rebootLimit, back, v.Node)
}

// markFinished removes startedFile from the node, so that the next run does not take its update for interrupted.
func (v *nodeRun) markFinished(ctx context.Context) error {
	v.touched = false
	return v.c.Run(ctx, v.Node, nodes.RemoveFile(startedFile))
}

// describeFailure adds the state of the node and the user's next step to err. It returns err unchanged if the update has not changed
// the node.
func (v *nodeRun) describeFailure(ctx context.Context, err error) error {
	if !v.touched {
		return err
	}

	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()

	state, undo := v.describeLeftovers(ctx)
	next := "correct the cause, then run this command again to continue with " + v.Node
	if undo != nil {
		next += "; or stop the update here with " + strings.Join(undo, " and ")
	}
	// An UnfinishedError comes from the maintenance mode. Keep only its cause, because state already describes the maintenance.
	if inner, ok := err.(*operation.UnfinishedError); ok {
		err = inner.Unwrap()
	}
	return operation.Unfinished(err, strings.Join(state, ", "), next)
}

// describeLeftovers reads the state in which a failed update has left the node. undo has the commands that take back what the
// update has changed.
func (v *nodeRun) describeLeftovers(ctx context.Context) (state, undo []string) {
	s, err := v.c.ReadState(ctx, v.Node)
	if err != nil {
		return []string{"the state of " + v.Node + " is unknown"}, nil
	}

	n, _ := s.Node(v.Node)
	manager, err := maintenance.ReadHAManager(ctx, v.c, s.SourceNode)
	inMaintenance := manager.Requested(v.Node) || n.HA == pve.HANodeMaintenance
	if inMaintenance {
		state = append(state, v.Node+" is in maintenance mode")
	} else if err != nil {
		state = append(state, "it is unknown whether "+v.Node+" is in maintenance mode")
	}
	mayBeInMaintenance := inMaintenance || err != nil
	if mayBeInMaintenance && v.ownsMaintenance {
		undo = append(undo, "`quorate maintenance disable "+v.Node+"`")
	}

	if !n.Online {
		state = append(state, v.Node+" is offline")
	}
	if s.Ceph.HasNoout() {
		state = append(state, "the OSD flag noout is set")
		if v.claimsNoout() {
			// List this command first. If the user runs it before `quorate maintenance disable`, that command sees that the flag is
			// gone, and removes it from the saved update.
			undo = slices.Insert(undo, 0, "`ceph osd unset noout`")
		}
	}

	if guests, err := maintenance.ReadGuestList(ctx, v.c, v.Node); err == nil {
		state = append(state, guests.Describe(s)...)
		if len(guests.HAIgnored) > 0 && !mayBeInMaintenance {
			undo = append(undo, "`quorate maintenance disable "+v.Node+"`")
		}
	}
	if state == nil {
		state = []string{v.Node + " is online"}
	}
	return state, undo
}
