package cluster

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// HasNoout reports whether the flag noout is set for the whole cluster.
func (c *Ceph) HasNoout() bool { return slices.Contains(c.Flags, cephhealth.NoOut) }

// stopsIO reports whether a flag keeps Ceph from serving guests.
func (c *Ceph) stopsIO() bool {
	return c.Runs() && cephhealth.WithEffect(c.Flags, cephhealth.StopsIO) != ""
}

// A setFlag is an OSD flag that is set.
type setFlag struct {
	cephhealth.Flag
	group string // the OSD, CRUSH bucket or device class that has the flag; "" for the whole cluster
}

// String returns the flag for people: nodown, or nodown for pve3.
func (f setFlag) String() string {
	if f.group == "" {
		return f.Name
	}
	return f.Name + " for " + f.group
}

func (f setFlag) sentence() string { return "the OSD flag " + f.String() + " is set" }

// refusal returns the flag as a reason to refuse an operation. The refusal has no value for --accept, because the user can simply remove
// the flag with one command.
func (f setFlag) refusal() Problem {
	command := "ceph osd unset " + f.Name
	if f.group != "" {
		command = "ceph osd unset-group " + f.Name + " " + f.group
	}

	p := Problem{Code: HarmfulOSDFlag, Subject: "Ceph", Text: f.sentence(), Fix: "remove it first with `" + command + "`"}
	switch f.Effect {
	case cephhealth.KeepsOSDsUp:
		p.Text += ", so lost OSDs would count as up, and guests would hang"
	case cephhealth.StopsIO:
		p.Text += ", so guests with disks in Ceph hang"
	}
	return p
}

// flagsWhere returns all cluster-wide flags, and those flags on groups of OSDs for which matches is true.
func (c *Ceph) flagsWhere(matches func(cephhealth.GroupFlag) bool) (all []setFlag) {
	for _, name := range c.Flags {
		all = append(all, setFlag{Flag: cephhealth.FlagNamed(name)})
	}
	for _, g := range c.GroupFlags {
		if matches(g) {
			all = append(all, setFlag{cephhealth.FlagNamed(g.Name), g.Group})
		}
	}
	return all
}

func (c *Ceph) allFlags() []setFlag {
	return c.flagsWhere(func(cephhealth.GroupFlag) bool { return true })
}

// flagsOf returns the flags that apply to at least one of these OSDs.
func (c *Ceph) flagsOf(osds []int) []setFlag {
	if len(osds) == 0 {
		return nil
	}
	return c.flagsWhere(func(g cephhealth.GroupFlag) bool {
		return slices.ContainsFunc(g.OSDs, func(id int) bool { return slices.Contains(osds, id) })
	})
}

// keepsUp reports whether a flag such as nodown would keep one of these OSDs marked as up after it has failed.
func (c *Ceph) keepsUp(osds []int) bool {
	return slices.ContainsFunc(c.flagsOf(osds), func(f setFlag) bool { return f.Effect == cephhealth.KeepsOSDsUp })
}

// ioRefusals returns a reason to refuse operations for each flag that stops all guest I/O, such as pause.
func (c *Ceph) ioRefusals() (all []Problem) {
	for _, f := range c.allFlags() {
		if f.Effect == cephhealth.StopsIO {
			all = append(all, f.refusal())
		}
	}
	return all
}

// flagList names the flags that are set: noout, nodown for pve3.
func flagList(flags []setFlag) string {
	var names []string
	for _, f := range flags {
		names = append(names, f.String())
	}
	return strings.Join(names, ", ")
}

// flagsOfCheck returns the flags that a health check is about.
func (c *Ceph) flagsOfCheck(code string) []setFlag {
	return slices.DeleteFunc(c.allFlags(), func(f setFlag) bool { return f.check() != code })
}

// check is the health check that Ceph raises for the flag.
func (f setFlag) check() string {
	if f.group == "" {
		return cephhealth.ClusterFlags
	}
	return cephhealth.GroupFlags
}

// flagProblems returns a problem for each flag that stops guest I/O. Other harmful flags usually appear in the problem of their health
// check. If that check is not listed, for example because it is muted or accepted, they get a problem here.
func (s State) flagProblems() (all []Problem) {
	for _, f := range s.Ceph.allFlags() {
		harms := f.Effect.BlocksGuests() || f.Effect.PreventsRecovery() || f.Effect == cephhealth.UnknownFlag
		switch {
		case f.Effect == cephhealth.StopsIO:
			text := "guests cannot read or write: " + f.sentence()
			all = append(all, Problem{Code: CephIOPaused, Severity: Critical, Subject: "Ceph", Cause: s.afterShutdown(), Text: text})
		case harms && !slices.Contains(s.Ceph.Codes(), f.check()):
			all = append(all, Problem{Code: CephFlagsLeftSet, Severity: Warning, Subject: "Ceph", Text: f.sentence(), object: f.object()})
		}
	}
	return all
}
