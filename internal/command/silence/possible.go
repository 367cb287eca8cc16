package silence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/promql"
)

// ErrUnchecked means that Prometheus cannot show whether an alert can match a selector. The selector can still be used.
var ErrUnchecked = errors.New("the names are not checked")

// ResolveIn returns the selector for one cluster in an Alertmanager that can serve several. It fails if no alert can ever match. For
// that it reads the rules, and all series that Prometheus has kept, so it accepts what is healthy now, and what is down.
func (s Selection) ResolveIn(ctx context.Context, p prom.Client, cluster string) (prom.Selector, error) {
	if p.Prometheus == "" && s.Guest.Name != "" {
		return prom.Selector{}, errors.New("--guest: only Prometheus has the names of guests, and its address is unknown: write the VMID")
	}
	selector, err := s.selector(ctx, p.WithCluster(cluster))
	if err != nil {
		return selector, err
	}
	selector.Labels = map[string]string{"cluster": cluster}
	maps.Copy(selector.Labels, s.Labels)
	selector = selector.WithAbsence()

	rules, err := readRules(ctx, p)
	if err != nil {
		return selector, err
	}
	if name := cmp.Or(s.Alert, s.Labels["alertname"]); name != "" && s.Labels["cluster"] == "" && isOfNoCluster(name, rules) {
		delete(selector.Labels, "cluster")
	}
	return selector, checkPossible(ctx, p, selector, rules)
}

// readRules returns a rule for each alert that can fire. Its errors wrap ErrUnchecked.
func readRules(ctx context.Context, p prom.Client) ([]v1.AlertingRule, error) {
	if p.Prometheus == "" {
		return nil, fmt.Errorf("%w, because the address of Prometheus is unknown", ErrUnchecked)
	}
	rules, err := p.AlertRules(ctx)
	if err != nil {
		return nil, unchecked(err)
	}
	if !slices.ContainsFunc(rules, isOfQuorate) {
		return nil, fmt.Errorf("%w, because Prometheus has no rules of Quorate", ErrUnchecked)
	}

	// The exporter sends this alert itself.
	labels := model.LabelSet{"severity": "critical", "subject": "exporter", "cluster": "{{ $labels.cluster }}"}
	return append(rules, v1.AlertingRule{Name: pager.MonitoringAlert, Labels: labels}), nil
}

func isOfQuorate(r v1.AlertingRule) bool { return r.Labels["subject"] != "" }

// isOfNoCluster reports whether the alerts of a name lack the label "cluster", as the user's own often do.
func isOfNoCluster(name string, rules []v1.AlertingRule) bool {
	hasCluster := func(a *v1.Alert) bool { return a.Labels["cluster"] != "" }
	return !slices.ContainsFunc(rules, func(r v1.AlertingRule) bool {
		switch {
		case r.Name != name:
			return false
		case len(r.Alerts) > 0 && !isOfQuorate(r):
			return slices.ContainsFunc(r.Alerts, hasCluster)
		}
		return r.Labels["cluster"] != "" || promql.ResultCanHave(r.Query, "cluster")
	})
}

// checkPossible returns an error if no alert can match a selector. That wraps ErrUnchecked if it is only in doubt.
func checkPossible(ctx context.Context, p prom.Client, s prom.Selector, rules []v1.AlertingRule) error {
	external, _ := p.ExternalLabels(ctx) // a proxy can hide the configuration
	conditions := slices.DeleteFunc(conditionsOf(s), func(c condition) bool { return external[c.label] == c.value })

	var doubt error
	cluster := s.Labels["cluster"]
	for _, c := range conditions {
		switch err := c.checkExists(ctx, p, cluster, rules); {
		case errors.Is(err, ErrUnchecked):
			doubt = err
		case err != nil:
			return err
		}
	}

	// One rule must fit all conditions. A rule of the user can have any label, so it counts only if the silence names it.
	if s.Alert == "" && s.Labels["alertname"] == "" {
		rules = slices.DeleteFunc(rules, func(r v1.AlertingRule) bool { return !isOfQuorate(r) })
	}
	what := "no alert"
	for _, c := range conditions {
		rules = slices.DeleteFunc(rules, func(r v1.AlertingRule) bool { return !c.fits(r) })
		switch {
		case len(rules) == 0:
			return fmt.Errorf("the silence would match nothing, because %s has %s: leave out that condition; docs/reference/alerts.md lists the alerts", what, c)
		case c.label == "alertname":
			what = "no alert " + c.value
		case c.label != "cluster":
			what = "no such alert"
		}
	}

	if r := rules[0]; cluster != "" && !isOfQuorate(r) && len(r.Alerts) == 0 {
		return fmt.Errorf("%w for your own alert %s: if it lacks the label cluster=%s, silence it with --alertmanager URL", ErrUnchecked, r.Name, cluster)
	}
	return doubt
}

func unchecked(err error) error {
	return fmt.Errorf("%w, because Prometheus cannot be read: %w", ErrUnchecked, err)
}

