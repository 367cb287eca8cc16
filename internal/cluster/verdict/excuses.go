package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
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
		o.Serial = serialOf(s, p)
	case normal.Services.LabelIn(code) != "":
		o.Service = p.Object
	case normal.MountPoints.LabelIn(code) != "":
		o.MountPoint = p.Object
	}
	return o
}

// serialOf returns the serial number of the disk that a problem is about. A disk without one has the name of its device as its object.
func serialOf(s cluster.State, p cluster.Problem) string {
	for _, d := range s.Disks {
		if d.Node == p.Subject && (p.Object == d.Object() || p.Object == cluster.JoinObject(d.Object(), "io")) {
			return d.Serial
		}
	}
	return p.Object
}

// ExcusedFaults returns a sentence for each fault that the verdict would have without the alerts file.
func ExcusedFaults(s cluster.State) (all []string) {
	if s.Normal.Alerts == nil && s.Normal.SpareNodes == nil {
		return nil
	}

	s = s.WithLostGuests()
	plain := s
	plain.Normal = normal.Settings{}
	_, needsForecast := s.Normal.Alerts[string(cluster.HAFailoverImpossible)]
	reported := withoutExcused(s, findings(s, needsForecast))

	for _, p := range findings(plain, needsForecast) {
		if p.Severity != cluster.Warning && p.Severity != cluster.Critical {
			continue
		}

		same, isReported := lookup.First(reported, func(other cluster.Problem) bool { return standsFor(other, p) })
		switch {
		case !isReported:
			all = append(all, cluster.Problem{Subject: p.Subject, Text: p.Text, Guests: p.Guests}.Sentence())
		case p.Code == cluster.GuestNotBackedUp && len(same.Guests) < len(p.Guests): // one problem has all guests
			others := slices.DeleteFunc(p.Guests, func(g cluster.Guest) bool { return slices.Contains(same.Guests, g) })
			all = append(all, withoutBackupJob(others).Sentence())
		}
	}
	return all
}

// findings returns the problems and risks that the alerts file can excuse. The forecast takes long in a large cluster.
func findings(s cluster.State, withForecast bool) []cluster.Problem {
	all := slices.Concat(ownProblems(s), ownRisks(s), remoteRisks(s), replicationRisks(s), overdueBackupRisks(s), headroomRisks(s))
	if withForecast {
		all = append(all, forecast.FailoverRisks(s, forecast.Losses(s))...)
	}
	return all
}

// standsFor reports whether a problem has the same fault as another one, or a worse state of the same object.
func standsFor(p, other cluster.Problem) bool {
	isWorse := p.Severity == cluster.Critical && p.Object != ""
	return p.Subject == other.Subject && p.Object == other.Object && (p.Code == other.Code || isWorse)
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

// excuseSection lists the statements of the alerts file, and the faults that they excuse.
func excuseSection(s cluster.State) Section {
	c := Section{Title: "Normal", Severity: cluster.Info}
	for _, e := range s.ListExcuses() {
		c.Text = "as " + s.Normal.Path + " says"
		c.Lines = append(c.Lines, Line{cluster.Info, e.Place(), e.Statement()})
	}
	for _, fault := range ExcusedFaults(s) {
		c.Lines = append(c.Lines, Line{cluster.Info, "excused", fault})
	}
	return c
}
