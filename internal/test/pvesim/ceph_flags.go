package pvesim

import (
	"slices"
	"strconv"
	"strings"
)

// formatFlags are set in each OSD map. Ceph does not warn about them.
func formatFlags() []string {
	return []string{"pglog_hardlimit", "purged_snapdirs", "recovery_deletes", "sortbitwise"}
}

// warnedFlags are the flags that are set, as the OSD map has them: pause is pauserd and pausewr.
func (s *cephState) warnedFlags() (all []string) {
	for _, flag := range sortedKeys(s.flags) {
		if flag == "pause" {
			all = append(all, "pauserd", "pausewr")
		} else {
			all = append(all, flag)
		}
	}
	return all
}

func (s *cephState) mapFlags() []string { return append(s.warnedFlags(), formatFlags()...) }

// followFlags takes over the flags of a real OSD map.
func (s *cephState) followFlags(real []string) {
	clear(s.flags)
	for _, flag := range real {
		switch {
		case flag == "pauserd" || flag == "pausewr":
			s.flags["pause"] = true
		case !slices.Contains(formatFlags(), flag):
			s.flags[flag] = true
		}
	}
}

// The kinds of groups, as the details of the health check OSD_FLAGS name them.
const (
	osdGroup   = "osd"
	hostGroup  = "host"
	classGroup = "device class"
)

func (s *cephState) groupKind(group string) string {
	switch {
	case strings.HasPrefix(group, "osd."):
		return osdGroup
	case slices.ContainsFunc(s.osds, func(o *cephOSD) bool { return o.class == group }):
		return classGroup
	}
	return hostGroup
}

// flagsOfKind returns the flags of the groups of one kind, by group.
func (s *cephState) flagsOfKind(kind string) map[string][]string {
	all := map[string][]string{}
	for group, flags := range s.groupFlags {
		if s.groupKind(group) == kind {
			all[group] = flags
		}
	}
	return all
}

func (o *cephOSD) name() string { return "osd." + strconv.Itoa(o.id) }

// hasFlag reports whether a flag is set for the cluster, or for a group of the OSD.
func (o *cephOSD) hasFlag(flag string) bool {
	s := o.n.c.ceph
	inGroup := func(group string) bool { return slices.Contains(s.groupFlags[group], flag) }
	return s.flags[flag] || inGroup(o.name()) || inGroup(o.n.name) || inGroup(o.class)
}

// cephSetGroup is `ceph osd set-group FLAGS GROUP` and unset-group.
func cephSetGroup(s *shell) {
	for flag := range strings.SplitSeq(s.args[2], ",") {
		known := slices.Contains([]string{"noup", "nodown", "noin", "noout"}, flag)
		refuseIf(!known, 22, "Error EINVAL: unrecognized flag '%s', must be one of {noup,nodown,noin,noout}", flag)
		s.c.ceph.setGroupFlag(s.args[3], flag, s.args[1] == "set")
		if flag == "nodown" && s.c.opt.AskCeph == nil { // a real Ceph does this itself
			s.c.ceph.applyNodown(s.c.now)
		}
	}
}

func (s *cephState) setGroupFlag(group, flag string, set bool) {
	flags := slices.DeleteFunc(slices.Clone(s.groupFlags[group]), func(have string) bool { return have == flag })
	if set {
		flags = append(flags, flag)
	}

	delete(s.groupFlags, group)
	if len(flags) > 0 {
		s.groupFlags[group] = slices.Sorted(slices.Values(flags))
	}
}

// groupFlagDetails are the details of the health check OSD_FLAGS.
func (s *cephState) groupFlagDetails() list {
	return rows(sortedKeys(s.groupFlags), func(group string) obj {
		subject := group
		switch s.groupKind(group) {
		case hostGroup:
			subject = "host " + group
		case classGroup:
			subject = "device class '" + group + "'"
		}
		return obj{"message": subject + " has flags " + strings.Join(s.groupFlags[group], ",")}
	})
}
