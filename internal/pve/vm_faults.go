package pve

import (
	"fmt"
	"slices"
	"strings"
)

// A StartFault is a setting that Proxmox VE stores, but with which a VM starts on no node.
type StartFault struct {
	OfMemory bool // it is about the size of the memory, and not about the CPUs
	Text     string

	rule string // the same for each value that breaks one rule
}

// Sizes of memory, in MiB.
const (
	leastBootMemory = 128  // the kernels of the usual distributions need more
	staticMemory    = 1024 // what a VM with memory hotplug has before its first DIMM
)

// NewStartFaults returns the faults of v that the VM did not have with the settings old, which is the zero value for a new VM.
func (v VM) NewStartFaults(old VM) []StartFault {
	had := old.startFaults()
	faults := slices.DeleteFunc(v.startFaults(), func(f StartFault) bool {
		return slices.ContainsFunc(had, func(other StartFault) bool { return other.rule == f.rule })
	})

	// A number without a unit means MiB, so 256 can be a slip for 256G.
	mib, was := v.MemoryBytes()>>20, old.MemoryBytes()>>20
	isSlip := mib <= 2*leastBootMemory && was >= 16*mib
	if mib < min(leastBootMemory, was) || isSlip {
		text := fmt.Sprintf("%d MiB of memory are too little to boot (%[1]d GiB are written %[1]dG)", mib)
		faults = append(faults, StartFault{OfMemory: true, Text: text})
	}
	return faults
}

// startFaults follows config_to_command in PVE::QemuServer, and the checks of QEMU on its command line.
func (v VM) startFaults() (all []StartFault) {
	add := func(ofMemory bool, format string, args ...any) {
		all = append(all, StartFault{OfMemory: ofMemory, Text: fmt.Sprintf(format, args...), rule: format})
	}
	sockets := max(int(v.Sockets.V), 1)
	cpus := sockets * max(int(v.Cores.V), 1)
	mib := int(v.MemoryBytes() >> 20)

	if vcpus := numberOr(v.Rest["vcpus"], 0); vcpus > cpus {
		add(false, "its option vcpus is %d, and it has only %d cores", vcpus, cpus)
	}
	switch cpuType := v.CPU.First("cputype"); {
	case cpuType == "host" && !v.Needs("").AllowsKVM():
		add(false, "the CPU type host needs KVM, and its option kvm is off")
	case slices.Contains(strings.Fields("486 pentium pentium2 pentium3 coreduo athlon kvm32 qemu32"), cpuType):
		add(false, "the CPU type %s has only 32 bits, and UEFI and most systems need 64", cpuType)
	}

	pageSize := numberOr(v.Rest["hugepages"], 2) // "any" takes pages of 2 MiB if larger ones do not fit
	if slices.Contains(ParseList(v.Rest["hotplug"]), "memory") {
		static, dimm := staticMemory, 512
		if pageSize == 1024 {
			static, dimm = staticMemory*sockets, 1024
		}
		if next := sizeWithDIMMs(mib, static, dimm); next != mib {
			add(true, "memory hotplug does not allow %d MiB; the next size is %d", mib, next)
		}
		mib = static // only this part is divided among the NUMA nodes
	}
	if !On(v.Rest["numa"]) {
		return all
	}

	ofNodes, lastCPU := 0, 0
	for i := range 8 {
		node := ParseProperties(v.Rest[fmt.Sprint("numa", i)])
		_, last := bounds(node["cpus"])
		lastCPU = max(lastCPU, last)
		ofNodes += numberOr(node["memory"], 0)
	}
	if lastCPU >= cpus {
		add(false, "its NUMA nodes have the CPU %d, and it has only %d cores", lastCPU, cpus)
	}
	switch {
	case ofNodes > 0 && ofNodes != mib:
		add(true, "its NUMA nodes have %d MiB of memory, and it has %d", ofNodes, mib)
	case ofNodes > 0:
	case v.Rest["hugepages"] != "" && mib%(sockets*pageSize) != 0:
		add(true, "the memory of each socket is not a multiple of its huge pages of %d MiB", pageSize)
	case (mib<<20)%sockets != 0:
		add(true, "NUMA cannot divide %d MiB of memory among %d sockets", mib, sockets)
	}
	return all
}

// sizeWithDIMMs returns the smallest memory of at least mib that a VM with memory hotplug can have. The size of the DIMMs doubles after
// each 32 (foreach_dimm in PVE::QemuServer::Memory).
func sizeWithDIMMs(mib, static, dimm int) int {
	size := static
	for i := 0; size < mib; i++ {
		size += dimm << (i / 32)
	}
	return size
}
