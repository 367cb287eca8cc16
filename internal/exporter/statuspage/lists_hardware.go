package statuspage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/metricname"
)

// hardwareTable has the disks, ZFS pools and temperature sensors of this node, or with a token the disks and pools of all nodes.
func hardwareTable(f collector.MetricSet, s cluster.State, found verdict.Health) table {
	t := table{Title: "Hardware", Columns: []string{"Device", "Kind", "State", "Used for", "Temperature", "Wear", "Model"}, Filters: []string{"Kind"}}
	for _, d := range s.Disks {
		var temperature, wear cell
		if d.Celsius.Known {
			temperature = celsius(d.Celsius.V)
		}
		if d.Wear.Known {
			wear = percentCell(d.Wear.V, 1, "")
		}
		for _, risk := range verdict.DiskRisks(s, d) {
			switch risk.Code {
			case cluster.DiskHot:
				temperature.Severity = risk.Severity
			case cluster.DiskWearOut:
				wear.Severity = risk.Severity
			}
		}

		model := plain(d.Model)
		model.Note = diskNote(d, s.At)
		device := d.Device
		if s.Remote {
			device = d.Node + " " + d.Device
		}
		t.Rows = append(t.Rows, []cell{
			plain(device),
			plain("disk"),
			condition(diskCondition(s, d)),
			plain(d.Use),
			temperature,
			wear,
			model,
		})
	}

	for _, p := range s.LocalPools {
		if p.ZFSState == "" {
			continue
		}
		name := p.Name
		if s.Remote || p.Node != s.SourceNode {
			name = p.Node + " " + p.Name
		}
		t.Rows = append(t.Rows, []cell{plain(name), plain("ZFS pool"), zfsCell(s, p, found), {}, {}, {}, {}})
	}

	names := map[string]string{}
	for m := range f.Each(metricname.NodeHwmonSensorLabel) {
		names[m.Label("chip")+" "+m.Label("sensor")] = m.Label("label")
	}
	for m, v := range f.Each(metricname.NodeHwmonTempCelsius) {
		id := m.Label("chip") + " " + m.Label("sensor")
		t.Rows = append(t.Rows, []cell{plain(cmp.Or(names[id], id)), plain("sensor"), {}, {}, celsius(v), {}, {}})
	}

	switch {
	case t.Rows == nil:
	case s.Remote:
		t.Note = "The disks of all nodes, read twice a day, and when a bad one is replaced."
	default:
		t.Note = "The disks and sensors of " + cmp.Or(s.SourceNode, "this node") + ". Each node shows its own."
	}
	return t
}

// zfsCell shows the state of a ZFS pool, also if the alerts file excuses it.
func zfsCell(s cluster.State, p cluster.LocalPool, found verdict.Health) cell {
	state := verdict.Condition{Severity: cluster.OK, Text: p.ZFSState}
	switch {
	case s.LastAnswer != nil:
		return condition(verdict.Condition{Severity: cluster.Unknown, Text: "was " + p.ZFSState})
	case p.ZFSState != "online":
		state.Severity = cluster.Info
	case p.DataErrors || p.DeviceErrors:
		state = verdict.Condition{Severity: cluster.Info, Text: "online, with errors"}
	}

	worst := cluster.Info
	for _, problem := range slices.Concat(found.Problems, found.Risks) {
		if problem.Subject == p.Node && problem.Object == p.Name {
			worst = cluster.Worst(worst, problem.Severity)
		}
	}
	switch {
	case isFault(worst):
		state.Severity = worst
	case state.Severity == cluster.Info:
		state.Text += " (excused)"
	}
	return condition(state)
}

// diskNote has the serial number of a disk and the age of its values, by which a reader recognizes a disk that was replaced.
func diskNote(d cluster.Disk, now time.Time) string {
	var parts []string
	if d.Serial != "" {
		parts = append(parts, "serial "+d.Serial)
	}
	if !d.ReadAt.IsZero() {
		parts = append(parts, "read "+ago(float64(d.ReadAt.Unix()), now).Text)
	}
	return strings.Join(parts, ", ")
}

func celsius(v float64) cell { return number(fmt.Sprintf("%.0f °C", v), v) }

func diskCondition(s cluster.State, d cluster.Disk) verdict.Condition {
	if d.Lost {
		return verdict.Condition{Severity: cluster.Warning, Text: "missing or not readable"}
	}
	c := verdict.Condition{Severity: cluster.OK, Text: "no fault reported"}
	if d.NoHealth || s.LastAnswer != nil {
		c = verdict.Condition{Severity: cluster.Unknown, Text: "no health data"}
	}
	for _, risk := range verdict.DiskRisks(s, d) {
		c = verdict.Condition{Severity: cluster.Worst(c.Severity, risk.Severity), Text: "at risk"}
	}
	if d.IOErrors > 0 {
		c = verdict.Condition{Severity: cluster.Warning, Text: "has I/O errors"}
	}
	if d.Failing {
		c.Text = "reports a failure"
	}
	return c
}
