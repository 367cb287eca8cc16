package rulegen

import (
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

// NamesFile returns a rule file that records NamesRecord.
func NamesFile(n metricname.Names) ([]byte, error) {
	labels := map[string]string{"jobs": strings.Join(n.Jobs(), ",")}
	switch {
	case len(n.Beside) > 0:
		labels["beside"] = metricname.JoinExporters(n.Beside)
		labels["beside_prefix"] = n.Prefix
	case n.Prefix != "":
		labels["prefix"] = n.Prefix
	}
	rule := alerts.Rule{Record: metricname.NamesRecord, Expr: "vector(1)", Labels: labels}
	return File{Groups: []Group{{Name: "quorate-names", Interval: "15s", Rules: []Rule{{Rule: rule}}}}}.Marshal(Header)
}
