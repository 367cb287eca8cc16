package prom

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"
)

// A Target is an active target of Prometheus. It adds the scrape interval, which the type of client_golang lacks.
type Target struct {
	v1.ActiveTarget
	ScrapeInterval model.Duration // 0 if the server does not report it
}

// A RuleGroup is a group of rules that Prometheus has loaded.
type RuleGroup struct {
	Name, File string
	Interval   float64 // in seconds
	Rules      []LoadedRule
}

// A LoadedRule is an alert rule or a recording rule that Prometheus has loaded.
type LoadedRule struct {
	Name, Query         string
	Type                v1.RuleType
	Labels, Annotations map[string]string
	Health              v1.RuleHealth
	LastError           string
}

// prometheusData sends a request to the API of Prometheus, and decodes the field "data" of the answer.
func prometheusData[T any](ctx context.Context, p Client, r request) (data T, err error) {
	l := p.limits()
	l.bytes = 256 << 20 // the answer can be huge: in Kubernetes, each of thousands of targets has all labels of its pod
	prometheus, err := p.program("Prometheus", p.Prometheus, l)
	if err != nil {
		return data, err
	}
	answer, err := receive[struct{ Data *T }](ctx, prometheus, r)
	if err != nil {
		return data, err
	}
	if answer.Data == nil {
		return data, errors.New("the answer is not from Prometheus: it has no data")
	}
	return *answer.Data, nil
}

// TargetsWithIntervals returns what Prometheus scrapes, and how often.
func (p Client) TargetsWithIntervals(ctx context.Context) ([]Target, error) {
	data, err := prometheusData[struct{ ActiveTargets []Target }](ctx, p, request{path: "/api/v1/targets", query: url.Values{"state": {"active"}}})
	return data.ActiveTargets, err
}

// RuleGroups returns all rules of Prometheus.
func (p Client) RuleGroups(ctx context.Context) ([]RuleGroup, error) {
	data, err := prometheusData[struct{ Groups []RuleGroup }](ctx, p, request{path: "/api/v1/rules"})
	return data.Groups, err
}

// LastReload returns when Prometheus last loaded its configuration, and whether its last attempt succeeded.
func (p Client) LastReload(ctx context.Context) (at time.Time, succeeded bool, err error) {
	data, err := prometheusData[v1.RuntimeinfoResult](ctx, p, request{path: "/api/v1/status/runtimeinfo"})
	return data.LastConfigTime, data.ReloadConfigSuccess, err
}

// Config returns the configuration that Prometheus has loaded, as YAML without secrets.
func (p Client) Config(ctx context.Context) ([]byte, error) {
	data, err := prometheusData[v1.ConfigResult](ctx, p, request{path: "/api/v1/status/config"})
	return []byte(data.YAML), err
}

// ExternalLabels returns the labels that Prometheus adds to each alert that does not have them.
func (p Client) ExternalLabels(ctx context.Context) (map[string]string, error) {
	text, err := p.Config(ctx)
	if err != nil {
		return nil, err
	}
	var config struct {
		Global struct {
			Labels map[string]string `yaml:"external_labels"`
		}
	}
	if yaml.Unmarshal(text, &config) != nil {
		return nil, errors.New("the answer has no valid configuration")
	}
	return config.Global.Labels, nil
}

// Alertmanagers returns the base URLs to which Prometheus sends alerts.
func (p Client) Alertmanagers(ctx context.Context) ([]*url.URL, error) {
	data, err := prometheusData[v1.AlertManagersResult](ctx, p, request{path: "/api/v1/alertmanagers"})
	if err != nil {
		return nil, err
	}
	var all []*url.URL
	for _, a := range data.Active {
		address, err := url.Parse(a.URL)
		if err != nil {
			return nil, fmt.Errorf("the address of an Alertmanager: %w", withoutURL(err))
		}
		all = append(all, AlertmanagerBase(address))
	}
	return all, nil
}

// AlertmanagerBase returns the URL to which Prometheus sends alerts without the api/v2/alerts at its end.
func AlertmanagerBase(alerts *url.URL) *url.URL { return alerts.JoinPath("../../..") }

// WithoutLogin returns an address without its user and password, or "" if it is not a URL.
func WithoutLogin(address string) string { return pageURL(address, "") }

// HasStatus reports whether an error was caused by an answer with the given HTTP status code.
func HasStatus(err error, code int) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && status.code == code
}

// NeedsLogin reports whether an error is a refused login.
func NeedsLogin(err error) bool {
	return HasStatus(err, http.StatusUnauthorized) || HasStatus(err, http.StatusForbidden)
}
