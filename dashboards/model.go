package dashboards

import (
	"strings"

	"github.com/quorate/quorate/internal/text/metricname"
)

// A Dashboard is one page in Grafana.
type Dashboard struct {
	UID       string // must not change, because links and bookmarks use it
	Title     string // without the prefix "Quorate / "
	Question  string // what the page answers
	First     string // title of the panel to look at first
	Variables []Variable
	Rows      []Row

	hasJobMenus bool // the page reads a scrape job of any name
}

// A Variable is a menu at the top of a page. Each page also gets the menus for the data source and the cluster.
type Variable struct {
	Name, Label string
	Query       string // label_values(…) or query_result(…)
	Regex       string // selects values, or a part of each; may be empty

	onlyListed bool // "All" stands for the entries of the menu, and not for any value
	hidden     bool
}

// A Row is a heading and the panels under it, from left to right and top to bottom. Low panels are stacked beside a high one.
type Row struct {
	Title     string
	Collapsed bool
	Panels    []Panel

	perCluster  bool // Grafana repeats the row for each chosen cluster
	onlyOnNodes bool // an exporter with only an API token has no data for the row
}

// A Kind is Grafana's name for a type of panel.
type Kind string

const (
	Tile     Kind = "stat"           // the current value as one number or word, on a coloured background
	Timeline Kind = "state-timeline" // a bar for each series, coloured by its state over time
	Graph    Kind = "timeseries"
	Table    Kind = "table"
)

// A Panel is a tile, a timeline, a graph or a table.
type Panel struct {
	Kind    Kind
	Title   string
	About   string // the description: what the panel shows, and how to read it
	Queries []Query
	Unit    string // Grafana's name of the unit
	None    string // shown when there is no value
	Width   int    // in columns of Grafana's grid, which has 24
	Height  int

	Words    []Word   // texts and colours for values
	Steps    []Step   // thresholds
	Runbooks []string // names of alerts whose runbooks the panel links to
	Detail   string   // UID of the dashboard with the details
	Shows    When     // the state of a cluster in which the panel has data

	Keys    []Key    // of a table: the labels that identify a row
	Columns []Column // of a table: the values in each row
	Matrix  bool     // of a table with two keys: each value of the second key gets a column
	Stacked bool     // of a graph: the series are drawn on top of each other
	Points  bool     // of a graph: draws points without lines, for measurements of single events
	Bars    bool     // of a graph: draws bars, for numbers of events
	Name    bool     // of a tile: shows the legend instead of the value

	order      []sorting // of a table: each entry orders the rows that are equal in those before it
	allClears  []summary // of a table: the rows of orAllClear and orNote
	maxPoints  int       // the most steps into which Grafana divides the time range; with 0, there is one for each pixel
	hasTotal   bool      // of a tile: the second query is shown beside the first, as in "2 of 6"
	decimals   int       // the digits after the point; with 0, Grafana shows three significant digits
	hidesZeros bool      // of a graph: the queries after the first are areas without a line
	signed     bool      // of a graph: values can be below zero
}

// A sorting orders the rows of a table by the column with a title.
type sorting struct {
	column       string
	isDescending bool
}

// A Query is a PromQL expression. In it, CLUSTER stands for the label matcher of the clusters that the user has chosen.
type Query struct {
	Expr   string
	Legend string // such as {{node}}; the cluster's name is added if several clusters are shown
	Colour string // fixed colour of the series; if empty, Grafana chooses one by the position of the series
}

// A Word is the text and the colour that a panel shows in place of a number.
type Word struct {
	Value  int
	Text   string
	Colour string
	Alert  string // the alert that fires for this value; may be empty
}

// A Step is a threshold: values of From or more get its colour.
type Step struct {
	From   float64
	Colour string
	Alert  string // the alert that has this threshold
}

// A Key is a label that a table shows as a column. A key without a title is hidden, but still separates the rows.
type Key struct {
	Label, Title string
	Link         string                   // UID of the dashboard that a click opens; it needs a variable with the label's name
	Runbook      bool                     // the label is the name of an alert, and a click opens its runbook
	Texts        func() map[string]string // shown in place of the values; may be nil
	Colours      map[string]string        // of the cell, by value; may be nil

	guest   bool     // the label is the ID of a guest, which is shown as vm:100
	values  []string // all texts that the column can show, if they are few and short
	example string   // a long text that must fit, for a label that is no name
	isLast  bool     // the column follows those of the values
	words   []Word   // texts and their colours, for a label that is a number
}

