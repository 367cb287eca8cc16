package status

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// readLeftOff adds the guests to s.Crashed that an operation has stopped and could not start again. A guest no longer counts once a
// task has started or stopped it, because a person has then dealt with it.
func readLeftOff(ctx context.Context, c *operation.Cluster, s *cluster.State) error {
	isUnexplained := func(g pve.Guest) bool {
		return s.IsOff(g) && !slices.ContainsFunc(s.Crashed, func(crashed pve.Guest) bool { return crashed.VMID == g.VMID })
	}
	if !slices.ContainsFunc(s.Guests, isUnexplained) {
		return nil
	}
	leftOff, err := c.ReadLeftOff(ctx, s.SourceNode)
	if err != nil {
		return err
	}

	for _, g := range s.Guests {
		since, isListed := leftOff[g.VMID]
		if !isListed || !isUnexplained(g) {
			continue
		}
		tasks, err := pve.ReadGuestTasks(ctx, c.Nodes.API(s.SourceNode), g)
		if err != nil {
			return err
		}
		settles := func(t pve.GuestTask) bool { return t.Result.Succeeded() && t.End.After(since) }
		if !slices.ContainsFunc(tasks, settles) {
			s.Crashed = append(s.Crashed, g)
		}
	}
	return nil
}
