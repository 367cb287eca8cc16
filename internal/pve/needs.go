package pve

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A NeedKind is a kind of thing that a guest needs on its node.
type NeedKind int

// The kinds of needs.
const (
	NeedVolume   NeedKind = iota + 1 // a disk on a storage
	NeedStorage                      // only the storage: Proxmox VE creates a cloud-init disk that is missing
	NeedFile                         // an ISO image or a snippet on a storage
	NeedBridge                       // a bridge or a VNet
	NeedMapping                      // a PCI device, USB device or directory with a mapping
	NeedPCI                          // a PCI device without a mapping
	NeedUSB                          // a USB device without a mapping; QEMU starts without it
	NeedPath                         // a directory or disk of the node with data of the guest
	NeedDevice                       // a device file of the node
	NeedOptional                     // an optional mount, or the node's CD drive; see GuestNeeds.NeedsCDDrive
	NeedNUMA                         // a NUMA node, as its path in /sys
)

// A Need is one thing that a guest needs on its node.
type Need struct {
	Kind NeedKind
	Key  string // in the configuration: scsi0, net1
	Name string // STORAGE:VOLUME, a bridge, pci/MAPPING, the address of a device, or a path

	Shared      bool // of a path: the configuration says that all nodes have it
	NoReplicate bool // of a volume: replication leaves it out
	Exclusive   bool // of a PCI device or its mapping: only one guest can use a device
}

// IsOfNode reports whether the need ties the guest to its node: it is a local path or a device, and is neither marked as shared nor mapped
// to other nodes.
func (n Need) IsOfNode() bool {
	return !n.Shared && slices.Contains([]NeedKind{NeedPath, NeedDevice, NeedOptional, NeedPCI, NeedUSB}, n.Kind)
}

// PreventsMigration reports whether this need keeps HA from relocating a stopped guest. Local paths and the CD drive of the node do that.
// Other devices do not prevent a relocation: HA migrates a VM with the option force, and Proxmox VE does not check the devices and raw LXC
// mounts of a container.
func (n Need) PreventsMigration() bool {
	isLocalData := n.Kind == NeedPath && !n.Shared && n.Key != RawMountKey
	return isLocalData || n.IsCDDrive()
}

// IsCDDrive reports whether the need is the physical CD drive of the node, used by a VM.
func (n Need) IsCDDrive() bool { return n.Kind == NeedOptional && n.Key != RawMountKey }

// RawMountKey is the key of a raw LXC mount in the configuration of a container. The key can occur several times, so its value in Settings
// has one line for each mount.
const RawMountKey = "lxc.mount.entry"

// Storage returns the storage of a volume or file, "" for other needs.
func (n Need) Storage() string {
	if n.Kind != NeedVolume && n.Kind != NeedStorage && n.Kind != NeedFile {
		return ""
	}
	storage, _, _ := strings.Cut(n.Name, ":")
	return storage
}

// content returns the content type of a need for a file, such as iso in local:iso/debian.iso, or snippets.
func (n Need) content() string {
	_, name, _ := strings.Cut(n.Name, ":")
	content, _, _ := strings.Cut(name, "/")
	return content
}

// GuestNeeds has everything that a guest needs on a node to start, except memory.
type GuestNeeds struct {
	Node     string   // the node that had the guest when its configuration was read
	Kind     string   // KindVM or KindContainer
	Arch     string   // the option arch; a VM without it has the architecture of its node
	KVM      Bool     // the option kvm of a VM
	HostCPU  string   // the CPU type of a VM if it passes on the features of the node: host or max
	Needs    []Need   // ordered by key
	CPUs     int      // of a VM; 0 for a container, which starts with fewer cores too
	CPUType  string   // the CPU type of a VM if that type requires certain features of the node's CPU, else ""
	CPUFlags []string // the flags that change CPUType: +aes, -pcid
	FirstCPU int      // the lowest CPU in the affinity of a VM
	Machine  string   // the machine type of a VM, if it has a version: pc-q35-9.0
	Balloon  int64    // see Guest.Balloon
	// RunningMachine is the machine type with which a VM runs, and which it keeps in a live migration. See Failover.WithRunningMachines.
	RunningMachine string
	// UnusedOn are the storages of the guest's unused disks. A start does not need these storages, but a migration does.
	UnusedOn []string
}

