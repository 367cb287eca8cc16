package spec

import (
	"strings"
	"testing"
)

const publicKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB"

func parseCloudInit(t *testing.T, settings string) error {
	t.Helper()
	guest := "    - {vmid: 101, name: a, node: pve1, disks: [{bus: scsi0, storage: tank, size: 8G}], net: [{bridge: vmbr0}], cloudInit: " + settings + "}\n"
	_, err := Parse("f", withGuests(t, strings.ReplaceAll(guest, "@KEY", publicKey)))
	return err
}

func TestCloudInitIsChecked(t *testing.T) {
	for settings, want := range map[string]string{
		"{sshKeys: [@KEY]}": "",
		"{user: admin, sshKeys: [@KEY Jörg's laptop], address: dhcp}":   "",
		"{sshKeys: [@KEY], address: 10.0.0.5/24, gateway: 10.0.0.1}":    "",
		"{sshKeys: [@KEY], address: 203.0.113.5/32, gateway: 10.0.0.1}": "",
		"{sshKeys: [@KEY], address: 'fd00::5/64', gateway: 'fe80::1'}":  "",
		"{user: admin}":                      "sshKeys: the key is missing",
		"{sshKeys: []}":                      "the list of SSH keys is empty",
		"{sshKeys: [~/.ssh/id_ed25519.pub]}": "sshKeys[0]: this is not an SSH public key",
		"{sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEB]}":          "this is not an SSH public key",
		"{sshKeys: [no-pty @KEY]}":                                       "does not begin with the type of its key",
		"{sshKeys: ['@KEY work: laptop']}":                               "remove the colon",
		`{sshKeys: ["@KEY\n@KEY"]}`:                                      "write the text in one line",
		"{sshKeys: [@KEY me@laptop - @KEY]}":                             "the line has a second key",
		"{sshKeys: [@KEY], address: 10.0.0.5/2}":                         "the prefix length must be at least 8",
		"{sshKeys: [@KEY], user: 'a b'}":                                 "is not a valid user name",
		"{sshKeys: [@KEY], address: 10.0.0.5}":                           "is neither dhcp nor an address with a prefix length",
		"{sshKeys: [@KEY], address: 10.0.0.500/24}":                      "is neither dhcp nor an address with a prefix length",
		"{sshKeys: [@KEY], address: 10.0.0.0/24}":                        "is a network, not an address",
		"{sshKeys: [@KEY], address: DHCP}":                               "",
		"{sshKeys: [@KEY], gateway: 10.0.0.1}":                           "with DHCP, the gateway comes from the DHCP server",
		"{sshKeys: [@KEY], address: 10.0.0.5/24, gateway: 10.0.1.1}":     "is not in the network 10.0.0.0/24",
		"{sshKeys: [@KEY], address: 10.0.0.5/24, gateway: 10.0.0.5}":     "is the address of the VM",
		"{sshKeys: [@KEY], address: 203.0.113.5/32, gateway: 'fe80::1'}": "is not in the network",
	} {
		err := parseCloudInit(t, settings)
		switch {
		case want == "" && err != nil:
			t.Errorf("%s: %v", settings, err)
		case want == "":
		case err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n"):
			t.Errorf("%s: got %v, want only %q", settings, err, want)
		}
	}
}

func TestCloudInitNeedsADiskAndACard(t *testing.T) {
	_, err := Parse("f", withGuests(t, "    - {vmid: 101, name: a, node: pve1, cloudInit: {sshKeys: ["+publicKey+"]}}\n"))
	if err == nil || !strings.Contains(err.Error(), "needs a disk") || !strings.Contains(err.Error(), "needs a network card") {
		t.Error(err)
	}
}

func TestAPrivateKeyIsRefusedAndNotPrinted(t *testing.T) {
	const lines = `"-----BEGIN OPENSSH PRIVATE KEY-----\ncanary\n-----END OPENSSH PRIVATE KEY-----\n"`
	folded := strings.ReplaceAll(lines, `\n`, " ")
	for _, settings := range []string{
		lines, "{sshKeys: " + lines + "}", "{sshKeys: [" + lines + "]}", "{sshKeys: [" + folded + "]}", "{sshKeys: [@KEY], user: " + folded + "}",
	} {
		err := parseCloudInit(t, settings)
		if err == nil || !strings.Contains(err.Error(), "a private key") || strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: %v", settings, err)
		}
	}
}
