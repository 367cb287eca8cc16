package prom

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"
)

func (p Client) alertmanager(l limits) (program, error) {
	file, address := p.localLogin()
	alertmanager, err := p.program("Alertmanager", address, l)
	alertmanager.password = p.Password
	if file != "" {
		alertmanager.password = func(context.Context) (string, error) { return ReadPassword(file) }
	}
	return alertmanager, err
}

// An Alert is an alert as the API of Alertmanager lists it.
type Alert struct {
	Fingerprint  string // a hash of the labels
	GeneratorURL string // "" unless a Prometheus has sent it

	Labels      map[string]string
	Annotations map[string]string
	StartsAt    time.Time
	Receivers   []struct{ Name string }
	Status      struct {
		State                   string
		SilencedBy, InhibitedBy []string
	}
}

// Name returns the name of the alert.
func (a Alert) Name() string { return a.Labels["alertname"] }

// IsSuppressed reports whether Alertmanager sends no message about the alert.
func (a Alert) IsSuppressed() bool { return a.Status.State == "suppressed" }

// SuppressedBy describes what suppresses the alert, such as "another alert". It returns "" if the alert is not suppressed.
func (a Alert) SuppressedBy() string {
	switch {
	case len(a.Status.SilencedBy) > 0:
		return "silence " + strings.Join(a.Status.SilencedBy, ", ")
	case len(a.Status.InhibitedBy) > 0:
		return "another alert"
	case a.IsSuppressed():
		return "a mute time interval"
	}
	return ""
}

// ReceiverNames returns the receivers to which the alert is routed.
func (a Alert) ReceiverNames() []string {
	var names []string
	for _, r := range a.Receivers {
		names = append(names, r.Name)
	}
	return names
}

// Alerts returns the firing alerts, including the suppressed ones. Each filter is a matcher, such as severity="critical".
func (p Client) Alerts(ctx context.Context, filters ...string) ([]Alert, error) {
	alertmanager, err := p.alertmanager(p.limits())
	if err != nil {
		return nil, err
	}
	r := request{path: "/api/v2/alerts"}
	if filters != nil {
		r.query = url.Values{"filter": filters}
	}
	return receive[[]Alert](ctx, alertmanager, r)
}

// AlertsOf returns the alerts of a cluster, or all alerts if cluster is "". An alert without the label "cluster" is always included.
func (p Client) AlertsOf(ctx context.Context, cluster string) ([]Alert, error) {
	all, err := p.Alerts(ctx)
	var own []Alert
	for _, a := range all {
		if of := a.Labels["cluster"]; cluster == "" || of == "" || of == cluster {
			own = append(own, a)
		}
	}
	return own, err
}

// A Status is the state of an Alertmanager.
type Status struct {
	Cluster struct {
		Name   string                           // the name of this Alertmanager among its peers
		Status string                           // "ready", or "settling" shortly after the start
		Peers  []struct{ Name, Address string } // includes this Alertmanager
	}
	Config struct {
		Original string // the configuration as YAML
	}
}

// Status returns the peers and the configuration of Alertmanager.
func (p Client) Status(ctx context.Context) (Status, error) {
	alertmanager, err := p.alertmanager(p.limits())
	if err != nil {
		return Status{}, err
	}
	return receive[Status](ctx, alertmanager, request{path: "/api/v2/status"})
}

// A NewAlert is an alert to send to Alertmanager.
type NewAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt,omitzero"`
	EndsAt      time.Time         `json:"endsAt,omitzero"`
}

// SendAlert posts an alert to Alertmanager. Without EndsAt, it ends after Alertmanager's resolve_timeout, by default 5 minutes.
func (p Client) SendAlert(ctx context.Context, a NewAlert) error {
	alertmanager, err := p.alertmanager(p.limits())
	if err != nil {
		return err
	}
	body, err := json.Marshal([]NewAlert{a})
	if err != nil {
		return err
	}
	_, err = alertmanager.send(ctx, request{method: http.MethodPost, path: "/api/v2/alerts", body: body})
	return err
}
