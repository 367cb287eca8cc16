package alertconfig

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/alertlabels"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// An exemption is a guest or a node for which an alert does not fire.
type exemption struct {
	isGuest bool
	name    string // the VMID, or the name of the node
	cluster string // "" for all clusters
	line    int
}

// maxExemptions limits the exemptions of one alert, because each makes its expression longer.
const maxExemptions = 100

var (
	exemptGuest = lazyregexp.New(`^([1-9][0-9]{2,8})(?:@([\w.-]+))?$`)
	exemptNode  = lazyregexp.New(`^([a-zA-Z0-9][a-zA-Z0-9-]*)(?:@([\w.-]+))?$`)
	// exemptionClause matches what withExemptions appends, also after Prometheus has reformatted it.
	exemptionClause = lazyregexp.New(`unless on ?\([\w, ]+\) (?:label_replace\()+vector\(1\)(?:, "\w+", "[^"]*", "", ""\))+`)
)

// readExemptions reads the list guests: or nodes: below except:.
func (c *change) readExemptions(key, list *yaml.Node) error {
	form := exemptGuest
	expected := "a list of VMIDs, such as [100, 101@CLUSTER]"
	switch key.Value {
	case "guests":
	case "nodes":
		form = exemptNode
		expected = "a list of node names without a domain, such as [pve1, pve2@CLUSTER]"
	default:
		return unknownKey(key, "guests, nodes")
	}
	if list.Kind != yaml.SequenceNode {
		return errorAt(key.Line, "%s: expected %s", key.Value, expected)
	}

	for _, item := range list.Content {
		parts := form.FindStringSubmatch(item.Value)
		if parts == nil || yamlfile.IsNull(item) {
			return errorAt(item.Line, "%s: %.40q is not valid: expected %s", key.Value, item.Value, expected)
		}
		c.exempt = append(c.exempt, exemption{isGuest: key.Value == "guests", name: parts[1], cluster: parts[2], line: item.Line})
	}
	if len(c.exempt) > maxExemptions {
		return errorAt(key.Line, "an alert can have at most %d exemptions: shorten the list, or use enabled: false", maxExemptions)
	}
	return nil
}

// labelIn returns the label by which an alert names the guest or node, and the values that it can have for e. The label is "" if the
// alert is not about one guest or node.
func (e exemption) labelIn(alert string) (label string, values []string) {
	labels := alertlabels.About(alert)
	switch {
	case !e.isGuest && slices.Contains(labels, "node"):
		return "node", []string{e.name}
	case e.isGuest && slices.Contains(labels, "vmid"):
		return "vmid", []string{e.name}
	case e.isGuest && slices.Contains(labels, "id"):
		return "id", []string{pve.GuestIDOfKind(pve.KindVM, e.name).Label(), pve.GuestIDOfKind(pve.KindContainer, e.name).Label()}
	}
	return "", nil
}

// checkExemptions refuses an exemption that would have no effect, or that would hide the loss of a node.
func (c Config) checkExemptions() error {
	for _, one := range c.changes {
		for _, e := range one.exempt {
			label, _ := e.labelIn(one.alert)
			switch {
			case slices.Contains(Causes(), one.alert):
				return errorAt(e.line, "%s cannot have exemptions, because other alerts do not fire for the fault that it reports: "+
					"use `quorate silence add`", one.alert)
			case label == "" && e.isGuest:
				return errorAt(e.line, "%s has no label for a guest, so it cannot exempt one: remove guests:", one.alert)
			case label == "":
				return errorAt(e.line, "%s has no label for a node, so it cannot exempt one: remove nodes:", one.alert)
			}
		}
	}
	return nil
}

// withExemptions returns the expression of an alert without the exempt guests and nodes.
func (c Config) withExemptions(rule alerts.Rule) string {
	all := slices.Concat(c.changeOf(rule.Alert).exempt, c.changeOf(inhibitsFor()[rule.Alert]).exempt)
	if len(all) == 0 {
		return rule.Expr
	}

	expr := "(\n  " + strings.ReplaceAll(strings.TrimSpace(rule.Expr), "\n", "\n  ") + "\n)"
	for _, e := range all {
		label, values := e.labelIn(rule.Alert)
		for _, value := range values {
			if e.cluster == "" {
				expr += fmt.Sprintf("\nunless on (%s) %s", label, rulegen.ConstantSeries(label, value))
			} else {
				expr += fmt.Sprintf("\nunless on (cluster, %s) %s", label, rulegen.ConstantSeries("cluster", e.cluster, label, value))
			}
		}
	}
	return expr
}

// WithoutExemptions removes the user's exemptions from the expression of an alert. The brackets around the shipped expression stay.
func WithoutExemptions(expr string) string { return exemptionClause.ReplaceAllString(expr, "") }
