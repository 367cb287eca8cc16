package amroute

import (
	"errors"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// An Inhibition is an entry of inhibit_rules.
type Inhibition struct {
	Source, Target Matchers
	Equal          []string
}

// UnmarshalYAML reads an entry of inhibit_rules.
func (i *Inhibition) UnmarshalYAML(n *yaml.Node) error {
	source, sourceErr := ReadMatchers(n, "source_")
	target, targetErr := ReadMatchers(n, "target_")
	*i = Inhibition{Source: source, Target: target}
	for _, label := range yamledit.Items(n, "equal") {
		i.Equal = append(i.Equal, label.Value)
	}
	return errors.Join(sourceErr, targetErr)
}

// Labels returns the names of all labels that the rule reads. A name can be repeated.
func (i Inhibition) Labels() (names []string) {
	for _, m := range i.Source {
		names = append(names, m.Label)
	}
	for _, m := range i.Target {
		names = append(names, m.Label)
	}
	return append(names, i.Equal...)
}
