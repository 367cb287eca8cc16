package bundle

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/manual"
)

// runningExporterQuery finds one exporter of a cluster that answers. The scrape of a lost node can fail after the alert has begun, so it
// prefers the members of the quorate partition, and then the newest answer.
const runningExporterQuery = `topk(1, 2 * timestamp(up{job="proxmox",cluster=%[1]q}) * up{job="proxmox"}` +
	` and on (cluster, instance) (quorate:instance_node and on (cluster, node) quorate:node_up == 1)` +
	` or timestamp(up{job="proxmox",cluster=%[1]q}) * up{job="proxmox"}) > 0`

// linkBases returns the start of the links to runbooks. The one for rules can be a template, which is valid in a YAML scalar without
// quotes. The one for dashboards is "" if the settings have no address.
func (s Settings) linkBases() (rules, dashboards string, err error) {
	if s.RunbookURL != "" {
		base, err := manual.ParseBase(s.RunbookURL)
		return base, base, err
	}
	query := strings.ReplaceAll(runningExporterQuery, `job="proxmox"`, fmt.Sprintf("job=%q", s.Names().NodeJob))
	if len(s.Clusters) == 0 {
		return "http://" + instanceOf("(printf `"+query+"` $labels.cluster)", "NODE:"+exporterPort), "", nil
	}

	// Each further cluster wraps the template in an "if". The first cluster is the last "else", so it also gets alerts without a cluster.
	first := s.Clusters[0]
	rules = first.runningNode(query)
	for _, c := range s.Clusters[1:] {
		rules = fmt.Sprintf(`{{ if eq $labels.cluster %q }}%s{{ else }}%s{{ end }}`, c.Name, c.runningNode(query), rules)
	}
	return "http" + rules, first.scheme() + "://" + first.Targets()[0], nil
}

// runningNode returns a template for what follows "http" in the address of a node that runs, or else of the first node.
func (c Cluster) runningNode(query string) string {
	query = "`" + fmt.Sprintf(query, c.Name) + "`"
	return strings.TrimPrefix(c.scheme(), "http") + "://" + instanceOf(query, c.Targets()[0])
}

// instanceOf returns a template for the instance that a query finds. The query is an expression of the template.
func instanceOf(query, fallback string) string {
	return fmt.Sprintf("{{ with query %s }}{{ . | first | label `instance` }}{{ else }}%s{{ end }}", query, fallback)
}

func rebase(files map[string][]byte, base string) {
	if base == "" {
		return
	}
	for name, text := range files {
		files[name] = []byte(manual.Rebase(string(text), base))
	}
}
