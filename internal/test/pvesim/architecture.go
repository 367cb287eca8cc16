package pvesim

import (
	"cmp"
	"slices"
	"strings"
)

const (
	x86 = "x86_64"
	arm = "aarch64"
)

// containerArchitectures are those whose programs the node runs. The first one is that of its templates.
func (n *node) containerArchitectures() []string {
	if n.spec.Architecture == arm {
		return []string{"arm64", "armhf"}
	}
	return []string{"amd64", "i386"}
}

// architectureOn is the architecture that a VM has on a node.
func (g *guestConf) architectureOn(n *node) string {
	return cmp.Or(g.conf["arch"], n.spec.Architecture)
}

// usesKVM reports whether a VM uses KVM on a node. That is the default only for the architecture of the node.
func (g *guestConf) usesKVM(n *node) bool {
	return g.conf["kvm"] == "1" || g.conf["kvm"] == "" && g.architectureOn(n) == n.spec.Architecture
}

// refuseProcessor fails a start that the processor of the node does not allow.
func (g *guestConf) refuseProcessor(n *node) {
	if g.lxc {
		refuseIf(g.conf["arch"] != "" && !slices.Contains(n.containerArchitectures(), g.conf["arch"]), 500, "startup for container '%d' failed", g.vmid)
		return
	}

	arch := g.architectureOn(n)
	cpu := properties(g.conf["cpu"], "cputype")["cputype"]
	refuseIf(n.spec.NoKVM && g.usesKVM(n), 500, "KVM virtualisation configured, but not available. Either disable in VM configuration or enable in BIOS.")

	lacksKVM := arch != n.spec.Architecture && (g.usesKVM(n) || cpu == "host")
	lacksModel := arch == arm && strings.HasPrefix(cpu, "x86-64-")
	refuseIf(lacksKVM || lacksModel, 500, "start failed: QEMU exited with code 1")
}

// refuseIncoming fails a live migration whose target cannot start the VM, or cannot load its state.
func (g *guestConf) refuseIncoming(from, to *node) {
	g.refuseProcessor(to)
	refuseIf(g.architectureOn(from) != g.architectureOn(to) || g.usesKVM(from) != g.usesKVM(to), 500, "migration problems")
}
