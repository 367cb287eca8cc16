package maintenance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// rememberVolumes notes in l.Volumes which volumes the guests have, so that isSafeToUnlock can compare them later. It skips guests
// that are not in Moving. An existing entry is kept, because a failed migration may have changed the configuration since it was made.
func (l *GuestList) rememberVolumes(ctx context.Context, s cluster.State, guests []pve.Guest) (err error) {
	all := map[int]string{}
	maps.Copy(all, l.Volumes)
	for _, g := range guests {
		if _, known := all[g.VMID]; known || !slices.Contains(l.Moving, g.VMID) {
			continue
		}
		if all[g.VMID], err = l.readVolumes(ctx, s, g); err != nil {
			return err
		}
	}
	if len(all) > 0 {
		l.Volumes = all
	}
	return nil
}

// readVolumes returns the volumes in the configuration of a guest, as "scsi0=local-lvm:vm-100-disk-0 scsi1=…".
func (l *GuestList) readVolumes(ctx context.Context, s cluster.State, g pve.Guest) (string, error) {
	config, err := pve.Read[pve.Settings](ctx, l.c.Nodes.API(s.SourceNode), pve.NodePath(g.Node, fmt.Sprintf("%s/%d/config", g.Kind, g.VMID)))
	if err != nil {
		return "", err
	}
	var volumes []string
	for _, need := range pve.NeedsOf(g.Kind, g.Node, config).Needs {
		if need.Kind == pve.NeedVolume {
			volumes = append(volumes, need.Key+"="+need.Name)
		}
	}
	return strings.Join(volumes, " "), nil
}

// staleLocks returns the guests of Moving that a failed migration has left locked, if it is safe to unlock them. A migration leaves
// its lock if the source node crashes or loses quorum.
//
// A guest whose configuration is still on the source does not run on the target: Proxmox VE moves the configuration before it resumes
// the guest there (PVE::QemuMigrate, phase3_cleanup).
func (l *GuestList) staleLocks(ctx context.Context, s cluster.State, log *operation.EventLog) (stale []pve.Guest, err error) {
	guests, err := l.lockedMovingGuests(ctx, s)
	if err != nil || len(guests) == 0 {
		return nil, err
	}

	tasks, err := l.c.ClusterTasks(ctx, s.SourceNode)
	if err != nil {
		return nil, err
	}
	for _, g := range guests {
		task, failed := failedMigration(tasks, g)
		if !failed {
			continue
		}
		isSafe, err := l.isSafeToUnlock(ctx, s, g, task, log)
		if err != nil {
			return nil, err
		}
		if !isSafe {
			continue
		}

		now, err := l.c.GuestStatus(ctx, g)
		if err != nil {
			return nil, err
		}
		if now.Lock.IsOfMigration() && !now.Paused() { // a paused VM is left to a person, because its memory can be on both nodes
			stale = append(stale, now.Guest)
		}
	}
	return stale, nil
}

// lockedMovingGuests returns the guests of Moving that have the lock of a migration. It returns none while the node is offline.
func (l *GuestList) lockedMovingGuests(ctx context.Context, s cluster.State) ([]pve.Guest, error) {
	if n, _ := s.Node(l.node); !n.Online || len(l.Moving) == 0 {
		return nil, nil
	}

	guests, err := pve.ReadNodeGuests(ctx, l.c.Nodes.API(s.SourceNode), l.node)
	if err != nil {
		return nil, err
	}
	// An HA guest on another node can have the lock of its migration back to this node.
	for _, g := range s.Guests {
		if n, _ := s.Node(g.Node); n.Online && g.Node != l.node && s.UnderHA(g) {
			guests = append(guests, g)
		}
	}

	var locked []pve.Guest
	for _, g := range guests {
		if g.Lock.IsOfMigration() && slices.Contains(l.Moving, g.VMID) {
			locked = append(locked, g)
		}
	}
	return locked, nil
}

// isSafeToUnlock reports whether a guest can run on its node after its migration has failed. If not, a warning gives the reason.
//
// A failed migration leaves the local disks of the guest intact. But the migration copies them to the target, where they can get new
// names, and the configuration may already have these names. On this node, the new names belong to other disks, or to none. So the
// guest is safe only if its volumes are the same as before the migration.
func (l *GuestList) isSafeToUnlock(
	ctx context.Context, s cluster.State, g pve.Guest, task pve.Task, log *operation.EventLog,
) (bool, error) {
	taskLog, err := pve.ReadTaskLog(ctx, l.c.Nodes.API(s.SourceNode), task.Node, task.UPID)
	if err != nil {
		return false, err
	}
	if strings.Contains(taskLog, remoteMigrationMark) {
		log.Warning(g.Node, task.UPID, fmt.Sprintf("%s stays locked: its last migration was to another cluster, and it can run there", g), nil)
		return false, nil
	}

	volumes, err := l.readVolumes(ctx, s, g)
	if err != nil {
		return false, err
	}
	before, known := l.Volumes[g.VMID]
	if !known {
		before = "unknown"
	}
	if volumes != before {
		log.Warning(g.Node, "", fmt.Sprintf("%s stays locked: its disks are %q, and were %q before its migration; "+
			"check its configuration, then run `%s` on %s", g, volumes, before, operation.UnlockGuest(g), g.Node), nil)
		return false, nil
	}
	return true, nil
}