// ParseGuestFile reads the configuration file of a guest, and returns the settings with which the guest starts next: it applies the pending
// changes, and skips the snapshots.
func ParseGuestFile(text string) Settings {
	config := Settings{}
	applies := true // true in the main section and in that of the pending changes; false in others, such as snapshots
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		key, value, isSetting := strings.Cut(line, ":")
		if rest, isRaw := strings.CutPrefix(line, RawMountKey); isRaw {
			key = RawMountKey
			value = strings.TrimLeft(rest, " \t:=") // a raw setting of LXC can have "=" instead of ":"
			isSetting = true
		}

		switch {
		case strings.HasPrefix(line, "["):
			applies = strings.EqualFold(line, "[PENDING]") || line == "[pve:pending]"
		case !applies || !isSetting || strings.HasPrefix(line, "#"):
		case key == "delete": // a pending removal of settings
			for _, name := range ParseList(value) {
				delete(config, strings.TrimPrefix(name, "!"))
			}
		case key == RawMountKey:
			config[key] += strings.TrimSpace(value) + "\n"
		default:
			config[key] = strings.TrimSpace(value)
		}
	}
	return config
}

// ParseMovingGuest reads the configuration file of a guest, and returns the settings with which the guest runs after a migration. A live
// migration does not apply the pending changes.
func ParseMovingGuest(g Guest, text string) Settings {
	if g.MovesLive() {
		text, _, _ = strings.Cut(text, "\n[")
	}
	return ParseGuestFile(text)
}

// MovesLive reports whether a migration keeps the guest running. On the target of such a migration, Proxmox VE applies no pending changes,
// and does not read the snippets of cloud-init (vm_start_nolock in PVE::QemuServer).
func (g Guest) MovesLive() bool { return g.Kind == KindVM && g.IsOn() }

// IsCloudInitSnippet reports whether the need is a file from which Proxmox VE creates the cloud-init disk.
func (n Need) IsCloudInitSnippet() bool { return n.Key == "cicustom" }

// NeedsOf returns the needs in the configuration of a guest. kind is qemu or lxc.
func NeedsOf(kind, node string, config Settings) GuestNeeds {
	g := GuestNeeds{Node: node, Kind: kind, Arch: config["arch"]}
	for _, key := range slices.Sorted(maps.Keys(config)) {
		keyWithoutNumber := strings.TrimRight(key, "0123456789")
		for _, n := range needsOfSetting(keyWithoutNumber, config[key]) {
			if n.Kind == NeedNUMA && !On(config["numa"]) {
				continue
			}
			n.Key = key
			g.Needs = append(g.Needs, n)
		}
		if storage, _, isVolume := strings.Cut(config[key], ":"); isVolume && strings.HasPrefix(key, "unused") {
			g.UnusedOn = append(g.UnusedOn, storage)
		}
	}

	if kind == KindVM {
		g.addVMNeeds(config)
	}
	return g
}

// addVMNeeds sets the fields that only a VM has: those about its CPUs, its machine type and its balloon. g.Needs must be set.
func (g *GuestNeeds) addVMNeeds(config Settings) {
	g.CPUs = numberOr(config["sockets"], 1) * numberOr(config["cores"], 1)
	g.FirstCPU, _ = bounds(config["affinity"])

	cpu := ParseProperties(config["cpu"])
	cpuType := cmp.Or(cpu.First("cputype"), defaultCPUType)
	// These types run on any CPU unless flags are added, so their features need no check.
	isBasic := cpu["flags"] == "" && slices.Contains([]string{"max", "kvm64", "kvm32", "qemu64", "qemu32"}, cpuType)
	g.KVM = Bool{V: On(config["kvm"]), Known: config["kvm"] != ""}
	if cpuType == "host" || cpuType == "max" {
		g.HostCPU = cpuType
	}
	if g.AllowsKVM() && cpuType != "host" && !isBasic {
		g.CPUType = cpuType
		g.CPUFlags = ParseList(cpu["flags"])
	}

	if machine := ParseProperties(config["machine"]).First("type"); machineVersion(machine) != nil {
		g.Machine = machine
	}

	// Ballooning has no effect with a PCI device or huge pages, which pin all memory. With shares=0, the node does not resize the balloon.
	hasPCI := slices.ContainsFunc(g.Needs, func(n Need) bool { return strings.HasPrefix(n.Key, "hostpci") })
	if !hasPCI && config["hugepages"] == "" && config["shares"] != "0" {
		g.Balloon = int64(numberOr(config["balloon"], 0)) << 20 // from MiB
	}
}

