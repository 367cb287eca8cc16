package nodes

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// diskProbeScript is in Perl, which each node has, because a shell cannot open a device exclusively.
//
//go:embed disk_probe.pl
var diskProbeScript string

// A DiskProbe says what uses a disk or one of its partitions now, and what is on the disk.
//
// The disk list of Proxmox VE cannot answer that. It takes signatures from the database of udev, which does not see
// what a running guest or another host writes. And it is the same for an imported ZFS pool and an exported one.
type DiskProbe struct {
	Device   string   // the kernel's name, also if a link was probed
	Claimed  bool     // by a mount, swap, a ZFS pool, an md array, the device mapper or a loop device
	Programs []string // that have it open for writing
	Guests   []string // VMIDs of the guests whose configuration names it or its PCI controller, also of stopped ones

	Unreadable bool     // a read has failed or hangs, so the other fields can be incomplete
	Signatures []string // such as ext4 or LVM2_member; without those inside partitions
	Partitions []string // UUIDs from the table on the disk, which can be newer than the kernel's
	OSDs       []string // UUIDs from the labels of BlueStore outside of LVM
}

// ProbeDisks returns a DiskProbe for each of the disks or partitions, in their order.
func ProbeDisks(ctx context.Context, s Shell, devices ...string) ([]DiskProbe, error) {
	if len(devices) == 0 {
		return nil, nil
	}

	// With /etc/pve as an argument, the command fails while pmxcfs restarts, instead of finding no guests.
	c := Query(append([]string{"perl", "-", pve.DefaultFilesRoot}, devices...)...)
	c.Stdin = []byte(diskProbeScript)
	found := runAndParse(ctx, s, func(out string) ([]DiskProbe, error) { return parseDiskProbes(out, len(devices)) }, c)
	if err := found.Err(); err != nil {
		return nil, fmt.Errorf("check whether disks are in use: %w", err)
	}
	return found.Or(nil), nil
}

func parseDiskProbes(out string, count int) ([]DiskProbe, error) {
	out, complete := strings.CutSuffix(out, "\nend\n")
	if !complete || !strings.HasPrefix(out, "device ") {
		return nil, errors.New("the output is incomplete")
	}

	var all []DiskProbe
	for line := range strings.SplitSeq(out, "\n") {
		key, value, _ := strings.Cut(line, " ")
		if key == "device" {
			all = append(all, DiskProbe{Device: value})
			continue
		}

		p := &all[len(all)-1]
		switch key {
		case "claimed":
			p.Claimed = true
		case "program":
			p.Programs = append(p.Programs, value)
		case "guest":
			p.Guests = append(p.Guests, value)
		case "unreadable":
			p.Unreadable = true
		case "signature":
			p.Signatures = append(p.Signatures, value)
		case "partition":
			p.Partitions = append(p.Partitions, value)
		case "osd":
			p.OSDs = append(p.OSDs, value)
		default:
			return nil, fmt.Errorf("unknown line %q", line)
		}
	}

	if len(all) != count {
		return nil, fmt.Errorf("%d answers for %d devices", len(all), count)
	}
	return all, nil
}
