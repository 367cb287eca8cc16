package forecast

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// tryArchitecture checks that the target supports the CPU architecture of the guest. It returns true if the caller should go on to check
// KVM and the CPU type. These checks make no sense for a container, or for a VM of another architecture.
func (r *failover) tryArchitecture(a *attempt, v *service, needs pve.GuestNeeds) bool {
	if needs.Kind == "" { // nothing is known about the guest
		return true
	}

	own := r.Failover.Nodes[v.Node].CPU
	there := a.on.offer.CPU
	if there.Architecture == "" {
		// The architecture of the target is unknown. That does not matter if both nodes are known to have the same CPU model.
		if own.Model == "" || own.Model != there.Model {
			a.addUnknownArchitecture(a.on.Name)
		}
		return true
	}

	switch {
	case needs.Arch == "" && own.Architecture == "":
		a.addUnknownArchitecture(v.Node)
		return true
	case needs.Arch == "" && own.Architecture != there.Architecture:
		// A VM without the option arch gets the architecture of the node that starts it. But the programs on its disks are for its current
		// node, so it does not boot. QEMU itself still starts, unless it rejects the VM's CPU type. HA then sees a successful start, and
		// tries no other node.
		issue := a.otherArchitecture(StaysOff, string(own.Architecture), "")
		issue.mayBlockRelocation = needs.Kind == pve.KindVM && needs.CPUType == ""
		a.add(issue)
	case needs.Arch == "":
		return true
	case needs.Kind == pve.KindContainer:
		a.tryContainerArchitecture(needs.Arch, own)
	case needs.Arch == string(there.Architecture):
		return true
	default:
		a.tryEmulation(needs, own)
	}
	return false
}

func (a *attempt) addUnknownArchitecture(node string) {
	issue := unknownIssue("the architecture of " + node + " is not known")
	issue.Fix = "check that `pvesh get /nodes/" + node + "/status` works"
	issue.unseenArchitecture = true
	a.add(issue)
}

func (a *attempt) otherArchitecture(outcome Outcome, guest, more string) Issue {
	return Issue{Code: cluster.OtherArchitecture, outcome: outcome,
		Text: fmt.Sprintf("it has the architecture %s, and %s has %s%s", guest, a.on.Name, a.on.offer.CPU.Architecture, more),
		Fix:  "keep the guest on nodes of its architecture, for example with a strict HA rule"}
}

// tryContainerArchitecture checks the architecture of a container against the target. own is the CPU of its current node. A container of a
// foreign architecture runs only if an administrator has installed an emulator.
func (a *attempt) tryContainerArchitecture(arch string, own pve.CPU) {
	there := a.on.offer.CPU
	host, always := pve.ContainerHost(arch)
	isEmulatedNow := own.Architecture != "" && own.Architecture != host
	isSameCPU := own.Architecture == there.Architecture && own.Model == there.Model
	cpuSupportsIt := always || isSameCPU

	switch {
	case host == there.Architecture && cpuSupportsIt:
	case host == there.Architecture, host == "", isEmulatedNow:
		issue := unknownIssue(fmt.Sprintf("it is not known whether %s (%s) runs containers of the architecture %s", a.on.Name, there.Architecture, arch))
		issue.Fix = "test it with a migration to " + a.on.Name + ", and then accept this risk"
		issue.unseenArchitecture = own.Architecture != there.Architecture
		a.add(issue)
	default:
		a.add(a.otherArchitecture(StaysOff, arch, ""))
	}
}

// tryEmulation checks a VM whose option arch differs from the architecture of the target. QEMU emulates the CPU then, unless the
// configuration requires KVM (PVE::QemuServer).
func (a *attempt) tryEmulation(needs pve.GuestNeeds, own pve.CPU) {
	guest := pve.Architecture(needs.Arch)
	switch {
	case guest != pve.X86 && guest != pve.ARM:
		a.add(a.otherArchitecture(StaysOff, needs.Arch, ", which cannot emulate it"))
	case needs.KVM.V || needs.HostCPU == "host":
		a.add(a.otherArchitecture(StaysOff, needs.Arch, ", where it cannot use KVM"))
	case cmp.Or(own.Architecture, guest) == guest && !needs.KVM.Known: // the VM uses KVM on its current node
		a.add(a.otherArchitecture(MayNotStart, needs.Arch, ", which can only emulate it"))
	}
}
