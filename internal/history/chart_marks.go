package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A Mark is something that happened during the time of a chart. To is From for a moment.
type Mark struct {
	Period
	Kind MarkKind
	Text string
}

// A MarkKind is the word for a kind of marks in the legend of the charts.
type MarkKind string

// The kinds of marks.
const (
	OutageMark    MarkKind = "outage"
	ShutdownMark  MarkKind = "shutdown"
	GapMark       MarkKind = "no data"
	MigrationMark MarkKind = "migration"
	BackupMark    MarkKind = "backup"
)

// marks returns the times without data, and the outages of a guest or node. Any other subject gets those of all nodes.
func (o *outageReader) marks(s Subject, p Period) (all []Mark) {
	for _, g := range o.gapsWithin(p) {
		all = append(all, Mark{Period{g.Start, g.End}, GapMark, "no data: " + g.Text})
	}
	add := func(one span, kind MarkKind, text string) {
		if one.overlaps(span{from: p.From, to: p.To}) {
			all = append(all, Mark{Period{later(one.from, p.From), earlier(one.to, p.To)}, kind, text})
		}
	}

	if s.isGuest() {
		for _, g := range o.outages {
			add(g.span, OutageMark, g.ownText())
		}
		return all
	}

	for _, loss := range o.quorumLosses() {
		add(loss, OutageMark, quorumLossText)
	}
	for _, n := range o.nodes {
		switch {
		case s.isNode() && n.label("node") != s.Node:
		case n.how != cluster.ShutDown:
			add(n.span, OutageMark, n.text())
		case s.isNode(): // a spare node would mark the whole chart of the cluster
			add(n.span, ShutdownMark, n.text())
		}
	}
	return all
}

// readTaskMarks returns the migrations and the backups of a guest or node.
func (r *chartReader) readTaskMarks(s Subject) ([]Mark, error) {
	if !s.isGuest() && !s.isNode() {
		return nil, nil
	}

	migrations, err := r.readMigrations(s)
	if err != nil {
		return nil, err
	}
	backups, err := r.readBackups(s)
	return append(migrations, backups...), err
}

func (r *chartReader) readMigrations(s Subject) (all []Mark, _ error) {
	const completed = `result="completed", `
	selectors := r.names.selectors(migrationStartMetric, completed+idMatcher(s.id()))
	if s.isNode() {
		selectors = slices.Concat(
			r.names.selectors(migrationStartMetric, completed+fmt.Sprintf("node=%q", s.Node)),
			r.names.selectors(migrationStartMetric, completed+fmt.Sprintf("target=%q", s.Node)))
	}

	// The series appears when the task has ended, which can be after the end of the axis.
	const maxTask = time.Hour
	query := "max by (id, node, target, task) " + forEach(selectors, "max_over_time(SERIES["+seconds(r.axis.To.Sub(r.axis.From)+maxTask)+"])")
	answer, _, _, err := r.api.Query(r.ctx, query, r.axis.To.Add(maxTask))
	found, err := typedResult[model.Vector](answer, err)
	for _, task := range found {
		labels := span{labels: task.Metric}
		text := fmt.Sprintf("%s moved from %s to %s", guestOf(labels), labels.label("node"), labels.label("target"))
		all = r.appendMoment(all, float64(task.Value), MigrationMark, text)
	}
	return all, err
}

// readBackups returns the end of each backup of a guest, or the steps in which a backup ran on a node.
func (r *chartReader) readBackups(s Subject) (all []Mark, _ error) {
	if s.isGuest() {
		ends, err := r.readLine(gauge("", metricname.GuestBackupTimestamp, idMatcher(s.id())))
		for _, end := range slices.Compact(slices.DeleteFunc(ends, func(v float64) bool { return !(v > 0) })) {
			all = r.appendMoment(all, end, BackupMark, "a backup ended")
		}
		return all, err
	}

	running, err := r.readLine(gauge("", metricname.GuestTasksRunning, fmt.Sprintf(`node=%q, kind="backup"`, s.Node)))
	for i, tasks := range running {
		from := r.axis.From.Add(time.Duration(i) * r.axis.Step)
		to := earlier(from.Add(r.axis.Step), r.axis.To)
		switch {
		case !(tasks > 0):
		case i > 0 && running[i-1] > 0:
			all[len(all)-1].To = to
		default:
			all = append(all, Mark{Period{from, to}, BackupMark, "a backup ran"})
		}
	}
	return all, err
}

// appendMoment appends a mark at a Unix time, if that is on the axis.
func (r *chartReader) appendMoment(all []Mark, unix float64, kind MarkKind, text string) []Mark {
	at := time.Unix(int64(unix), 0)
	if at.Before(r.axis.From) || at.After(r.axis.To) {
		return all
	}
	return append(all, Mark{Period{at, at}, kind, text})
}
