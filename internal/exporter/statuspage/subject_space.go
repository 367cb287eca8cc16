package statuspage

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/human"
)

func (j judged) storageView(name, node string) *subjectView {
	all := verdict.StorageConditions(j.state)
	i := slices.IndexFunc(all, func(v verdict.StorageCondition) bool { return v.Name == name && (v.Node == node || v.Node == "") })
	if i < 0 {
		return absentView(name, "storages", j.state.Storages != nil)
	}

	v := all[i]
	s := &subjectView{Title: name, Tab: "storages", State: v.Condition, Place: placeOfStorage(j.state, v)}
	s.About = "shared storage, " + v.Type
	if v.Node != "" {
		s.About = "storage on " + v.Node + ", " + v.Type
	}
	s.isAbout = func(p cluster.Problem) bool { return p.Object == name || p.Subject == "storage "+name }

	s.addFigure("Used", storageUsedCell(v))
	_, hasTrend := j.latest.WithTrend[v.Node+"/"+v.Name]
	s.addForecast(j, storageFullIn(j.state, v, j.latest), hasTrend)
	if pool := poolOf(j.state, name); pool != "" {
		s.addFigure("Pool of Ceph", cell{Text: pool, Link: address{pool: pool}.String()})
	}
	s.addAlerts(j, func(a cluster.Alert) bool { return a.Detail == name && (v.Node == "" || a.Node == v.Node) })
	return s
}

func (j judged) poolView(name string) *subjectView {
	t := poolTable(j.facts, j.state, j.faulty, j.latest)
	i := slices.IndexFunc(t.Rows, func(row []cell) bool { return row[0].Text == name })
	if i < 0 {
		return absentView(name, "pools", !t.Unknown)
	}
	column := func(title string) cell { return t.Rows[i][slices.Index(t.Columns, title)] }

	state := column("State")
	s := &subjectView{Title: name, Tab: "pools", State: verdict.Condition{Severity: state.Severity, Text: state.Text}, Place: column("Pool").Place}
	s.About = "pool of Ceph, " + column("Type").Text
	s.isAbout = func(p cluster.Problem) bool { return p.Subject == "pool "+name }

	s.addFigure("Used", column("Used"))
	s.addFigure("Free", column("Free"))
	_, hasTrend := j.latest.PoolsWithTrend[name]
	s.addForecast(j, j.latest.PoolFull[name], hasTrend)
	for _, title := range []string{"Quota", "Copies", "Placement groups"} {
		s.addFigure(title, column(title))
	}
	s.addAlerts(j, func(a cluster.Alert) bool { return a.Detail == name })
	return s
}

// addForecast adds the day on which a space is full. seconds is 0 if it has no forecast.
func (s *subjectView) addForecast(j judged, seconds float64, hasTrend bool) {
	switch {
	case seconds > 0:
		left := time.Duration(seconds) * time.Second
		s.addFigure("Full on", cell{Text: j.state.At.Add(left).Local().Format("2 January 2006"), Note: "in " + human.RoundedDuration(left)})
		s.Note = "The day is an estimate. " + growthNote(j.latest)
	case hasTrend:
		s.addFigure("Full on", cell{Text: "no forecast", Note: "not within a year, at its present growth"})
	default:
		s.addFigure("Full on", cell{Text: "unknown", Note: "needs two days of data in Prometheus"})
	}
}

func fullInText(seconds float64) string {
	return "full in " + human.RoundedDuration(time.Duration(seconds)*time.Second)
}

func placeOfStorage(s cluster.State, v verdict.StorageCondition) place {
	node := cmp.Or(v.Node, anyOnlineNode(s))
	return placeOf(s, node, "storage/"+node+"/"+v.Name, anyTab)
}
