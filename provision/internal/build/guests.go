package build

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Guests returns the step that creates virtual machines, and changes those that exist.
func Guests(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "guests",
		Title:  "virtual machines",
		Needs:  []string{"storages"},
		Unused: len(e.Want().Guests) == 0,
		Resume: e.Resume("qmcreate", "qmconfig", "resize"),
		Plan:   e.Plan(planGuests),
	}
}

func planGuests(o *op.Op) ([]engine.Change, error) {
	have, err := readGuests(o)
	if err != nil {
		return nil, err
	}
	var changes []engine.Change
	for i, g := range o.Want().Guests {
		if is := have[g.VMID]; !is.isUnread {
			changes = append(changes, whenUnlocked(o.Env, g, is, planGuest(o.Env, g, is, fmt.Sprintf("spec.guests[%d]", i)))...)
		}
	}
	return changes, nil
}

// planGuest plans the changes of the guest g. `is` is the existing guest with its VMID, or the zero value. at is the path of g in the
// cluster file.
func planGuest(e *op.Env, g spec.Guest, is guest, at string) []engine.Change {
	name := cmp.Or(is.vm.Name, defaultName(g))
	cores := max(1, g.CPU.Cores)
	c := engine.Change{
		Node: is.node, Path: fmt.Sprintf("vm/%d", g.VMID), Risk: engine.Low,
		Summary: "create " + guestText(g),
		Text: fmt.Sprintf("create %s with %s, %d MiB of memory and %s",
			guestText(g), human.Count(cores, "core"), g.Memory, human.Count(len(g.Disks), "disk")),
		To: fmt.Sprintf("%s, %d cores, %d MiB, %d disks", g.Name, cores, g.Memory, len(g.Disks)),
	}

	switch {
	case is.node == "": // no guest has the VMID
		c.Node = g.Node
		c.Action = engine.Create
		c.NewGuest = sid(g)
		c.Risk = engine.Safe
		c.Do = e.Do(func(o *op.Op) error { return createGuest(o, g, at) })
		c.Effect = &engine.Effect{Guest: &engine.GuestChange{VMID: g.VMID, To: newVM(e, g, at)}}
		if images := slices.DeleteFunc([]string{g.Template.Import, g.Template.ISO}, func(s string) bool { return s == "" }); len(images) > 0 {
			c.Note = "apply does not download " + strings.Join(images, " or ") + "; if that is missing, upload it and apply again"
		}
		if len(g.Tags) > 0 {
			tags := "tags " + strings.Join(g.Tags, " ")
			c.Text += " (" + tags + ")"
			c.To += ", " + tags
		}
		if g.CloudInit != nil {
			c.Text += " (cloud-init: " + cloudInitText(*g.CloudInit) + ")"
			c.To += ", " + cloudInitText(*g.CloudInit)
		}
	case pve.GuestLock(is.vm.Lock).IsOfCreation():
		// The VM has the lock of a task that is creating it. Its name and tags are only set at the end, so they cannot be compared yet.
		// During apply, the Resume function of the step first waits for this task. So c.Do is reached only if the lock has outlived its
		// task, and it then reports an error.
		c.From = "being created"
		c.Action = engine.Update
		c.Risk = engine.Safe
		c.Text = "finish the creation of " + guestText(g) + ", which has started"
		c.Summary = c.Text
		c.Do = e.Do(func(*op.Op) error {
			err := errors.New("the guest has the lock \"create\", but no task is creating it")
			return op.Advise(err, is.node, "look at the VM and its tasks. Only if a failed apply has left it and its disks have no data, "+
				"remove it with `qm unlock` and `qm destroy`, and run apply again")
		})
	case is.kind != "qemu":
		c.From = is.kind
		c.To = "qemu"
		c = op.Forbidden(c, "a container has this VMID; choose another one")
	case name != g.Name && !slices.Contains(is.vm.Tags, spec.OwnTag) && !g.HasMACOf(is.vm):
		c.From = name
		c.To = g.Name
		c = op.Forbidden(c, pve.IDOfVM(g.VMID).Named(is.vm.Name)+" has this VMID, and it was not created by quorate; choose another one")
	default:
		c.Text = guestText(g)
		c.Note = "some settings take effect at the next start of the guest"
		have := map[string]pve.VM{"": is.vm}
		edit := func(v *pve.VM) { editVM(e, v, g, at, false) }
		c.Effect = &engine.Effect{Guest: &engine.GuestChange{VMID: g.VMID, Now: is.vm, To: *edited(is.vm, edit)}}
		if len(c.Effect.Guest.ChangedCards()) > 0 {
			c.Note = "network cards change at once, and some other settings at the next start of the guest"
		}
		settings := op.Object(e, pve.VMConfig(is.node, g.VMID), c, "", have, edit, nil)
		balloon, _ := strconv.ParseInt(is.vm.Rest["balloon"], 10, 64) // MiB; 0 without the setting
		if len(settings) > 0 && c.Effect.Guest.To.MemoryBytes() < balloon<<20 {
			settings[0] = op.Forbidden(settings[0], fmt.Sprintf("its minimum memory (balloon) is %d MiB; lower that by hand, or correct the file", balloon))
		}
		return slices.Concat(planDisks(e, g, is), settings, planCloudInit(e, g, is, at))
	}
	return []engine.Change{c}
}

