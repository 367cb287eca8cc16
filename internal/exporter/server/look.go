package server

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/internal/pve"
)

// A view is the cluster as the page at / shows it.
type view struct {
	Node, Cluster string
	At            time.Time
	Version       string
	Operations    operations
	Migrations    migrations
	Problems      []cluster.Problem
	Risks         []cluster.Problem // without those that follow from how the cluster was built
	Sections      []cluster.Section
	Diagram       diagram
	Charts        []history.Chart
	Lists         []table
}

func (v view) Worst() cluster.Severity {
	worst := cluster.OK
	for _, p := range v.Problems {
		worst = cluster.Worst(worst, p.Severity)
	}
	return worst
}

// newView makes the page of one scrape. The metrics are for the values that no verdict needs.
func newView(s cluster.State, f collector.Facts, latest history.Latest) view {
	verdict := s.Verdict()
	v := view{Node: s.Reader, Cluster: s.Name, At: s.At, Problems: verdict.Problems}
	for _, p := range verdict.Risks {
		if p.Severity != cluster.Info {
			v.Risks = append(v.Risks, p)
		}
	}
	for _, c := range append(s.Sections(), failovers(f), withFailedBackups(backups(f, s.Guests), f, s), disks(s.Disks), sensors(f), unread(f)) {
		if c.PerNode { // the diagram has the nodes that are online
			c.Lines = slices.DeleteFunc(c.Lines, func(l cluster.Line) bool { return l.Severity == cluster.OK })
		}
		if c.Text != "" {
			v.Sections = append(v.Sections, c)
		}
	}
	guests := s.GuestConditions(v.Problems)
	load := newLoads(f)
	v.Diagram = newDiagram(f, s, v.Problems, guests, load)
	v.Lists = lists(f, s, verdict, guests, load, latest)
	return v
}

// addHistory adds the events and charts of the last 24 hours, or the reason why they are missing.
func (v *view) addHistory(day history.Day, err error) {
	v.Charts = day.Charts
	events := historyTable(day.Events, err, v.At)
	if err == nil && day.Note != "" {
		events.Note += " " + day.Note
	}
	v.Lists = append(v.Lists, events)
}

func failovers(f collector.Facts) cluster.Section {
	c := cluster.Section{Title: "Failovers since the exporter started", Severity: cluster.Info}
	if n := f.Sum("pve_ha_fence_total"); n > 0 {
		c.Text = fmt.Sprintf("nodes fenced: %d, guests failed over: %d, failed or late: %d", n, f.Sum("pve_ha_failover_total"), f.Sum("pve_ha_failover_failed_total"))
	}
	return c
}

// withFailedBackups adds the failed backups of this node, and those that the pager reports of other nodes.
func withFailedBackups(c cluster.Section, f collector.Facts, s cluster.State) cluster.Section {
	var failed []cluster.Line
	add := func(name, text string) {
		failed = append(failed, cluster.Line{Severity: cluster.Warning, Name: name, Text: text})
	}
	unsaved := f.By("quorate_guest_backup_failed", "id")
	for _, g := range s.Guests {
		if unsaved[g.ID().Label()] > 0 {
			add(g.String(), "its backup on this node failed")
		}
	}
	own := f.By("quorate_node_backup_failed", "node")
	for node, value := range own {
		if value == 1 && failed == nil {
			add(node, "a backup task failed")
		}
	}
	if s.Pager != nil {
		for _, a := range s.Pager.Alerts {
			if _, isOwn := own[a.Node]; a.Code == cluster.BackupFailed && !isOwn {
				add(a.Node, a.Summary)
			}
		}
	}
	if failed == nil {
		return c
	}
	text := "a backup has failed"
	if c.Lines != nil {
		text += "; " + c.Text
	}
	return cluster.Section{Title: "Backups", Severity: cluster.Warning, Text: text, Lines: append(failed, c.Lines...)}
}

// backups leaves out templates, which do not change.
func backups(f collector.Facts, guests []pve.Guest) cluster.Section {
	if _, known := f.One("pve_not_backed_up_total"); !known {
		return cluster.Section{}
	}
	c := cluster.Section{Title: "Backups", Severity: cluster.OK, Text: "every guest has a backup job"}
	without := f.By("pve_not_backed_up_info", "id")
	for _, g := range guests {
		if without[g.ID().Label()] == 1 && !g.Template {
			c.Lines = append(c.Lines, cluster.Line{Severity: cluster.Warning, Name: g.String(), Text: "no backup job"})
		}
	}
	if n := len(c.Lines); n > 0 {
		c.Severity, c.Text = cluster.Warning, fmt.Sprintf("guests without a backup job: %d", n)
	}
	return c
}

func disks(all []cluster.Disk) cluster.Section {
	c := cluster.Section{Title: "Disks of this node", Severity: cluster.OK}
	for _, d := range all {
		l := cluster.Line{Severity: cluster.OK, Name: d.Device, Text: d.Model}
		if d.Use != "" {
			l.Text = d.Use + ", " + l.Text
		}
		if d.Celsius.Known {
			l.Text += fmt.Sprintf(", %.0f °C", d.Celsius.V)
		}
		if d.Wear.Known {
			l.Text += fmt.Sprintf(", %.0f %% worn", 100*d.Wear.V)
		}
		if d.Failing {
			l.Text += ", reports a failure"
		}
		if d.Lost {
			l.Severity = cluster.Warning
			l.Text += ", missing or not readable"
		}
		for _, risk := range d.Risks() {
			l.Severity = cluster.Worst(l.Severity, risk.Severity)
		}
		c.Severity = cluster.Worst(c.Severity, l.Severity)
		c.Lines = append(c.Lines, l)
		c.Text = fmt.Sprintf("%d disks", len(c.Lines))
	}
	return c
}

func sensors(f collector.Facts) cluster.Section {
	c := cluster.Section{Title: "Temperatures of this node", Severity: cluster.Info}
	names := map[string]string{}
	for s := range f.Each("node_hwmon_sensor_label") {
		names[s.Label("chip")+" "+s.Label("sensor")] = s.Label("label")
	}
	highest := 0.0
	for s, v := range f.Each("node_hwmon_temp_celsius") {
		id := s.Label("chip") + " " + s.Label("sensor")
		c.Lines = append(c.Lines, cluster.Line{Severity: cluster.Info, Name: cmp.Or(names[id], id), Text: fmt.Sprintf("%.0f °C", v)})
		highest = max(highest, v)
		c.Text = fmt.Sprintf("at most %.0f °C", highest)
	}
	return c
}

// unread names what the exporter cannot read now. What matters for the state of the cluster is a problem as well.
func unread(f collector.Facts) cluster.Section {
	var names []string
	for _, metric := range [][2]string{{"quorate_source_up", "source"}, {"quorate_scrape_collector_success", "collector"}} {
		for s, up := range f.Each(metric[0]) {
			if up != 1 {
				names = append(names, metric[1]+" "+s.Label(metric[1]))
			}
		}
	}
	return cluster.Section{Title: "Not read completely", Severity: cluster.Unknown, Text: strings.Join(names, ", ")}
}
