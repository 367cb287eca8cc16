package engine

import (
	"fmt"
	"slices"
	"strings"
)

// Differences returns all lines of the plan that show a difference from the cluster file, also those that apply refuses or only notes.
func (p *Plan) Differences() []Change {
	all := p.Changes(Create, Update, Forbidden, Noop)
	return slices.DeleteFunc(all, func(c Change) bool { return c.Action == Noop && !c.Differs })
}

// ReadError returns an error that names the steps whose state is unknown, with the cause of the first one. It returns nil if there is none.
func (p *Plan) ReadError() error {
	var names []string
	var first error
	for _, s := range p.Steps {
		if s.err == nil {
			continue
		}
		names = append(names, s.ID)
		if first == nil {
			first = s.err
		}
	}

	if first == nil {
		return nil
	}
	return fmt.Errorf("cannot read %s: %w", strings.Join(names, ", "), first)
}
