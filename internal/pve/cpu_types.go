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

// A CPUType has the CPU features that a VM of this type needs on its node. QEMU refuses to start the VM if one is missing.
type CPUType struct {
	Features []string // sorted; named as in /proc/cpuinfo, unless that file does not show the feature
	Known    bool     // false if the type is not in our list; it may then need more than Features
	Lenient  bool     // a VM starts even if features are missing; true for the type "host" and the types based on it
}

// With returns the type as changed by CPU flags such as +aes and -pcid.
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

// CPUTypeNames returns the sorted names of the CPU types whose features are known.
func CPUTypeNames() []string { return slices.Sorted(maps.Keys(parseCPUTypes(""))) }

// parseCPUTypes returns the built-in CPU types and the custom models by name. custom is the text of cpu-models.conf.
func parseCPUTypes(custom string) map[string]CPUType {
	all := map[string]CPUType{"host": {Known: true, Lenient: true}}

	// Each line of cpuTypesText has the form "NAME...: BASE FLAG...": the names of a type, the type on which it is based, and the flags
	// that it adds or removes.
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

// defaultCPUType is the type of a VM whose configuration names none.
const defaultCPUType = "kvm64"
