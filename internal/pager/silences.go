package pager

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/command/silence"
)

// Silences returns the client for the silences of the chain.
func (c Chain) Silences() silence.Client { return silence.Client{URL: c.Alertmanager, HTTP: c.Client} }

// reportSilences names the silences. The test alert passes them, but real alerts do not.
func (c Chain) reportSilences(ctx context.Context) {
	all, err := c.Silences().List(ctx)
	if err != nil {
		c.Report("WARNING: cannot " + err.Error())
	}
	for _, s := range all {
		c.Report("NOTE: there is the silence " + s.Describe(time.Now()))
	}
}

// CheckSelector returns an error if Prometheus has no alert or no node of the selector's name. Such a silence would match nothing.
// It returns nil if Prometheus is unknown or does not answer: a silence must be possible then.
func (c Chain) CheckSelector(ctx context.Context, s silence.Selector) error {
	if c.Prometheus == "" {
		return nil
	}
	if s.Alert != "" {
		if names, err := c.alertNames(ctx); err == nil && len(names) > 0 && !slices.Contains(names, s.Alert) {
			if i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, s.Alert) }); i >= 0 {
				return fmt.Errorf("there is no alert %q: write %s", s.Alert, names[i])
			}
			return fmt.Errorf("there is no alert %q: docs/alerts.md lists the names, and `quorate status` those that fire", s.Alert)
		}
	}
	if s.Node != "" {
		var nodes struct {
			Data []string `json:"data"`
		}
		err := c.call(ctx, http.MethodGet, c.Prometheus+"/api/v1/label/node/values", &nodes)
		if err == nil && len(nodes.Data) > 0 && !slices.Contains(nodes.Data, s.Node) {
			return fmt.Errorf("there is no node %q: use one of %s", s.Node, strings.Join(nodes.Data, ", "))
		}
	}
	return nil
}

func (c Chain) alertNames(ctx context.Context) ([]string, error) {
	rules, err := c.rules(ctx)
	var names []string
	for _, r := range rules {
		names = append(names, r.Name)
	}
	return names, err
}