// remoteMigrationMark is a line in the task log of a migration to another cluster (pve-guest-common, src/PVE/Tunnel.pm). That task can
// fail after the guest has moved, and the configuration stays on the source in any case. So the guest can run in the other cluster.
const remoteMigrationMark = "remote: started tunnel worker"

// failedMigration returns the last migration of a guest. failed is true if that migration has failed on the current node of the guest,
// and no other one runs. tasks must be sorted with the newest first.
//
// A lock alone does not prove a failure: a successful migration to another cluster leaves its lock on purpose.
func failedMigration(tasks []pve.Task, g pve.Guest) (task pve.Task, failed bool) {
	var own []pve.Task
	for _, t := range tasks {
		if operation.IsMigration(t) && string(t.ID) == strconv.Itoa(g.VMID) {
			own = append(own, t)
		}
	}
	if len(own) == 0 {
		return pve.Task{}, false
	}

	newest := own[0]
	anyRuns := slices.ContainsFunc(own, pve.Task.Runs)
	return newest, newest.Node == g.Node && newest.Failed() && !anyRuns
}

// removeStaleLocks unlocks the guests of staleLocks, and starts those that are off. It returns the guests that it has unlocked.
func (l *GuestList) removeStaleLocks(ctx context.Context, s cluster.State, log *operation.EventLog) ([]pve.Guest, error) {
	stale, err := l.staleLocks(ctx, s, log)
	if err != nil || len(stale) == 0 {
		return nil, err
	}

	for _, g := range stale {
		if !g.IsOn() && !s.UnderHA(g) {
			l.Off = operation.Union(l.Off, []int{g.VMID})
		}
	}
	// Save before unlocking: once the lock is gone, only the list shows that the guest has to be started.
	if err := l.save(ctx); err != nil {
		return nil, err
	}

	for i, g := range stale {
		if err := l.unlock(ctx, g, log); err != nil {
			return stale[:i], err
		}
	}
	return stale, l.startUnlocked(ctx, s, log)
}

// startUnlocked starts the guests that removeStaleLocks has added to Off.
func (l *GuestList) startUnlocked(ctx context.Context, s cluster.State, log *operation.EventLog) error {
	if err := l.startStopped(ctx, log); err != nil {
		return err
	}
	return l.noticeStarts(ctx, s)
}

// unlockAfterReturn unlocks the HA guests whose migration back to the node has failed.
func (l *GuestList) unlockAfterReturn(ctx context.Context) error {
	if len(l.Moving) == 0 {
		return nil
	}
	log := l.c.Log("maintenance")
	unlocked := func(ctx context.Context, s cluster.State) (bool, string, error) {
		stale, err := l.staleLocks(ctx, s, log)
		for _, g := range stale {
			if s.UnderHA(g) {
				l.repaired = true
				err = errors.Join(err, l.unlock(ctx, g, log))
			}
		}
		return err == nil, "", err
	}
	return l.c.WaitState(ctx, "the locks of the guests that have moved", operation.PollEvery, haStateLimit, unlocked)
}

func (l *GuestList) unlock(ctx context.Context, g pve.Guest, log *operation.EventLog) error {
	log.Change(g.Node, fmt.Sprintf("unlock %s, whose migration has failed", g))
	return l.c.Run(ctx, g.Node, operation.UnlockGuest(g))
}

// afterFailedMove removes the locks that failed migrations have left. failure is the error of the move, and the result is the error to
// report. If a lock was removed, the result says so. It then omits the state and the next step that failure has, because they are outdated.
func (l *GuestList) afterFailedMove(ctx context.Context, failure error, log *operation.EventLog) error {
	if ctx.Err() != nil {
		return failure
	}

	// The cause of the failed migration, such as a restart of pmxcfs, can still last. So the unlock is tried several times.
	var unlocked []pve.Guest
	offBefore := len(l.Off)
	retries := wait.Policy{Clock: l.c.Clock, Tries: 4, Pauses: []time.Duration{5 * time.Second}}
	err := wait.Retry(ctx, retries, func(ctx context.Context) error {
		s, err := l.c.ReadState(ctx)
		if err != nil {
			return err
		}
		more, err := l.removeStaleLocks(ctx, s, log)
		unlocked = append(unlocked, more...)
		if err != nil || len(more) > 0 {
			return err
		}
		if len(unlocked) > 0 || len(l.Off) > offBefore { // an earlier try has failed during or after the unlock
			return l.startUnlocked(ctx, s, log)
		}
		return nil
	})

	if err != nil { // only a warning, because the next run tries the unlock again
		log.Warning(l.node, "", err.Error(), nil)
	}
	if len(unlocked) == 0 {
		return failure
	}

	if migration, ok := errors.AsType[*operation.UnfinishedError](failure); ok {
		failure = migration.Unwrap()
	}
	var names []string
	for _, g := range unlocked {
		names = append(names, g.String())
	}
	return fmt.Errorf("%w; the lock of %s was removed", failure, strings.Join(names, ", "))
}
