package nodes

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// ReadGuestConfigs adds the settings of all VMs and containers. Over SSH, that is one command, which also covers nodes that are offline.
func (i *Inventory) ReadGuestConfigs(ctx context.Context, targets []Target) {
	guests, isKnown := i.Guests.Get()
	if !isKnown {
		i.GuestConfigs = Unknown[map[int]pve.Settings](i.Guests.Err())
		return
	}

	member := targets[slices.IndexFunc(targets, func(t Target) bool { return t.Name == i.SourceNode })]
	configs, err := guestConfigsFromFiles(ctx, member.Shell, guests)
	if err != nil {
		const parallelReads = 8
		configs, err = parallel.MapLimit(guests, parallelReads, func(g pve.Guest) (pve.Settings, error) {
			return pve.Read[pve.Settings](ctx, member.API, pve.NodePath(g.Node, g.ID().Label()+"/config"))
		})
	}

	byVMID := map[int]pve.Settings{}
	for k, config := range configs {
		byVMID[guests[k].VMID] = config
	}
	i.GuestConfigs = known(byVMID, err)
}

// guestConfigsFromFiles returns the settings of each guest, in the order of guests.
func guestConfigsFromFiles(ctx context.Context, shell Shell, guests []pve.Guest) (configs []pve.Settings, err error) {
	if shell == nil {
		return nil, ErrNoSSH
	}
	var dirs []string
	for _, g := range guests {
		dirs = append(dirs, pve.GuestDir(g.Node, g.Kind))
	}
	slices.Sort(dirs)
	files, err := readClusterFiles(ctx, shell, slices.Compact(dirs))
	if err != nil {
		return nil, err
	}

	for _, g := range guests {
		text, exists := files[fmt.Sprintf("%s/%d.conf", pve.GuestDir(g.Node, g.Kind), g.VMID)]
		if !exists {
			return nil, fmt.Errorf("%s has no configuration file on %s", g, g.Node)
		}
		configs = append(configs, pve.ParseGuestFile(text))
	}
	return configs, nil
}
