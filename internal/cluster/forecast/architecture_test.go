package forecast

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// withArchitectures gives pve1 one architecture, and the other nodes another one. Each node has its own CPU model.
func withArchitectures(kind, config string, own, others pve.Architecture) cluster.State {
	s := clustertest.WithGuest("", nil)
	s.Failover.Guests[100] = pve.NeedsOf(kind, "pve1", pve.ParseGuestFile(config))
	for node, arch := range map[string]pve.Architecture{"pve1": own, "pve2": others, "pve3": others} {
		offer(node, func(o *pve.NodeOffer) { o.CPU = pve.CPU{Architecture: arch, Model: "CPU of " + node} })(&s)
	}
	return s
}

func TestEachArchitectureOfAGuestOnEachOfANode(t *testing.T) {
	const (
		starts   = "starts on pve2"
		x86OnARM = "it has the architecture x86_64, and pve2 has aarch64"
	)
	for _, tt := range []struct {
		kind, config string
		own, others  pve.Architecture
		want         string
		moves        bool
	}{
		{"qemu", "", pve.X86, pve.X86, starts, true},
		{"qemu", "", pve.ARM, pve.ARM, starts, true},
		{"qemu", "", pve.X86, pve.ARM, "stays off: " + x86OnARM, false},
		{"qemu", "cpu: host", pve.X86, pve.ARM, "stays off: " + x86OnARM, false},
		{"qemu", "kvm: 0", pve.X86, pve.ARM, "stays off: " + x86OnARM, false},
		{"qemu", "", pve.ARM, pve.X86, "stays off: it has the architecture aarch64, and pve2 has x86_64", false},
		{"qemu", "", pve.X86, "loongarch64", "stays off: it has the architecture x86_64, and pve2 has loongarch64", false},
		{"qemu", "arch: x86_64", pve.X86, pve.ARM, "may not start: " + x86OnARM + ", which can only emulate it", false},
		{"qemu", "arch: x86_64\nkvm: 1", pve.X86, pve.ARM, "stays off: " + x86OnARM + ", where it cannot use KVM", false},
		{"qemu", "arch: x86_64\ncpu: host", pve.X86, pve.ARM, "stays off: " + x86OnARM + ", where it cannot use KVM", false},
		{"qemu", "arch: x86_64\nkvm: 0", pve.X86, pve.ARM, starts, true},
		{"qemu", "arch: aarch64\ncpu: cortex-a57", pve.X86, pve.X86, starts, true},
		{"qemu", "", pve.X86, "", "unknown: the architecture of pve2 is not known", false},
		{"qemu", "", "", pve.ARM, "unknown: the architecture of pve1 is not known", false},

		{"lxc", "arch: amd64", pve.X86, pve.X86, starts, true},
		{"lxc", "arch: amd64", "", pve.X86, starts, true},
		{"lxc", "arch: i386", pve.X86, pve.X86, starts, true},
		{"lxc", "arch: arm64", pve.ARM, pve.ARM, starts, true},
		{"lxc", "arch: riscv64", "riscv64", "riscv64", starts, true},
		{"lxc", "arch: amd64", pve.X86, pve.ARM, "stays off: it has the architecture amd64, and pve2 has aarch64", false},
		{"lxc", "arch: i386", pve.X86, pve.ARM, "stays off: it has the architecture i386, and pve2 has aarch64", false},
		{"lxc", "arch: armhf", pve.ARM, pve.X86, "stays off: it has the architecture armhf, and pve2 has x86_64", false},
		{"lxc", "arch: armhf", pve.ARM, pve.ARM, "unknown: it is not known whether pve2 (aarch64) runs containers of the architecture armhf", true},
		{"lxc", "arch: riscv32", pve.X86, pve.X86, "unknown: it is not known whether pve2 (x86_64) runs containers of the architecture riscv32", true},
		{"lxc", "arch: new", pve.X86, pve.ARM, "unknown: it is not known whether pve2 (aarch64) runs containers of the architecture new", false},
	} {
		s := withArchitectures(tt.kind, tt.config, tt.own, tt.others)
		if got := NodeLoss(s, "pve1").Guests[0].Result(); got != tt.want {
			t.Errorf("%s %q from %s to %s:\ngot  %s\nwant %s", tt.kind, tt.config, tt.own, tt.others, got, tt.want)
		}
		if got := StartOn(s, s.Guests[0], "pve2").Obstacles; (got == nil) != tt.moves {
			t.Errorf("%s %q from %s to %s: the obstacles of a migration are %+v", tt.kind, tt.config, tt.own, tt.others, got)
		}
	}
}

func TestAVMNeedsKVMUnlessItIsEmulated(t *testing.T) {
	withoutKVM := func(s *cluster.State) {
		for _, node := range []string{"pve2", "pve3"} {
			offer(node, func(o *pve.NodeOffer) { o.CPU.KVM = pve.Bool{Known: true} })(s)
		}
	}
	wantResults(t, nil, withoutKVM, map[string]string{
		"":       "stays off: it uses KVM, which is not available on pve2",
		"kvm: 0": "starts on pve2",
	})
}

// After a failed start, HA tries the next node. After a failed migration, it tries the same one.
func TestAPlannedLossNeedsTheNodeThatHAChoosesFirst(t *testing.T) {
	for _, scheduler := range []string{"basic", "static"} {
		s := clustertest.WithGuest("", map[string]string{"datacenter.cfg": "crs: ha=" + scheduler + "\n"})
		offer("pve2", func(o *pve.NodeOffer) { o.CPU.Architecture = pve.ARM })(&s)

		want := "HA cannot move vm:100 to the node that it chooses: it has the architecture x86_64, and pve2 has aarch64"
		s.Guests[0].Name = ""
		if got := PlannedLoss(s, "pve1").Reasons; len(got) != 1 || got[0].Text != want {
			t.Errorf("%s: got %+v", scheduler, got)
		}
	}
}

func TestHADoesNotRelocateAVMThatStartsAndCannotBoot(t *testing.T) {
	const cause = "it has the architecture x86_64, and pve2 has aarch64"
	wantResults(t, nil, offer("pve2", func(o *pve.NodeOffer) { o.CPU.Architecture = pve.ARM }), map[string]string{
		"cpu: host":  "may not start: " + cause,
		"cpu: kvm64": "may not start: " + cause,
	})
}