// A condition is a label that an alert must have.
type condition struct{ label, value string }

// guestLabel stands for the labels "id" and "vmid". It is no valid name of a label.
const guestLabel = "a guest"

func (c condition) String() string {
	switch c.label {
	case guestLabel:
		return "a guest"
	case "node":
		return "a node"
	}
	return "the label " + c.label + "=" + c.value
}

// conditionsOf returns the conditions of a selector. The name of the alert is the first.
func conditionsOf(s prom.Selector) (all []condition) {
	if s.Alert != "" {
		all = append(all, condition{"alertname", s.Alert})
	}
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		all = append(all, condition{name, s.Labels[name]})
	}
	if s.Node != "" {
		all = append(all, condition{"node", s.Node})
	}
	if s.Guest != 0 {
		all = append(all, condition{guestLabel, strconv.Itoa(s.Guest)})
	}
	return all
}

// checkExists returns an error if Prometheus has never seen the value. That wraps ErrUnchecked if a fault can still bring it.
func (c condition) checkExists(ctx context.Context, p prom.Client, cluster string, rules []v1.AlertingRule) (err error) {
	var known []string
	switch {
	case c.label == "alertname":
		for _, r := range rules {
			known = append(known, r.Name)
		}
	case slices.ContainsFunc(rules, func(r v1.AlertingRule) bool { return string(r.Labels[model.LabelName(c.label)]) == c.value }):
		return nil
	case c.label == "cluster":
		known, err = p.LabelValues(ctx, c.label)
	case c.label == guestLabel, c.label == "vmid":
		known, err = readVMIDs(ctx, p, cluster)
	default:
		known, err = p.ValuesInCluster(ctx, cluster, c.label)
	}

	switch {
	case err != nil:
		return unchecked(err)
	case slices.Contains(known, c.value):
		return nil
	case len(known) == 0 || !c.namesObject():
		return fmt.Errorf("%w, because Prometheus has no series with %s yet: check the spelling", ErrUnchecked, c.withValue())
	}
	return c.unknown(cluster, known)
}

func (c condition) withValue() string {
	if c.label == guestLabel {
		return "the guest " + c.value
	}
	return c.label + "=" + c.value
}

// namesObject reports whether each possible value of the label has a series, also without a fault. Others, such as "reason", do not.
func (c condition) namesObject() bool {
	switch c.label {
	case "name":
		return c.value != strings.ToUpper(c.value) // not a health check of Ceph
	case "id":
		return strings.Contains(c.value, "/") // not a replication job
	case "alertname", "cluster", "node", guestLabel, "vmid", "tags", "resource_pool", "mountpoint", "storage", "pool", "ceph_daemon", "serial", "instance":
		return true
	}
	return false
}

func readVMIDs(ctx context.Context, p prom.Client, cluster string) (vmids []string, _ error) {
	ids, err := p.ValuesInCluster(ctx, cluster, "id")
	for _, id := range ids {
		if kind, vmid, _ := strings.Cut(id, "/"); kind == "qemu" || kind == "lxc" {
			vmids = append(vmids, vmid)
		}
	}
	return vmids, err
}

// unknown returns the error for a value that is not among the known ones.
func (c condition) unknown(cluster string, known []string) error {
	advice := "use one of " + human.ShortList(known)
	if closest := human.Closest(c.value, known); closest != "" {
		advice = "did you mean " + closest + "?"
	}

	switch c.label {
	case "alertname":
		return fmt.Errorf("unknown alert %q: %s", c.value, advice)
	case "cluster":
		return fmt.Errorf("there is no cluster %q in Prometheus: %s", c.value, advice)
	case guestLabel, "vmid":
		return fmt.Errorf("the cluster %s has no guest %s: check the VMID; a new guest is known after a minute", cluster, c.value)
	case "tags":
		return fmt.Errorf("no guest of the cluster %s has exactly the tags %q: write all tags of a guest: %s", cluster, c.value, advice)
	case "pool":
		return fmt.Errorf("the cluster %s has no pool %q for data: %s (a pool of guests has the label resource_pool)", cluster, c.value, advice)
	case "node":
		return fmt.Errorf("the cluster %s has no node %q: use one of %s", cluster, c.value, strings.Join(known, ", "))
	}
	return fmt.Errorf("the cluster %s has nothing with the label %s=%s: %s", cluster, c.label, c.value, advice)
}

// fits reports whether an alert of a rule can meet the condition.
func (c condition) fits(r v1.AlertingRule) bool {
	fixed, isSet := r.Labels[model.LabelName(c.label)]
	switch {
	case c.label == "alertname":
		return r.Name == c.value
	case isSet:
		return string(fixed) == c.value || strings.Contains(string(fixed), "{{")
	case c.label == guestLabel:
		return promql.ResultCanHave(r.Query, "id") || promql.ResultCanHave(r.Query, "vmid")
	}
	return promql.ResultCanHave(r.Query, c.label)
}
