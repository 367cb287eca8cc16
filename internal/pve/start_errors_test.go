package pve

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func startErrorSamples() map[string]string {
	return map[string]string{
		"no such logical volume pve/vm-101-disk-0":                                             "storage", // account 19 of docs/dev/outages.md
		"storage 'truenas' does not exist":                                                     "storage", // 20
		"freenas: unknown iscsi provider. Available [comstar, istgt, iet, LIO]":                "storage", // 21
		"storage 'local-lvm' is not available on node 'pve2'":                                  "storage",
		"bridge 'vmbr1' does not exist":                                                        "network",
		"no PCI device found for '0000:01:00.0'":                                               "device",
		"kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory":                     "memory",
		"MAX 4 vcpus allowed per VM on this node":                                              "cpu",
		"VM is locked (backup)":                                                                "lock",
		"can't lock file '/var/lock/qemu-server/lock-100.conf' - got timeout":                  "lock",
		"cluster not ready - no quorum?":                                                       "quorum",
		"hookscript error for 100 on pre-start: command '/mnt/storage/a.sh' failed":            "hookscript",
		"start failed: command '/usr/bin/kvm -device vfio-pci -iscsi x' failed: got timeout":   "timeout",
		"start failed: QEMU exited with code 1":                                                "other",
		"WARN: no efidisk on any storage\nTASK ERROR: start failed: QEMU exited with code 1\n": "other",
	}
}

func TestClassesOfStartErrors(t *testing.T) {
	for text, want := range startErrorSamples() {
		if got := ClassOfStartError(text); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestAnyTextHasAKnownClass(t *testing.T) {
	var words, classes []string
	for text, class := range startErrorSamples() {
		words = append(words, strings.Split(text, " ")...)
		classes = append(classes, class)
	}
	slices.Sort(words)
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		text := ""
		for range r.IntN(12) {
			text += words[r.IntN(len(words))] + string([]byte{" \n\xff'"[r.IntN(4)]})
		}
		if got := ClassOfStartError(text); !slices.Contains(classes, got) {
			t.Fatalf("%q: %q", text, got)
		}
	}
}
