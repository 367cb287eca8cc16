package ceph

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// GroupFlags returns the flags of OSDs, CRUSH buckets and device classes. Without the Tree, a bucket or a class may have any OSD.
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

// isIn reports whether the bucket has a name, or is below one with that name.
func (b *Bucket) isIn(name string) bool {
	if b == nil {
		return false
	}
	return b.Name == name || b.parent.isIn(name)
}

// keepsOSDsUp reports whether a flag can make a dead OSD count as up.
func (m OSDMap) keepsOSDsUp() bool {
	flags := slices.Clone(m.Flags)
	for _, g := range m.GroupFlags() {
		flags = append(flags, g.Name)
	}
	return cephhealth.WithEffect(flags, cephhealth.KeepsOSDsUp) != ""
}

// A Hindrance is a flag with which Ceph moves no data, or with which the map does not show which OSDs run.
type Hindrance struct {
	Flag  string // for people: nodown, or nodown for pve3
	Unset string // the command that removes it
}

// Hindrances returns those that are set. Of the flags for groups only nodown is one: the others leave running OSDs as they are.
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