// createGuest creates a VM. If its first disk is imported from an image, it then grows that disk.
func createGuest(o *op.Op, g spec.Guest, at string) error {
	err := o.Write(g.Node, func(ctx context.Context, api pve.API) (string, error) {
		return pve.VMs(g.Node).Create(ctx, api, newVM(o.Env, g, at), nil)
	})
	if err != nil || g.Template.Import == "" {
		return err
	}
	return growImportedDisk(o, g)
}

// guestText names a guest of the cluster file for people: vm:100 (mail).
func guestText(g spec.Guest) string { return pve.IDOfVM(g.VMID).Named(g.Name) }

// defaultName returns the name that Proxmox VE shows for a VM without a name.
func defaultName(g spec.Guest) string { return "VM" + strconv.Itoa(g.VMID) }

// editVM sets those fields of the VM v that the cluster file has in g. at is the path of g in that file.
func editVM(e *op.Env, v *pve.VM, g spec.Guest, at string, isNew bool) {
	given := givenIn(e, at, isNew)
	// If a VM has no name, an imported cluster file has a placeholder such as VM100. Do not write that placeholder to the VM.
	setIf(v.Name != "" || g.Name != defaultName(g), &v.Name, g.Name)
	setIf(given(g.OnBoot, "onBoot"), &v.OnBoot, knownBool(g.OnBoot))
	for _, tag := range g.Tags {
		if !slices.Contains(v.Tags, strings.ToLower(tag)) { // by default, Proxmox VE stores a tag in lower case
			v.Tags = v.Tags.With(tag)
		}
	}

	setIf(g.CPU.Cores > 0 && given(g.CPU.Cores, "cpu.cores"), &v.Cores, knownInt(g.CPU.Cores))
	setIf(g.CPU.Sockets > 0 && given(g.CPU.Sockets, "cpu.sockets"), &v.Sockets, knownInt(g.CPU.Sockets))
	cpuType := cmp.Or(v.CPU.First("cputype"), "kvm64") // the default of Proxmox VE
	if g.CPU.Type != "" && g.CPU.Type != cpuType && given(g.CPU.Type, "cpu.type") {
		v.CPU = v.CPU.WithFirst("cputype", g.CPU.Type)
	}
	if g.Memory > 0 && given(g.Memory, "memory") {
		v.Memory = v.Memory.WithFirst("current", strconv.FormatInt(int64(g.Memory), 10))
	}
	if g.Agent != pve.On(v.Agent.First("enabled")) && given(g.Agent, "agent") {
		enabled := "0"
		if g.Agent {
			enabled = "1"
		}
		v.Agent = v.Agent.WithFirst("enabled", enabled)
	}

	for i, d := range g.Disks {
		editDisk(e, v.Rest, d, fmt.Sprintf("%s.disks[%d]", at, i))
	}
	for i, n := range g.Net {
		editCard(e, v.Rest, cmp.Or(n.Device, fmt.Sprintf("net%d", i)), n, fmt.Sprintf("%s.net[%d]", at, i))
	}
}

// newVM returns the configuration of a new guest.
func newVM(e *op.Env, g spec.Guest, at string) pve.VM {
	v := pve.VM{Tags: pve.List{spec.OwnTag}, Rest: pve.Settings{"vmid": strconv.Itoa(g.VMID), "ostype": "l26", "scsihw": "virtio-scsi-single"}}
	editVM(e, &v, g, at, true)

	if len(g.Disks) > 0 && g.Template.Import != "" {
		first := g.Disks[0]
		d := pve.ParseDrive(v.Rest[first.Bus])
		d.Volume = first.Storage + ":0"
		d.Options["import-from"] = g.Template.Import
		v.Rest[first.Bus] = d.String()
	}
	if g.Template.ISO != "" {
		v.Rest["ide2"] = g.Template.ISO + ",media=cdrom"
	}
	if order := g.BootOrder(); order != "" {
		v.Rest["boot"] = order
	}

	if g.CloudInit != nil {
		editCloudInit(e, &v, g, at)
		v.Rest["serial0"] = "socket" // many cloud images have their console there, and some do not boot without the port
	}
	return v
}

// editCard sets those settings of a network card that the cluster file has in want. name is the key of the card in config, such as net0.
func editCard(e *op.Env, config pve.Settings, name string, want spec.Interface, at string) {
	text, exists := config[name]
	old := pve.ParseCard(text)
	card := old
	if !exists || isGiven(e, want.Model, "%s.model", at) {
		card.Model = cmp.Or(want.Model, old.Model, "virtio")
	}
	card.Bridge = want.Bridge
	if isGiven(e, want.VLAN, "%s.vlan", at) {
		card.VLAN = want.VLAN
	}
	if want.MAC != "" && !strings.EqualFold(want.MAC, old.MAC) {
		card.MAC = want.MAC
	}

	changed := card.Model != old.Model || card.Bridge != old.Bridge || card.VLAN != old.VLAN || card.MAC != old.MAC
	if !exists || changed {
		config[name] = card.String()
	}
}
