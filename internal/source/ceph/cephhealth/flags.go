package cephhealth

import (
	"slices"
	"strings"
)

// The flags that other packages set or refer to.
const (
	NoOut = "noout"
	Pause = "pause" // the name that Ceph's commands and Proxmox VE use for pauserd and pausewr together
)

// A FlagEffect is what an OSD flag does.
type FlagEffect int

// The effects of flags.
const (
	UnknownFlag    FlagEffect = iota // the flag is not in the table
	NoEffect                         // the flag only records a format or a release
	PostponesWork                    // Ceph postpones work, such as scrubs, that neither guests nor copies depend on
	KeepsOSDsIn                      // the copies of an OSD that is down are not replaced
	KeepsOSDsOut                     // an OSD that was marked out gets no data when it starts
	StopsRebalance                   // data that has all its copies is not moved
	StopsBackfill                    // no placement group is copied to another OSD
	StopsRecovery                    // no missing copy is restored
	KeepsOSDsDown                    // an OSD that starts is not used
	KeepsOSDsUp                      // a dead OSD counts as up, so requests to it hang
	StopsIO                          // Ceph does not serve guests
)

// PreventsRecovery reports whether a flag with this effect keeps Ceph degraded after OSDs have stopped and started again.
func (e FlagEffect) PreventsRecovery() bool {
	return e == StopsBackfill || e == StopsRecovery || e == KeepsOSDsDown
}

// BlocksGuests reports whether a flag with this effect makes the I/O of guests hang: at once, or as soon as an OSD fails.
func (e FlagEffect) BlocksGuests() bool { return e == KeepsOSDsUp || e == StopsIO }

// HindersMove reports whether a flag with this effect stops Ceph from moving data to other OSDs, or makes the OSD map show dead OSDs as
// up. An unknown flag is assumed to do so.
func (e FlagEffect) HindersMove() bool {
	return e.PreventsRecovery() || e == StopsRebalance || e == KeepsOSDsOut || e == KeepsOSDsUp || e == UnknownFlag
}

// A Flag is a row of the table of OSD flags.
type Flag struct {
	Name      string
	Effect    FlagEffect
	ForGroups bool // the flag can also be set for a single OSD, a CRUSH bucket or a device class
	HasMetric bool // the Prometheus module of Ceph has a metric for the flag
}

// Flags returns the table of OSD flags. The names come from OSDMap::get_flag_string in src/osd/OSDMap.cc of Ceph, except noautoscale
// (src/include/rados.h) and pause (PVE/Ceph/Tools.pm of pve-manager). ForGroups follows OSDMap::check_health.
func Flags() []Flag {
	return []Flag{
		{Name: "noup", Effect: KeepsOSDsDown, ForGroups: true, HasMetric: true},
		{Name: "nodown", Effect: KeepsOSDsUp, ForGroups: true, HasMetric: true},
		{Name: NoOut, Effect: KeepsOSDsIn, ForGroups: true, HasMetric: true},
		{Name: "noin", Effect: KeepsOSDsOut, ForGroups: true, HasMetric: true},

		{Name: "nobackfill", Effect: StopsBackfill, HasMetric: true},
		{Name: "norebalance", Effect: StopsRebalance, HasMetric: true},
		{Name: "norecover", Effect: StopsRecovery, HasMetric: true},
		{Name: "pauserec", Effect: StopsRecovery},

		{Name: Pause, Effect: StopsIO},
		{Name: "pauserd", Effect: StopsIO},
		{Name: "pausewr", Effect: StopsIO},
		{Name: "full", Effect: StopsIO},

		{Name: "noscrub", Effect: PostponesWork, HasMetric: true},
		{Name: "nodeep-scrub", Effect: PostponesWork, HasMetric: true},
		{Name: "nosnaptrim", Effect: PostponesWork},
		{Name: "notieragent", Effect: PostponesWork},
		{Name: "noautoscale", Effect: PostponesWork},

		{Name: "nearfull", Effect: NoEffect}, // the health check OSD_NEARFULL has replaced it
		{Name: "sortbitwise", Effect: NoEffect},
		{Name: "recovery_deletes", Effect: NoEffect},
		{Name: "purged_snapdirs", Effect: NoEffect},
		{Name: "pglog_hardlimit", Effect: NoEffect},
		{Name: "require_jewel_osds", Effect: NoEffect},
		{Name: "require_kraken_osds", Effect: NoEffect},
		{Name: "require_luminous_osds", Effect: NoEffect},
	}
}

// FlagNamed returns the row of a flag. For a flag that is not in the table, the Effect is UnknownFlag.
func FlagNamed(name string) Flag {
	for _, f := range Flags() {
		if f.Name == name {
			return f
		}
	}
	return Flag{Name: name}
}

// WithEffect returns the first name in flags that has the given effect, or "".
func WithEffect(flags []string, effect FlagEffect) string {
	for _, name := range flags {
		if FlagNamed(name).Effect == effect {
			return name
		}
	}
	return ""
}

// Shown returns flags in the form for messages: sorted, with pause in place of pauserd and pausewr, and without the flags that have no
// effect.
func Shown(flags []string) (shown []string) {
	for _, name := range flags {
		switch {
		case name == "pauserd" || name == "pausewr":
			shown = append(shown, Pause)
		case FlagNamed(name).Effect != NoEffect:
			shown = append(shown, name)
		}
	}
	slices.Sort(shown)
	return slices.Compact(shown)
}

// FlagsInSummary returns the flags in the summary of the health check OSDMAP_FLAGS, such as "noout,nosnaptrim flag(s) set". The summary
// names all flags that Ceph warns about, including those that neither Proxmox VE nor the metrics of Ceph list.
func FlagsInSummary(summary string) []string {
	list, found := strings.CutSuffix(summary, " flag(s) set")
	if !found {
		return nil
	}
	return Shown(strings.Split(list, ","))
}

// A GroupFlag is a flag that is set for an OSD, a CRUSH bucket or a device class.
type GroupFlag struct {
	Name  string
	Group string // as `ceph osd unset-group` takes it: osd.3, pve1, ssd
	OSDs  []int  // the IDs of the OSDs in the group
}

// ParseGroupFlags reads a detail of the health check OSD_FLAGS: "osd.3 has flags noin,noout", "host pve1 has flags nodown" or
// "device class 'ssd' has flags noup".
func ParseGroupFlags(detail string) (group string, isClass bool, flags []string, ok bool) {
	subject, list, ok := strings.Cut(detail, " has flags ")
	lastWord := subject[strings.LastIndex(subject, " ")+1:]
	group = strings.Trim(lastWord, "'")
	flags = strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(", {}[]", r) })
	return group, strings.HasPrefix(subject, "device class "), flags, ok && len(flags) > 0
}
