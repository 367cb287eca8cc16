package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/promql"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A panel is a part of the dashboard Cluster, as Grafana gets it.
type panel struct {
	Title       string
	Panels      []panel // of a collapsed row
	Targets     []struct{ RefID, Expr string }
	FieldConfig struct {
		Defaults  struct{ Mappings mappings }
		Overrides []struct {
			Matcher    struct{ Options string }
			Properties []struct {
				ID    string
				Value json.RawMessage
			}
		}
	}
	Transformations []struct {
		Options struct{ RenameByName map[string]string }
	}
}

// mappings give some values a word.
type mappings []struct {
	Type    string
	Options map[string]json.RawMessage
}

// word returns what Grafana shows for a value.
func (all mappings) word(value float64) string {
	number := strconv.FormatFloat(value, 'f', -1, 64)
	for _, m := range all {
		var option struct{ Text string }
		if m.Type == "value" && json.Unmarshal(m.Options[number], &option) == nil && option.Text != "" {
			return option.Text
		}
	}
	return number
}

func loadPanels() ([]panel, error) {
	text, err := fs.ReadFile(dashboardjson.Files(), "quorate-cluster.json")
	if err != nil {
		return nil, err
	}
	var board struct{ Panels []panel }
	err = json.Unmarshal(text, &board)

	var all []panel
	for _, p := range board.Panels {
		all = append(all, p)
		all = append(all, p.Panels...)
	}
	return all, err
}

// word returns what a tile shows for a result, "" for none.
func (p panel) word(result promql.Vector) string {
	if len(result) == 0 {
		return ""
	}
	return p.FieldConfig.Defaults.Mappings.word(result[0].F)
}

// queryOf returns the query of a column of a table.
func (p panel) queryOf(column string) (string, error) {
	for _, t := range p.Transformations {
		for _, target := range p.Targets {
			if t.Options.RenameByName["Value #"+target.RefID] == column {
				return target.Expr, nil
			}
		}
	}
	return "", fmt.Errorf("the table %q has no column %q", p.Title, column)
}

// wordsOf returns the mappings of a column of a table.
func (p panel) wordsOf(column string) (words mappings, err error) {
	for _, o := range p.FieldConfig.Overrides {
		for _, property := range o.Properties {
			if o.Matcher.Options == column && property.ID == "mappings" {
				err = json.Unmarshal(property.Value, &words)
			}
		}
	}
	return words, err
}

func (s viewer) queryDashboard(ctx context.Context, expr string) (promql.Vector, error) {
	names := metricname.DefaultNames()
	menus := strings.NewReplacer("$cluster", s.cluster, "$main_job", names.NodeJob, "$job", strings.Join(names.Jobs(), "|"))
	return s.views.instant(ctx, s.monitor, menus.Replace(expr))
}

// queryPanel returns the first panel with a title, and the result of its first query.
func (s viewer) queryPanel(ctx context.Context, title string) (panel, promql.Vector, error) {
	panels := s.bundle.panels
	i := slices.IndexFunc(panels, func(p panel) bool { return p.Title == title && len(p.Targets) > 0 })
	if i < 0 {
		return panel{}, nil, fmt.Errorf("the dashboard Cluster has no panel %q", title)
	}
	result, err := s.queryDashboard(ctx, panels[i].Targets[0].Expr)
	return panels[i], result, err
}
