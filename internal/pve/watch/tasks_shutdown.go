package watch

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// lastTime returns the end of a task, or its start if it still runs or was killed.
func lastTime(t NodeTask) time.Time { return later(t.Start, savedAt(t)) }

// shutdownSigns returns what tasks, ordered by their start, show about a shutdown of their node.
func shutdownSigns(tasks []NodeTask) pve.ShutdownSigns {
	signs := pve.ShutdownSigns{Stops: map[pve.GuestID]time.Time{}}
	for _, t := range tasks {
		followsStopAll := !signs.StoppedAll.IsZero() && t.Start.Sub(signs.StoppedAll) <= pve.ShutdownDelay
		startsGuests := t.Type == pve.TaskStartAll || t.Type.StartsGuest()

		switch {
		case t.Type == pve.TaskStopAll:
			signs.StopAllBegan = t.Start
			signs.StoppedAll = lastTime(t)
		case startsGuests && t.Start.After(signs.StoppedAll): // HA can restart a guest while stopall runs
			signs.StoppedAll = time.Time{}
		case followsStopAll && (t.Type.PowersOff() || t.Type.MigratesGuest()):
			signs.StoppedAll = later(signs.StoppedAll, lastTime(t))
		}

		if t.Type.StartsGuest() {
			delete(signs.Stops, guestOfTask(t))
		} else if t.Type.PowersOff() || t.Type.MigratesGuest() && t.OK() {
			signs.Stops[guestOfTask(t)] = lastTime(t)
		}
		signs.LastTask = later(signs.LastTask, lastTime(t))
	}
	return signs
}

// ReadShutdownSigns returns what /cluster/tasks shows about a shutdown of each node. pmxcfs keeps the last list of a node that has left.
func ReadShutdownSigns(ctx context.Context, api pve.API) (map[string]pve.ShutdownSigns, error) {
	ctx, cancel := context.WithTimeout(ctx, clusterTasksTimeout)
	defer cancel()
	tasks, err := readNodeTasks(ctx, api, "/cluster/tasks")
	if err != nil {
		return nil, fmt.Errorf("read the tasks of the cluster: %w", err)
	}

	slices.SortFunc(tasks, compareStarts)
	byNode := map[string][]NodeTask{}
	for _, t := range tasks {
		byNode[t.Node] = append(byNode[t.Node], t)
	}

	all := map[string]pve.ShutdownSigns{}
	for node, listed := range byNode {
		all[node] = shutdownSigns(listed)
		if isBurstOfStops(listed) {
			all[node] = withDroppedStopAll(all[node])
		}
	}
	return all, nil
}

// withDroppedStopAll returns the signs of a list from which the stops of a shutdown have pushed stopall, and maybe some of themselves.
func withDroppedStopAll(signs pve.ShutdownSigns) pve.ShutdownSigns {
	signs.Stops = nil
	signs.StoppedAll = signs.LastTask
	return signs
}

// wasShutDownBefore reports whether the node was shut down before a boot. seenAt is when it was last seen running before that, and can be
// zero. tasks are ordered by their start.
func wasShutDownBefore(boot, seenAt time.Time, tasks []NodeTask) pve.Bool {
	count, _ := slices.BinarySearchFunc(tasks, boot, func(t NodeTask, boot time.Time) int { return t.Start.Compare(boot) })
	if count == 0 {
		return pve.Bool{}
	}

	// If startall still waits for quorum at a shutdown, systemd ends it, and does not run stopall.
	if last := tasks[count-1]; last.Type == pve.TaskStartAll && !last.OK() {
		return pve.Bool{}
	}

	// Proxmox VE can notice the end of a task only after the boot.
	before := slices.Clone(tasks[:count])
	for i, t := range before {
		if t.End.After(boot) {
			before[i].End = t.Start
		}
	}

	signs := shutdownSigns(before)
	return pve.Bool{V: signs.StoppedAllBefore(later(signs.LastTask, seenAt)), Known: true}
}

// askedToStop returns the sorted labels of the guests that a task has tried to stop between the start of stopAll and the next boot. That
// includes the HA guests, which their agent stops after stopall. stopAll is zero if there was no such task.
func askedToStop(stopAll NodeTask, boot time.Time, tasks []NodeTask) (guests []string) {
	if stopAll.Start.IsZero() {
		return nil
	}

	for _, t := range tasks {
		if !t.Type.PowersOff() || t.Start.Before(stopAll.Start) || !t.Start.Before(boot) {
			continue
		}

		// A guest whose stop has failed ends with its node in a shutdown, but runs on after a bulk shutdown.
		mayHaveRunOn := !t.OK() && boot.Sub(t.End) > maxShutdownDuration
		if !mayHaveRunOn {
			guests = append(guests, guestOfTask(t).Label())
		}
	}

	slices.Sort(guests)
	return slices.Compact(guests)
}

// startAllWindow is the time after a boot in which its task startall begins. A later one is a bulk start.
const startAllWindow = 15 * time.Minute

// hasStartedAll reports whether the startall of a boot has tried to start each of its guests. That task succeeds even if a start fails. It
// fails if the node loses quorum, and then leaves out the remaining guests (pve-manager, API2/Nodes.pm).
func hasStartedAll(boot time.Time, tasks []NodeTask) bool {
	return slices.ContainsFunc(tasks, func(t NodeTask) bool {
		sinceBoot := t.Start.Sub(boot)
		return t.Type == pve.TaskStartAll && t.OK() && sinceBoot >= -pvestatdInterval && sinceBoot <= startAllWindow
	})
}
