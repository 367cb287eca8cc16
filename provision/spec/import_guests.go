package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// guests describes the VMs, and the HA settings of containers, ordered by VMID.
func (i *importer) guests() {
	var all []Guest
	var containers []Container
	ha := i.guestsHA()
	byVMID := func(a, b pve.Guest) int { return cmp.Compare(a.VMID, b.VMID) }
	for _, guest := range slices.SortedFunc(slices.Values(i.inventory.Guests.Or(nil)), byVMID) {
		config, ok := i.inventory.VMs[guest.VMID].Get()
		switch {
		case guest.Kind != "qemu" && ha[guest.SID()] != nil:
			containers = append(containers, Container{VMID: guest.VMID, HA: ha[guest.SID()]})
			i.omit("container %s, except for its HA settings", guest)
			continue
		case guest.Kind != "qemu":
			i.omit("container %s", guest)
			continue
		case guest.Template:
			i.omit("template %s", guest)
			continue
		case !ok:
			i.omit("%s: its configuration could not be read", guest)
			continue
		}
		g := i.guest(guest, config)
		g.HA = ha[pve.IDOfVM(guest.VMID).String()]
		all = append(all, g)
	}
	i.c.Spec.Guests = keepValid(i, "spec.guests", all,
		func(g Guest) string { return pve.IDOfVM(g.VMID).Named(g.Name) },
		func(s *Spec, list []Guest) { s.Guests = list })
	i.c.Spec.Containers = keepValid(i, "spec.containers", containers,
		func(c Container) string { return "HA settings of " + c.ID().String() },
		func(s *Spec, list []Container) { s.Containers = list })
	i.omitReplication()
}

// guest describes a VM. If its configuration lacks a setting, the file gets the default of Proxmox VE as an explicit value, because the
// cluster file can have another default.
func (i *importer) guest(f pve.Guest, vm pve.VM) Guest {
	memory, _ := strconv.Atoi(cmp.Or(vm.Memory.First("current"), "512"))
	g := Guest{
		VMID: f.VMID, Name: cmp.Or(vm.Name, "VM"+strconv.Itoa(f.VMID)), Node: f.Node,
		CPU:    CPU{Cores: int(cmp.Or(vm.Cores.V, 1)), Sockets: int(cmp.Or(vm.Sockets.V, 1)), Type: cmp.Or(vm.CPU.First("cputype"), "kvm64")},
		Memory: MiB(memory),
		OnBoot: vm.OnBoot.V, Agent: pve.On(vm.Agent.First("enabled")), Tags: i.tags(f, vm),
	}
	i.omitHardware(f, vm)
	i.drives(f, vm, &g)
	i.cards(f, vm, &g)

	described := map[string]bool{}
	g.CloudInit = i.cloudInit(g, vm, described)
	i.omitSettings(f, vm, g, described)
	return g
}

// tags returns the tags of a VM, without the one that apply sets by itself.
func (i *importer) tags(f pve.Guest, vm pve.VM) (tags []string) {
	for _, tag := range vm.Tags {
		isListed := slices.ContainsFunc(tags, func(other string) bool { return strings.EqualFold(other, tag) })
		switch {
		case tag == OwnTag:
		case isListed || !forms["tag"].pattern.MatchString(tag):
			i.omit("tag %s of %s", tag, f)
		default:
			tags = append(tags, tag)
		}
	}
	return tags
}

// drives adds the disks and the ISO image of a VM to g. The disk from which it boots comes first.
func (i *importer) drives(f pve.Guest, vm pve.VM, g *Guest) {
	drives := vm.Drives()
	for _, bus := range slices.Sorted(maps.Keys(drives)) {
		d := drives[bus]
		size, err := ParseBytes(d.Options["size"])
		isCD := d.Options["media"] == "cdrom"
		switch {
		case d.IsCloudInit(), d.Volume == "none": // none is an empty CD drive
		case isCD && bus == "ide2" && forms["volume"].pattern.MatchString(d.Volume):
			g.Template.ISO = d.Volume
		case isCD:
			i.omit("CD drive %s of %s: %s", bus, f, d.Volume)
		case strings.HasPrefix(d.Volume, "/"):
			i.omit("%s of %s: it is a disk of the node", bus, f)
		case d.Storage() == "" || err != nil:
			i.omit("%s of %s: its storage or size is unknown", bus, f)
		default:
			g.Disks = append(g.Disks, Disk{
				Bus: bus, Storage: d.Storage(), Size: size, Cache: cmp.Or(d.Options["cache"], "none"),
				Discard: pve.On(d.Options["discard"]), SSD: pve.On(d.Options["ssd"]), IOThread: pve.On(d.Options["iothread"]),
			})
		}
	}

	for _, bus := range pve.ParseList(pve.ParseProperties(vm.Rest["boot"])["order"]) {
		if n := slices.IndexFunc(g.Disks, func(d Disk) bool { return d.Bus == bus }); n >= 0 {
			g.Disks = slices.Concat(g.Disks[n:n+1], g.Disks[:n], g.Disks[n+1:])
			return
		}
	}
}

// cards adds the network cards of a VM to g.
func (i *importer) cards(f pve.Guest, vm pve.VM, g *Guest) {
	cards := vm.Cards()
	for _, name := range slices.SortedFunc(maps.Keys(cards), compareDeviceNames) {
		c := cards[name]
		if c.Bridge == "" {
			i.omit("%s of %s: it is not connected to a bridge", name, f)
			continue
		}

		n := Interface{Device: name, Bridge: c.Bridge, Model: c.Model, VLAN: c.VLAN, MAC: c.MAC}
		if name == fmt.Sprintf("net%d", len(g.Net)) { // the position in the list gives this name by default
			n.Device = ""
		}
		if !slices.Contains([]string{"virtio", "e1000", "e1000e", "rtl8139", "vmxnet3"}, c.Model) {
			n.Model = ""
			i.omit("model of %s of %s: %s", name, f, c.Model)
		}
		g.Net = append(g.Net, n)
	}
}
