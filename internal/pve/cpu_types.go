package pve

import (
	"cmp"
	_ "embed"
	"maps"
	"slices"
	"strings"
)

//go:embed cpu_types.txt
var cpuTypesText string

// A CPUType is what the CPU type of a VM needs of its node. QEMU refuses to start without one of the features.
type CPUType struct {
	Features []string // ordered, with the names of /proc/cpuinfo if that has them
	Known    bool     // false if it can need more than Features
	Lenient  bool     // it is based on the type host, which starts without features that are missing
}

// With returns the type with flags such as +aes and -pcid.
func (t CPUType) With(flags []string) CPUType {
	if t.Lenient {
		return t
	}
	for _, flag := range flags {
		name := featureName(strings.TrimLeft(flag, "+-"))
		t.Features = slices.DeleteFunc(slices.Clone(t.Features), func(have string) bool { return have == name })
		isEmulated := strings.HasPrefix(name, "hv_") || strings.HasPrefix(name, "kvm")
		isOptional := name == "nested_virt" // Proxmox VE sets vmx, svm or nothing, as the node allows
		if strings.HasPrefix(flag, "+") && !isEmulated && !isOptional {
			t.Features = append(t.Features, name)
			slices.Sort(t.Features)
		}
	}
	return t
}

// featureName returns the name in /proc/cpuinfo for a flag of QEMU.
func featureName(flag string) string {
	name := strings.ReplaceAll(strings.ReplaceAll(flag, "-", "_"), ".", "_")
	switch name {
	case "spec_ctrl":
		return "ibrs"
	case "avx512vnni":
		return "avx512_vnni"
	}
	return name
}

// CPUTypeNames returns the names of the CPU types whose features are known, in their order.
func CPUTypeNames() []string { return slices.Sorted(maps.Keys(parseCPUTypes(""))) }

// parseCPUTypes returns the usual CPU types and the models in cpu-models.conf, by name.
func parseCPUTypes(custom string) map[string]CPUType {
	all := map[string]CPUType{"host": {Known: true, Lenient: true}}

	// A line has the names of a type, a colon, the type on which it is based, and its flags.
	for line := range strings.Lines(cpuTypesText) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		names, definition, _ := strings.Cut(line, ":")
		words := strings.Fields(definition)
		t := all[words[0]].With(words[1:])
		t.Known = true
		for _, name := range strings.Fields(names) {
			all[name] = t
		}
	}

	for _, model := range ParseSections(custom) {
		settings := model.Settings()
		base := all[cmp.Or(settings["reported-model"], defaultCPUType)]
		all["custom-"+model.ID] = base.With(ParseList(settings["flags"]))
	}
	return all
}

const defaultCPUType = "kvm64"
