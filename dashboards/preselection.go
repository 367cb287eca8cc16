package dashboards

import "strings"

// Prometheus decodes all samples of each series that a selector matches, however few steps a graph has, and whatever a join then drops.
// For a week of 500 guests, that takes half a second for each selector. So a hidden variable first chooses a few guests with a cheap query,
// and the selectors of the graph match only their IDs.

// The names of these variables. A program that runs the queries without Grafana can replace each with ".*".
const (
	topCPU    = "top_cpu"
	topMemory = "top_memory"
	haBars    = "ha_bars"
)

// preselection returns a hidden variable that stands for the IDs of the guests in expr.
func preselection(name, expr string) Variable {
	query := `query_result(group by (cluster, id) (` + expr + `))`
	return Variable{
		Name:  name,
		Query: strings.Join(strings.Fields(query), " "), // Grafana accepts only one line
		Regex: `/id="([^"]+)"/`,

		onlyListed: true,
		hidden:     true,
	}
}

// preselected returns the label matchers for the guests of such a variable.
func preselected(name string) string { return `CLUSTER, id=~"$` + name + `"` }
