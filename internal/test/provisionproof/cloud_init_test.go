package provisionproof

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const (
	laptopKey  = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB me+1@laptop"
	desktopKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgIC me@desktop"
)

// cloudGuest returns a guest of a cluster file with more fields.
func cloudGuest(more string) string {
	return "{vmid: 100, name: web, node: pve1, template: {import: 'local:import/debian.qcow2', iso: 'local:iso/tools.iso'}, " +
		"disks: [{bus: scsi0, storage: local, size: 8G}, {bus: scsi30, storage: local, size: 1G}], net: [{bridge: vmbr0}], " + more + "}"
}

func wantSettings(t *testing.T, w *World, lines ...string) {
	t.Helper()
	config := output(t, w, 1, "cat /etc/pve/nodes/pve1/qemu-server/100.conf")
	for _, line := range lines {
		if !strings.Contains("\n"+config, "\n"+line+"\n") {
			t.Errorf("no %q in\n%s", line, config)
		}
	}
}

func TestAVMFromACloudImageGetsItsLoginAndAddress(t *testing.T) {
	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) {
			w := twoMachines(t, v, cloudGuest("cloudInit: {user: admin, sshKeys: ["+laptopKey+"], address: 10.0.10.50/24, gateway: 10.0.10.1}"))
			expect(t, w, applyChecked, operation.ExitOK, "(cloud-init: user admin, SSH key SHA256:", " me+1@laptop, address 10.0.10.50/24, gateway 10.0.10.1)")
			settings := []string{
				"ciuser: admin", "ipconfig0: gw=10.0.10.1,ip=10.0.10.50/24", "serial0: socket", "boot: order=scsi0;ide2",
				"sshkeys: ssh-ed25519%20AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB%20me%2B1%40laptop%0A",
				"scsi29: local:100/vm-100-cloudinit.qcow2,media=cdrom", "ide2: local:iso/tools.iso,media=cdrom",
			}
			wantSettings(t, w, settings...)
			expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")

			if text := imported(t, w); strings.Contains(text, "of vm:100") {
				t.Errorf("the import has a note about what apply has built:\n%s", text)
			}
			importedIsEmpty(t, w)
			rebuilt := machinesFor(t, w.Spec, v)
			apply(t, rebuilt)
			wantSettings(t, rebuilt, settings...)
		})
	}
}

func TestCloudInitOfAnExistingVMFollowsTheFile(t *testing.T) {
	w := twoMachines(t, pvesim.V93, cloudGuest("agent: true"))
	write := func(settings string) { w.Spec = twoNodeFile(t, pvesim.V93, cloudGuest("cloudInit: {"+settings+"}")) }
	expect(t, w, applyChecked, operation.ExitOK, "vm:100 (web) has no cloudInit")

	write("sshKeys: [" + laptopKey + "]")
	expect(t, w, applyChecked, operation.ExitOK, "change cloud-init of vm:100 (web) (set ipconfig0 to ip=dhcp, add the cloud-init drive as scsi29, add SSH key SHA256:")

	// The default dhcp does not replace an address that was set by hand.
	w.Fake.SetConfig(100, "ipconfig0", "ip=10.0.10.50/24,gw=10.0.10.1,ip6=auto")
	write("sshKeys: [" + desktopKey + "]")
	expect(t, w, applyChecked, operation.ExitOK, "(web) (add SSH key SHA256:", " me@desktop, remove SSH key SHA256:", "new SSH host keys")
	wantSettings(t, w, "ipconfig0: ip=10.0.10.50/24,gw=10.0.10.1,ip6=auto")

	write("sshKeys: [" + desktopKey + "], address: dhcp")
	apply(t, w)
	wantSettings(t, w, "ipconfig0: ip=dhcp,ip6=auto")

	for key, fault := range map[string]string{"scsi29": "vm:100 (web) (add the cloud-init drive", "sshkeys": "vm:100 (web) (add SSH key"} {
		w.Fake.SetConfig(100, key, "")
		expect(t, w, verifyFile, operation.ExitVerify, fault)
		apply(t, w)
		expect(t, w, verifyFile, operation.ExitOK)
	}

	w.Spec.Spec.Guests[0].Disks[1].Bus = "scsi29"
	if plan := planned(t, w); !strings.Contains(plan, "forbidden") || !strings.Contains(plan, "the cloud-init drive is on this bus") {
		t.Errorf("a disk on the bus of the cloud-init drive: %s", plan)
	}
}

// builtCloudGuest returns a cluster whose VM has one key and a fixed address, and a function that writes other settings into its file.
func builtCloudGuest(t *testing.T) (w *World, write func(settings string)) {
	t.Helper()
	w = twoMachines(t, pvesim.V93, cloudGuest("cloudInit: {sshKeys: ["+laptopKey+"], address: 10.0.10.50/24, gateway: 10.0.10.1}"))
	apply(t, w)
	return w, func(settings string) { w.Spec = twoNodeFile(t, pvesim.V93, cloudGuest("cloudInit: {"+settings+"}")) }
}

func TestAGatewayThatTheFileOmitsStaysWhileItFitsTheAddress(t *testing.T) {
	w, write := builtCloudGuest(t)

	write("sshKeys: [" + laptopKey + "], address: 10.0.10.51/24")
	apply(t, w)
	wantSettings(t, w, "ipconfig0: gw=10.0.10.1,ip=10.0.10.51/24")

	write("sshKeys: [" + laptopKey + "], address: 10.0.20.51/24")
	apply(t, w)
	wantSettings(t, w, "ipconfig0: ip=10.0.20.51/24")
}

func TestThePlanSaysThatARemovedKeyStaysInTheGuest(t *testing.T) {
	w, write := builtCloudGuest(t)
	for keys, isRemoved := range map[string]bool{desktopKey: true, laptopKey + ", " + desktopKey: false} {
		write("sshKeys: [" + keys + "]")
		if plan := planned(t, w); strings.Contains(plan, "delete it from ~/.ssh/authorized_keys in the guest") != isRemoved {
			t.Errorf("%s: %s", keys, plan)
		}
	}
}

func TestAChangeThatASnippetOverridesIsRefused(t *testing.T) {
	w, write := builtCloudGuest(t)
	const newKey = "sshKeys: [" + desktopKey + "]"
	const newAddress = "sshKeys: [" + laptopKey + "], address: dhcp"
	for _, test := range []struct {
		snippet, settings string
		isRefused         bool
	}{
		{"user", newKey, true},
		{"user", "user: anna, sshKeys: [" + laptopKey + "]", true},
		{"user", newAddress, false},
		{"network", newAddress, true},
		{"network", newKey, false},
		{"vendor", newKey, false},
	} {
		w.Fake.SetConfig(100, "cicustom", test.snippet+"=local:snippets/a.yaml")
		write(test.settings)
		if plan := planned(t, w); plan == "" || strings.Contains(plan, "forbidden") != test.isRefused {
			t.Errorf("%+v: %s", test, plan)
		}
	}
}
