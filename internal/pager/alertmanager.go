package pager

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

type ActiveAlert struct {
	Name      string
	Labels    map[string]string
	Receivers []string
	// SuppressedBy is the silence or alert that prevents messages, or "".
	SuppressedBy string
}

// ClusterLabel returns the value of the label "cluster" for a cluster. If Prometheus monitors only one cluster, the label can
// have another value, or be missing.
func (c Chain) ClusterLabel(ctx context.Context, cluster string) (string, error) {
	var names struct {
		Data []string `json:"data"`
	}
	if err := c.call(ctx, http.MethodGet, c.Prometheus+"/api/v1/label/cluster/values", &names); err != nil {
		return "", &BrokenError{"Prometheus", err.Error(), "start it, or check its log"}
	}
	switch {
	case len(names.Data) == 0:
		return "", nil
	case slices.Contains(names.Data, cluster):
		return cluster, nil
	case len(names.Data) == 1:
		return names.Data[0], nil
	}
	return "", &BrokenError{"Prometheus", fmt.Sprintf("its targets belong to the clusters %s, not to %s", strings.Join(names.Data, ", "), cluster),
		"add the label cluster: " + cluster + " to the targets of this cluster"}
}

// Alerts returns the active alerts of a cluster, or of all clusters for "". Alerts without the label belong to each cluster.
func (c Chain) Alerts(ctx context.Context, cluster string) (out []ActiveAlert, err error) {
	var alerts []struct {
		Labels    map[string]string `json:"labels"`
		Receivers []struct {
			Name string `json:"name"`
		} `json:"receivers"`
		Status struct {
			State       string   `json:"state"`
			SilencedBy  []string `json:"silencedBy"`
			InhibitedBy []string `json:"inhibitedBy"`
		} `json:"status"`
	}
	if err := c.call(ctx, http.MethodGet, c.Alertmanager+"/api/v2/alerts", &alerts); err != nil {
		return nil, err
	}
	for _, a := range alerts {
		if of := a.Labels["cluster"]; cluster != "" && of != "" && of != cluster {
			continue
		}
		t := ActiveAlert{Name: a.Labels["alertname"], Labels: a.Labels}
		for _, r := range a.Receivers {
			t.Receivers = append(t.Receivers, r.Name)
		}
		switch {
		case len(a.Status.SilencedBy) > 0:
			t.SuppressedBy = "silence " + strings.Join(a.Status.SilencedBy, ", ")
		case len(a.Status.InhibitedBy) > 0:
			t.SuppressedBy = "another alert"
		case a.Status.State == "suppressed":
			t.SuppressedBy = "a mute time interval"
		}
		out = append(out, t)
	}
	return out, nil
}

func (c Chain) RuleDelay(ctx context.Context, name string) (time.Duration, error) {
	r, err := c.rule(ctx, name)
	return time.Duration(r.Duration * float64(time.Second)), err
}

type ruleState struct {
	Name     string  `json:"name"`
	State    string  `json:"state"` // inactive, pending, firing
	Health   string  `json:"health"`
	Error    string  `json:"lastError"`
	Duration float64 `json:"duration"` // its for:, in seconds
	Alerts   []Alert `json:"alerts"`
}

// rules returns the states of all alert rules.
func (c Chain) rules(ctx context.Context) ([]ruleState, error) {
	var rules struct {
		Data struct {
			Groups []struct {
				Rules []ruleState `json:"rules"`
			} `json:"groups"`
		} `json:"data"`
	}
	if err := c.call(ctx, http.MethodGet, c.Prometheus+"/api/v1/rules?type=alert", &rules); err != nil {
		return nil, &BrokenError{"Prometheus", err.Error(), "start it, or check its log"}
	}
	var all []ruleState
	for _, g := range rules.Data.Groups {
		all = append(all, g.Rules...)
	}
	return all, nil
}

// rule returns the state of a rule, or a *BrokenError if Prometheus does not have it.
func (c Chain) rule(ctx context.Context, name string) (ruleState, error) {
	all, err := c.rules(ctx)
	if err != nil {
		return ruleState{}, err
	}
	for _, r := range all {
		if r.Name == name {
			return r, nil
		}
	}
	return ruleState{}, &BrokenError{"rule", "Prometheus has no rule " + name, "install the rules of `quorate bundle write`, and check rule_files in prometheus.yml"}
}

func (c Chain) fired(ctx context.Context, name string, last time.Duration) bool {
	var reply struct {
		Data struct {
			Result []any `json:"result"`
		} `json:"data"`
	}
	query := fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing"}[%ds]`, name, int(last.Seconds()))
	err := c.call(ctx, http.MethodGet, c.Prometheus+"/api/v1/query?query="+url.QueryEscape(query), &reply)
	return err == nil && len(reply.Data.Result) > 0
}

// WhyNotReceived returns the reason why Alertmanager did not receive an expected alert.
func (c Chain) WhyNotReceived(ctx context.Context, name string, last time.Duration) error {
	r, err := c.rule(ctx, name)
	switch {
	case err != nil:
		return err
	case r.Health == "err":
		return &BrokenError{"rule", name + " cannot be evaluated: " + r.Error, "see " + c.Prometheus + "/rules"}
	case r.State != "firing" && !c.fired(ctx, name, last):
		return &BrokenError{"rule", name + " did not fire", "check that Prometheus can scrape the exporters: " + c.Prometheus + "/targets"}
	}
	if _, err := c.Alerts(ctx, ""); err != nil {
		return &BrokenError{"Alertmanager", err.Error(), "start it, or check its log"}
	}
	return &BrokenError{"Alertmanager", name + " fired in Prometheus, but Alertmanager has not received it", "check the section alerting in prometheus.yml, and the log of Prometheus"}
}

// CheckRoute returns a *BrokenError if an alert is suppressed, or if its receivers have no address.
func (c Chain) CheckRoute(ctx context.Context, t ActiveAlert) error {
	if t.SuppressedBy != "" {
		return &BrokenError{"route", t.Name + " is suppressed by " + t.SuppressedBy, "see `amtool alert query --inhibited --silenced`"}
	}
	var status struct {
		Config struct {
			Original string `json:"original"`
		} `json:"config"`
	}
	if err := c.call(ctx, http.MethodGet, c.Alertmanager+"/api/v2/status", &status); err != nil {
		return &BrokenError{"Alertmanager", err.Error(), "start it, or check its log"}
	}
	var config struct {
		Receivers []map[string]any `yaml:"receivers"`
	}
	if err := yaml.Unmarshal([]byte(status.Config.Original), &config); err != nil {
		return &BrokenError{"Alertmanager", "cannot read its configuration: " + err.Error(), "see " + c.Alertmanager + "/#/status"}
	}
	for _, r := range config.Receivers {
		for _, name := range t.Receivers {
			if r["name"] == name && len(r) > 1 { // it has more fields than its name
				return nil
			}
		}
	}
	return &BrokenError{"route", fmt.Sprintf("%s is sent to receiver %s, which has no address", t.Name, strings.Join(t.Receivers, ", ")), "add an address to the receiver, or change the route"}
}
