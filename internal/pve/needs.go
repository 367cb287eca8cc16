package pve

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// A NeedKind is a kind of thing that a guest needs on its node.
type NeedKind int

// The kinds of needs.
const (
	NeedVolume  NeedKind = iota + 1 // a disk on a storage
	NeedStorage                     // only the storage: Proxmox VE creates a cloud-init disk that is missing
	NeedFile                        // an ISO image or a snippet on a storage
	NeedBridge                      // a bridge or a VNet
	NeedMapping                     // a PCI device, USB device or directory with a mapping
	NeedPCI                         // a PCI device without a mapping
	NeedUSB                         // a USB device without a mapping; QEMU starts without it
	NeedPath                        // a file, directory or device of the node
)

// A Need is one thing that a guest needs on its node.
type Need struct {
	Kind NeedKind
	Key  string // in the configuration: scsi0, net1
	Name string // STORAGE:VOLUME, a bridge, pci/MAPPING, the address of a device, or a path

	Shared      bool // of a path: the configuration says that all nodes have it
	NoReplicate bool // of a volume: replication leaves it out
	Exclusive   bool // of a mapping: only one guest can use a device
}

// Storage returns the storage of a volume or file, "" for other needs.
func (n Need) Storage() string {
	if n.Kind != NeedVolume && n.Kind != NeedStorage && n.Kind != NeedFile {
		return ""
	}
	storage, _, _ := strings.Cut(n.Name, ":")
	return storage
}

// content returns the content type of a file: iso or snippets.
func (n Need) content() string {
	_, name, _ := strings.Cut(n.Name, ":")
	content, _, _ := strings.Cut(name, "/")
	return content
}

// GuestNeeds are all that a guest needs to start, beside memory.
type GuestNeeds struct {
	Node    string // that had the guest when its configuration was read
	Needs   []Need // ordered by key
	CPUs    int    // of a VM; 0 for a container, which starts with fewer cores too
	CPUType string // of a VM that starts only if the CPU of the node has certain features, else ""
	// UnusedOn are the storages of its unused disks. A start does not need them, but a migration does.
	UnusedOn []string
}

// ParseGuestFile returns the configuration with which a guest starts next: with pending changes, and without snapshots.
func ParseGuestFile(text string) Settings {
	config := Settings{}
	applies := true
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		key, value, isSetting := strings.Cut(line, ":")
		switch {
		case strings.HasPrefix(line, "["):
			applies = strings.EqualFold(line, "[PENDING]") || line == "[pve:pending]"
		case !applies || !isSetting || strings.HasPrefix(line, "#"):
		case key == "delete":
			for _, name := range ParseList(value) {
				delete(config, strings.TrimPrefix(name, "!"))
			}
		default:
			config[key] = strings.TrimSpace(value)
		}
	}
	return config
}

// NeedsOf returns the needs in the configuration of a guest. kind is qemu or lxc.
func NeedsOf(kind, node string, config Settings) GuestNeeds {
	g := GuestNeeds{Node: node}
	for _, key := range slices.Sorted(maps.Keys(config)) {
		for _, n := range needsOfSetting(strings.TrimRight(key, "0123456789"), config[key]) {
			n.Key = key
			g.Needs = append(g.Needs, n)
		}
		if storage, _, isVolume := strings.Cut(config[key], ":"); isVolume && strings.HasPrefix(key, "unused") {
			g.UnusedOn = append(g.UnusedOn, storage)
		}
	}
	if kind != KindVM {
		return g
	}
	g.CPUs = number(config["sockets"], 1) * number(config["cores"], 1)
	cpuType := ParseProperties(config["cpu"]).First("cputype")
	runsAnywhere := []string{"host", "max", "kvm64", "kvm32", "qemu64", "qemu32"}
	if config["kvm"] != "0" && !slices.Contains(runsAnywhere, cpuType) {
		g.CPUType = cpuType
	}
	return g
}

// needsOfSetting returns the needs of one setting. name is its key without the number.
func needsOfSetting(name, value string) []Need {
	switch name {
	case "ide", "sata", "scsi", "virtio", "efidisk", "tpmstate", "vmstate", "rootfs", "mp":
		return diskNeeds(ParseProperties(value))
	case "net":
		if bridge := ParseProperties(value)["bridge"]; bridge != "" {
			return []Need{{Kind: NeedBridge, Name: bridge}}
		}
	case "hostpci":
		return pciNeeds(ParseProperties(value))
	case "usb":
		return usbNeeds(ParseProperties(value))
	case "virtiofs":
		return []Need{{Kind: NeedMapping, Name: "dir/" + ParseProperties(value).First("dirid")}}
	case "serial", "parallel", "dev":
		onEachNode := []string{"/dev/net/tun", "/dev/fuse"}
		if path := ParseProperties(value).First("path"); strings.HasPrefix(path, "/") && !slices.Contains(onEachNode, path) {
			return []Need{{Kind: NeedPath, Name: path}}
		}
	case "hookscript":
		return []Need{{Kind: NeedFile, Name: value}}
	case "cicustom":
		var all []Need
		for _, volume := range slices.Sorted(maps.Values(ParseProperties(value))) {
			all = append(all, Need{Kind: NeedFile, Name: volume})
		}
		return all
	}
	return nil
}

func diskNeeds(p Properties) []Need {
	n := Need{Kind: NeedVolume, Name: cmp.Or(p["file"], p["volume"], p[""])}
	switch {
	case n.Name == "" || n.Name == "none":
		return nil
	case n.Name == "cdrom":
		n.Kind = NeedPath
		n.Name = "/dev/cdrom"
	case strings.HasPrefix(n.Name, "/"):
		n.Kind = NeedPath
		n.Shared = On(p["shared"])
	case n.content() == "iso":
		n.Kind = NeedFile
	case p["media"] == "cdrom" && strings.Contains(n.Name, "cloudinit"):
		n.Kind = NeedStorage
	default:
		n.NoReplicate = p["replicate"] != "" && !On(p["replicate"])
	}
	return []Need{n}
}

func pciNeeds(p Properties) []Need {
	if mapping := p["mapping"]; mapping != "" {
		return []Need{{Kind: NeedMapping, Name: "pci/" + mapping, Exclusive: p["mdev"] == ""}}
	}
	var all []Need
	for _, address := range ParseList(p.First("host")) {
		all = append(all, Need{Kind: NeedPCI, Name: address})
	}
	return all
}

func usbNeeds(p Properties) []Need {
	if mapping := p["mapping"]; mapping != "" {
		return []Need{{Kind: NeedMapping, Name: "usb/" + mapping}}
	}
	if device := p.First("host"); !strings.EqualFold(device, "spice") {
		return []Need{{Kind: NeedUSB, Name: device}}
	}
	return nil
}

// diskStorages returns the storages with disks of the guest, ordered by name.
func (g GuestNeeds) diskStorages() (all []string) {
	for _, n := range g.Needs {
		if n.Kind == NeedVolume {
			all = append(all, n.Storage())
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// usesExclusiveDevice reports whether the guest takes a mapped device away from other guests.
func (g GuestNeeds) usesExclusiveDevice() bool {
	return slices.ContainsFunc(g.Needs, func(n Need) bool { return n.Exclusive })
}
