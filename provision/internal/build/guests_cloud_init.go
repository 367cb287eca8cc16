package build

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// planCloudInit plans the settings for cloud-init of an existing VM. at is the path of g in the cluster file.
func planCloudInit(e *op.Env, g spec.Guest, is guest, at string) []engine.Change {
	// Proxmox VE derives the instance ID from the settings, so cloud-init takes the VM for a new one after each change.
	c := engine.Change{
		Node: is.node, Path: fmt.Sprintf("vm/%d/cloud-init", g.VMID), Risk: engine.Low,
		Note: "at the next start of the guest, cloud-init runs again and creates new SSH host keys",
	}
	edit := func(v *pve.VM) { editCloudInit(e, v, g, at) }
	changes := op.Object(e, pve.VMConfig(is.node, g.VMID), c, "", map[string]pve.VM{"": is.vm}, edit, nil)
	if len(changes) == 0 {
		return nil
	}

	// The text of op.Object would have the keys in full, and encoded.
	c = changes[0]
	c.Text = "change cloud-init of " + guestText(g)
	c = op.WithDetails(c, strings.Join(cloudInitDifferences(e, g, is.vm, at), ", "))

	if len(keysNotIn(is.vm.SSHKeys(), g.CloudInit.SSHKeys)) > 0 {
		c.Note += "; cloud-init only adds keys: to revoke one, also delete it from ~/.ssh/authorized_keys in the guest"
	}
	_, differences := pve.Edit(is.vm, edit)
	if snippet := overridingSnippet(is.vm, differences); snippet != "" {
		c = op.Forbidden(c, "this has no effect, because the VM uses the snippet "+snippet+
			" instead (cicustom); change the snippet, and remove cloudInit from the file")
	}
	return []engine.Change{c}
}

// overridingSnippet returns the file that Proxmox VE gives to cloud-init instead of one of the changed settings, or "".
func overridingSnippet(v pve.VM, differences []pve.Difference) string {
	snippets := pve.ParseProperties(v.Rest["cicustom"])
	for _, d := range differences {
		isLogin := d.Field == "ciuser" || d.Field == "sshkeys"
		switch {
		case isLogin && snippets["user"] != "":
			return snippets["user"]
		case strings.HasPrefix(d.Field, "ipconfig") && snippets["network"] != "":
			return snippets["network"]
		}
	}
	return ""
}

// editCloudInit sets the settings for cloud-init that the cluster file has in g, and adds the drive for them.
func editCloudInit(e *op.Env, v *pve.VM, g spec.Guest, at string) {
	want := g.CloudInit
	if want == nil {
		return
	}

	isNew := v.CloudInitBus() == ""
	if bus := freeCloudInitBus(*v, g); isNew && bus != "" && len(g.Disks) > 0 {
		v.Rest[bus] = g.Disks[0].Storage + ":cloudinit"
	}
	if want.User != "" {
		v.Rest["ciuser"] = want.User
	}
	if len(keysNotIn(v.SSHKeys(), want.SSHKeys))+len(keysNotIn(want.SSHKeys, v.SSHKeys())) > 0 {
		v.Rest["sshkeys"] = pve.EncodeSSHKeys(want.SSHKeys)
	}

	key := pve.IPConfigKey(g.FirstCard())
	needsDefault := isNew && v.Rest[key] == ""
	if needsDefault || isGiven(e, want.Address, "%s.cloudInit.address", at) {
		v.Rest[key] = editIPConfig(v.Rest[key], *want)
	}
}

