package statuspage

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

func (j judged) guestView(text string) *subjectView {
	found := findGuest(text, j.state)
	isAbout := func(p cluster.Problem) bool {
		return p.Subject == found.SID() || slices.ContainsFunc(p.Guests, func(g cluster.Guest) bool { return g.ID == found.SID() })
	}

	i := slices.IndexFunc(j.guests, func(g verdict.GuestCondition) bool { return g.ID() == found.ID() })
	if i < 0 {
		if found.VMID != 0 {
			text = found.String()
		}
		s := absentView(text, "guests", j.state.Guests != nil)
		s.isAbout = isAbout
		return s
	}

	g := j.guests[i]
	s := &subjectView{Title: g.Guest.String(), Tab: "guests", State: g.Condition, isAbout: isAbout}
	s.About = "VM on " + g.Node
	if g.Kind == pve.KindContainer {
		s.About = "container on " + g.Node
	}
	if ha := haCell(j.state, j.facts.States(metricname.PVEHAState)[g.ID().Label()]); ha.Text != "" {
		s.About += ", HA state " + ha.Text
	}
	if g.Pool != "" {
		s.About += ", resource pool " + g.Pool
	}
	if fault := j.faulty.cell(g.SID(), g.Condition); fault.Text != "" {
		s.State = verdict.Condition{Severity: fault.Severity, Text: g.Text + ", " + fault.Text}
	}
	s.Tags = strings.FieldsFunc(g.Tags, func(r rune) bool { return r == ';' })
	s.Place = placeOf(j.state, g.Node, g.ID().Label(), anyTab)

	cpu, memory, uptime := j.load.ofGuest(g, j.faulty)
	s.addFigure("CPU", cpu)
	s.addFigure("Memory", memory)
	s.addFigure("Fullest file system", fullestFileSystem(j.state, g, j.load, j.latest))
	s.addFigure("Up for", uptime)
	s.addFigure("Last backup", j.saved.lastGood(g))

	s.addAlerts(j, func(a cluster.Alert) bool { return a.Guest.ID == g.SID() })
	s.addPanel(j.fileSystemsPanel(g))
	s.addPanel(j.backupsPanel(g))
	s.addPanel(j.guestLossPanel(g))
	return s
}

// A fileSystem is one of a VM, or the root disk of a container.
type fileSystem struct {
	pve.FileSystem
	severity cluster.Severity
	fullIn   float64 // seconds; 0 without a forecast
}

// fileSystemsOf returns the known file systems of a guest, the fullest first.
func fileSystemsOf(s cluster.State, g verdict.GuestCondition, load loads, latest history.Latest) (all []fileSystem) {
	id := g.ID().Label()
	if root := load.containerRoot(g); root.Size > 0 {
		return []fileSystem{{
			FileSystem: pve.FileSystem{MountPoint: "/", Used: int64(load.disk[id]), Size: root.Size},
			severity:   verdict.ContainerDiskSeverity(s, g.Guest, root),
			fullIn:     latest.GuestFull[history.FileSystemKey(id, "")],
		}}
	}

	for _, f := range fullestFirst(s.Inside[g.VMID].FileSystems) {
		all = append(all, fileSystem{f, verdict.FileSystemSeverity(s, g.Guest, f), latest.GuestFull[history.FileSystemKey(id, f.MountPoint)]})
	}
	return all
}

func fullestFirst(all []pve.FileSystem) []pve.FileSystem {
	return slices.SortedStableFunc(slices.Values(all), func(a, b pve.FileSystem) int { return cmp.Compare(b.Share(), a.Share()) })
}

// cell shows the used share. The forecast follows the note.
func (f fileSystem) cell(note string) cell {
	if f.fullIn > 0 {
		note += ", " + fullInText(f.fullIn)
	}
	c := percentCell(f.Share(), 1, note)
	c.Severity = f.severity
	return c
}

// fullestFileSystem returns an empty cell if no file system is known.
func fullestFileSystem(s cluster.State, g verdict.GuestCondition, load loads, latest history.Latest) cell {
	all := fileSystemsOf(s, g, load, latest)
	if all == nil {
		return cell{}
	}
	return all[0].cell(all[0].MountPoint)
}

func (j judged) fileSystemsPanel(g verdict.GuestCondition) panel {
	p := panel{Title: "File systems"}
	for _, f := range fileSystemsOf(j.state, g, j.load, j.latest) {
		p.add(plain(f.MountPoint), f.cell(human.Size(f.Used)+" of "+human.Size(f.Size)))
	}

	switch inside := j.state.Inside[g.VMID]; {
	case inside.NotSeen != "":
		p.Note = "Not seen: " + inside.NotSeen.Sentence()
	case !inside.ReadAt.IsZero():
		p.Note = "Read from the guest agent " + ago(float64(inside.ReadAt.Unix()), j.state.At).Text + "."
	case !g.IsOn():
		p.Note = "They are known only while the guest runs."
	case g.Kind == pve.KindContainer:
		p.Note = "Proxmox VE reports only the root disk of a container."
	case !j.state.Watches(g.Node):
		p.Note = "Only the exporter of " + g.Node + " reads them."
	default:
		p.Note = "They are not read yet."
	}
	return p
}

func (j judged) backupsPanel(g verdict.GuestCondition) panel {
	p := panel{Title: "Backups", Note: j.state.BackupNote()}
	p.add(plain("Backup job"), j.saved.job(g))
	p.add(plain("Last backup"), j.saved.lastTask(g))
	for _, b := range j.state.Backups.ByGuest[g.ID()] {
		if b.Count > 0 || b.Storage != "" && len(j.state.Backups.ByGuest[g.ID()]) > 1 {
			p.add(plain(b.Storage), cell{Text: b.Sentence(j.state.At), Severity: j.state.BackupSeverity(g.Guest, b)})
		}
	}
	if c := j.saved.replication(g); c.Text != "" {
		p.add(plain("Replication"), c)
	}
	return p
}

// answerFor returns what the loss of a node does, if it is online.
func (j judged) answerFor(node string) (a forecast.Answer, isKnown bool) {
	for _, l := range j.losses {
		if l.Node == node {
			return forecast.AnswerOf(j.state, forecast.NodeFailure(j.state, node), l), true
		}
	}
	return a, false
}

// lossPanel begins the panel about the loss of a node with the outcome for the cluster.
func lossPanel(node string, a forecast.Answer) panel {
	p := panel{Title: "If " + node + " fails"}
	p.add(plain("Cluster"), condition(outcomeOf(a)))
	for _, line := range a.ClusterLines() {
		p.add(cell{}, plain(line))
	}
	return p
}

func (j judged) guestLossPanel(g verdict.GuestCondition) panel {
	answer, isKnown := j.answerFor(g.Node)
	if !isKnown {
		return panel{}
	}

	p := lossPanel(g.Node, answer)
	result := "is not expected to run"
	if i := slices.IndexFunc(answer.Guests, func(one forecast.Guest) bool { return one.ID == g.SID() }); i >= 0 {
		result = answer.ResultOf(answer.Guests[i])
	}
	p.Facts = slices.Insert(p.Facts, 0, fact{plain("This guest"), plain(result)})
	if startsAtBoot, isRead := j.facts.By(metricname.PVEOnBootStatus, "id")[g.ID().Label()]; isRead {
		text := "no"
		if startsAtBoot == 1 {
			text = "yes"
		}
		p.add(plain("Start at boot"), plain(text))
	}
	return p
}
