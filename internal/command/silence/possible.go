package silence

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/alertlabels"
	"github.com/quorate/quorate/internal/text/human"
)

// ErrUnchecked means that the names in a selector could not be compared with those in Prometheus. The selector can still be used.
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
	return selector, checkPossible(ctx, p, selector)
}

// checkPossible returns an error if no alert can match a selector. That wraps ErrUnchecked if Prometheus cannot be read.
func checkPossible(ctx context.Context, p prom.Client, s prom.Selector) error {
	if p.Prometheus == "" {
		return fmt.Errorf("%w, because the address of Prometheus is unknown", ErrUnchecked)
	}
	rules, err := p.AlertRules(ctx)
	if err != nil {
		return unchecked(err)
	}
	if !slices.ContainsFunc(rules, func(r v1.AlertingRule) bool { return r.Labels["subject"] != "" }) {
		return fmt.Errorf("%w, because Prometheus has no rules of Quorate", ErrUnchecked)
	}
	// The exporter sends this alert itself.
	rules = append(rules, v1.AlertingRule{Name: pager.MonitoringAlert, Labels: model.LabelSet{"severity": "critical", "subject": "exporter"}})

	conditions := conditionsOf(s)
	for _, c := range conditions {
		if err := c.checkExists(ctx, p, s.Labels["cluster"], rules); err != nil {
			return err
		}
	}

	// One rule must fit all conditions. A rule of the user can have any label, so it counts only if the silence names it.
	if s.Alert == "" && s.Labels["alertname"] == "" {
		rules = slices.DeleteFunc(rules, func(r v1.AlertingRule) bool { return r.Labels["subject"] == "" })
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
	return nil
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

// checkExists returns an error if the value names something that Prometheus has never seen.
func (c condition) checkExists(ctx context.Context, p prom.Client, cluster string, rules []v1.AlertingRule) (err error) {
	var known []string
	isCephCheck := c.label == "name" && c.value == strings.ToUpper(c.value)
	switch {
	case c.label == "alertname":
		for _, r := range rules {
			known = append(known, r.Name)
		}
	case c.label == "cluster":
		known, err = p.LabelValues(ctx, c.label)
	case c.label == guestLabel, c.label == "vmid":
		known, err = readVMIDs(ctx, p, cluster)
	case namesObject(c.label) && !isCephCheck:
		known, err = p.ValuesInCluster(ctx, cluster, c.label)
	}
	if err != nil {
		return unchecked(err)
	}

	isReplicationJob := c.label == "id" && !strings.Contains(c.value, "/")
	if len(known) == 0 || slices.Contains(known, c.value) || isReplicationJob {
		return nil
	}
	return c.unknown(cluster, known)
}

// namesObject reports whether each possible value of a label has a series, also without a fault. Others, such as "reason", do not.
func namesObject(label string) bool {
	return slices.Contains([]string{"node", "id", "name", "storage", "ceph_daemon", "serial", "mountpoint", "resource_pool", "instance"}, label)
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
	case "node":
		return fmt.Errorf("the cluster %s has no node %q: use one of %s", cluster, c.value, strings.Join(known, ", "))
	}
	return fmt.Errorf("the cluster %s has nothing with the label %s=%s: %s", cluster, c.label, c.value, advice)
}

// fits reports whether an alert of a rule can meet the condition. Quorate's rules, which have the label "subject", name each label of
// their alerts. Those of the user need not.
func (c condition) fits(r v1.AlertingRule) bool {
	fixed, isSet := r.Labels[model.LabelName(c.label)]
	switch {
	case c.label == "alertname":
		return r.Name == c.value
	case isSet:
		return string(fixed) == c.value || strings.Contains(string(fixed), "{{")
	case r.Labels["subject"] == "", c.label == "cluster":
		return true
	}

	isSeparator := func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	named := slices.Concat([]string{r.Query}, alertlabels.About(r.Name), alertlabels.Object(r.Name))
	words := strings.FieldsFunc(strings.Join(named, " "), isSeparator)
	if c.label == guestLabel {
		return slices.Contains(words, "id") || slices.Contains(words, "vmid")
	}
	return slices.Contains(words, c.label)
}
