package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// rebootSettings are the settings of guests that were changed for the work on their node, and that have to be restored.
type rebootSettings struct {
	// HAIgnored are the HA guests that stay on the node, and whose requested HA state was changed from "started" to "ignored".
	HAIgnored []int `json:"haIgnored,omitempty"`
	// HAStopped is only in the files of earlier releases. It has the HA guests that HA rules allow on no other node, and whose requested
	// HA state was set to "stopped".
	HAStopped []int `json:"haStopped,omitempty"`
	// NoBoot are the guests whose "Start at boot" was switched off. The boot would have started them although they were off, or before
	// their turn.
	NoBoot []int `json:"noBoot,omitempty"`
}

// Describe returns a sentence for each kind of setting that is still changed.
func (r rebootSettings) Describe(s cluster.State) (state []string) {
	if len(r.HAIgnored) > 0 {
		state = append(state, "the requested HA state of "+guestNames(s, r.HAIgnored)+" is ignored")
	}
	if len(r.HAStopped) > 0 {
		state = append(state, "the requested HA state of "+guestNames(s, r.HAStopped)+" is stopped")
	}
	if len(r.NoBoot) > 0 {
		state = append(state, "\"Start at boot\" of "+guestNames(s, r.NoBoot)+" is switched off")
	}
	return state
}

// stoppedOnBootGuests returns the guests of a node that are off and have "Start at boot". It leaves out HA guests that are requested as
// started. Other HA guests are included, because a boot starts them too while HA ignores them, for example after `quorate shutdown`.
func stoppedOnBootGuests(ctx context.Context, c *operation.Cluster, s cluster.State, node string) (guests []pve.Guest, err error) {
	all, err := pve.ReadNodeGuests(ctx, c.Nodes.API(s.SourceNode), node)
	if err != nil {
		return nil, err
	}
	for _, g := range all {
		service, _ := s.HA.Service(g.SID())
		if !g.IsOff() || g.Template || service.Requested == pve.HARequestStarted {
			continue
		}
		config, err := pve.Read[struct {
			OnBoot pve.Bool `json:"onboot"`
		}](ctx, c.Nodes.API(s.SourceNode), pve.NodePath(node, fmt.Sprintf("%s/%d/config", g.Kind, g.VMID)))
		if err != nil {
			return nil, err
		}
		if config.OnBoot.V {
			guests = append(guests, g)
		}
	}
	return guests, nil
}

// PrepareReboot stops the guests that stay on the node. It also switches off "Start at boot" for the guests that are off, so that
// the reboot does not start them. AfterReboot restores both. notes has a sentence for each guest that was stopped by force.
func (l *GuestList) PrepareReboot(ctx context.Context, s cluster.State, log *operation.EventLog) (notes []string, err error) {
	off, err := stoppedOnBootGuests(ctx, l.c, s, l.node)
	if err != nil {
		return nil, err
	}
	// The guests in l.Off have to run again, so the boot may start them.
	off = slices.DeleteFunc(off, func(g pve.Guest) bool { return slices.Contains(l.Off, g.VMID) })
	if err := l.keepOffAtBoot(ctx, off, "the guest is off", log); err != nil {
		return nil, err
	}

	_, notes, err = l.stopLeft(ctx, log)
	return notes, err
}

// keepOffAtBoot switches off "Start at boot" for guests. It first saves that the option has to be restored.
func (l *GuestList) keepOffAtBoot(ctx context.Context, guests []pve.Guest, why string, log *operation.EventLog) error {
	for _, g := range guests {
		l.NoBoot = operation.Union(l.NoBoot, []int{g.VMID})
	}
	if err := l.save(ctx); err != nil {
		return err
	}

	for _, g := range guests {
		log.Change(l.node, fmt.Sprintf("switch off \"Start at boot\" of %s until after the reboot, because %s", g, why))
		if err := l.setOnBoot(ctx, g, false, log); err != nil {
			return err
		}
	}
	return nil
}

// setOnBoot switches "Start at boot" of a guest on or off. If Proxmox VE refuses to switch it off, as it does for a locked guest, that
// is only a warning, and the guest is removed from NoBoot.
func (l *GuestList) setOnBoot(ctx context.Context, g pve.Guest, on bool, log *operation.EventLog) error {
	value := "0"
	if on {
		value = "1"
	}
	err := l.c.Run(ctx, g.Node, nodes.Change(g.Program(), "set", strconv.Itoa(g.VMID), "--onboot", value))
	if _, refused := errors.AsType[*nodes.CommandError](err); refused && !on {
		log.Warning(l.node, "", fmt.Sprintf("the reboot may start %s: %v", g, err), nil)
		l.NoBoot = withoutID(l.NoBoot, g.VMID)
		return l.save(ctx)
	}
	return err
}

func (l *GuestList) requestHAState(ctx context.Context, s cluster.State, g pve.Guest, state pve.HARequest) error {
	return operation.RequestHAState(ctx, l.c.Nodes.API(s.SourceNode), g.SID(), state)
}

// restoreHAStates lets HA start the guests of HAStopped. The node can be offline.
func (l *GuestList) restoreHAStates(ctx context.Context, s cluster.State, log *operation.EventLog) error {
	for _, g := range s.Guests {
		service, _ := s.HA.Service(g.SID())
		if slices.Contains(l.HAStopped, g.VMID) && service.Requested == pve.HARequestStopped {
			log.Change(l.node, fmt.Sprintf("let HA start %s again", g))
			if err := l.requestHAState(ctx, s, g, pve.HARequestStarted); err != nil {
				return err
			}
		}
	}
	l.HAStopped = nil
	return l.save(ctx)
}

// restoreSettings restores the settings that PrepareReboot has changed. The node has to be online.
func (l *GuestList) restoreSettings(ctx context.Context, s cluster.State, log *operation.EventLog) error {
	if err := l.restoreHAStates(ctx, s, log); err != nil || len(l.NoBoot) == 0 {
		return err
	}
	if err := l.waitBooted(ctx); err != nil {
		return err
	}
	for _, g := range s.Guests {
		if slices.Contains(l.NoBoot, g.VMID) {
			log.Change(l.node, fmt.Sprintf("switch on \"Start at boot\" of %s again", g))
			if err := l.setOnBoot(ctx, g, true, log); err != nil {
				return err
			}
		}
	}
	l.NoBoot = nil
	return l.save(ctx)
}

// waitBooted waits until systemd has finished the boot of the node. That includes the start of the guests with "Start at boot", which
// can have a configured delay. A timeout is only a warning, because any other unit that never finishes its start also keeps the boot
// from ending.
func (l *GuestList) waitBooted(ctx context.Context) error {
	booted := func(ctx context.Context, _ cluster.State) (bool, string, error) {
		out, err := l.c.Nodes.Shell(l.node).Run(ctx, nodes.SystemState())
		if _, ran := errors.AsType[*nodes.CommandError](err); err != nil && !ran {
			return false, "", err
		}
		state := strings.TrimSpace(out.Stdout)
		return !slices.Contains([]string{"initializing", "starting", "stopping"}, state), "systemd is " + state, nil
	}
	err := l.c.WaitState(ctx, l.node+" to finish its boot", operation.PollEvery, guestStartLimit, booted)
	if errors.Is(err, wait.ErrTimeout) {
		l.c.Log("maintenance").Warning(l.node, "", err.Error(), nil)
		return nil
	}
	return err
}
