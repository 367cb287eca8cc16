package spec

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// guests describes the VMs, ordered by VMID.
func (i *importer) guests() {
	var all []Guest
	byVMID := func(a, b pve.Guest) int { return cmp.Compare(a.VMID, b.VMID) }
	for _, guest := range slices.SortedFunc(slices.Values(i.inventory.Guests.Or(nil)), byVMID) {
		config, ok := i.inventory.VMs[guest.VMID].Get()
		switch {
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
		all = append(all, i.guest(guest, config))
	}
	i.c.Spec.Guests = keepValid(i, "spec.guests", all,
		func(g Guest) string { return pve.IDOfVM(g.VMID).Named(g.Name) },
		func(s *Spec, one []Guest) { s.Guests = one })
}

// hardwareSetting matches settings of a VM that the cluster file cannot describe. Without them, the VM may not start on a new cluster, so
// the import lists them in its notes.
var hardwareSetting = regexp.MustCompile(`^(bios|machine|args|efidisk0|tpmstate0|(hostpci|usb|virtiofs)\d+)$`)

// guest describes a VM. If its configuration lacks a setting, the file gets the default of Proxmox VE as an explicit value, because the
// cluster file can have another default.
func (i *importer) guest(f pve.Guest, vm pve.VM) Guest {
	memory, _ := strconv.Atoi(cmp.Or(vm.Memory.First("current"), "512"))
	g := Guest{
		VMID: f.VMID, Name: cmp.Or(vm.Name, "VM"+strconv.Itoa(f.VMID)), Node: f.Node,
		CPU:    CPU{Cores: int(cmp.Or(vm.Cores.V, 1)), Sockets: int(cmp.Or(vm.Sockets.V, 1)), Type: cmp.Or(vm.CPU.First("cputype"), "kvm64")},
		Memory: MiB(memory),
		OnBoot: vm.OnBoot.V, Agent: pve.On(vm.Agent.First("enabled")), HA: i.guestHA(f.VMID),
	}
	for _, key := range slices.Sorted(maps.Keys(vm.Rest)) {
		if hardwareSetting.MatchString(key) {
			i.omit("%s of %s", key, f)
		}
	}

	drives, cards := vm.Drives(), vm.Cards()
	for _, bus := range slices.Sorted(maps.Keys(drives)) {
		d := drives[bus]
		size, err := ParseBytes(d.Options["size"])
		if strings.HasPrefix(d.Volume, "/dev/") {
			i.omit("%s of %s: it is a disk of the node", bus, f)
		}
		if d.Storage() == "" || err != nil || d.Options["media"] == "cdrom" {
			continue
		}
		g.Disks = append(g.Disks, Disk{
			Bus: bus, Storage: d.Storage(), Size: size, Cache: cmp.Or(d.Options["cache"], "none"),
			Discard: pve.On(d.Options["discard"]), SSD: pve.On(d.Options["ssd"]), IOThread: pve.On(d.Options["iothread"]),
		})
	}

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
		}
		g.Net = append(g.Net, n)
	}
	return g
}
