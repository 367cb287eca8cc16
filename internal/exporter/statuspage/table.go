package statuspage

import (
	"fmt"
	"html/template"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A table is a tab of the status page. The script of the page sorts and filters its rows.
type table struct {
	Title   string
	Note    string // text above the rows, or the reason why there are no rows
	Unknown bool   // a source could not be read, so rows may be missing
	Columns []string
	Filters []string // columns by whose values the user can filter the rows
	Rows    [][]cell
	Below   []cell // notes below the rows
	IsPart  bool   // it is a part of another page, and no tab
	Shown   int    // rows that are visible until the user asks for more; 0 means the script's default
}

// A cell is a text with a severity, and can have a bar.
type cell struct {
	Text     string
	Note     string // follows the text
	Severity cluster.Severity
	Order    pve.Float // sort key; if it is unknown, the column sorts by Text
	Bar      bool
	Percent  int    // length of the bar
	Link     string // URL
	Place    place  // target of a link into the web interface of Proxmox VE
	Lasts    bool   // the event has not ended, so its row stays visible beyond table.Shown
	Folded   *folded
}

// folded holds collapsed lines below the text of a cell, which the user can expand.
type folded struct {
	ID     string // stable across refreshes, so that the script can keep the lines expanded
	Lines  []string
	IsOpen bool // until the user folds them
}

// ID is the fragment of the table's URL.
func (t table) ID() string { return strings.ReplaceAll(strings.ToLower(t.Title), " ", "-") }

// HasFilter reports whether the user can filter the rows by the values of a column.
func (t table) HasFilter(column string) bool { return slices.Contains(t.Filters, column) }

// SortsDown reports whether the first click on a column puts its largest values first, because those are the ones that people look for.
func (table) SortsDown(column string) bool {
	return slices.Contains([]string{
		"CPU", "Memory", "Disk", "Root disk", "Used", "Temperature", "Wear", "Updates", "Running guests", "Last backup", "For", "Duration",
		"Stay off", "Uncertain", "Restarted by HA", "File system", "Down", "Outages",
	}, column)
}

// Fault returns the severity with which the table's tab is marked, or "" for no mark. The rows of the history table do not count, because
// they are past events. That table is recognized by Shown, which no other table sets.
func (t table) Fault() cluster.Severity {
	worst := cluster.Info
	if t.Unknown {
		worst = cluster.Unknown
	}
	if t.Shown == 0 {
		for _, row := range t.Rows {
			worst = cluster.Worst(worst, worstOf(row))
		}
	}
	if !isFault(worst) {
		return ""
	}
	return worst
}

// Body returns the rows as HTML. They are written by hand, because with 500 guests a template would take most of the page's CPU time.
func (t table) Body() template.HTML {
	var b strings.Builder
	for _, row := range t.Rows {
		b.WriteString("<tr>")
		for _, c := range row {
			b.WriteString("<td")
			writeAttribute(&b, "class", string(c.Severity))
			if c.Order.Known {
				writeAttribute(&b, "data-order", strconv.FormatFloat(c.Order.V, 'g', -1, 64))
			}
			if c.Lasts {
				b.WriteString(" data-lasts")
			}

			b.WriteString(">")
			c.write(&b)
			b.WriteString("</td>")
		}
		b.WriteString("</tr>\n")
	}
	return template.HTML(b.String())
}

// HTML returns the content of the cell.
func (c cell) HTML() template.HTML {
	var b strings.Builder
	c.write(&b)
	return template.HTML(b.String())
}

func (c cell) write(b *strings.Builder) {
	if c.Folded != nil {
		b.WriteString("<details")
		writeAttribute(b, "id", c.Folded.ID)
		if c.Folded.IsOpen {
			b.WriteString(" open")
		}
		b.WriteString("><summary>")
	}

	if c.Bar {
		b.WriteString(`<span class="bar" style="--part:` + strconv.Itoa(c.Percent) + `%"></span>`)
	}
	if c.Link != "" {
		b.WriteString("<a")
		writeAttribute(b, "href", c.Link)
		b.WriteString(">" + template.HTMLEscapeString(c.Text) + "</a>")
	} else {
		b.WriteString(string(prose(c.Text)))
	}

	if c.Place != "" {
		b.WriteString("<a")
		writeAttribute(b, "data-pve", string(c.Place))
		b.WriteString("></a>")
	}
	if c.Note != "" {
		b.WriteString(" <small>" + template.HTMLEscapeString(c.Note) + "</small>")
	}

	if c.Folded != nil {
		b.WriteString("</summary>")
		for _, line := range c.Folded.Lines {
			b.WriteString("\n<div>" + string(prose(line)) + "</div>")
		}
		b.WriteString("</details>")
	}
}

// at returns the cell with a link into Proxmox VE.
func (c cell) at(p place) cell {
	c.Place = p
	return c
}

// prose escapes text for HTML and wraps the parts between backticks in <code>. Quorate's messages put commands in backticks.
func prose(text string) template.HTML {
	text = template.HTMLEscapeString(text)
	for range strings.Count(text, "`") / 2 {
		text = strings.Replace(text, "`", "<code>", 1)
		text = strings.Replace(text, "`", "</code>", 1)
	}
	return template.HTML(text)
}

// writeAttribute writes an attribute of an HTML tag, unless its value is empty.
func writeAttribute(b *strings.Builder, name, value string) {
	if value != "" {
		b.WriteString(" " + name + `="` + template.HTMLEscapeString(value) + `"`)
	}
}

// urgency returns the sort rank of a severity. The worst severity has the lowest rank.
func urgency(s cluster.Severity) int {
	switch s {
	case cluster.Critical:
		return 0
	case cluster.Warning:
		return 1
	case cluster.Unknown:
		return 2
	}
	return 3
}

func isFault(s cluster.Severity) bool { return urgency(s) < urgency(cluster.OK) }

func worstOf(row []cell) cluster.Severity {
	worst := cluster.Info
	for _, c := range row {
		if urgency(c.Severity) < urgency(worst) {
			worst = c.Severity
		}
	}
	return worst
}

// faultsFirst moves the rows with a fault to the top.
func (t *table) faultsFirst() {
	slices.SortStableFunc(t.Rows, func(a, b []cell) int { return urgency(worstOf(a)) - urgency(worstOf(b)) })
}

// dropEmptyColumns removes the columns in which no cell has text, for example the HA column of a cluster without HA.
func (t *table) dropEmptyColumns() {
	for i := len(t.Columns) - 1; i >= 0; i-- {
		if slices.ContainsFunc(t.Rows, func(row []cell) bool { return row[i].Text != "" }) {
			continue
		}
		t.Columns = slices.Delete(t.Columns, i, i+1)
		for j := range t.Rows {
			t.Rows[j] = slices.Delete(t.Rows[j], i, i+1)
		}
	}
}

func plain(s string) cell { return cell{Text: s} }

// number returns a cell that shows text and sorts by v.
func number(text string, v float64) cell {
	return cell{Text: text, Order: pve.Float{V: v, Known: true}}
}

// condition returns a cell that shows a state in the color of its severity, and sorts worst first.
func condition(c verdict.Condition) cell {
	state := number(c.Text, float64(urgency(c.Severity)))
	state.Severity = c.Severity
	return state
}

// percentCell shows part as a percentage of whole, with a bar. The cell is empty if whole is unknown (0).
func percentCell(part, whole float64, note string) cell {
	if whole <= 0 {
		return cell{}
	}
	percent := int(100*part/whole + 0.5)
	c := number(strconv.Itoa(percent)+" %", part/whole)
	c.Note = note
	c.Bar = true
	c.Percent = min(max(percent, 0), 100)
	return c
}

// fullnessCell shows used as a percentage of size, followed by both in bytes.
func fullnessCell(used, size float64) cell {
	return percentCell(used, size, human.Size(used)+" of "+human.Size(size))
}

// usedBytesCell shows used in bytes, followed by its percentage of size.
func usedBytesCell(used, size float64) cell {
	c := percentCell(used, size, "")
	if c.Bar {
		c.Note = c.Text + " of " + human.Size(size)
		c.Text = human.Size(used)
		c.Order.V = used
	}
	return c
}

func sizeCell(bytes float64) cell {
	if bytes <= 0 {
		return cell{}
	}
	return number(human.Size(bytes), bytes)
}

// formattedCell shows values[key] in a format of fmt. The cell is empty if the key is missing.
func formattedCell(values map[string]float64, key, format string) cell {
	v, is := values[key]
	if !is {
		return cell{}
	}
	return number(fmt.Sprintf(format, v), v)
}

func durationCell(seconds float64) cell {
	if seconds <= 0 {
		return cell{}
	}
	return number(human.Duration(time.Duration(seconds)*time.Second), seconds)
}
