package rulegen

import (
	"fmt"
	"io/fs"
	"unicode/utf8"

	"github.com/quorate/quorate/alerts"
)

// Properties are what the source says about an alert for other readers than Prometheus.
type Properties struct {
	Short     string   // what the alert means, for the tables of the dashboards
	About     []string // the labels that name its node and its guest: node, and id or vmid
	Object    []string // the labels that name its disk, pool or other object
	NoProblem string   // why the verdict has no problem for this critical alert
}

// maxShortLength is what fits into one line of a table. Grafana 10 cannot wrap a cell.
const maxShortLength = 38

// ReadProperties returns the properties of the shipped alerts, by name.
func ReadProperties() (map[string]Properties, error) { return readProperties(alerts.Source()) }

func readProperties(source fs.FS) (map[string]Properties, error) {
	files, err := readSource(source)
	if err != nil {
		return nil, err
	}

	all := map[string]Properties{}
	for _, file := range files {
		for _, rule := range file.allRules() {
			if _, isFurtherRule := all[rule.Alert]; isFurtherRule || rule.Alert == "" {
				continue
			}
			if rule.Short == "" || utf8.RuneCountInString(rule.Short) > maxShortLength {
				return nil, fmt.Errorf("alerts/source/%s: %s needs the key short, with a text of at most %d characters",
					file.name, rule.Alert, maxShortLength)
			}
			all[rule.Alert] = Properties{Short: rule.Short, About: rule.About, Object: rule.Object, NoProblem: rule.NoProblem}
		}
	}
	return all, nil
}
