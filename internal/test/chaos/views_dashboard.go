package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/promql"

	"github.com/quorate/quorate/dashboards"
)

// A panel is a part of the dashboard Cluster, as Grafana gets it.
type panel struct {
	Title       string
	Targets     []struct{ Expr string }
	FieldConfig struct {
		Defaults struct {
			Mappings []struct {
				Type    string
				Options map[string]json.RawMessage
			}
		}
	}
}

func loadPanels() ([]panel, error) {
	text, err := fs.ReadFile(dashboards.Files(), "quorate-cluster.json")
	if err != nil {
		return nil, err
	}
	var board struct{ Panels []panel }
	err = json.Unmarshal(text, &board)
	return board.Panels, err
}

// word returns what a tile shows for a result, "" for none.
func (p panel) word(result promql.Vector) string {
	if len(result) == 0 {
		return ""
	}
	number := strconv.FormatFloat(result[0].F, 'f', -1, 64)
	for _, m := range p.FieldConfig.Defaults.Mappings {
		var option struct{ Text string }
		if m.Type == "value" && json.Unmarshal(m.Options[number], &option) == nil && option.Text != "" {
			return option.Text
		}
	}
	return number
}

// queryPanel returns the first panel with a title, and the result of its first query.
func (s *sequence) queryPanel(ctx context.Context, title string) (panel, promql.Vector, error) {
	panels := s.prometheus.bundle.panels
	i := slices.IndexFunc(panels, func(p panel) bool { return p.Title == title && len(p.Targets) > 0 })
	if i < 0 {
		return panel{}, nil, fmt.Errorf("the dashboard Cluster has no panel %q", title)
	}
	result, err := s.views.instant(ctx, strings.ReplaceAll(panels[i].Targets[0].Expr, "$cluster", s.cluster))
	return panels[i], result, err
}

func (s *sequence) checkDashboard(ctx context.Context) error {
	if s.world.now-s.prometheusOffAt < settleTime {
		return nil
	}
	for _, tile := range []struct {
		title, good string
		bad         func(*trouble) bool
	}{
		{"Quorum", "yes", func(t *trouble) bool { return t.kind.in(quorumLost, allOff) }},
		{"Nodes down", "0", func(t *trouble) bool { return t.kind == nodeLost }},
		{"Guests down", "0", func(t *trouble) bool { return t.guest != nil }},
		{"HA guests", "OK", func(t *trouble) bool { return t.guest != nil && t.guest.ha }},
		{"Ceph", "OK", func(t *trouble) bool { return t.kind.in(dataBlocked, monsLost, osdDown, monDown) }},
	} {
		p, result, err := s.queryPanel(ctx, tile.title)
		if err != nil {
			return err
		}
		word, name := p.word(result), "dashboard: "+tile.title
		troubles := where(s.settled(), tile.bad)
		count, err := strconv.Atoi(word)
		switch {
		case word == tile.good && troubles != nil:
			s.report(allClear, name+" is "+word+" with "+troubles[0].code(), "in spite of: %s", troubles)
		case word != tile.good && word != "" && s.quiet():
			s.report(views, name+" is bad without a trouble", "it shows %q", word)
		case err == nil && count < len(troubles):
			s.report(views, name+" is too low", "it shows %d, in spite of: %s", count, troubles)
		}
	}
	_, problems, err := s.queryPanel(ctx, "What is wrong")
	s.checkProblems(s.withoutEvents(problems))
	return err
}

// checkProblems checks the table of problems. The value of a row is its start in milliseconds.
func (s *sequence) checkProblems(rows promql.Vector) {
	const name = "dashboard: What is wrong"
	if len(rows) > 0 && s.quiet() {
		s.report(views, name+" has a row without a trouble", "%s", rows)
	}
	for _, t := range where(s.settled(), func(t *trouble) bool {
		return t.kind.in(quorumLost, nodeLost, guestHalted, dataBlocked, monsLost, osdDown)
	}) {
		i := slices.IndexFunc(rows, func(row promql.Sample) bool {
			labels := row.Metric.Map()
			labels["vmid"] = strings.TrimPrefix(labels["id"], "qemu/")
			return about(labels, t) || isNetworkCause(labels, t)
		})
		if i < 0 {
			s.report(views, name+" lacks "+t.code(), "%s is not in %s", t, rows)
			continue
		}
		// A trouble that was hidden only by a restart of Prometheus keeps its start.
		start := time.UnixMilli(int64(rows[i].F)).Sub(s.start)
		began := max(t.changedAt, t.shownSince)
		// The row about a network takes the place of those about the daemons behind it, also of older ones. It has its own start.
		for _, cause := range s.truth.all {
			if row := rows[i].Metric.Map(); isNetworkCause(row, t) && about(row, cause) {
				began = max(began, cause.changedAt, cause.shownSince)
			}
		}
		if start > began+settleTime {
			s.report(views, name+" has a late start", "%s for: %s", start, t)
		}
	}
}