// freeCloudInitBus returns a bus that neither the VM nor the file uses, or "" if there is none.
//
// It prefers SCSI, because the kernels of some cloud images have drivers only for VirtIO controllers. It begins with the last number, so
// that the usual ones stay free for more disks.
func freeCloudInitBus(v pve.VM, g spec.Guest) string {
	var scsi []string
	for n := 30; n >= 0; n-- {
		scsi = append(scsi, fmt.Sprintf("scsi%d", n))
	}
	ide := []string{"ide3", "ide1", "ide0"} // ide2 is for an ISO image

	buses := slices.Concat(ide, scsi)
	if strings.HasPrefix(v.Rest["scsihw"], "virtio-scsi") {
		buses = slices.Concat(scsi, ide)
	}
	for _, bus := range buses {
		if v.Rest[bus] == "" && !slices.ContainsFunc(g.Disks, func(d spec.Disk) bool { return d.Bus == bus }) {
			return bus
		}
	}
	return ""
}

// editIPConfig returns a property such as ipconfig0 with the address and the gateway of the file. The other IP version is not changed.
func editIPConfig(text string, want spec.CloudInit) string {
	addressKey, gatewayKey := "ip", "gw"
	if strings.Contains(want.Address, ":") {
		addressKey, gatewayKey = "ip6", "gw6"
	}

	p := pve.ParseProperties(text)
	address := cmp.Or(want.Address, spec.DHCP)
	gateway, _ := netip.ParseAddr(p[gatewayKey]) // invalid if there is none
	hasGateway := !want.Gateway.IsValid() || gateway == want.Gateway
	if p[addressKey] == address && hasGateway {
		return text
	}

	p[addressKey] = address
	network, _ := netip.ParsePrefix(address) // invalid for DHCP
	if !(spec.Network{CIDR: network}).Reaches(gateway) {
		delete(p, gatewayKey)
	}
	if want.Gateway.IsValid() {
		p[gatewayKey] = want.Gateway.String()
	}
	return p.String()
}

// keysNotIn returns those of some SSH keys that others lacks.
func keysNotIn(keys, others []string) (missing []string) {
	for _, key := range keys {
		if !slices.ContainsFunc(others, func(other string) bool { return pve.NormalSSHKey(other) == pve.NormalSSHKey(key) }) {
			missing = append(missing, key)
		}
	}
	return missing
}

// cloudInitDifferences describes what apply changes in the settings for cloud-init of a VM.
func cloudInitDifferences(e *op.Env, g spec.Guest, have pve.VM, at string) (texts []string) {
	want, differences := pve.Edit(have, func(v *pve.VM) { editCloudInit(e, v, g, at) })
	for _, d := range differences {
		switch {
		case d.Field == "sshkeys":
			for _, key := range keysNotIn(want.SSHKeys(), have.SSHKeys()) {
				texts = append(texts, "add SSH key "+sshKeyText(key))
			}
			for _, key := range keysNotIn(have.SSHKeys(), want.SSHKeys()) {
				texts = append(texts, "remove SSH key "+sshKeyText(key))
			}
		case d.Field == "ciuser":
			texts = append(texts, "set the user "+fromTo(d.From, d.To))
		case d.Field == want.CloudInitBus():
			texts = append(texts, "add the cloud-init drive as "+d.Field)
		default:
			texts = append(texts, "set "+d.Field+" "+fromTo(d.From, d.To))
		}
	}
	return texts
}

// cloudInitText describes the settings of a new VM: "user admin, SSH key SHA256:… me@laptop, address dhcp".
func cloudInitText(ci spec.CloudInit) string {
	parts := []string{"user " + cmp.Or(ci.User, "of the image")}
	for _, key := range ci.SSHKeys {
		parts = append(parts, "SSH key "+sshKeyText(key))
	}
	parts = append(parts, "address "+cmp.Or(ci.Address, spec.DHCP))
	if ci.Gateway.IsValid() {
		parts = append(parts, "gateway "+ci.Gateway.String())
	}
	return strings.Join(parts, ", ")
}

// sshKeyText returns the fingerprint and the comment of a public key, as `ssh-keygen -l` shows them.
func sshKeyText(line string) string {
	key, comment, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
	if err != nil {
		return "of an unknown format"
	}
	return strings.TrimSpace(ssh.FingerprintSHA256(key) + " " + comment)
}
