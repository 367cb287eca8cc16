package pve

import (
	"context"
	"slices"
	"strings"
)

// An Architecture is a kind of processor, with the name that `uname -m` prints. It is "" if it is unknown.
type Architecture string

// The architectures of nodes and VMs (pve-qm-cpu-arch in PVE::QemuServer::CPUConfig). Unofficial ports have others.
const (
	X86 Architecture = "x86_64"
	ARM Architecture = "aarch64"
)

// ContainerHost returns the architecture that a node needs to run a container with the option arch (PVE::LXC::Config), or "" for an unknown
// value. always is false if only some processors of that architecture can run the container, as with 32-bit ARM.
func ContainerHost(arch string) (host Architecture, always bool) {
	switch arch {
	case "amd64", "i386":
		return X86, true
	case "arm64":
		return ARM, true
	case "armhf":
		return ARM, false
	case "riscv64":
		return "riscv64", true
	case "riscv32":
		return "riscv64", false
	}
	return "", false
}

// A CPU is the processor of a node.
type CPU struct {
	Architecture Architecture
	Model        string
	Vendor       string
	Flags        []string // as in /proc/cpuinfo; nil if they were not read
	KVM          Bool     // whether the CPU has VT-x or AMD-V; known only for x86_64
}

// CPUVendor returns the vendor of a CPU. Proxmox VE 8 reports no vendor, so it is then derived from the name of the model.
func CPUVendor(vendor, model string) string {
	switch {
	case vendor != "":
		return vendor
	case strings.Contains(model, "Intel"):
		return "GenuineIntel"
	case strings.Contains(model, "AMD"):
		return "AuthenticAMD"
	}
	return ""
}

func (n *NodeOffer) readCPU(ctx context.Context, api API, node string) error {
	status, err := Read[struct {
		CPU struct {
			Model, Vendor, Flags Text
			HVM                  *Text // 1 or ""
		} `json:"cpuinfo"`
		Kernel struct{ Machine Text } `json:"current-kernel"` // since Proxmox VE 8.1
	}](ctx, api, NodePath(node, "status"))
	if err != nil {
		return err
	}

	n.CPU.Model = string(status.CPU.Model)
	n.CPU.Vendor = CPUVendor(string(status.CPU.Vendor), n.CPU.Model)
	if status.CPU.Flags != "" {
		n.CPU.Flags = strings.Fields(string(status.CPU.Flags))
	}

	n.CPU.Architecture = Architecture(status.Kernel.Machine)
	if n.CPU.Architecture == "" && slices.Contains(n.CPU.Flags, "lm") { // only x86_64 has the flag for long mode
		n.CPU.Architecture = X86
	}
	if n.CPU.Architecture == X86 && status.CPU.HVM != nil {
		n.CPU.KVM = Bool{V: On(string(*status.CPU.HVM)), Known: true}
	}
	return nil
}

// readArchitectures sets the architecture of each node from /cluster/resources, which also lists the nodes that do not answer. asked are
// the nodes whose CPU was requested directly.
func (o Offers) readArchitectures(ctx context.Context, api API, asked []string) error {
	rows, err := Read[[]struct {
		Type string `json:"type"`
		Node string `json:"node"`
		Arch Text   `json:"host-arch"`
	}](ctx, api, "/cluster/resources?type=node")
	if err != nil {
		return err
	}

	// A row without host-arch is taken as x86_64 in two cases. listsOthers: since pve-manager 9.1.10, the API omits the field only for
	// x86_64. onlyX86: in older versions, only unofficial ports have another architecture, and such a node is unlikely if all asked nodes
	// are x86_64.
	major, minor := o.Version.Numbers()
	listsOthers := slices.Compare([]int{major, minor}, []int{9, 2}) >= 0 // from 9.2 on
	onlyX86 := !slices.ContainsFunc(asked, func(node string) bool { return o.Nodes[node].CPU.Architecture != X86 })

	for _, r := range rows {
		n := o.Nodes[r.Node]
		switch {
		case r.Type != "node":
			continue
		case r.Arch != "":
			n.CPU.Architecture = Architecture(r.Arch)
		case n.CPU.Architecture != "": // the node has reported its architecture itself
		case listsOthers, onlyX86:
			n.CPU.Architecture = X86
		}
		if n.Has == nil {
			n.Has = map[string]bool{}
		}
		o.Nodes[r.Node] = n
	}
	return nil
}
