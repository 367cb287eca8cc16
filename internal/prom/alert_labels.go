package prom

import (
	"context"
	"errors"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"go.yaml.in/yaml/v3"
)

// A Relabeling is an entry of alert_relabel_configs. Prometheus reports each with its defaults filled in.
type Relabeling struct {
	Action      string   `yaml:"action"`
	Source      []string `yaml:"source_labels"`
	Separator   string   `yaml:"separator"`
	Regex       string   `yaml:"regex"`
	Target      string   `yaml:"target_label"`
	Replacement string   `yaml:"replacement"`
}

// AlertRelabelings returns how Prometheus changes the labels of an alert before it sends it.
func (p Client) AlertRelabelings(ctx context.Context) ([]Relabeling, error) {
	data, err := prometheusData[v1.ConfigResult](ctx, p, request{path: "/api/v1/status/config"})
	if err != nil {
		return nil, err
	}
	var config struct {
		Alerting struct {
			Relabelings []Relabeling `yaml:"alert_relabel_configs"`
		}
	}
	if yaml.Unmarshal([]byte(data.YAML), &config) != nil {
		return nil, errors.New("the answer has no valid configuration")
	}
	return config.Alerting.Relabelings, nil
}