// AllowsKVM reports whether the guest is a VM that uses KVM on a node of its architecture.
func (g GuestNeeds) AllowsKVM() bool {
	isSwitchedOff := g.KVM.Known && !g.KVM.V
	return g.Kind == KindVM && !isSwitchedOff
}

// needsOfSetting returns the needs of one setting of a guest. name is the key without its number, such as scsi for scsi0.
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
		if path := ParseProperties(value).First("path"); strings.HasPrefix(path, "/") && !isOnEachNode(path) {
			return []Need{{Kind: NeedDevice, Name: path}}
		}
	case RawMountKey:
		return rawMountNeeds(value)
	case "numa":
		return numaNeeds(ParseProperties(value))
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

// isOnEachNode reports whether a path belongs to the kernel and exists on every node, whatever its hardware.
func isOnEachNode(path string) bool {
	return slices.Contains([]string{
		"/dev/net", "/dev/net/tun", "/dev/fuse", "/dev/kmsg", "/dev/null", "/dev/random", "/dev/urandom",
		"/lib/modules", "/usr/lib/modules",
	}, path)
}

// rawMountNeeds returns a need for the source path of each raw LXC mount. The lines have the format of fstab.
func rawMountNeeds(lines string) (all []Need) {
	for line := range strings.Lines(lines) {
		fields := strings.Fields(line)
		if len(fields) < 4 {
			continue
		}
		source, options := fields[0], fields[3]
		if !strings.HasPrefix(source, "/") || isOnEachNode(source) {
			continue
		}

		n := Need{Kind: NeedPath, Name: strings.ReplaceAll(source, `\040`, " ")} // fstab writes a space as \040
		switch {
		case slices.Contains(ParseList(options), "optional"):
			n.Kind = NeedOptional
		case strings.HasPrefix(n.Name, "/dev/"):
			n.Kind = NeedDevice
		}
		all = append(all, n)
	}
	return all
}

// numaNeeds returns the need of a setting numaN, which can bind the memory of a VM to NUMA nodes of the host. Only the highest of these
// nodes becomes a need. Node 0 does not, because each machine has it.
func numaNeeds(p Properties) []Need {
	if _, last := bounds(p["hostnodes"]); last > 0 {
		return []Need{{Kind: NeedNUMA, Name: fmt.Sprint("/sys/devices/system/node/node", last)}}
	}
	return nil
}

// bounds returns the lowest and the highest number of a list such as 0,4-7.
func bounds(list string) (first, last int) {
	var all []int
	for _, word := range ParseList(strings.ReplaceAll(list, "-", ",")) {
		all = append(all, numberOr(word, 0))
	}
	if all == nil {
		return 0, 0
	}
	return slices.Min(all), slices.Max(all)
}

// diskNeeds returns the need of a disk, a CD-ROM or a mount point. An empty drive has none.
func diskNeeds(p Properties) []Need {
	n := Need{Kind: NeedVolume, Name: cmp.Or(p["file"], p["volume"], p[""])}
	switch {
	case n.Name == "" || n.Name == "none":
		return nil
	case n.Name == "cdrom":
		n.Kind = NeedOptional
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

// pciNeeds returns the needs of a setting hostpciN. A mediated device (mdev) is not exclusive: several guests can share it.
func pciNeeds(p Properties) []Need {
	if mapping := p["mapping"]; mapping != "" {
		return []Need{{Kind: NeedMapping, Name: "pci/" + mapping, Exclusive: p["mdev"] == ""}}
	}
	var all []Need
	for _, address := range ParseList(p.First("host")) {
		all = append(all, Need{Kind: NeedPCI, Name: pciAddress(address), Exclusive: p["mdev"] == ""})
	}
	return all
}

// usbNeeds returns the need of a setting usbN. A SPICE port has none, because its device is on the user's computer.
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

// LimitsOthers reports whether the needs of a guest decide what its node has left for others: it has a balloon, or a PCI device that only
// one guest can use at a time.
func (g GuestNeeds) LimitsOthers() bool {
	return g.Balloon > 0 || slices.ContainsFunc(g.Needs, func(n Need) bool { return n.Exclusive })
}