// A Column shows the values of one query in a table.
type Column struct {
	Title string // if empty, the value is hidden, and the query only adds labels for the keys
	Expr  string
	Unit  string
	Words []Word
	Steps []Step
	Bar   bool // a ratio from 0 to 1, drawn as a bar
	Plain bool // the colours of Words are those of the text, not of the cell

	whole  bool   // shown without decimals
	colour string // of a bar without Steps; if empty, it is that of CPU load
}

// When names the state of a cluster in which a panel has data. The tests check that it has data in that state.
type When string

const (
	Always           When = ""
	WhileAlerting    When = "while an alert fires"
	WhilePaging      When = "while an alert of severity critical fires"
	WhileWarned      When = "once Ceph raised a health check"
	WhileLinkDown    When = "while a corosync link is down"
	WhileNodeOffline When = "while a node is offline"
	WhileRecovering  When = "while Ceph moves data"
	WhileFailingOver When = "while HA moves guests of a lost node"
	AfterFailover    When = "after HA moved guests of a lost node"
	WhileMigrating   When = "while a guest migrates live"
	AfterMigration   When = "after a guest migrated live"
	AfterStarvation  When = "after corosync did not get the CPU in time"
	WithReplication  When = "with storage replication"
	WithUnseenVM     When = "with a VM whose file systems are unknown"
	WithQDevice      When = "with a quorum device"
	AfterTaskFailure When = "after a task of Proxmox VE failed"
	AfterErrors      When = "after a request of the exporter failed"
	WithHardware     When = "on a real server"
)

// Panels returns the panels of all rows.
func (d Dashboard) Panels() []Panel {
	var all []Panel
	for _, r := range d.Rows {
		all = append(all, r.Panels...)
	}
	return all
}

// An Annotation marks the times of one kind of event on all graphs of all pages.
type Annotation struct {
	Name, Colour string
	Expr         string // each series of the result is marked at the times at which it has samples
	Title, Text  string
	Shows        When // the state of a cluster in which there are marks
	On           bool // shown by default
}

// Annotations returns the annotations, which are the same on every page. There are few, because many marks hide the data.
func Annotations() []Annotation {
	const failovers = `group by (cluster, id) (max_over_time(pve_ha_failover_in_progress_seconds{CLUSTER}[$__rate_interval]))`
	// Mark only the start of an alert. A mark for its whole duration would also tint the graphs of all that is healthy.
	starts := func(severity string) string {
		firing := `ALERTS{CLUSTER, alertstate="firing", severity="` + severity + `", ` + hasSubject + `}`
		return `group by (cluster, alertname, where) (` + withWhere(`
  last_over_time(`+firing+`[$__interval])
  unless `+firing+` offset $__interval`) + `)`
	}

	return []Annotation{
		{Name: "Fenced nodes", Colour: yellow, Expr: haEventMarks("pve_ha_fence_total"), Title: "{{node}} was fenced", Shows: AfterFailover, On: true},
		{Name: "Critical problems", Colour: red, Expr: starts("critical"), Title: "{{alertname}}", Text: "{{where}}", Shows: WhilePaging, On: true},
		{Name: "Failovers", Colour: blue, Expr: `count by (cluster) (` + failovers + `)`, Title: "HA restarts guests", Shows: WhileFailingOver},
		{Name: "Warnings", Colour: orange, Expr: starts("warning"), Title: "{{alertname}}", Text: "{{where}}", Shows: WhileAlerting},
	}
}

// Resolve returns an expression as it stands in the JSON: CLUSTER becomes a matcher with Grafana's variable, and the selectors are limited
// to the scrape jobs of Quorate. The JSON of a page with the menu "Job" has variables in place of these jobs.
func Resolve(expr string) string {
	return metricname.DefaultNames().Query(strings.ReplaceAll(expr, "CLUSTER", `cluster=~"$cluster"`))
}
