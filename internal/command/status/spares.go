package status

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// readSpares finds out which offline spares are not excused: those that have crashed, and those whose shutdown has stopped a guest with
// "Start at boot". After an error, no node is a spare.
func readSpares(ctx context.Context, c *operation.Cluster, s *cluster.State) error {
	err := c.FindCrashedSpares(ctx, s)
	for _, n := range s.Nodes {
		if err == nil && s.IsOffAsSpare(n.Name) {
			err = readGuestsOffWithSpare(ctx, c, s, n.Name)
		}
	}
	if err != nil {
		s.Normal.SpareNodes = nil
	}
	return err
}

func readGuestsOffWithSpare(ctx context.Context, c *operation.Cluster, s *cluster.State, node string) error {
	all, err := watch.ReadShutdownSigns(ctx, c.Nodes.API(s.SourceNode))
	signs := all[node]
	if err != nil || signs.StoppedAll.IsZero() {
		return err
	}

	for _, g := range s.Guests {
		stop, hasStop := signs.Stops[g.ID()]
		wentDown := signs.Stops == nil || hasStop && !stop.Before(signs.StopAllBegan)
		if g.Node != node || !wentDown || s.UnderHA(g) || cluster.HasNoAlertTag(g) {
			continue
		}

		config, err := nodes.Read(ctx, c.Nodes.Shell(s.SourceNode), configPath(node, g.ID()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if settingIn(config, "onboot") == "1" {
			addGuestOffWithSpare(s, g, signs)
		}
	}
	return nil
}

func addGuestOffWithSpare(s *cluster.State, g pve.Guest, signs pve.ShutdownSigns) {
	if s.AbsenceOf(g.Node).How == "" {
		s.Absences = append(s.Absences, cluster.Absence{Node: g.Node, Since: signs.StoppedAll, How: cluster.ShutDown})
	}
	s.LastSeen = slices.DeleteFunc(s.LastSeen, func(seen cluster.LastSeen) bool { return seen.VMID == g.VMID })
	s.LastSeen = append(s.LastSeen, cluster.LastSeen{
		VMID:       g.VMID,
		Kind:       g.Kind,
		Name:       g.Name,
		Node:       g.Node,
		Stopped:    signs.StoppedAll,
		AwaitsBoot: true,
	})
}
