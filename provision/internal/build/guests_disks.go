package build

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// growImportedDisk grows an imported disk to its size in the cluster file. After the import, the disk has the size of the image.
func growImportedDisk(o *op.Op, g spec.Guest) error {
	config, err := op.From(o, g.Node, pve.VMConfig(g.Node, g.VMID).ByName)
	if err != nil {
		return err
	}
	for _, c := range planDisks(o.Env, g, guest{node: g.Node, kind: "qemu", vm: config[""]}) {
		if c.Do == nil { // the change is forbidden, because a disk cannot shrink
			return op.Advise(fmt.Errorf("the imported image has %s, and the file has size: %s", c.From, c.To), g.Node, "write size: %s", c.From)
		}
		if err := c.Do(o.Ctx, o.Report); err != nil {
			return err
		}
	}
	return nil
}

// editDisk sets those options of a disk that the cluster file has in want. If config lacks the disk, editDisk adds a new one.
func editDisk(e *op.Env, config pve.Settings, want spec.Disk, at string) {
	d := pve.ParseDrive(config[want.Bus])
	isNew := config[want.Bus] == ""
	if isNew {
		// For the volume STORAGE:SIZE, Proxmox VE creates a disk. The size is in GiB, and can have a fraction.
		d.Volume = want.Storage + ":" + strconv.FormatFloat(float64(want.Size)/(1<<30), 'f', -1, 64)
	}

	changed := isNew
	given := givenIn(e, at, isNew)
	cacheDiffers := isNew || cmp.Or(d.Options["cache"], "none") != want.Cache
	if given(want.Cache, "cache") && cacheDiffers {
		changed = true
		d.Options["cache"] = want.Cache
	}

	setFlag := func(key string, on bool, valueIfOn string) {
		if !given(on, key) || on == pve.On(d.Options[key]) {
			return
		}
		changed = true
		delete(d.Options, key)
		if on {
			d.Options[key] = valueIfOn
		}
	}
	setFlag("discard", want.Discard, "on")
	setFlag("ssd", want.SSD, "1")
	setFlag("iothread", want.IOThread, "1")

	maps.DeleteFunc(d.Options, func(_, value string) bool { return value == "" })
	if changed {
		config[want.Bus] = d.String()
	}
}

// planDisks plans to grow the disks that are smaller than in the cluster file. Shrinking a disk or moving it to another storage is
// forbidden.
func planDisks(e *op.Env, g spec.Guest, is guest) []engine.Change {
	var out []engine.Change
	for _, want := range g.Disks {
		text, exists := is.vm.Rest[want.Bus]
		if !exists {
			continue
		}

		d := pve.ParseDrive(text)
		size, err := spec.ParseBytes(d.Options["size"])
		c := engine.Change{
			Node: is.node, Path: fmt.Sprintf("vm/%d/%s/size", g.VMID, want.Bus), From: size.String(), To: want.Size.String(), Risk: engine.Low,
			Text: fmt.Sprintf("change the size of disk %s of %s %s", want.Bus, guestText(g), fromTo(d.Options["size"], want.Size.String())),
		}

		switch {
		case d.IsCloudInit():
			c.Path = fmt.Sprintf("vm/%d/%s", g.VMID, want.Bus)
			c.From = d.Volume
			c.Text = fmt.Sprintf("add disk %s to %s", want.Bus, guestText(g))
			c = op.Forbidden(c, "the cloud-init drive is on this bus; use another one")
		case d.Storage() != want.Storage:
			c.Path = fmt.Sprintf("vm/%d/%s/storage", g.VMID, want.Bus)
			c.From = cmp.Or(d.Storage(), d.Volume)
			c.To = want.Storage
			c.Text = fmt.Sprintf("move disk %s of %s %s", want.Bus, guestText(g), fromTo(c.From, c.To))
			c = op.Forbidden(c, "apply does not move disks; use `qm disk move`, or correct the file")
		case err != nil || size == want.Size:
			continue
		case size > want.Size:
			c = op.Forbidden(c, "a disk cannot shrink; correct the size in the file")
		default:
			c.Action = engine.Update
			c.Effect = &engine.Effect{Disk: &engine.DiskGrowth{VMID: g.VMID, Storage: want.Storage, Size: int64(want.Size)}}
			c.Do = e.Do(func(o *op.Op) error {
				path := fmt.Sprintf("/nodes/%s/qemu/%d/resize", is.node, g.VMID)
				return o.Start(is.node, "PUT", path, pve.Params{"disk": want.Bus, "size": want.Size.String()})
			})
		}
		out = append(out, c)
	}
	return out
}
