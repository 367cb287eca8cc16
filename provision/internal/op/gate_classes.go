package op

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/provision/engine"
)

// otherDeviceClass is the code of the reason against OSDs that would take data of a pool from another class of devices.
const otherDeviceClass cluster.Code = "OtherDeviceClass"

// judgeClasses refuses an OSD that would get data of a pool which is on other classes of devices, unless the plan gives the pool its class.
// A pool with Ceph's default rule spreads over all OSDs by their sizes, so a few large hard disks get most of it.
func (g *gate) judgeClasses(c engine.Change, v *engine.Decision) error {
	osd := c.Effect.OSD
	if osd == nil || !g.inUse {
		return nil
	}
	if err := g.state.Unread[cluster.PartCeph]; err != nil || !g.state.Ceph.Runs() {
		return err
	}

	classes := possibleClasses(*osd)
	if slices.ContainsFunc(g.state.Ceph.OSDs, func(o pve.OSD) bool { return o.In && slices.Contains(classes, o.Class) }) {
		g.debug("Ceph has the device class of a new OSD already", "node", c.Node, "disk", osd.Disk.Dev)
		return nil
	}
	if !g.readLayout(v) {
		return g.Ctx.Err()
	}

	class := classes[0]
	before := g.layout
	g.layout = layoutAfter(before, c)
	for _, pool := range before.Pools {
		had := before.ClassesOf(pool)
		isNew := !slices.Contains(had, class) && slices.Contains(g.layout.ClassesOf(pool), class)
		if !isNew || len(had) == 0 || pool.Name == managerPool || pool.Used == 0 || g.plannedPlacement(pool.Name).Class == class {
			continue
		}

		v.Refusal.Add(otherDeviceClass, "Ceph would move data of pool %s from the device class %s to %s; first give the pool deviceClass: %s",
			pool.Name, strings.Join(had, " and "), class, had[0])
		users, err := g.cephUsers(pool.Name)
		if err != nil {
			return err
		}
		for _, guest := range users {
			v.Impacts = append(v.Impacts, impact(engine.OtherDevices, guest, "gets a part of its disks in pool %s on the device class %s", pool.Name, class))
		}
	}
	return nil
}

// possibleClasses returns the device classes that a new OSD can get, the most likely one first.
func possibleClasses(osd engine.NewOSD) []string {
	switch {
	case osd.Class != "":
		return []string{osd.Class}
	case osd.Disk.Type == "nvme": // Ceph detects an NVMe disk below LVM as ssd
		return []string{"ssd", "nvme"}
	case osd.Disk.Type == "ssd":
		return []string{"ssd"}
	}
	return []string{"hdd"}
}

// plannedPlacement returns the placement that the run gives a pool, or the zero value.
func (g *gate) plannedPlacement(pool string) (p crush.Placement) {
	for _, c := range slices.Concat(g.Planned, g.Confirmed) {
		if c.Effect != nil && c.Effect.Pool != nil && c.Effect.Pool.Now.Name == pool && c.Effect.Pool.Placement != p {
			return c.Effect.Pool.Placement
		}
	}
	return p
}
