package nodes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// The network configuration of a node, and the one that Proxmox VE activates at the next reload or boot.
const (
	InterfacesFile        = "/etc/network/interfaces"
	PendingInterfacesFile = InterfacesFile + ".new"
)

// ReadPendingNetwork describes how the pending network configuration of a node differs from the active one. It returns "" if there is
// none, or if both are equal.
func ReadPendingNetwork(ctx context.Context, s Shell) (difference string, err error) {
	pending, err := Read(ctx, s, PendingInterfacesFile)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}

	active, err := Read(ctx, s, InterfacesFile)
	if err != nil || active == pending {
		return "", err
	}
	return interfacesDifference(active, pending), nil
}

// ResolvePendingNetwork is the advice for a pending network configuration. pve-network-interface-pinning leaves one too, whose ports get
// their names only at the next boot.
const ResolvePendingNetwork = "apply or revert it in the web interface under System > Network; if it only renames ports, reboot the node instead"

// An interfacesLine is a line of /etc/network/interfaces.
type interfacesLine struct {
	section string // the name of the interface; "" for a line such as `source`
	text    string
}

// interfacesDifference lists the lines that one file has and the other lacks, such as `vmbr0: removes "mtu 1500", adds "mtu 9000"`.
func interfacesDifference(active, pending string) string {
	before, after := interfacesLines(active), interfacesLines(pending)

	var sections []string
	edits := map[string][]string{}
	list := func(verb string, lines, others []interfacesLine) {
		for _, l := range lines {
			if slices.Contains(others, l) {
				continue
			}
			if edits[l.section] == nil {
				sections = append(sections, l.section)
			}
			edits[l.section] = append(edits[l.section], fmt.Sprintf("%s %q", verb, l.text))
		}
	}
	list("removes", before, after)
	list("adds", after, before)

	if sections == nil {
		return "only comments or the order of lines differ"
	}
	var parts []string
	for _, name := range sections {
		parts = append(parts, strings.TrimPrefix(name+": "+strings.Join(edits[name], ", "), ": "))
	}
	return strings.Join(parts, "; ")
}

// interfacesLines returns the lines of a file without its comments, and with single spaces.
func interfacesLines(file string) (lines []interfacesLine) {
	section := ""
	for line := range strings.Lines(file) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0, strings.HasPrefix(words[0], "#"):
			continue
		case len(words) > 1 && slices.Contains([]string{"iface", "auto", "allow-hotplug"}, words[0]):
			section = words[1]
		case strings.HasPrefix(words[0], "source"):
			section = ""
		}
		lines = append(lines, interfacesLine{section, strings.Join(words, " ")})
	}
	return lines
}
