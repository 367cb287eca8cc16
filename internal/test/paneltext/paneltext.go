// Package paneltext runs the queries of the dashboards, and returns what each panel shows as a text that tests can compare.
package paneltext

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/dashboards"
)

// A Querier evaluates the Expr of a dashboards.Query at one time.
type Querier func(expr string) (model.Vector, error)

// Texts has a text for each panel, by a name such as "ceph: OSDs down". The first word is the end of the dashboard's UID.
//
// A text lists values, sorted and separated by "; ". A value has the title of its column or line, its labels, its word or number, and
// its colour, as in "Up osd.1 ssd pve1 = down (orange)". Of a graph or a timeline, it has one point.
type Texts map[string]string

// Read returns the texts of the pages with these names, such as "ceph". If two panels of a page have the same title, it has the last one.
func Read(query Querier, pages ...string) (Texts, error) {
	texts := Texts{}
	for _, d := range dashboards.All() {
		page := strings.TrimPrefix(d.UID, "quorate-")
		if !slices.Contains(pages, page) {
			continue
		}

		for _, p := range d.Panels() {
			name := page + ": " + p.Title
			var values []string
			for i, q := range p.Queries {
				result, err := query(q.Expr)
				if err != nil {
					return nil, fmt.Errorf("%s: %w", name, err)
				}
				for _, sample := range result {
					values = append(values, describe(p, i, sample))
				}
			}
			slices.Sort(values)
			texts[name] = strings.Join(values, "; ")
		}
	}
	return texts, nil
}

func describe(p dashboards.Panel, query int, sample *model.Sample) string {
	if p.Kind == dashboards.Tile && query > 0 {
		return fmt.Sprint("of ", sample.Value)
	}

	title, _, _ := strings.Cut(p.Queries[query].Legend, "{{")
	words, steps := p.Words, p.Steps
	if p.Kind == dashboards.Table {
		column := p.Columns[query]
		title, words, steps = column.Title, column.Words, column.Steps
	}

	parts := strings.Fields(title)
	for _, label := range slices.Sorted(maps.Keys(sample.Metric)) {
		if label != "cluster" && label != model.MetricNameLabel {
			parts = append(parts, strings.Fields(string(sample.Metric[label]))...)
		}
	}
	if len(parts) > 0 {
		parts = append(parts, "=")
	}
	return strings.Join(append(parts, valueText(p.Kind, float64(sample.Value), words, steps)), " ")
}

func valueText(kind dashboards.Kind, value float64, words []dashboards.Word, steps []dashboards.Step) string {
	for _, w := range words {
		if float64(w.Value) == value {
			return w.Text + " (" + w.Colour + ")"
		}
	}

	number := fmt.Sprintf("%.4g", value)
	if kind != dashboards.Tile || len(steps) == 0 {
		return number
	}
	colour := "green"
	for _, s := range steps {
		if value >= s.From {
			colour = s.Colour
		}
	}
	return number + " (" + colour + ")"
}

// Differences describes each panel of want that is missing or has another text. In want, # stands for a number that is not negative,
// + for one above zero, and … for any text.
func (have Texts) Differences(want Texts) []string {
	wildcards := strings.NewReplacer("#", `\d[\d.e+-]*`, `\+`, `[0.]*[1-9][\d.e+-]*`, "…", ".*")

	var all []string
	for _, name := range slices.Sorted(maps.Keys(want)) {
		pattern := regexp.MustCompile("^" + wildcards.Replace(regexp.QuoteMeta(want[name])) + "$")
		text, exists := have[name]
		switch {
		case !exists:
			all = append(all, fmt.Sprintf("there is no panel %q", name))
		case !pattern.MatchString(text):
			all = append(all, fmt.Sprintf("%s shows %q, want %q", name, text, want[name]))
		}
	}
	return all
}
