package pve

import (
	"cmp"
	"context"
	"strings"
)

// A MappedDevice is the entry of a resource mapping for one node. PCIDevices uses the same type for the real devices of a node.
type MappedDevice struct {
	Path       string // PCI addresses, a USB port or a directory; "" for a USB device on any port
	ID         string // VENDOR:DEVICE
	Subsystem  string
	IOMMUGroup string
}

// NoIOMMUGroup is the IOMMUGroup of the PCI devices of a node whose IOMMU is off.
const NoIOMMUGroup = "-1"

// PCIDevices are the PCI devices of a node, by their full addresses, such as 0000:01:00.0.
type PCIDevices map[string]MappedDevice

// IsPCIMapping reports whether the need is a PCI device with a mapping.
func (n Need) IsPCIMapping() bool { return n.Kind == NeedMapping && strings.HasPrefix(n.Name, "pci/") }

// pciAddress returns a PCI address in lower case, and adds the domain 0000 if the address has none.
func pciAddress(address string) string {
	if strings.Count(address, ":") == 1 {
		address = "0000:" + address
	}
	return strings.ToLower(address)
}

// At returns the device at a PCI address. If the node has no device there, it returns the zero value.
func (all PCIDevices) At(address string) MappedDevice {
	// An address without a function, such as 01:00, means all functions of the device. Look up the first one.
	if !strings.Contains(address, ".") {
		address += ".0"
	}
	return all[pciAddress(address)]
}

// Match reports whether the node's devices fit the entries of a mapping: they must have the same IDs and the same IOMMU group. Otherwise
// Proxmox VE starts no VM with that mapping (PVE::Mapping::PCI). An entry does not fit either if its device has a subsystem or an IOMMU
// group, and the entry omits that.
func (all PCIDevices) Match(mapped []MappedDevice) bool {
	for _, want := range mapped {
		for i, address := range ParseList(want.Path) {
			have := all.At(address)
			isMissing := have.ID == ""
			hasOtherID := want.ID != "" && want.ID != have.ID
			if isMissing || hasOtherID || want.Subsystem != have.Subsystem {
				return false
			}

			// The IOMMU group of a mapping is that of its first address.
			if i == 0 && cmp.Or(want.IOMMUGroup, NoIOMMUGroup) != cmp.Or(have.IOMMUGroup, NoIOMMUGroup) {
				return false
			}
		}
	}
	return true
}

// pciID returns VENDOR:DEVICE as a mapping has it, or "" if a part is missing.
func pciID(vendor, device string) string {
	if vendor == "" || device == "" {
		return ""
	}
	return strings.ReplaceAll(vendor+":"+device, "0x", "")
}

func (n *NodeOffer) readPCI(ctx context.Context, api API, node string, q Questions) error {
	if !q.PCI {
		return nil
	}
	rows, err := Read[[]struct {
		Address         string `json:"id"`
		Vendor          string `json:"vendor"`
		Device          string `json:"device"`
		SubsystemVendor string `json:"subsystem_vendor"`
		SubsystemDevice string `json:"subsystem_device"`
		IOMMUGroup      Text   `json:"iommugroup"`
	}](ctx, api, NodePath(node, "hardware/pci?pci-class-blacklist="))
	if err != nil {
		return err
	}

	n.PCI = PCIDevices{}
	for _, r := range rows {
		n.PCI[r.Address] = MappedDevice{
			Path:       r.Address,
			ID:         pciID(r.Vendor, r.Device),
			Subsystem:  pciID(r.SubsystemVendor, r.SubsystemDevice),
			IOMMUGroup: string(r.IOMMUGroup),
		}
	}
	return nil
}
