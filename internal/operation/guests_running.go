package operation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// guestRestartLimit is how long the end of an operation waits for guests to run again, because the HA manager may still be starting them.
const guestRestartLimit = 2 * time.Minute

// maxParallelNodes is the number of nodes whose guests are read at the same time.
const maxParallelNodes = 6

// RunningGuests returns the guests that run on the nodes that are online.
func RunningGuests(ctx context.Context, c *Cluster, s cluster.State) ([]pve.Guest, error) {
	all, err := parallel.MapLimit(s.Nodes, maxParallelNodes, func(n cluster.Node) ([]pve.Guest, error) {
		if !n.Online {
			return nil, nil
		}
		return c.RunningOn(ctx, s.SourceNode, n.Name)
	})
	return slices.Concat(all...), err
}

// InUse returns the VMIDs of the guests in running. It leaves out VMs that are off and being backed up. Those only seem to run, because
// Proxmox VE starts a paused QEMU process for the backup.
func InUse(ctx context.Context, c *Cluster, running []pve.Guest) ([]int, error) {
	var ids []int
	for _, g := range running {
		if g.Lock.IsOfBackup() {
			now, err := c.GuestStatus(ctx, g)
			if err != nil {
				return nil, err
			}
			if now.Exact().IsOff() {
				continue
			}
		}
		ids = append(ids, g.VMID)
	}
	return ids, nil
}

// InUseOf returns the VMIDs in vmids whose guests run now. A VM does not count if it is off and has a QEMU process only for its backup.
func InUseOf(ctx context.Context, c *Cluster, s cluster.State, vmids []int) ([]int, error) {
	running, err := RunningGuests(ctx, c, s)
	if err != nil {
		return nil, err
	}
	isOther := func(g pve.Guest) bool { return !slices.Contains(vmids, g.VMID) }
	return InUse(ctx, c, slices.DeleteFunc(running, isOther))
}

// Union returns the numbers of both lists, sorted and without duplicates.
func Union(a, b []int) []int {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// NotRunning returns a sentence for each of these guests that does not run. It leaves out guests that were removed.
func NotRunning(ctx context.Context, c *Cluster, s cluster.State, vmids []int) (sentences []string, err error) {
	if len(vmids) == 0 {
		return nil, nil
	}

	running, err := InUseOf(ctx, c, s, vmids)
	if err != nil {
		return nil, err
	}

	for _, g := range s.Guests {
		if !slices.Contains(vmids, g.VMID) || slices.Contains(running, g.VMID) {
			continue
		}

		text := fmt.Sprintf("%s ran before, and does not run on %s now", g, g.Node)
		if n, _ := s.Node(g.Node); !n.Online {
			sentences = append(sentences, text+": the node is offline")
			continue
		}
		if v, underHA := s.HA.Service(g.SID()); underHA {
			text += fmt.Sprintf(": its HA state is %q", v.State)
		}
		sentences = append(sentences, text+c.WhyNotStarted(ctx, g.VMID, g.Node))
	}
	return sentences, nil
}

// WaitRunning waits until these guests run, for guestRestartLimit at most. It returns a sentence for each guest that is still off then.
func WaitRunning(ctx context.Context, c *Cluster, vmids []int) (sentences []string, err error) {
	if len(vmids) == 0 {
		return nil, nil
	}
	allRun := func(ctx context.Context, s cluster.State) (bool, string, error) {
		now, err := NotRunning(ctx, c, s, vmids)
		if err == nil {
			sentences = now
		}
		return err == nil && len(now) == 0, strings.Join(now, "; "), err
	}
	err = c.WaitState(ctx, "guests to run again", PollEvery, guestRestartLimit, allRun)
	if errors.Is(err, wait.ErrTimeout) && len(sentences) > 0 {
		return sentences, nil
	}
	return nil, err
}
