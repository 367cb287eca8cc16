package server

import (
	"fmt"
	"html/template"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A table is a tab of the status page. The script of the page sorts and filters its rows.
type table struct {
	Title   string
	Note    string // is above the rows, or says why there are none
	Unknown bool   // rows may be missing
	Columns []string
	Filters []string // columns whose values can be selected
	Rows    [][]cell
	Shown   int // number of rows before the fold; 0 folds only a very long table
}

// A cell is a text with a severity, and can have a bar.
type cell struct {
	Text     string
	Note     string // follows the text
	Severity cluster.Severity
	Order    pve.Float // by which the column sorts; if it is not known, by the text
	Bar      bool
	Percent  int    // length of the bar
	Link     string // URL
	Node     string // whose status page the cell links to
	Place    place  // in Proxmox VE
	Lasts    bool   // its row is never behind the fold
	Folded   *folded
}

// folded are lines below the text of a cell, which the reader can open.
type folded struct {
	ID    string // stays the same from one refresh to the next
	Lines []string
}

// ID is the fragment of the table's URL.
func (t table) ID() string { return strings.ToLower(t.Title) }

// HasFilter reports whether the values of a column can be selected.
func (t table) HasFilter(column string) bool { return slices.Contains(t.Filters, column) }

// Fault is the severity with which the tab is marked, or "". A table with Shown lists past events, so it has no fault.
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

// Body returns the rows as HTML. A template would need most of the CPU time of the page for 500 guests.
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
		b.WriteString("><summary>")
	}

	if c.Bar {
		b.WriteString(`<span class="bar" style="--part:` + strconv.Itoa(c.Percent) + `%"></span>`)
	}
	if c.Link != "" || c.Node != "" {
		b.WriteString("<a")
		writeAttribute(b, "href", c.Link)
		writeAttribute(b, "data-page", c.Node)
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

// prose returns a text as HTML in which the parts between backticks are code. Our sentences mark commands in that way.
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

// urgency orders severities, the worst first.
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

// dropEmptyColumns removes what the cluster does not have or the exporter does not know, for example HA states.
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

func number(text string, v float64) cell {
	return cell{Text: text, Order: pve.Float{V: v, Known: true}}
}

func condition(c cluster.Condition) cell {
	state := number(c.Text, float64(urgency(c.Severity)))
	state.Severity = c.Severity
	return state
}

// share returns a part of a whole in percent. It is empty if the whole is not known.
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

// fullness returns used bytes in percent, followed by the bytes.
func fullnessCell(used, size float64) cell {
	return percentCell(used, size, human.Size(used)+" of "+human.Size(size))
}

// amount returns used bytes, followed by the percentage.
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
