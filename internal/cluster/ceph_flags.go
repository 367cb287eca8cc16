package cluster

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// HasNoout reports whether the flag noout is set for the whole cluster.
func (c *Ceph) HasNoout() bool { return slices.Contains(c.Flags, cephhealth.NoOut) }

// StopsIO reports whether a flag keeps Ceph from serving guests.
func (c *Ceph) StopsIO() bool {
	return c.Runs() && cephhealth.WithEffect(c.Flags, cephhealth.StopsIO) != ""
}

// An OSDFlag is an OSD flag that is set.
type OSDFlag struct {
	cephhealth.Flag
	Group string // the OSD, CRUSH bucket or device class that has the flag; "" for the whole cluster
}

// String returns the flag for people: nodown, or nodown for pve3.
func (f OSDFlag) String() string {
	if f.Group == "" {
		return f.Name
	}
	return f.Name + " for " + f.Group
}

// Sentence says that the flag is set.
func (f OSDFlag) Sentence() string { return "the OSD flag " + f.String() + " is set" }

// flagsWhere returns all cluster-wide flags, and those flags on groups of OSDs for which matches is true.
func (c *Ceph) flagsWhere(matches func(cephhealth.GroupFlag) bool) (all []OSDFlag) {
	for _, name := range c.Flags {
		all = append(all, OSDFlag{Flag: cephhealth.FlagNamed(name)})
	}
	for _, g := range c.GroupFlags {
		if matches(g) {
			all = append(all, OSDFlag{cephhealth.FlagNamed(g.Name), g.Group})
		}
	}
	return all
}

// AllFlags returns the flags of the whole cluster, and those of all groups of OSDs.
func (c *Ceph) AllFlags() []OSDFlag {
	return c.flagsWhere(func(cephhealth.GroupFlag) bool { return true })
}

// FlagsOf returns the flags that apply to at least one of these OSDs.
func (c *Ceph) FlagsOf(osds []int) []OSDFlag {
	if len(osds) == 0 {
		return nil
	}
	return c.flagsWhere(func(g cephhealth.GroupFlag) bool {
		return slices.ContainsFunc(g.OSDs, func(id int) bool { return slices.Contains(osds, id) })
	})
}

// KeepsUp reports whether a flag such as nodown would keep one of these OSDs marked as up after it has failed.
func (c *Ceph) KeepsUp(osds []int) bool {
	return slices.ContainsFunc(c.FlagsOf(osds), func(f OSDFlag) bool { return f.Effect == cephhealth.KeepsOSDsUp })
}

// GroupHasNoout reports whether the flag noout is set for a group of OSDs, such as the host pve2.
func (c *Ceph) GroupHasNoout(group string) bool {
	return slices.ContainsFunc(c.GroupFlags, func(g cephhealth.GroupFlag) bool { return g.Name == cephhealth.NoOut && g.Group == group })
}

// MaintenanceChecks returns the health check OSD_FLAGS if its only cause is the flag noout on the OSDs of nodes in maintenance mode, or
// of the nodes in planned. That flag is part of a maintenance, so it is no further reason to refuse an operation.
func (s State) MaintenanceChecks(planned ...string) []string {
	if !s.Ceph.Runs() || s.Ceph.GroupFlagsUnread || len(s.Ceph.GroupFlags) == 0 {
		return nil
	}

	for _, g := range s.Ceph.GroupFlags {
		isInUse := func(o pve.OSD) bool {
			n, _ := s.Node(o.Node)
			return slices.Contains(g.OSDs, o.ID) && n.HA != pve.HANodeMaintenance && !slices.Contains(planned, o.Node)
		}
		if g.Name != cephhealth.NoOut || slices.ContainsFunc(s.Ceph.OSDs, isInUse) {
			return nil
		}
	}
	return []string{cephhealth.GroupFlags}
}
