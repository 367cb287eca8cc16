package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// withoutExcused removes the problems or risks that the user has declared normal. An effect that is worse than its excused cause stays.
func withoutExcused(s cluster.State, all []cluster.Problem) []cluster.Problem {
	if s.Normal.Alerts == nil && s.Normal.SpareNodes == nil {
		return all
	}
	return slices.DeleteFunc(all, func(p cluster.Problem) bool {
		return s.Excuses(p.Code, objectOf(s, p)) || onlySaysThatNodeIsOff(s, p)
	})
}

// onlySaysThatNodeIsOff reports whether a problem is the normal shutdown of a node, or that a daemon or link of a spare is off with it.
func onlySaysThatNodeIsOff(s cluster.State, p cluster.Problem) bool {
	switch p.Code {
	case cluster.NodeDown:
		return s.IsOffAsUsual(p.Subject)
	case cluster.CephMonDown, cluster.CephOSDDown, cluster.CorosyncLinkDown:
		return p.Cause.Code == cluster.NodeDown && s.IsOffAsSpare(p.Cause.Subject)
	}
	return false
}

// objectOf returns what a problem is about, as the alerts file names it.
func objectOf(s cluster.State, p cluster.Problem) normal.Object {
	var o normal.Object
	if g, isGuest := s.GuestByID(p.Subject); isGuest {
		o = cluster.GuestObject(g)
	}
	if _, isNode := s.Node(p.Subject); isNode || p.Subject == s.SourceNode {
		o.Node = p.Subject
	}

	code := string(p.Code)
	switch {
	case p.Code == cluster.CephMonDown: // Proxmox VE names a monitor after its node
		o.Node = strings.TrimPrefix(p.Subject, "mon.")
	case p.Code == cluster.HAFailoverFailed:
		o.Node = cmp.Or(s.LostWith[p.Subject], o.Node)
	case normal.Storages.LabelIn(code) != "":
		o.Storage = p.Object
	case normal.Pools.LabelIn(code) != "":
		o.Pool, _, _ = strings.Cut(p.Object, " ") // the kind of an error can follow
	case normal.Disks.LabelIn(code) != "":
		o.Serial = p.Object
	}
	return o
}

// maxGuestsInLines is the number of guests that NormalLines names. For more, a tag is better.
const maxGuestsInLines = 30

// NormalLines returns the lines of the alerts file that make a warning normal, or "" if the problem is no such warning.
func NormalLines(s cluster.State, p cluster.Problem) string {
	switch {
	case p.Code == cluster.NodeDown && p.IsOfflineNode && s.WasShutDown(p.Subject) && !s.Normal.IsSpare(p.Subject):
		return normal.Lines(string(cluster.NodeNotBack), normal.Object{Node: p.Subject}, 0)
	case p.Severity != cluster.Warning, p.Code.Runbook() == "", p.IsEffect(), slices.Contains(normal.Causes(), string(p.Code)):
		return ""
	case p.Code == cluster.NodeAway, p.Code == cluster.CephHealthWarning: // for the second, see MuteCommand
		return ""
	}

	o := objectOf(s, p)
	if p.Code == cluster.QuorateSourceDown && (p.Object == normal.Source || o.Node == "") { // the lines would excuse all sources
		return ""
	}
	var vmids []int
	for _, named := range p.Guests[:min(len(p.Guests), maxGuestsInLines)] {
		id, _ := pve.ParseGuestID(named.ID) // the verdict has made it
		vmids = append(vmids, id.VMID)
	}
	if o.VMID > 0 || vmids == nil {
		return normal.Lines(string(p.Code), o, p.Used)
	}
	o.VMID = vmids[0]
	return normal.Lines(string(p.Code), o, p.Used, vmids[1:]...)
}

// MuteCommand returns the command that makes a general warning of Ceph normal, or "" for another problem. The alerts file could only
// switch off all these warnings.
func MuteCommand(p cluster.Problem) string {
	if p.Code != cluster.CephHealthWarning || p.Check == "" {
		return ""
	}
	return "ceph health mute " + p.Check
}

// mistakeProblems returns a problem if the alerts file has a mistake.
func mistakeProblems(s cluster.State) []cluster.Problem {
	if s.Normal.Mistake.Text == "" {
		return nil
	}
	return []cluster.Problem{{
		Code:     cluster.QuorateSourceDown,
		Severity: cluster.Warning,
		Subject:  cmp.Or(s.SourceNode, "exporter"),
		Object:   normal.Source,
		Text:     s.Normal.Mistake.Text,
		Next:     "the exporter keeps its last good settings until you correct that",
	}}
}

// excuseSection lists the statements of the alerts file.
func excuseSection(s cluster.State) Section {
	c := Section{Title: "Normal", Severity: cluster.Info}
	for _, e := range s.ListExcuses() {
		c.Text = "as " + s.Normal.Path + " says"
		line, text, _ := strings.Cut(e.Sentence(), ": ")
		c.Lines = append(c.Lines, Line{cluster.Info, line, text})
	}
	return c
}
