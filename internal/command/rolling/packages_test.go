package rolling

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source/boot/kernels"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestPinnedKernel(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	if exit, _, stderr := l.Fake.RunCommand(1, "install -D -m 0644 /dev/stdin /etc/kernel/proxmox-boot-pin", "6.14.8-2-pve\n"); exit != 0 {
		t.Fatal(stderr)
	}
	if exit, _, stderr := l.Fake.RunCommand(1, "apt-get -y dist-upgrade", ""); exit != 0 {
		t.Fatal(stderr)
	}
	h, err := readHost(t.Context(), l.Cluster, "pve1")
	if err != nil || h.Boots != "6.14.8-2-pve" || (Update{}).reboots("pve1", h, false) {
		t.Errorf("%+v, %v", h, err)
	}
}

func TestParseUpgrade(t *testing.T) {
	const text = `NOTE: This is only a simulation!
Reading package lists... Done
The following packages have been kept back:
  qemu-server
Remv old-lib [1.2-3] [pve-manager:amd64 ]
Inst base-files [12.4+deb12u5] (12.4+deb12u6 Debian:12.6/stable [amd64])
Inst proxmox-kernel-6.14.11-3-pve-signed (6.14.11-3 Proxmox Debian Repository:stable [amd64])
Conf base-files (12.4+deb12u6 Debian:12.6/stable [amd64])
`
	updates, removes := parseUpgrade(text)
	want := []Package{{"base-files", "12.4+deb12u5", "12.4+deb12u6"}, {"proxmox-kernel-6.14.11-3-pve-signed", "", "6.14.11-3"}}
	if !slices.Equal(updates, want) || !slices.Equal(removes, []string{"old-lib"}) {
		t.Errorf("got %+v and %q", updates, removes)
	}
}

// FuzzParseUpgrade tests the functions that parse the output of apt and ls.
func FuzzParseUpgrade(f *testing.F) {
	f.Add("Inst a [1] (2 Debian:12 [amd64])\nRemv b [3]\n")
	f.Add("Inst a\nInst\nRemv")
	f.Add("vmlinuz-6.8.12-9-pve vmlinuz-6.8.12-10-pve\nQuorate:   Yes\n")
	f.Fuzz(func(t *testing.T, text string) {
		updates, removes := parseUpgrade(text)
		if n := strings.Count(text, "Inst") + strings.Count(text, "Remv"); len(updates)+len(removes) > n {
			t.Errorf("%d packages of %d lines", len(updates)+len(removes), n)
		}
		newest := kernels.Next("", strings.Fields(text))
		if !strings.Contains(text, "vmlinuz-"+newest) && newest != "" {
			t.Errorf("the newest kernel is %q", newest)
		}
	})
}
