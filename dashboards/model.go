package dashboards

import (
	"strings"

	"github.com/quorate/quorate/internal/rulegen"
)

type Dashboard struct {
	UID       string // stable: links and bookmarks use it
	Title     string // without the prefix that all have
	Question  string // what the page answers
	First     string // title of the panel to look at first
	Variables []Variable
	Rows      []Row
}

// A Variable is a choice at the top of a page, besides data source and cluster, which all pages have.
type Variable struct {
	Name, Label string
	Query       string // label_values(…) or query_result(…)
	Regex       string // selects values, or a part of each; may be empty
}

// A Row is a heading and the panels under it, from left to right and top to bottom.
type Row struct {
	Title     string
	Collapsed bool
	Panels    []Panel
}

type Kind string

const (
	Tile     Kind = "stat"           // one number or word on a coloured ground, as it is now
	Timeline Kind = "state-timeline" // a bar for each thing, coloured by its state
	Graph    Kind = "timeseries"
	Table    Kind = "table"
)

type Panel struct {
	Kind    Kind
	Title   string
	About   string // what is seen, and what to make of it
	Queries []Query
	Unit    string // Grafana's name
	None    string // shown when there is no value
	Width   int    // of 24
	Height  int

	Words    []Word   // texts and colours for values
	Steps    []Step   // colours from a value on
	Runbooks []string // names of alerts whose runbooks the panel links to
	Detail   string   // UID of the dashboard with the details
	Shows    When     // when there is data

	Keys    []Key    // of a table: what a row is about
	Columns []Column // of a table: what is said of it
	Matrix  bool     // of a table with two keys: the second one's values are the columns
	Stacked bool     // of a graph: the series are drawn on top of each other
	Points  bool     // of a graph: measurements of single events, which are not joined
	Bars    bool     // of a graph: numbers of events
	Name    bool     // of a tile: shows the legend instead of the value
	Sort    string   // of a table: title of the column by which it is sorted
	Newest  bool     // of a table: the highest value comes first

	missing string // of a tile: see unknownWhile
}

// A Query is a PromQL expression, in which CLUSTER stands for the matcher of the chosen clusters.
type Query struct {
	Expr   string
	Legend string // {{label}}; the cluster's name is added if several are shown
	Colour string // of a series that means the same on every page; without one its position decides
}

// A Word is the text and colour of a value.
type Word struct {
	Value  int
	Text   string
	Colour string
	Alert  string // that pages in this state, if one does
}

// A Step is a colour for values from From on.
type Step struct {
	From   float64
	Colour string
	Alert  string // whose threshold it is
}

// A Key is a label that a table has as a column.
type Key struct {
	Label, Title string
	Link         string                   // UID of a dashboard that has a variable of the label's name
	Runbook      bool                     // the label is an alert's name
	Texts        func() map[string]string // shown in place of the values; may be nil
	Colours      map[string]string        // of the cell, by value; may be nil
	Width        int                      // pixels; 0: what is left

	guest bool // the label is the ID of a guest, which is shown as vm:100
}

// cellPadding is the space at both sides of the text in a table's cell together, in pixels.
const cellPadding = 16

// minWidth is what the longest of the texts takes, in pixels.
func (k Key) minWidth() int {
	const (
		minCharacters      = 12
		pixelsPerCharacter = 7
	)
	longest := minCharacters
	if k.Texts != nil {
		for _, text := range k.Texts() {
			longest = max(longest, len(text))
		}
	}
	return pixelsPerCharacter*longest + cellPadding
}

// A Column is a query's value in a table.
type Column struct {
	Title string
	Expr  string // "" of a query that only adds a key
	Unit  string
	Words []Word
	Steps []Step
	Bar   bool // a ratio from 0 to 1, drawn as a bar
	Plain bool // the colours of Words are those of the text, not of the cell

	whole bool // shown without decimals
}

// width is that of the column in pixels: what its longest value takes.
func (c Column) width() int {
	const (
		barPixels          = 90
		minPixels          = 70
		pixelsPerCharacter = 8
		durationCharacters = 10
	)
	if c.Bar {
		return barPixels
	}

	longest := len(c.Title)
	for _, w := range c.Words {
		longest = max(longest, len(w.Text))
	}
	switch {
	case c.Unit == "dtdurations":
		longest = max(longest, durationCharacters)
	case strings.HasPrefix(c.Unit, "time:"): // a format such as MM-DD follows, which is as long as the text
		longest = max(longest, len(c.Unit)-len("time:"))
	case c.Unit == "dateTimeFromNow":
		longest = max(longest, len("a few seconds ago"))
	}
	return max(minPixels, pixelsPerCharacter*longest+cellPadding)
}

// When says in which state of a cluster a panel has data. Tests prove each.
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
	WithBackup       When = "once the configuration was backed up"
	WithQDevice      When = "with a quorum device"
	AfterTaskFailure When = "after a task of Proxmox VE failed"
	AfterErrors      When = "after a request of the exporter failed"
	WithHardware     When = "on a real server"
)

// All are the pages, in the order of docs/reference/dashboards.md.
func All() []Dashboard {
	all := []Dashboard{cluster(), quorum(), ceph(), ha(), migration(), guestsAndNodes(), exporters()}
	for _, d := range all {
		for _, r := range d.Rows {
			for i, p := range r.Panels {
				r.Panels[i] = p.withoutFalseGreen()
			}
		}
	}
	return all
}

func (d Dashboard) Panels() []Panel {
	var all []Panel
	for _, r := range d.Rows {
		all = append(all, r.Panels...)
	}
	return all
}

// An Annotation marks on all graphs of all pages when something happened.
type Annotation struct {
	Name, Colour string
	Expr         string // an event or a span for each series, wherever it has samples
	Title, Text  string
	Shows        When // when there is something
	On           bool // without being asked for
}

// Annotations are the same on every page. There are few, because many marks hide the data.
func Annotations() []Annotation {
	const failovers = `max by (cluster, id) (pve_ha_failover_in_progress_seconds{CLUSTER} and on (cluster, job, instance) (pve_ha_quorate == 1))`
	const fences = `max by (cluster, node) (increase(pve_ha_fence_total{CLUSTER}[3m])) > 0
unless max by (cluster, node) (increase(pve_ha_fence_total{CLUSTER}[3m] offset $__interval)) > 0`
	problems := func(severity string) string {
		// Only the start: a span would tint all that is healthy during the problem.
		problem := `quorate:problem{CLUSTER, severity="` + severity + `"}`
		return `max by (cluster, alertname, what) (` + namingGuests(problem+` unless `+problem+` offset $__interval`) + `)`
	}

	return []Annotation{
		{Name: "Fenced nodes", Colour: yellow, Expr: fences, Title: "{{node}} was fenced", Shows: AfterFailover, On: true},
		{Name: "Critical problems", Colour: red, Expr: problems("critical"), Title: "{{alertname}}", Text: "{{what}}", Shows: WhilePaging, On: true},
		{Name: "Failovers", Colour: blue, Expr: byGuest(failovers), Title: "failover of {{what}}", Shows: WhileFailingOver},
		{Name: "Warnings", Colour: orange, Expr: problems("warning"), Title: "{{alertname}}", Text: "{{what}}", Shows: WhileAlerting},
	}
}

// Resolve returns the expression as it stands in the JSON, with Grafana's variables in it. It reads only the jobs of Quorate.
func Resolve(expr string) string {
	return rulegen.DefaultNames().Query(strings.ReplaceAll(expr, "CLUSTER", `cluster=~"$cluster"`))
}
