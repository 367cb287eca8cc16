package nodes

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// readOwnStorages returns the storages of a machine that is in no cluster. A member has none of its own.
func readOwnStorages(ctx context.Context, api pve.API, members Known[pve.Members]) Known[[]pve.Storage] {
	if members.Or(pve.Members{}).Name != "" {
		return Is([]pve.Storage{})
	}
	return known(pve.Storages().List(ctx, api))
}

// readLocations sets Machine.HasLocation for the local storages of the cluster that want.Storages names.
func (i *Inventory) readLocations(ctx context.Context, targets []Target, want Want) {
	var local []pve.Storage
	for _, s := range i.Storages.Or(nil) {
		if s.IsOnLocalDisks() && slices.Contains(want.Storages, s.ID) {
			local = append(local, s)
		}
	}
	if len(local) == 0 {
		return
	}

	found, _ := parallel.Map(targets, func(t Target) (map[string]Known[bool], error) {
		if m, _ := i.Node(t.Name); t.Shell == nil || m.Version.Err() != nil {
			return nil, nil
		}
		has := map[string]Known[bool]{}
		for _, s := range local {
			has[s.ID] = known(HasStorageLocation(ctx, t.Shell, s))
		}
		return has, nil // each fact carries its own error
	})
	for n := range i.Nodes {
		i.Nodes[n].HasLocation = found[n]
	}
}
