package kube

import (
	"bytes"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
)

// ruleSpec has all fields of a rule file, since the user's own rules can use them.
type ruleSpec struct {
	Groups []ruleGroup `yaml:"groups"`
}

// IsZero keeps the encoder from omitting a spec without groups. Kubernetes refuses a PrometheusRule without a spec.
func (ruleSpec) IsZero() bool { return false }

type ruleGroup struct {
	Name        string            `yaml:"name"`
	Interval    string            `yaml:"interval,omitempty"`
	QueryOffset string            `yaml:"query_offset,omitempty"`
	Limit       int               `yaml:"limit,omitempty"`
	Labels      map[string]string `yaml:"labels,omitempty"`
	Rules       []alerts.Rule     `yaml:"rules"`
}

// prometheusRule returns the PrometheusRule for a rule file. It decodes the file instead of copying its text, so that label values such as
// off or 1 get quotes: Prometheus reads them as strings, but Kubernetes would read a boolean and a number.
func prometheusRule(file string, text []byte, labels map[string]string) (object[ruleSpec], error) {
	o := object[ruleSpec]{
		APIVersion: "monitoring.coreos.com/v1",
		Kind:       "PrometheusRule",
		Metadata:   newMetadata(strings.TrimSuffix(file, ".yaml"), labels),
	}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	err := d.Decode(&o.Spec)
	return o, err
}
