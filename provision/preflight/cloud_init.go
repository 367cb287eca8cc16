package preflight

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// guestTemplate checks what a new VM is made from.
func guestTemplate(r *run) {
	exists := r.existingGuests()
	for i, g := range r.spec.Guests {
		if exists[g.VMID] {
			continue
		}

		at := fmt.Sprintf("spec.guests[%d]", i)
		if g.Template.Import != "" && g.CloudInit == nil {
			r.add(Warning, at+".template.import", "add cloudInit: with sshKeys:, unless the image has its own login",
				"%s has no cloudInit: a cloud image then has no login and no address", guestName(g))
		}
		if importsFromISOs(g.Template) {
			r.add(Error, at+".template.import", "upload the image with the content type import and a name that ends in .qcow2, .raw or .vmdk, and write STORAGE:import/NAME",
				"Proxmox VE cannot import %s, because it has the content type iso", g.Template.Import)
		}
		if j := slices.IndexFunc(g.Disks, func(d spec.Disk) bool { return d.Bus == "ide2" }); j >= 0 && g.Template.ISO != "" {
			r.add(Error, fmt.Sprintf("%s.disks[%d].bus", at, j), "use another bus, such as scsi0", "%s needs ide2 for its ISO image", guestName(g))
		}
	}
}

// importsFromISOs returns whether the disk image is stored with the ISO images. The web interface accepts a cloud image named .img there.
func importsFromISOs(t spec.Template) bool {
	return strings.HasPrefix(t.Import, t.ImportStorage()+":iso/")
}

// guestAddresses reports an identity that a guest shares, and a fixed address without a gateway.
func guestAddresses(r *run) {
	r.reportSharedIdentities()
	for i, g := range r.spec.Guests {
		if g.CloudInit == nil || len(g.Net) == 0 {
			continue
		}
		address, err := netip.ParsePrefix(g.CloudInit.Address) // it fails for DHCP
		if err == nil && !g.CloudInit.Gateway.IsValid() && !r.keepsGateway(g, address) {
			r.add(Warning, fmt.Sprintf("spec.guests[%d].cloudInit.address", i), "add gateway:, unless the VM needs no other network",
				"%s has a fixed address and no gateway: it reaches only %s", guestName(g), address.Masked())
		}
	}
}

// keepsGateway returns whether a VM has a gateway for an address already. apply keeps it if the file has none.
func (r *run) keepsGateway(g spec.Guest, address netip.Prefix) bool {
	if r.Facts == nil {
		return false
	}
	have := pve.ParseProperties(r.Facts.VMs[g.VMID].Or(pve.VM{}).Rest[pve.IPConfigKey(g.FirstCard())])
	return slices.ContainsFunc([]string{have["gw"], have["gw6"]}, func(text string) bool {
		gateway, _ := netip.ParseAddr(text) // invalid if there is none
		return spec.Network{CIDR: address}.Reaches(gateway)
	})
}
