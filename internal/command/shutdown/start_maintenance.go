package shutdown

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// MaintenanceFile returns the path of the file in which the maintenance of a node lists its guests.
func MaintenanceFile(node string) string {
	return "/etc/pve/priv/quorate-maintenance-" + node + ".json"
}

// describeMaintenanceGuests returns a sentence for each guest that is off because the shutdown has interrupted the maintenance or the
// update of its node. The start leaves such a guest to that operation, which may still have to reboot the node.
func (v *startRun) describeMaintenanceGuests(ctx context.Context) (missing []string) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()

	names := slices.DeleteFunc(v.readyNodes(), func(n string) bool { return !v.peer(n).answers })
	off, err := parallel.Map(names, func(n string) ([]pve.Guest, error) { return v.readMaintenanceGuests(ctx, n) })
	if err != nil {
		v.log.Warning("", "", "cannot check whether a maintenance has left guests off: "+err.Error(), nil)
	}

	for _, g := range slices.Concat(off...) {
		if _, ranBeforeShutdown := v.guests[g.VMID]; !ranBeforeShutdown {
			missing = append(missing, fmt.Sprintf("%s does not run on %s, and waits for the end of that node's update or maintenance", g, g.Node))
		}
	}
	return missing
}

// readMaintenanceGuests returns the guests of a node that are off, and that the end of its maintenance has to start.
func (v *startRun) readMaintenanceGuests(ctx context.Context, node string) ([]pve.Guest, error) {
	text, err := nodes.Read(ctx, v.Nodes.Shell(node), MaintenanceFile(node))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var list struct {
		Left []int `json:"left"`
		Off  []int `json:"off"`
	}
	if err := json.Unmarshal([]byte(text), &list); err != nil {
		return nil, fmt.Errorf("%s is damaged; remove it: %w", MaintenanceFile(node), err)
	}
	due := slices.Concat(list.Left, list.Off)

	guests, err := pve.ReadNodeGuests(ctx, v.api(node), node)
	return slices.DeleteFunc(guests, func(g pve.Guest) bool { return !g.IsOff() || !slices.Contains(due, g.VMID) }), err
}
