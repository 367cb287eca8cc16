package pve

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A VM is the configuration of a virtual machine. Its disks and network cards are in Rest.
type VM struct {
	Name    string     `pve:"name"`
	Cores   Int        `pve:"cores" unset:"1"`
	Sockets Int        `pve:"sockets" unset:"1"`
	CPU     Properties `pve:"cpu"`
	Memory  Properties `pve:"memory" unset:"512"` // MiB
	Agent   Properties `pve:"agent" unset:"0"`
	OnBoot  Bool       `pve:"onboot" unset:"0"`
	Tags    List       `pve:"tags" sep:";"`
	Lock    string     `pve:"lock"` // the reason of a lock: migrate, backup, …

	Rest Settings
}

// VMs describes the VMs of a node in the API.
func VMs(node string) Objects[VM] {
	return Objects[VM]{Path: "/nodes/" + node + "/qemu", Noun: "virtual machine"}
}

// VMConfig describes the configuration of one VM in the API.
func VMConfig(node string, vmid int) Objects[VM] {
	return Objects[VM]{Path: fmt.Sprintf("/nodes/%s/qemu/%d/config", node, vmid), Noun: "configuration", One: true, Digest: true}
}

var (
	driveKey = regexp.MustCompile(`^(ide|sata|scsi|virtio)\d+$`)
	cardKey  = regexp.MustCompile(`^net\d+$`)
)

// Drives returns the disks and CD-ROMs by their keys, such as scsi0. The disks for EFI variables and TPM state are not included.
func (v VM) Drives() map[string]Drive {
	out := map[string]Drive{}
	for key, text := range v.Rest {
		if driveKey.MatchString(key) {
			out[key] = ParseDrive(text)
		}
	}
	return out
}

// Needs returns what the VM needs to start on a node.
func (v VM) Needs(node string) GuestNeeds { return NeedsOf(KindVM, node, settings(v)) }

// MemoryBytes returns the memory that the VM gets at its start.
func (v VM) MemoryBytes() int64 { return int64(numberOr(v.Memory.First("current"), 512)) << 20 }

// Cards returns the network cards by their names: net0.
func (v VM) Cards() map[string]Card {
	out := map[string]Card{}
	for key, text := range v.Rest {
		if cardKey.MatchString(key) {
			out[key] = ParseCard(text)
		}
	}
	return out
}

// A Drive is a disk of a guest: vm-storage:vm-100-disk-0,cache=writeback,size=8G.
type Drive struct {
	Volume  string // STORAGE:NAME, or a path, or none
	Options Properties
}

// ParseDrive reads a drive with or without file=.
func ParseDrive(s string) Drive {
	d := Drive{Options: ParseProperties(s)}
	d.Volume = strings.TrimSpace(d.Options.First("file"))
	delete(d.Options, "")
	delete(d.Options, "file")
	return d
}

// Storage returns the storage of the volume, "" for a path.
func (d Drive) Storage() string {
	if storage, _, ok := strings.Cut(d.Volume, ":"); ok {
		return storage
	}
	return ""
}

// String returns the drive as Proxmox VE accepts it.
func (d Drive) String() string {
	key := ""
	if strings.Contains(d.Volume, "=") { // without its key, Proxmox VE would take such a volume for an option
		key = "file"
	}
	return d.Options.With(Properties{key: d.Volume}).String()
}

// A Card is a network card of a guest: virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=5.
type Card struct {
	Model  string
	MAC    string
	Bridge string
	VLAN   int // 0: untagged

	Rest Properties // firewall, rate, …
}

// cardModels are the models in PVE::QemuServer::Network.
var cardModels = []string{
	"e1000", "e1000-82540em", "e1000-82544gc", "e1000-82545em", "e1000e", "i82551", "i82557b", "i82559er", "ne2k_isa", "ne2k_pci", "pcnet", "rtl8139", "virtio", "vmxnet3",
}

// ParseCard reads a network card in the short form virtio=MAC, or in the long form model=virtio,macaddr=MAC.
func ParseCard(s string) Card {
	p := ParseProperties(s)
	c := Card{Model: p.First("model"), MAC: p["macaddr"], Bridge: p["bridge"], Rest: p}
	for _, m := range cardModels {
		if mac, ok := p[m]; ok {
			c.Model, c.MAC = m, mac
			delete(p, m)
		}
	}
	c.VLAN, _ = strconv.Atoi(p["tag"]) // 0 if the card has no tag
	for _, key := range []string{"", "model", "macaddr", "bridge", "tag"} {
		delete(p, key)
	}
	return c
}

// String returns the card as Proxmox VE accepts it. Proxmox VE adds a MAC address if there is none.
func (c Card) String() string {
	p := Properties{}
	if slices.Contains(cardModels, c.Model) {
		p[""] = c.Model
		if c.MAC != "" {
			p[""] += "=" + c.MAC
		}
	} else { // in the short form, ParseCard would take an unknown model for another property
		if c.Model != "" {
			p["model"] = c.Model
		}
		if c.MAC != "" {
			p["macaddr"] = c.MAC
		}
	}

	if c.Bridge != "" {
		p["bridge"] = c.Bridge
	}
	if c.VLAN > 0 {
		p["tag"] = strconv.Itoa(c.VLAN)
	}
	return c.Rest.With(p).String()
}

// On returns whether a value in a property string is true.
func On(s string) bool {
	return slices.Contains([]string{"1", "on", "yes", "true"}, strings.ToLower(s))
}

// First returns the value of the default key of a property string. Proxmox VE allows it with or without its key: cputype=host or host.
func (p Properties) First(key string) string {
	if v, ok := p[key]; ok {
		return v
	}
	return p[""]
}

// WithFirst returns a copy of p with a new value for the default key (see First). It keeps the form that p has: cputype=host if p names the
// key, and otherwise only host.
func (p Properties) WithFirst(key, value string) Properties {
	if _, ok := p[key]; !ok {
		key = ""
	}
	return p.With(Properties{key: value})
}
