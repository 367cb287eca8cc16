package pve

import (
	"strings"
	"testing"
)

// vmWith returns a VM with settings such as "cores:4 numa:1".
func vmWith(text string) VM {
	v := VM{Rest: Settings{}}
	for setting := range strings.FieldsSeq(text) {
		switch key, value, _ := strings.Cut(setting, ":"); key {
		case "cores":
			v.Cores = Int{V: int64(numberOr(value, 0)), Known: true}
		case "sockets":
			v.Sockets = Int{V: int64(numberOr(value, 0)), Known: true}
		case "memory":
			v.Memory = ParseProperties(value)
		case "cpu":
			v.CPU = ParseProperties(value)
		default:
			v.Rest[key] = value
		}
	}
	return v
}

func TestAnEditIsBlamedForTheStartFaultsThatItAdds(t *testing.T) {
	const (
		twoNodes = "cores:4 memory:4096 numa:1 numa0:cpus=0-1,memory=2048 numa1:cpus=2-3,memory=2048"
		hotplug  = "memory:4096 numa:1 hotplug:disk,memory"
	)
	for _, tt := range []struct{ old, edit, want string }{
		{"cores:8 vcpus:6", "cores:4", "its option vcpus is 6, and it has only 4 cores"},
		{"cores:8 vcpus:6", "cores:3 sockets:2", ""},
		{"cores:4 vcpus:6", "cores:5", ""},
		{"kvm:0", "cpu:host", "the CPU type host needs KVM, and its option kvm is off"},
		{"", "cpu:host", ""},
		{"cpu:host", "cpu:kvm32", "the CPU type kvm32 has only 32 bits, and UEFI and most systems need 64"},
		{"memory:8192", "memory:64", "64 MiB of memory are too little to boot (64 GiB are written 64G)"},
		{"", "memory:32", "32 MiB of memory are too little to boot (32 GiB are written 32G)"},
		{"memory:131072", "memory:256", "256 MiB of memory are too little to boot (256 GiB are written 256G)"},
		{"", "memory:128", ""},
		{"memory:64", "memory:96", ""},
		{"memory:32768", "memory:1024", ""},
		{twoNodes, "cores:3", "its NUMA nodes have the CPU 3, and it has only 3 cores"},
		{twoNodes, "memory:8192", "its NUMA nodes have 4096 MiB of memory, and it has 8192"},
		{twoNodes, "cores:8", ""},
		{twoNodes + " numa:0", "cores:1 memory:8192", ""},
		{"memory:2048 numa:1", "sockets:3", "NUMA cannot divide 2048 MiB of memory among 3 sockets"},
		{"memory:2048 numa:1", "sockets:2 memory:2049", ""},
		{"memory:2048 numa:1 hugepages:1024", "memory:2560", "the memory of each socket is not a multiple of its huge pages of 1024 MiB"},
		{"memory:2048 numa:1 hugepages:any", "memory:2560", ""},
		{hotplug, "memory:512", "memory hotplug does not allow 512 MiB; the next size is 1024"},
		{hotplug, "memory:5000", "memory hotplug does not allow 5000 MiB; the next size is 5120"},
		{hotplug, "memory:17920", "memory hotplug does not allow 17920 MiB; the next size is 18432"},
		{hotplug, "memory:16896", ""},
	} {
		var texts []string
		for _, f := range vmWith(tt.old + " " + tt.edit).NewStartFaults(vmWith(tt.old)) {
			texts = append(texts, f.Text)
		}
		if got := strings.Join(texts, "; "); got != tt.want {
			t.Errorf("%s, then %s: %q, want %q", tt.old, tt.edit, got, tt.want)
		}
	}
}
