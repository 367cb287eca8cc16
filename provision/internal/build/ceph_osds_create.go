package build

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// planOSD plans an OSD on the disk or partition d, which has none.
func planOSD(o *op.Op, node string, d pve.Disk, want spec.OSD) (engine.Change, error) {
	what := "an OSD"
	if want.PerDevice() > 1 {
		what = human.Count(want.PerDevice(), "OSD")
	}
	c := engine.Change{Node: node, Path: "osd" + d.Dev, From: "empty", To: what, Action: engine.Create, Risk: engine.Medium}
	c.Effect = &engine.Effect{OSD: &engine.NewOSD{Class: want.DeviceClass, Disk: d}}
	name := d.Dev
	if d.Parent != "" {
		c.To += fmt.Sprintf(" on a partition of %d GB", d.Size.V/1e9)
		name = fmt.Sprintf("the partition %s (%d GB)", d.Dev, d.Size.V/1e9)
	} else if d.Model != "" {
		c.To += fmt.Sprintf(" on %d GB %s", d.Size.V/1e9, d.Model)
		name += fmt.Sprintf(" (%d GB %s)", d.Size.V/1e9, d.Model)
	}
	c.Text = "create " + what + " on " + name
	c.Summary = "create " + what + " on " + d.Dev

	if why, err := whyNotSeveral(o, node, d, want); err != nil || why != "" {
		return op.Forbidden(c, why), err
	}
	if why, err := whyNoDB(o, node, want); err != nil || len(why) > 0 {
		return op.Refused(c, why), err
	}
	if spec.LogicalVolume(want.DB) != "" && !d.Empty() {
		return op.Forbidden(c, fmt.Sprintf("the disk is not empty (%s), and apply erases none for an OSD with a logical volume", d.Used)), nil
	}
	if spec.LogicalVolume(want.DB) != "" {
		return refuseVolume(o, c, d.Dev, want)
	}

	settings, err := describeSettings(o, d, want)
	if err != nil {
		return c, err
	}
	c.Text += settings
	c.Settings = cmp.Or(strings.TrimPrefix(settings, ", "), "none")

	prepare := func(o *op.Op) error { return nodedisk.CheckEmpty(o, node, d) }
	if !d.Empty() {
		erasure, err := nodedisk.ReadErasure(o, node, d)
		if err != nil {
			return c, err
		}
		c.From = "used: " + string(d.Used)
		if why := cmp.Or(erasure.WhyNot().String(), whyNotAllowed(d, want.Wipe, o.AllowWipe)); why != "" {
			return op.Forbidden(c, why), nil
		}

		prepare = erasure.Erase
		c.From += "; disk " + erasure.Name // so that the plan does not match if a similar disk gets the device name
		c.Risk = engine.High
		c.ErasesDisk = true
		c.Note = fmt.Sprintf("all data on the %s is destroyed: %s on %s", kindOf(d), d.Used, erasure.Name)
		c.Text = "erase " + name + " and create " + what + " on it" + settings
		c.Summary = "erase " + d.Dev
	}

	c.Do = o.Do(func(o *op.Op) error {
		if why, err := whyNoDB(o, node, want); err != nil || len(why) > 0 {
			return cmp.Or(err, op.ErrorOf(why))
		}
		if err := prepare(o); err != nil {
			return err
		}
		return createOSD(o, node, d.Dev, want)
	})
	return c, nil
}

// whyNotAllowed returns the refusal of a disk that is not empty, or "" if the cluster file has `wipe: true` and
// --allow-wipe is set.
func whyNotAllowed(d pve.Disk, inFile, byFlag bool) string {
	notEmpty := "the " + kindOf(d) + " is not empty (" + string(d.Used) + ")"
	switch {
	case inFile && byFlag:
		return ""
	case inFile:
		return notEmpty + "; if nothing needs its data, erase it with `quorate provision apply --allow-wipe`"
	case d.MayBeInUse():
		return notEmpty + ", and may be in use; use another disk, or check it with `lsblk`, `pvs` and `zpool status`"
	}
	return notEmpty + "; if nothing needs its data, erase it with wipe: true in the file and apply --allow-wipe"
}

func kindOf(d pve.Disk) string {
	if d.Parent != "" {
		return "partition"
	}
	return "disk"
}

// describeSettings returns the end of the plan's line for a new OSD on the disk d: its DB, its device class and its encryption.
func describeSettings(o *op.Op, d pve.Disk, want spec.OSD) (text string, err error) {
	var configured int64
	if want.DB != "" && want.DBSize == 0 {
		if configured, err = readDefaultDBSize(o); err != nil {
			return "", err
		}
	}

	if want.DB != "" {
		text += fmt.Sprintf(", with a DB of %s on %s", human.Size(d.DBSize(int64(want.DBSize), configured)), want.DB)
	}
	if want.DeviceClass != "" {
		text += ", device class " + want.DeviceClass
	}
	if want.Encrypted {
		text += ", encrypted"
	}
	return text, nil
}

func readDefaultDBSize(o *op.Op) (int64, error) {
	member, monitors, err := cephop.Node(o)
	if err != nil || len(monitors) == 0 {
		return 0, err
	}
	return op.OfNode(o, member, pve.ReadDefaultDBSize)
}

// whyNotSeveral returns why Proxmox VE cannot put the OSDs of osdsPerDevice on the disk d, or "".
func whyNotSeveral(o *op.Op, node string, d pve.Disk, want spec.OSD) (string, error) {
	if want.PerDevice() == 1 {
		return "", nil
	}
	if d.Parent != "" { // `ceph-volume lvm batch` refuses it, but only after Proxmox VE has written to it
		return "osdsPerDevice needs a whole disk; make a partition for each OSD", nil
	}

	version, err := op.Read[pve.Version](o, node, "/version")
	if major, minor := version.Numbers(); major == 8 && minor == 0 {
		return "osdsPerDevice needs Proxmox VE 8.1; upgrade the node", nil
	}
	return "", err
}

// whyNoDB checks the disk or partition in db:. refuseVolume checks a logical volume.
func whyNoDB(o *op.Op, node string, want spec.OSD) (operation.Reasons, error) {
	if want.DB == "" || spec.LogicalVolume(want.DB) != "" {
		return nil, nil
	}
	return nodedisk.WhyNoDBInFile(o, node, want.DB)
}

func createOSD(o *op.Op, node, dev string, want spec.OSD) error {
	p := pve.Params{"dev": dev}
	op.AddOptional(p, "db_dev", want.DB)
	op.AddOptional(p, "db_dev_size", float64(want.DBSize)/(1<<30)) // the API takes GiB
	op.AddOptional(p, "crush-device-class", want.DeviceClass)
	op.AddOptional(p, "encrypted", want.Encrypted)
	if want.PerDevice() > 1 {
		p["osds-per-device"] = want.PerDevice()
	}
	return o.Start(node, "POST", "/nodes/"+node+"/ceph/osd", p)
}
