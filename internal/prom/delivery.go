package prom

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"go.yaml.in/yaml/v3"
)

// NotAnswering returns the *BrokenError for a program that does not answer.
func NotAnswering(program string, err error) error {
	return &BrokenError{program, err.Error(), "start it, or check its log"}
}

// ClusterLabel returns the value of the label "cluster" under which Prometheus has a cluster. That is normally the name of the cluster. If
// the label has only one value in Prometheus, that value is returned even if it differs from the name. If no series has the label, the
// result is "".
func (p Client) ClusterLabel(ctx context.Context, cluster string) (string, error) {
	names, err := p.LabelValues(ctx, "cluster")
	switch {
	case err != nil:
		return "", NotAnswering("Prometheus", err)
	case len(names) == 0:
		return "", nil
	case slices.Contains(names, cluster):
		return cluster, nil
	case len(names) == 1:
		return names[0], nil
	}
	return "", &BrokenError{"Prometheus", fmt.Sprintf("its targets belong to the clusters %s, not to %s", strings.Join(names, ", "), cluster),
		"add the label cluster: " + cluster + " to the targets of this cluster"}
}

// Rule returns the state of an alert rule, or a *BrokenError.
func (p Client) Rule(ctx context.Context, name string) (v1.AlertingRule, error) {
	all, err := p.AlertRules(ctx)
	if err != nil {
		return v1.AlertingRule{}, NotAnswering("Prometheus", err)
	}
	for _, r := range all {
		if r.Name == name {
			return r, nil
		}
	}
	return v1.AlertingRule{}, &BrokenError{"rule", "Prometheus has no rule " + name,
		"add core.yaml to rule_files in prometheus.yml, and reload Prometheus; an alert that the core lacks needs the full set"}
}

// RuleDelay returns the "for" of an alert rule.
func (p Client) RuleDelay(ctx context.Context, name string) (time.Duration, error) {
	r, err := p.Rule(ctx, name)
	return time.Duration(r.Duration * float64(time.Second)), err
}

// hasFired returns whether an alert with this name has fired recently. The parameter last says how far back to look.
func (p Client) hasFired(ctx context.Context, name string, last time.Duration) bool {
	expr := fmt.Sprintf(`count_over_time(ALERTS{alertname=%q, alertstate="firing"}[%ds])`, name, int(last.Seconds()))
	found, err := p.Query(ctx, expr, time.Time{})
	return err == nil && len(found) > 0
}

// WhyNotReceived returns an error that explains why Alertmanager has not received an alert. The parameter last says how far back to look
// for the alert in Prometheus.
func (p Client) WhyNotReceived(ctx context.Context, name string, last time.Duration) error {
	r, err := p.Rule(ctx, name)
	switch {
	case err != nil:
		return err
	case r.Health == v1.RuleHealthBad:
		return &BrokenError{"rule", name + " cannot be evaluated: " + r.LastError, "see " + pageURL(p.Prometheus, "/rules")}
	case r.State != string(v1.AlertStateFiring) && !p.hasFired(ctx, name, last):
		return &BrokenError{"rule", name + " did not fire", "check that Prometheus can scrape the exporters: " + pageURL(p.Prometheus, "/targets")}
	}
	if _, err := p.Alerts(ctx); err != nil {
		return NotAnswering("Alertmanager", err)
	}
	return &BrokenError{"Alertmanager", name + " fired in Prometheus, but Alertmanager has not received it",
		"check the section alerting in prometheus.yml, and the log of Prometheus"}
}

// CheckRoute returns a *BrokenError if an alert is suppressed, or if its receivers have no address.
func (p Client) CheckRoute(ctx context.Context, a Alert) error {
	if by := a.SuppressedBy(); by != "" {
		return &BrokenError{"route", a.Name() + " is suppressed by " + by, "see `amtool alert query --inhibited --silenced`"}
	}

	status, err := p.Status(ctx)
	if err != nil {
		return NotAnswering("Alertmanager", err)
	}
	var config struct {
		Receivers []struct {
			Name string
			Ways map[string]yaml.Node `yaml:",inline"` // the integrations of the receiver, such as email_configs
		}
	}
	if err := yaml.Unmarshal([]byte(status.Config.Original), &config); err != nil {
		return &BrokenError{"Alertmanager", "cannot read its configuration: " + err.Error(), "see " + pageURL(p.Alertmanager, "/#/status")}
	}

	receivers := a.ReceiverNames()
	for _, r := range config.Receivers {
		if slices.Contains(receivers, r.Name) && len(r.Ways) > 0 {
			return nil
		}
	}
	return &BrokenError{"route", fmt.Sprintf("%s is sent to receiver %s, which has no address", a.Name(), strings.Join(receivers, ", ")),
		"add an address to the receiver, or change the route"}
}
