package cephhealth

import (
	"slices"
	"strings"
)

// The flags that Quorate sets or names itself.
const (
	NoOut = "noout"
	Pause = "pause" // Ceph's commands and Proxmox VE use it for pauserd and pausewr together
)

// A FlagEffect is what an OSD flag does.
type FlagEffect int

// The effects of flags.
const (
	UnknownFlag    FlagEffect = iota // it has no row
	NoEffect                         // it only records a format or a release
	PostponesWork                    // that neither guests nor copies depend on
	KeepsOSDsIn                      // the copies of an OSD that is down are not replaced
	KeepsOSDsOut                     // an OSD that was marked out gets no data when it starts
	StopsRebalance                   // data with all its copies is not moved
	StopsBackfill                    // no placement group is copied to another OSD
	StopsRecovery                    // no missing copy is restored
	KeepsOSDsDown                    // an OSD that starts is not used
	KeepsOSDsUp                      // a dead OSD counts as up, so requests to it hang
	StopsIO                          // Ceph does not serve guests
)

// PreventsRecovery reports whether Ceph stays degraded after OSDs have stopped and started again.
func (e FlagEffect) PreventsRecovery() bool {
	return e == StopsBackfill || e == StopsRecovery || e == KeepsOSDsDown
}

// BlocksGuests reports whether guests hang after the loss of an OSD, or do so already.
func (e FlagEffect) BlocksGuests() bool { return e == KeepsOSDsUp || e == StopsIO }

// HindersMove reports whether Ceph does not move data to other OSDs, or whether the OSD map does not show which OSDs run.
func (e FlagEffect) HindersMove() bool {
	return e.PreventsRecovery() || e == StopsRebalance || e == KeepsOSDsOut || e == KeepsOSDsUp || e == UnknownFlag
}

// A Flag is a row of the table of OSD flags.
type Flag struct {
	Name      string
	Effect    FlagEffect
	ForGroups bool // it can also be set for an OSD, a CRUSH bucket or a device class
	HasMetric bool // the Prometheus module of Ceph exports it
}

// Flags is the table of OSD flags. The names are those of OSDMap::get_flag_string in src/osd/OSDMap.cc, and noautoscale of
// src/include/rados.h. OSDMap::check_health has those for groups, and PVE/Ceph/Tools.pm of pve-manager has pause.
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

// FlagNamed returns the row of a flag. Without one, its Effect is UnknownFlag.
func FlagNamed(name string) Flag {
	for _, f := range Flags() {
		if f.Name == name {
			return f
		}
	}
	return Flag{Name: name}
}

// WithEffect returns the first of some flags that has an effect, or "".
func WithEffect(flags []string, effect FlagEffect) string {
	for _, name := range flags {
		if FlagNamed(name).Effect == effect {
			return name
		}
	}
	return ""
}

// Shown returns flags as people know them: sorted, with pause for its two parts, and without those that have no effect.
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

// FlagsInSummary returns the flags in the summary of the health check OSDMAP_FLAGS: "noout,nosnaptrim flag(s) set". It has all flags
// that Ceph warns about, also those that neither Proxmox VE nor the metrics of Ceph list.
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
	OSDs  []int  // in the group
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
