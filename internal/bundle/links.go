package bundle

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/rulegen"
)

// runningExporterQuery finds one exporter of a cluster that answers, for the link to a runbook. When an alert begins, the last scrape of a
// lost node can still be a successful one. So the query prefers members of the quorate partition, and then the most recent scrape.
//
// It gives each exporter a score and takes the highest. The score is the time of the last scrape, doubled for a member. The factor "up"
// makes it 0 if that scrape has failed, and "> 0" drops such a result.
const runningExporterQuery = `topk(1, 2 * timestamp(up{job="proxmox",cluster=%[1]q}) * up{job="proxmox"}` +
	` and on (cluster, instance) (quorate:instance_node and on (cluster, node) quorate:node_up == 1)` +
	` or timestamp(up{job="proxmox",cluster=%[1]q}) * up{job="proxmox"}) > 0`

// linkBases returns the base URLs for the runbook links. The result rules is for the rule files. It can be a Prometheus template, and is
// valid in a YAML scalar without quotes. The result dashboards is "" if the settings have neither a RunbookURL nor a cluster.
func (s Settings) linkBases() (rules, dashboards string, err error) {
	if s.RunbookURL != "" {
		base, err := manual.ParseBase(s.RunbookURL)
		return base, base, err
	}
	query := strings.ReplaceAll(runningExporterQuery, `job="proxmox"`, fmt.Sprintf("job=%q", s.Names().NodeJob))
	ofAlert := "(printf `" + query + "` $labels.cluster)"
	if len(s.Clusters) == 0 {
		return "http://" + instanceOf(ofAlert, "NODE:"+exporterPort), "", nil
	}

	first := s.Clusters[0]
	firstURL := first.scheme() + "://" + first.Targets()[0]
	if len(s.Clusters) == 1 {
		return "http" + first.runningNode(query), firstURL, nil
	}

	// An alert without one of these clusters links to the first node of the first cluster.
	rules = "http{{ with query (printf `" + firstExporterRecord + "{cluster=%q}` $labels.cluster) }}" +
		"{{ if . | first | label `scheme` | eq `https` }}s{{ end }}://" + instanceOf(ofAlert, "{{ . | first | label `address` }}") +
		"{{ else }}" + strings.TrimPrefix(firstURL, "http") + "{{ end }}"
	return rules, firstURL, nil
}

// firstExporterRecord has the scheme and the first address of each cluster, so that a link need not list the clusters.
const firstExporterRecord = "quorate:first_exporter"

// recordFirstExporters adds firstExporterRecord to the rule files, if their links read it.
func (s Settings) recordFirstExporters(files map[string][]byte) error {
	if s.RunbookURL != "" || len(s.Clusters) < 2 {
		return nil
	}

	var series []string
	for _, c := range s.Clusters {
		series = append(series, rulegen.ConstantSeries("cluster", c.Name, "scheme", c.scheme(), "address", c.Targets()[0]))
	}
	rule := alerts.Rule{Record: firstExporterRecord, Expr: strings.Join(series, "\nor ")}
	return rulegen.AddSettingRecord(files, rule, "The first exporter of each cluster, for the links to runbooks.")
}

// runningNode returns a template for the URL of an exporter that answers, or else of the cluster's first node. The result begins with "://"
// or "s://". The caller puts "http" before the whole template, because a YAML scalar without quotes cannot begin with "{{".
func (c Cluster) runningNode(query string) string {
	query = "`" + fmt.Sprintf(query, c.Name) + "`"
	return strings.TrimPrefix(c.scheme(), "http") + "://" + instanceOf(query, c.Targets()[0])
}

// instanceOf returns a template that prints the label instance of a query's first result, or fallback if there is none. query is template
// code, such as a quoted string.
func instanceOf(query, fallback string) string {
	return fmt.Sprintf("{{ with query %s }}{{ . | first | label `instance` }}{{ else }}%s{{ end }}", query, fallback)
}

// rebase points the links to the manual in all files to base. It does nothing if base is "".
func rebase(files map[string][]byte, base string) {
	if base == "" {
		return
	}
	for name, text := range files {
		files[name] = []byte(manual.Rebase(string(text), base))
	}
}
