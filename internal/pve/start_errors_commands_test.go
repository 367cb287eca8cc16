package pve

import "testing"

func TestTheCommandAndHarmlessWarningsDoNotDecideTheClass(t *testing.T) {
	const reset = "failed to reset PCI device '0000:01:00.0', but trying to continue as not all devices need a reset\n"
	for text, want := range map[string]string{
		"start failed: command '/usr/bin/taskset --cpu-list --all-tasks 0-3 /usr/bin/kvm -id 100 -iscsi 'initiator-name=iqn.x'' failed: got timeout": "timeout",
		"start failed: command '/usr/bin/qemu-system-aarch64 -id 100 -iscsi 'initiator-name=iqn.x'' failed: got timeout":                             "timeout",
		reset + "kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory\n":                                                                 "memory",
		"kvm: -device vfio-pci,host=0000:01:00.0: VFIO_MAP_DMA failed: Cannot allocate memory\n":                                                     "memory",
	} {
		if got := ClassOfStartError(text); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}
