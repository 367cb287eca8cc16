package rulegen

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/alerts"
)

// Definitions are the macros and the recording rules of alerts/source, for queries that must work without the rules.
type Definitions struct {
	functions map[string]function
	records   map[string][]sourceRule // by name
}

// ReadDefinitions returns the definitions of the shipped rules.
func ReadDefinitions() (Definitions, error) {
	files, err := readSource(alerts.Source())
	if err != nil {
		return Definitions{}, err
	}

	d := Definitions{functions: newGenerator(files, Settings{}).functions, records: map[string][]sourceRule{}}
	delete(d.functions, "last_known") // it needs recording rules
	for _, file := range files {
		for _, rule := range file.allRules() {
			d.records[rule.Record] = append(d.records[rule.Record], rule)
		}
	}
	return d, nil
}

// Expand replaces the macro calls in a query, such as $witnessed(pve_up).
func (d Definitions) Expand(query string) (string, error) { return expand(query, d.functions, 0) }

// Record returns the expression of a recording rule as it is written, with its macro calls.
func (d Definitions) Record(name string) (string, error) {
	rules := d.records[name]
	if len(rules) != 1 || len(rules[0].Labels) > 0 {
		return "", fmt.Errorf("alerts/source must define %s with exactly one rule that adds no labels", name)
	}
	return strings.TrimSpace(rules[0].Expr), nil
}
