package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// maxParallelGuests is the number of guests that Read reads at the same time. The API of a node has three workers.
const maxParallelGuests = 6

// A stoppedGuest has the data that shows whether a guest is off on purpose: its option "Start at boot", and its last start and stop task.
type stoppedGuest struct {
	onBoot           bool
	started, stopped time.Time
	hasFailed        bool // its last task is a start that has failed
	err              error
}

// readCrashed reads the configuration and the tasks of the guests that are off, and adds those that have crashed to s.Crashed. It continues
// after an error, and returns the first one.
func readCrashed(ctx context.Context, c *operation.Cluster, s *cluster.State) (err error) {
	var off []pve.Guest
	for _, g := range s.Guests {
		if s.IsOffOrAwaitsStart(g) {
			off = append(off, g)
		}
	}
	found, _ := parallel.MapLimit(off, maxParallelGuests, func(g pve.Guest) (stoppedGuest, error) {
		return readStopped(ctx, c.Nodes.API(s.SourceNode), g), nil // the error is in the result
	})
	for i, g := range found {
		switch {
		case g.err != nil:
			err = cmp.Or(err, fmt.Errorf("%s: %w", off[i], g.err))
		case !g.hasFailed || !s.AddFailedStart(off[i], g.started):
			s.AddCrashed(off[i], g.onBoot, g.started, g.stopped)
		}
	}
	return err
}

func readStopped(ctx context.Context, api pve.API, g pve.Guest) stoppedGuest {
	config, err := pve.Read[struct {
		OnBoot pve.Bool `json:"onboot"`
	}](ctx, api, pve.NodePath(g.Node, fmt.Sprintf("%s/%d/config", g.Kind, g.VMID)))
	if err != nil || !config.OnBoot.V {
		return stoppedGuest{err: err}
	}
	tasks, err := pve.ReadGuestTasks(ctx, api, g)
	if err != nil {
		return stoppedGuest{err: err}
	}
	started, stopped := tasks.Last()
	return stoppedGuest{onBoot: true, started: started, stopped: stopped, hasFailed: tasks.Newest().IsFailedStart()}
}

// readNames fills in missing names of guests from their configuration files, which it reads over SSH. from is the node on which it
// reads them. The API has no names for the guests of a node that has reported nothing for five minutes.
func readNames(ctx context.Context, c *operation.Cluster, s *cluster.State, from string) error {
	var nameless []*pve.Guest
	for i, g := range s.Guests {
		if g.Name == "" && g.Activity() == pve.Unreported {
			nameless = append(nameless, &s.Guests[i])
		}
	}

	_, err := parallel.MapLimit(nameless, maxParallelGuests, func(g *pve.Guest) (struct{}, error) {
		config, err := nodes.Read(ctx, c.Nodes.Shell(from), configPath(g.Node, g.ID()))
		if errors.Is(err, fs.ErrNotExist) { // the guest has moved
			return struct{}{}, nil
		}
		g.Name = nameIn(config)
		return struct{}{}, err
	})

	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return errors.New(first)
	}
	return nil
}

// configPath returns the configuration file of a guest of a node.
func configPath(node string, id pve.GuestID) string {
	dir := "qemu-server"
	if id.Kind == pve.KindContainer {
		dir = "lxc"
	}
	return fmt.Sprintf("/etc/pve/nodes/%s/%s/%d.conf", node, dir, id.VMID)
}

// nameIn returns the name in the configuration of a VM or container.
func nameIn(config string) string {
	return cmp.Or(settingIn(config, "name"), settingIn(config, "hostname"))
}

// settingIn returns the value of a setting in the configuration of a VM or container, or "".
func settingIn(config, name string) string {
	current, _, _ := strings.Cut(config, "\n[") // without snapshots and pending changes
	for line := range strings.Lines(current) {
		if key, value, _ := strings.Cut(line, ":"); key == name {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
