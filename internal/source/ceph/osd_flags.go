package ceph

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// GroupFlags returns the flags that are set for single OSDs, CRUSH buckets and device classes. An OSD that is not in m.Tree counts as a
// member of every bucket and class, because its place is unknown.
func (m OSDMap) GroupFlags() (all []cephhealth.GroupFlag) {
	for _, o := range m.OSDs {
		for _, state := range o.State {
			if cephhealth.FlagNamed(state).ForGroups {
				all = append(all, cephhealth.GroupFlag{Name: state, Group: pve.OSDID(o.ID).String(), OSDs: []int{o.ID}})
			}
		}
	}

	inClass := func(osd *Bucket, class string) bool { return osd.DeviceClass == class }
	return slices.Concat(all, m.flagsOfGroups(m.HostFlags, (*Bucket).isIn), m.flagsOfGroups(m.ClassFlags, inClass))
}

// flagsOfGroups returns a GroupFlag for each flag of each group. flags has the flag names by group, and isIn says whether an OSD belongs to
// a group.
func (m OSDMap) flagsOfGroups(flags map[string][]string, isIn func(osd *Bucket, group string) bool) (all []cephhealth.GroupFlag) {
	for _, group := range slices.Sorted(maps.Keys(flags)) {
		var ids []int
		for _, o := range m.OSDs {
			if osd := m.Tree[o.ID]; osd == nil || isIn(osd, group) {
				ids = append(ids, o.ID)
			}
		}
		for _, name := range flags[group] {
			all = append(all, cephhealth.GroupFlag{Name: name, Group: group, OSDs: ids})
		}
	}
	return all
}

// isIn reports whether b, or a bucket above b, has this name.
func (b *Bucket) isIn(name string) bool {
	if b == nil {
		return false
	}
	return b.Name == name || b.parent.isIn(name)
}

// HasNoout reports whether noout is set for an OSD: for the cluster, for a group with this OSD, or for the OSD itself.
func (m OSDMap) HasNoout(id int) bool {
	isForOSD := func(g cephhealth.GroupFlag) bool { return g.Name == cephhealth.NoOut && slices.Contains(g.OSDs, id) }
	return slices.Contains(m.Flags, cephhealth.NoOut) || slices.ContainsFunc(m.GroupFlags(), isForOSD)
}

// keepsOSDsUp reports whether a flag can make a dead OSD count as up.
func (m OSDMap) keepsOSDsUp() bool {
	flags := slices.Clone(m.Flags)
	for _, g := range m.GroupFlags() {
		flags = append(flags, g.Name)
	}
	return cephhealth.WithEffect(flags, cephhealth.KeepsOSDsUp) != ""
}

// A Hindrance is an OSD flag that stops Ceph from moving data, or that makes the OSD map show dead OSDs as up.
type Hindrance struct {
	Flag  string // the flag as shown in messages: "nodown", or "nodown for pve3"
	Unset string // the command that removes the flag
}

// Hindrances returns the flags that hinder a move of data. Of the flags for single OSDs, buckets and classes, only nodown counts: noup,
// noin and noout do not affect OSDs that are already up and in.
func (m OSDMap) Hindrances() (all []Hindrance) {
	for _, name := range m.Flags {
		if cephhealth.FlagNamed(name).Effect.HindersMove() {
			all = append(all, Hindrance{name, "ceph osd unset " + name})
		}
	}
	for _, g := range m.GroupFlags() {
		if cephhealth.FlagNamed(g.Name).Effect == cephhealth.KeepsOSDsUp {
			all = append(all, Hindrance{g.Name + " for " + g.Group, "ceph osd unset-group " + g.Name + " " + g.Group})
		}
	}
	return all
}
