package verdict

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// flagProblems returns a problem for each flag that stops guest I/O. Other harmful flags usually appear in the problem of their health
// check. If that check is not listed, for example because it is muted or accepted, they get a problem here.
func flagProblems(s cluster.State) (all []cluster.Problem) {
	for _, f := range s.Ceph.AllFlags() {
		harms := f.Effect.BlocksGuests() || f.Effect.PreventsRecovery() || f.Effect == cephhealth.UnknownFlag
		switch {
		case f.Effect == cephhealth.StopsIO:
			text := "guests cannot read or write: " + f.Sentence()
			all = append(all, cluster.Problem{
				Code:     cluster.CephIOPaused,
				Severity: cluster.Critical,
				Subject:  "Ceph",
				Cause:    afterShutdown(s),
				Text:     text,
			})
		case harms && !slices.Contains(s.Ceph.Codes(), checkOfFlag(f)):
			all = append(all, cluster.Problem{
				Code:     cluster.CephFlagsLeftSet,
				Severity: cluster.Warning,
				Subject:  "Ceph",
				Text:     f.Sentence(),
				Object:   flagObject(f),
			})
		}
	}
	return all
}

// flagList names the flags that are set: noout, nodown for pve3.
func flagList(flags []cluster.OSDFlag) string {
	var names []string
	for _, f := range flags {
		names = append(names, f.String())
	}
	return strings.Join(names, ", ")
}

// flagsOfCheck returns the flags that a health check is about.
func flagsOfCheck(c *cluster.Ceph, code string) []cluster.OSDFlag {
	return slices.DeleteFunc(c.AllFlags(), func(f cluster.OSDFlag) bool { return checkOfFlag(f) != code })
}

// checkOfFlag is the health check that Ceph raises for the flag.
func checkOfFlag(f cluster.OSDFlag) string {
	if f.Group == "" {
		return cephhealth.ClusterFlags
	}
	return cephhealth.GroupFlags
}

// flagObject returns the name of the OSD flag in Alert.Object. The flags of all groups share one alert.
func flagObject(f cluster.OSDFlag) string {
	if f.Group != "" {
		return "of a host or OSD"
	}
	return f.Name
}
