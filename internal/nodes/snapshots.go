package nodes

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A GuestSnapshot is a snapshot of a VM or container.
type GuestSnapshot struct {
	Guest pve.GuestID
	Name  string
	Taken time.Time
}

// ReadGuestSnapshots returns the snapshots of all guests of the cluster. It reads their configuration files with one
// command, because the API needs a request for each guest.
func ReadGuestSnapshots(ctx context.Context, shell Shell) ([]GuestSnapshot, error) {
	out, err := Run(ctx, shell, Query("grep", "-rE", "--include=*.conf", `^(\[|snaptime:)`, pve.DefaultFilesRoot+"/nodes"))
	// grep exits with 1 if no line matches. A file is missing if its guest has just been moved or deleted.
	if err != nil && !ExitedWith(err, 1) && !MissingInCluster(err) {
		return nil, err
	}
	return parseGuestSnapshots(out), nil
}

var snapshotLine = lazyregexp.New(`^/etc/pve/nodes/[^/]+/(qemu-server|lxc)/(\d{1,9})\.conf:(?:\[(\S+)\]|snaptime:\s*(\d{1,11}))\s*$`)

// parseGuestSnapshots reads lines of the form FILE:LINE. A snapshot is a section with the key snaptime. Other sections,
// such as that of the pending changes, do not have this key.
func parseGuestSnapshots(out string) (all []GuestSnapshot) {
	var section GuestSnapshot
	for line := range strings.Lines(out) {
		found := snapshotLine.FindStringSubmatch(line)
		if found == nil {
			continue
		}

		guest := pve.GuestID{Kind: pve.KindVM}
		if found[1] == "lxc" {
			guest.Kind = pve.KindContainer
		}
		guest.VMID, _ = strconv.Atoi(found[2]) // the pattern allows only a number

		if name := found[3]; name != "" {
			section = GuestSnapshot{Guest: guest, Name: name}
			continue
		}
		if seconds, _ := strconv.ParseInt(found[4], 10, 64); seconds > 0 && section.Guest == guest {
			section.Taken = time.Unix(seconds, 0).UTC()
			all = append(all, section)
		}
	}
	return all
}
