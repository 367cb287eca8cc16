package forecast

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// tryThreads checks that the target has enough CPU threads for a VM, and at least one of the CPUs in its affinity.
func (a *attempt) tryThreads(needs pve.GuestNeeds) {
	t := a.on
	switch {
	case needs.CPUs <= 1 && needs.FirstCPU == 0:
	case t.CPUs == 0:
		a.add(unknownIssue("the number of CPUs of " + t.Name + " is not known"))
	case needs.CPUs > t.CPUs:
		a.add(Issue{Code: cluster.CPUMissing, outcome: StaysOff,
			Text: fmt.Sprintf("it has %d virtual CPUs, and %s has only %d threads", needs.CPUs, t.Name, t.CPUs),
			Fix:  "give it fewer cores, or limit it to larger nodes with an HA rule"})
	// Only the lowest CPU of the affinity matters: taskset, which applies the affinity, succeeds if at least one of its CPUs exists.
	case needs.FirstCPU >= t.CPUs:
		a.add(Issue{Code: cluster.CPUMissing, outcome: StaysOff,
			Text: fmt.Sprintf("its affinity begins at CPU %d, and the last CPU of %s is %d", needs.FirstCPU, t.Name, t.CPUs-1),
			Fix:  "change its affinity, or limit it to larger nodes with an HA rule"})
	}
}

// tryNUMA checks that the target has a NUMA node to which the memory of the VM is bound.
func (r *failover) tryNUMA(a *attempt, n pve.Need) {
	r.require(a, n, Issue{Code: cluster.CPUMissing,
		Text: fmt.Sprintf("its memory is bound to NUMA %s (%s), which %s does not have", path.Base(n.Name), n.Key, a.on.Name),
		Fix:  "change hostnodes" + orLimitNodes})
}

// tryMachine checks that QEMU on the target supports the machine version that the VM needs.
func (a *attempt) tryMachine(needs pve.GuestNeeds) {
	switch t := a.on; {
	case needs.Machine == "":
	case t.offer.Machine == nil:
		a.add(unknownIssue("the machine versions of " + t.Name + " were not read"))
	case !t.offer.RunsMachine(needs.Machine):
		a.add(Issue{Code: cluster.QEMUTooOld, outcome: StaysOff,
			Text: fmt.Sprintf("QEMU on %s is too old for its machine type %s", t.Name, needs.Machine),
			Fix:  "update " + t.Name + ", or choose an older machine version"})
	}
}

// tryCPUType checks that the target has all features of the VM's CPU type. KVM provides some features that /proc/cpuinfo does not list. So
// a feature counts as missing only if /proc/cpuinfo lists it on the VM's current node, but not on the target.
func (r *failover) tryCPUType(a *attempt, v *service, needs pve.GuestNeeds) {
	if needs.CPUType == "" {
		return
	}

	cpuType := r.Failover.CPUTypes[needs.CPUType].With(needs.CPUFlags)
	own := r.Failover.Nodes[v.Node].CPU
	there := a.on.offer.CPU
	isSameModel := own.Model != "" && own.Model == there.Model
	if isSameModel && slices.Equal(own.Flags, there.Flags) {
		return
	}

	absent := featuresNotIn(cpuType.Features, there.Flags)
	var lacking []string // absent on the target, but shown by the CPU on which the VM runs
	for _, feature := range absent {
		if slices.Contains(own.Flags, feature) {
			lacking = append(lacking, feature)
		}
	}

	name := strings.Join(append([]string{needs.CPUType}, needs.CPUFlags...), " ")
	switch {
	case cpuType.Known && len(absent) == 0:
	case there.Flags == nil:
		a.add(unknownIssue("the CPU features of " + a.on.Name + " are not known"))
	case len(lacking) > 0:
		a.add(Issue{Code: cluster.CPUMissing, outcome: StaysOff,
			Text: fmt.Sprintf("it has the CPU type %s, and the CPU of %s lacks %s", name, a.on.Name, human.ShortList(lacking)),
			Fix:  "choose a CPU type and flags that all nodes support"})
	case isSameModel:
	case own.Flags == nil || len(featuresNotIn(own.Flags, there.Flags)) > 0:
		// No feature is known to be missing. But the target's CPU lacks some flags of the current CPU, or may lack them, and the CPU type
		// could need one of those.
		issue := unknownIssue(fmt.Sprintf("it is not known whether %s supports the CPU type %s", a.on.Name, name))
		issue.Fix = "test it with a migration to " + a.on.Name + ", and then accept this risk"
		a.add(issue)
	}
}

func featuresNotIn(features, flags []string) (absent []string) {
	for _, name := range features {
		if !slices.Contains(flags, name) {
			absent = append(absent, name)
		}
	}
	return absent
}

// tryKVM checks that KVM is available on the target. A VM that is configured to use KVM does not start without it.
func (a *attempt) tryKVM(needs pve.GuestNeeds) {
	if kvm := a.on.offer.CPU.KVM; needs.AllowsKVM() && kvm.Known && !kvm.V {
		a.add(Issue{Code: cluster.CPUMissing, outcome: StaysOff,
			Text: "it uses KVM, which is not available on " + a.on.Name,
			Fix:  "enable VT-x or AMD-V in the firmware of " + a.on.Name + orLimitNodes})
	}
}

// lostFeatures names the instruction sets that a VM loses if it moves between two CPUs: from is its current CPU, and to is that of the
// target. It returns "" if the VM loses none, or if a CPU is unknown.
func lostFeatures(from, to pve.CPU) string {
	switch {
	case from.Model == to.Model, from.Model == "", to.Model == "":
		return ""
	case from.Vendor != to.Vendor:
		return "features of " + cmp.Or(from.Vendor, from.Model)
	}

	lost := slices.DeleteFunc(featuresNotIn(from.Flags, to.Flags), func(flag string) bool { return !isInstructionSet(flag) })
	return strings.Join(lost, ", ")
}

// isInstructionSet reports whether a flag in /proc/cpuinfo stands for instructions that programs use. The other flags are not comparable
// between nodes, because they also depend on the kernel version.
func isInstructionSet(flag string) bool {
	prefixes := strings.Fields("sse ssse avx amx fma bmi f16c aes vaes pclmul vpclmul sha_ni adx movbe popcnt rdrand rdseed gfni")
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(flag, prefix) })
}
