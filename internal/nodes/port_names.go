package nodes

import (
	"context"
	"slices"
	"strings"
)

// BootRenamesPorts reports whether the pending network configuration of a node uses a port name that exists only after its next boot.
// pve-network-interface-pinning leaves such a configuration, with link files of systemd that have the new names. The node would boot
// without a network if only one of the two were used.
func BootRenamesPorts(ctx context.Context, s Shell) (bool, error) {
	pending, err := Read(ctx, s, PendingInterfacesFile)
	if err != nil {
		return false, err
	}
	words := strings.Fields(pending)

	rules, err := Run(ctx, s, Query("grep", "-RhsE", "^Name=", "/etc/systemd/network", "/usr/local/lib/systemd/network"))
	foundNothing := ExitedWith(err, 1, 2) && Stderr(err) == "" // 2 is for a directory that does not exist
	if err != nil && !foundNothing {
		return false, err
	}

	var ports []string
	for line := range strings.Lines(rules) {
		if name := strings.TrimSpace(strings.TrimPrefix(line, "Name=")); slices.Contains(words, name) {
			ports = append(ports, "/sys/class/net/"+name)
		}
	}
	exist, err := PathsExist(ctx, s, ports...)
	return slices.Contains(exist, false), err
}
