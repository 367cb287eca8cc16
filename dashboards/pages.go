package dashboards

import (
	"fmt"
	"maps"
	"sync"

	"github.com/quorate/quorate/internal/rulegen"
)

// All returns the pages, in the order of docs/reference/dashboards.md.
func All() []Dashboard {
	all, err := completePages()
	if err != nil {
		panic(err) // the pages and the rules are constants, and the tests call this function
	}
	return all
}

// problemTexts returns the short text of each alert, by name. The caller may change the map.
func problemTexts() map[string]string { return maps.Clone(shortTexts()) }

var shortTexts = sync.OnceValue(func() map[string]string {
	all, err := rulegen.ReadProperties()
	if err != nil {
		panic(err) // the source of the alerts is a constant, and the tests call this function
	}

	texts := map[string]string{}
	for name, alert := range all {
		texts[name] = alert.Short
	}
	return texts
})

// writtenPages returns the pages with their queries as they stand in the Go code.
func writtenPages() []Dashboard {
	return []Dashboard{cluster(), quorum(), ceph(), ha(), migration(), guestsAndNodes(), exporters()}
}

func completePages() ([]Dashboard, error) {
	definitions, err := rulegen.ReadDefinitions()
	if err != nil {
		return nil, err
	}

	all := writtenPages()
	for _, d := range all {
		for i, v := range d.Variables {
			d.Variables[i].Query = d.scoped(v.Query)
		}
		for _, r := range d.Rows {
			for i, p := range r.Panels {
				if r.Panels[i], err = d.completePanel(p, definitions); err != nil {
					return nil, fmt.Errorf("dashboard %s, panel %q: %w", d.UID, p.Title, err)
				}
			}
		}
	}
	return all, nil
}

// completePanel turns the written queries of a panel into those that Resolve accepts.
func (d Dashboard) completePanel(p Panel, definitions rulegen.Definitions) (Panel, error) {
	p = p.withoutFalseGreen(d.unusableData())
	for i, q := range p.Queries {
		expr, err := definitions.Expand(q.Expr)
		if err == nil && d.withoutRules {
			expr, err = inlineRecords(expr, definitions)
		}
		if err != nil {
			return p, err
		}

		expr = d.scoped(expr)
		if p.showsWorst {
			expr = worstOfStep(expr)
		}

		p.Queries[i].Expr = expr
		if p.Kind == Table {
			p.Columns[i].Expr = expr
		}
	}
	return p, nil
}
