// Package silence is `quorate silence`. It turns the user's conditions into a selector of alerts, and finds and lists silences. The
// pager's package client stores the silences in Alertmanager.
package silence

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
)

// A Selection has the conditions of a silence as the user has typed them. An empty field matches all alerts.
type Selection struct {
	Alert  string
	Node   string
	Guest  pve.GuestSelector
	Labels map[string]string
}

var labelWithValue = regexp.MustCompile(`^([a-zA-Z_]\w*)=(.+)$`)

// ParseLabels returns the labels in texts of the form NAME=VALUE.
func ParseLabels(texts []string) (map[string]string, error) {
	labels := map[string]string{}
	for _, text := range texts {
		found := labelWithValue.FindStringSubmatch(text)
		switch {
		case found == nil:
			return nil, fmt.Errorf("%q is not a label with a value: write it as serial=S3Z9NB0K", text)
		case labels[found[1]] != "":
			return nil, fmt.Errorf("the label %s has two values: add a silence for each", found[1])
		}
		labels[found[1]] = found[2]
	}
	return labels, nil
}

// Check returns an error if the selection has no condition.
func (s Selection) Check() error {
	if s.Alert == "" && s.Node == "" && s.Guest == (pve.GuestSelector{}) && len(s.Labels) == 0 {
		return errors.New("nothing is selected: use --alert, --node, --guest or --label")
	}
	return nil
}

// IsWholeNode reports whether the selection means a node, and no single alert of it. The label "cluster" only says which node of that name it is.
func (s Selection) IsWholeNode() bool {
	for name := range s.Labels {
		if name != "cluster" {
			return false
		}
	}
	return s.Node != "" && s.Alert == "" && s.Guest == (pve.GuestSelector{})
}

// Resolve returns the selector for Alertmanager. It fails if Prometheus knows no alert or no node of the given name, because such a silence
// would match nothing. If there is no Prometheus or it does not answer, these checks are skipped, so that silencing still works. Only a
// guest that is given by name cannot be resolved without Prometheus.
func (s Selection) Resolve(ctx context.Context, p prom.Client) (prom.Selector, error) {
	selector, err := s.selector(ctx, p)
	if err != nil {
		return prom.Selector{}, err
	}
	if p.Prometheus == "" {
		return s.inOwnAlertmanager(ctx, p, selector)
	}
	if err := checkAlert(ctx, p, s.Alert); err != nil {
		return prom.Selector{}, err
	}
	return selector, checkNode(ctx, p, s.Node)
}

func (s Selection) selector(ctx context.Context, p prom.Client) (prom.Selector, error) {
	selector := prom.Selector{Alert: s.Alert, Node: s.Node, Guest: s.Guest.ID.VMID, Labels: s.Labels}
	if s.Guest.Name == "" {
		return selector, nil
	}
	guest, err := findGuest(ctx, p, s.Guest)
	selector.Guest = guest.VMID
	return selector, err
}

func findGuest(ctx context.Context, p prom.Client, guest pve.GuestSelector) (pve.Guest, error) {
	guests, err := p.Guests(ctx)
	if err == nil && !slices.ContainsFunc(guests, func(g pve.Guest) bool { return g.Name == guest.Name }) {
		guests, err = p.GuestsOnceNamed(ctx, guest.Name)
	}
	if err != nil {
		return pve.Guest{}, fmt.Errorf("%w: write the ID of %s, such as vm:100", err, guest)
	}
	return guest.Find(guests)
}

// checkAlert returns an error if Prometheus has alert rules, but none of this name. If the rules cannot be read, any name passes.
func checkAlert(ctx context.Context, p prom.Client, name string) error {
	if name == "" {
		return nil
	}
	rules, err := p.AlertRules(ctx)
	if err != nil || len(rules) == 0 || slices.ContainsFunc(rules, func(r v1.AlertingRule) bool { return r.Name == name }) {
		return nil
	}
	for _, r := range rules {
		if strings.EqualFold(r.Name, name) {
			return fmt.Errorf("unknown alert %q: write %s", name, r.Name)
		}
	}
	return fmt.Errorf("unknown alert %q: docs/reference/alerts.md lists the names, and `quorate status` those that fire", name)
}

// checkNode returns an error if Prometheus knows nodes, but none of this name. If the nodes cannot be read, any name passes.
func checkNode(ctx context.Context, p prom.Client, name string) error {
	if name == "" {
		return nil
	}
	nodes, err := p.LabelValues(ctx, "node")
	if err != nil || len(nodes) == 0 || slices.Contains(nodes, name) {
		return nil
	}
	return fmt.Errorf("there is no node %q: use one of %s", name, strings.Join(nodes, ", "))
}

// Matched returns the name and summary of each firing alert that the silence suppresses.
func Matched(ctx context.Context, p prom.Client, s prom.Silence) ([]string, error) {
	alerts, err := p.Alerts(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the alerts from Alertmanager: %w", err)
	}
	var all []string
	for _, a := range alerts {
		if slices.ContainsFunc(a.Status.SilencedBy, func(id string) bool { return slices.Contains(s.IDs, id) }) {
			all = append(all, strings.TrimSuffix(a.Name()+": "+a.Annotations["summary"], ": "))
		}
	}
	slices.Sort(all)
	return all, nil
}

// Find returns the silences that have the given IDs, without duplicates. A unique prefix of an ID is enough.
func Find(all []prom.Silence, ids ...string) ([]prom.Silence, error) {
	var chosen []prom.Silence
	for _, id := range ids {
		s, err := findOne(all, id)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(chosen, func(other prom.Silence) bool { return other.IDs[0] == s.IDs[0] }) {
			chosen = append(chosen, s)
		}
	}
	return chosen, nil
}

func findOne(all []prom.Silence, id string) (prom.Silence, error) {
	var found []prom.Silence
	for _, s := range all {
		if id != "" && slices.ContainsFunc(s.IDs, func(one string) bool { return strings.HasPrefix(one, id) }) {
			found = append(found, s)
		}
	}
	switch len(found) {
	case 0:
		return prom.Silence{}, fmt.Errorf("no silence has the ID %q: see `quorate silence list`", id)
	case 1:
		return found[0], nil
	}
	return prom.Silence{}, fmt.Errorf("the IDs of %d silences begin with %q: write more of the ID", len(found), id)
}
