package dashboards

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/rulegen"
)

// substitutes returns expressions for the recording rules that read their own past, which a query cannot do. They use what the exporters
// remember instead. All other recording rules are replaced by their definition in alerts/source.
func substitutes() map[string]string {
	return map[string]string{
		"quorate:cluster_quorate": clusterQuorum,
		"quorate:node_left":       `1 - quorate:node_failed == 1`,
		"quorate:link_down:share": `avg by (cluster, node, link) (quorate:link_down)`,
		"quorate:port_up":         `min by (cluster, node, device) (quorate_network_port_up` + unlessDown + `)`,
		"quorate:node_maintenance": `group by (cluster, node) (cluster_node_state:pve_ha_state:max{state="maintenance"})
unless on (cluster, node) quorate_node_lost_guests > 0`,

		// Only the nodes of a cluster without quorum. The queries get the others from quorate:node_up.
		"quorate:node_off": `group by (cluster, node) (
  quorate:instance_node and on (cluster, instance) ` + exporterIsDown + ` and on (cluster) quorate:cluster_quorate == 0
)`,

		// The current name wins over an earlier one. A target that has reported none for a day is named after its address.
		"quorate:instance_node": `group by (cluster, instance, node) (
  topk by (cluster, instance) (1, 2 * quorate_node_info or last_over_time(quorate_node_info[1d])) and on (cluster, instance) up
  or on (cluster, instance) label_replace(up{job="proxmox"}, "node", "$1$2", "instance", "([a-zA-Z][^.:]*).*|(.+?)(?::[0-9]+)?")
)`,
	}
}

// inlineRecords replaces each recording rule in a query by its expression, so that the query reads only metrics of the exporter.
func inlineRecords(query string, definitions rulegen.Definitions) (string, error) {
	query, err := definitions.Expand(query)
	if err != nil {
		return "", err
	}

	var errs []error
	query = rulegen.ReplaceSelectors(query, func(s rulegen.Selector) string {
		if !s.IsRecord() {
			return s.String()
		}
		expr, err := inlineRecord(s, definitions)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", s.Name, err))
		}
		return expr
	})
	return query, errors.Join(errs...)
}

func inlineRecord(s rulegen.Selector, definitions rulegen.Definitions) (string, error) {
	if s.ReadsPast {
		return "", errors.New("a range or an offset needs the recorded series: read a metric of the exporter, or add a substitute")
	}

	expr, hasSubstitute := substitutes()[s.Name]
	var err error
	if !hasSubstitute {
		if expr, err = definitions.Record(s.Name); err != nil {
			return "", err
		}
	}
	if expr, err = inlineRecords(expr, definitions); err != nil {
		return "", err
	}
	return filtered("("+expr+")", strings.TrimPrefix(strings.TrimPrefix(s.Matchers, "CLUSTER"), ", "))
}

var positiveMatcher = regexp.MustCompile(`^(\w+)(?:=("\w+")|=~("[^"]*"))$`)

// filtered applies a label matcher, which may be empty, to the result of an expression. PromQL has matchers only for selectors. So the
// series that match get a label, by which they are kept, and which is then removed.
func filtered(expr, matcher string) (string, error) {
	if matcher == "" {
		return expr, nil
	}
	parts := positiveMatcher.FindStringSubmatch(matcher)
	if parts == nil {
		return "", fmt.Errorf(`cannot apply {%s} to an expression: use one matcher of the form label="word" or label=~"pattern"`, matcher)
	}

	mark := func(series, value string) string {
		return fmt.Sprintf(`label_replace(%s, "matches", %q, "", "")`, series, value)
	}

	// All series get "no" first. If a pattern does not match, VictoriaMetrics 1.79 gives a new label an arbitrary value.
	marked := fmt.Sprintf(`label_replace(%s, "matches", "yes", %q, %s)`, mark(expr, "no"), parts[1], parts[2]+parts[3])
	return mark(marked+` and on (matches) `+mark("vector(1)", "yes"), ""), nil
}
