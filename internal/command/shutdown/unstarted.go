package shutdown

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// scriptGuests matches the list of the guests that the script of a node starts.
var scriptGuests = regexp.MustCompile(`startall --force 1 --vms ([\d,]+)`)

// addScriptGuests adds the guests to the state that the scripts of these nodes have not started yet since an earlier shutdown. If the
// cluster starts without quorate, the script of the first node removes the saved state. The script of a slower node is then the only
// record of its guests, and this shutdown is about to replace it.
func (v *shutdownRun) addScriptGuests(ctx context.Context, names []string) {
	ctx, cancel := context.WithTimeout(ctx, readLimit(v.wanted()))
	defer cancel()

	all, _ := parallel.Map(names, func(node string) (guests []Guest, _ error) {
		script, _ := nodes.Read(ctx, v.Nodes.Shell(node), scriptFile) // normally, it does not exist
		list := scriptGuests.FindStringSubmatch(script)
		if list == nil {
			return nil, nil
		}

		for id := range strings.SplitSeq(list[1], ",") {
			vmid, _ := strconv.Atoi(id)
			if v.state.hasGuest(vmid) {
				continue
			}
			listed, isListed := v.seen.Guest(vmid)
			if !isListed {
				listed = pve.Guest{VMID: vmid, Kind: v.kindOf(ctx, node, vmid), Node: node}
			}
			g := newGuest(listed)
			_ = v.readStartup(ctx, &g) // after an error, the guest starts last
			guests = append(guests, g)
		}
		return guests, nil
	})

	for _, guests := range all {
		for _, g := range guests {
			v.state.putGuest(g)
		}
	}
}

// kindOf returns the kind of a guest without the API, which may not answer so soon after a boot.
func (v *shutdownRun) kindOf(ctx context.Context, node string, vmid int) string {
	file := fmt.Sprintf("%s/%s/%d.conf", pve.DefaultFilesRoot, pve.GuestDir(node, pve.KindContainer), vmid)
	if _, err := nodes.Read(ctx, v.Nodes.Shell(node), file); err == nil {
		return pve.KindContainer
	}
	return pve.KindVM
}
