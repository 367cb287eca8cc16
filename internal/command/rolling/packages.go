package rolling

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/source/boot/kernels"
)

// A Package is a Debian package that apt would install or update.
type Package struct {
	Name string `json:"name"`
	From string `json:"from,omitempty"` // "" for a new package
	To   string `json:"to"`
}

// A Host describes the pending updates and the kernels of a node.
type Host struct {
	Updates       []Package `json:"updates"`
	Removes       []string  `json:"removes,omitempty"` // packages that the update would remove
	Kernel        string    `json:"kernel"`            // the kernel that is running
	Boots         string    `json:"boots"`             // the kernel that a reboot would start now, before the updates are installed
	pinned        bool      // a kernel is pinned, so updates do not change Boots
	bootID        string
	startedBootID string // content of startedFile: the boot ID at the start of an unfinished update, or ""
}

// startedFile exists on a node while its update is unfinished, and contains the boot ID from the start of that update. If the
// current boot ID differs, the node has rebooted since.
const startedFile = "/var/lib/quorate/rolling-update"

// readHost reads the pending updates and the kernels of a node over SSH. It changes nothing there.
func readHost(ctx context.Context, c *operation.Cluster, node string) (h Host, err error) {
	var upgrade, boot, pinned string
	reads := []struct {
		into         *string
		command      nodes.Command
		optionalFile string // the file that command reads, if it is no error that the file is missing
	}{
		{into: &upgrade, command: nodes.Query("apt-get", "--simulate", "dist-upgrade")},
		{into: &h.Kernel, command: nodes.Query("uname", "-r")},
		{into: &boot, command: nodes.Query("ls", kernels.Dir)},
		{into: &pinned, command: nodes.ReadFile(kernels.PinFile), optionalFile: kernels.PinFile},
		{into: &h.bootID, command: nodes.BootID()},
		{into: &h.startedBootID, command: nodes.ReadFile(startedFile), optionalFile: startedFile},
	}
	for _, r := range reads {
		out, err := nodes.Run(ctx, c.Nodes.Shell(node), r.command)
		missing := r.optionalFile != "" && nodes.IsMissing(err, r.optionalFile)
		if err != nil && !missing {
			return Host{}, err
		}
		*r.into = strings.TrimSpace(out)
	}

	h.Updates, h.Removes = parseUpgrade(upgrade)
	h.pinned = pinned != ""
	h.Boots = cmp.Or(kernels.Next(pinned, strings.Fields(boot)), h.Kernel)
	return h, nil
}

// isUnread reports whether h is empty, because the node was offline and so was not read.
func (h Host) isUnread() bool { return h.Kernel == "" }

// hasUpdates reports whether apt would change packages.
func (h Host) hasUpdates() bool { return len(h.Updates)+len(h.Removes) > 0 }

// installsKernel reports whether the update installs a kernel that the next boot starts.
func (h Host) installsKernel() bool {
	return !h.pinned && slices.ContainsFunc(h.Updates, func(p Package) bool {
		// A kernel package has a name such as proxmox-kernel-6.8.12-9-pve-signed, or without "-signed".
		isSignedKernel := strings.HasSuffix(p.Name, "-pve-signed")
		isNewUnsignedKernel := strings.HasSuffix(p.Name, "-pve") && p.From == ""
		return isSignedKernel || isNewUnsignedKernel
	})
}

// requiredPackages are packages that a node cannot work without. If apt would remove one of them, the repositories of the node are wrong.
var requiredPackages = []string{
	"proxmox-ve", "pve-manager", "pve-cluster", "corosync", "pve-ha-manager", "qemu-server", "pve-qemu-kvm",
	"ceph", "ceph-mon", "ceph-osd",
}

// reasons returns why the pending updates must not be installed: they bring a new major version, or remove a required package.
func (h Host) reasons(node string) operation.Reasons {
	lost := slices.DeleteFunc(slices.Clone(h.Removes), func(p string) bool { return !slices.Contains(requiredPackages, p) })
	reasons := h.majorReasons(node)
	if len(lost) > 0 {
		reasons.Add(operation.PackagesWouldBeRemoved,
			"apt would remove %s from %s; correct its repositories first, `apt-get --simulate dist-upgrade` on this node shows the problem",
			strings.Join(lost, ", "), node)
	}
	return reasons
}

// parseUpgrade reads the output of apt-get --simulate: "Inst NAME [OLD] (NEW ORIGIN [ARCH])", without [OLD] for a new
// package, and "Remv NAME [OLD]".
func parseUpgrade(text string) (updates []Package, removes []string) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		switch {
		case len(words) < 2:
		case words[0] == "Remv":
			removes = append(removes, words[1])
		case words[0] == "Inst":
			p := Package{Name: words[1]}
			for _, w := range words[2:] {
				if strings.HasPrefix(w, "(") {
					p.To = strings.Trim(w, "()")
					break
				}
				p.From = strings.Trim(w, "[]")
			}
			updates = append(updates, p)
		}
	}
	return updates, removes
}
