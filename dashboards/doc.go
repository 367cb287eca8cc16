// Package dashboards defines the Grafana dashboards as Go values, and generates their JSON. In this package, a page is a dashboard,
// and a tile is a panel that shows one number or word.
//
//	cluster.go quorum.go …   the pages: rows, panels, queries, thresholds
//	cluster_alerts.go        the tables of current and past alerts
//	space.go                 free space, and the days until it is used up
//	cluster_rules.go         the one row that needs the full set of rules
//	pages.go jobs.go         All, which lists the pages, and the menus with which they find the scrape jobs
//	ids.go                   the fixed id of each row and panel
//	model.go panel.go        the types of which a page is made, and their constructors
//	queries.go               the joins that choose the exporters whose values count
//	events.go nodes.go …     expressions and value texts that several pages share
//	preselection.go          hidden variables that choose the guests of a graph
//	all_clear.go             the row of a table that is proven to be empty
//	missing_data.go          what a panel shows without its data
//	table_widths.go          the width of each column, from its longest text
//	render.go render_*.go    from these types to Grafana's JSON, with Grafana's Foundation SDK
//	json/UID.json            the shipped files; `make dashboards` writes them, and a test checks that they are current
//	provisioning/            the files that make Grafana load the dashboards from a folder
//
// The program imports only the packages json and provisioning, so that it does not compile the SDK.
//
// The tests of this package require that each panel has:
//   - A title, a description, a unit, and a text for a missing value. The title must fit on a small screen.
//   - Room for five to twenty nodes. A table shows at least five rows, those with a fault first, and cuts none of its words. A timeline of
//     nodes has room for twenty bars.
//   - Queries that read only the clusters that the user has chosen. For that, a selector contains CLUSTER, which also matches a series
//     without the label cluster.
//   - Queries that use only metrics of the exporter and ALERTS, outside of that one row and of rulesAreLoaded. If several exporters export
//     the same value of the whole cluster, the result must count it only once.
//   - No zero for an unknown value. A tile must have no value while its metric is missing, so a count is written sum(x == bool 0),
//     and never with "or vector(0)".
//   - Only thresholds of alerts. A threshold names its alert, has a number from that alert's expression, and has the colour of the
//     alert's severity: red for critical, orange for warning, blue for info.
//
// Apart from thresholds, green means healthy, blue means on purpose or in progress, and purple means unknown. A bar without a
// threshold has the colour of its resource, whatever its value.
package dashboards
