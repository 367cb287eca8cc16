package prom

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pve"
)

func (p Client) prometheus() (v1.API, error) {
	prometheus, err := p.program("Prometheus", p.Prometheus, p.limits())
	if err != nil {
		return nil, err
	}
	return p.rewriting(v1.NewAPI(getOnlyClient{explainingClient{prometheus}})), nil
}

// Unlimited returns the API of Prometheus without limits for time and size, for queries over long periods. Only the context ends a request.
func (p Client) Unlimited() (v1.API, error) {
	prometheus, err := p.program("Prometheus", p.Prometheus, limits{})
	if err != nil {
		return nil, err
	}
	return p.rewriting(v1.NewAPI(explainingClient{prometheus})), nil
}

// An explainingClient returns a descriptive error if something other than the API of Prometheus answers, such as a proxy. Without it, the
// error would be that of client_golang, which has only the status code.
type explainingClient struct{ program }

func (e explainingClient) Do(ctx context.Context, request *http.Request) (*http.Response, []byte, error) {
	answer, text, err := e.program.Do(ctx, request)
	if err != nil {
		return nil, nil, err
	}
	// For an invalid or failed query, Prometheus answers 400 or 422 with the cause as JSON, which client_golang reports well.
	isQueryError := answer.StatusCode == http.StatusBadRequest || answer.StatusCode == http.StatusUnprocessableEntity
	hasAPIStatus := isQueryError || answer.StatusCode == http.StatusOK
	isJSON := bytes.HasPrefix(bytes.TrimSpace(text), []byte("{"))
	switch {
	case isJSON && hasAPIStatus:
		return answer, text, nil
	case answer.StatusCode == http.StatusOK:
		return answer, nil, errors.New("the answer is not from Prometheus: it is no JSON")
	}
	return answer, nil, newStatusError(answer, text)
}

// A getOnlyClient turns each POST into a GET with the form in the URL. client_golang sends a query as the body of a POST, and that body is
// lost if the server answers with a redirect.
type getOnlyClient struct{ api.Client }

func (c getOnlyClient) Do(ctx context.Context, request *http.Request) (*http.Response, []byte, error) {
	if request.Method != http.MethodPost {
		return c.Client.Do(ctx, request)
	}
	form, err := io.ReadAll(request.Body)
	if err != nil {
		return nil, nil, err
	}
	get, err := http.NewRequest(http.MethodGet, request.URL.String()+"?"+string(form), nil)
	if err != nil {
		return nil, nil, withoutURL(err)
	}
	return c.Client.Do(ctx, get)
}

// Query evaluates an expression at a time. If the time is zero, Prometheus uses its own current time.
func (p Client) Query(ctx context.Context, expr string, at time.Time) (model.Vector, error) {
	prometheus, err := p.prometheus()
	if err != nil {
		return nil, err
	}
	value, _, _, err := prometheus.Query(ctx, expr, at)
	if err != nil {
		return nil, err
	}
	vector, ok := value.(model.Vector)
	if !ok {
		return nil, errors.New("the answer is no list of series")
	}
	return vector, nil
}

// LabelValues returns the values that a label has in any series.
func (p Client) LabelValues(ctx context.Context, label string) ([]string, error) {
	prometheus, err := p.prometheus()
	if err != nil {
		return nil, err
	}
	values, _, _, err := prometheus.LabelValues(ctx, label, nil, time.Time{}, time.Time{})
	var all []string
	for _, v := range values {
		all = append(all, string(v))
	}
	return all, err
}

// AlertRules returns all alert rules with their states.
func (p Client) AlertRules(ctx context.Context) ([]v1.AlertingRule, error) {
	prometheus, err := p.prometheus()
	if err != nil {
		return nil, err
	}
	rules, err := prometheus.Rules(ctx, nil)
	var all []v1.AlertingRule
	for _, group := range rules.Groups {
		for _, rule := range group.Rules {
			if alert, ok := rule.(v1.AlertingRule); ok {
				all = append(all, alert)
			}
		}
	}
	return all, err
}

// Targets returns what Prometheus scrapes.
func (p Client) Targets(ctx context.Context) ([]v1.ActiveTarget, error) {
	prometheus, err := p.prometheus()
	if err != nil {
		return nil, err
	}
	targets, err := prometheus.Targets(ctx)
	return targets.Active, err
}

// namedGuests accepts each job, because with the core, the job can have any name.
const namedGuests = `pve_guest_info{job=~".+", name!=""}`

// Guests returns the kind, VMID and name of each guest that has a name. Proxmox VE reports no name for a guest on a lost node, so such a
// guest gets the name that it had in the last hour.
func (p Client) Guests(ctx context.Context) ([]pve.Guest, error) {
	const named = `group by (id, name) (` + namedGuests + `)
		or on (id) (group by (id, name) (last_over_time(` + namedGuests + `[1h])) and on (id) pve_guest_info{job=~".+"})`
	return p.queryGuests(ctx, named)
}

func (p Client) queryGuests(ctx context.Context, query string) ([]pve.Guest, error) {
	rows, err := p.Query(ctx, query, time.Time{})
	if err != nil {
		return nil, fmt.Errorf("read the guests from Prometheus: %w", err)
	}
	var all []pve.Guest
	for _, row := range rows {
		if id, ok := pve.ParseGuestID(string(row.Metric["id"])); ok {
			all = append(all, pve.Guest{Kind: id.Kind, VMID: id.VMID, Name: string(row.Metric["name"])})
		}
	}
	return all, nil
}
