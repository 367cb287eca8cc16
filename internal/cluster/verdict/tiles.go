package verdict

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/text/human"
)

// A Tile is the short form of a Section, for the status page. The page shows the problems too, so Lines has only what they do not say.
type Tile struct {
	Section
	Kind  TileKind
	Value string // one figure or state
	Note  string
}

// A TileKind identifies a tile that the status page colors or links.
type TileKind int

// The kinds. Other tiles have none.
const (
	NodesTile TileKind = iota + 1
	GuestsTile
	HATile
	CephTile
	NodeLossTile
)

func (t Tile) as(kind TileKind) Tile {
	t.Kind = kind
	return t
}

func newTile(c Section) Tile {
	c.Lines = nil
	return Tile{Section: c, Value: c.Text}
}

// unknownTile returns the tile of a subject that was not read.
func unknownTile(title, why string) Tile {
	return Tile{Section: Section{Title: title, Severity: cluster.Unknown, Text: "unknown"}, Value: "unknown", Note: why}
}

// Tiles returns a tile for each subject that the cluster has. problems and guests are those of the Health.
func Tiles(s cluster.State, problems []cluster.Problem, guests []GuestCondition) []Tile {
	all := []Tile{quorumTile(s)}
	if s.HasQuorum() {
		all = append(all, nodeTile(s).as(NodesTile), guestTile(s, guests).as(GuestsTile), haTile(s, problems).as(HATile))
	} else {
		why := "needs quorum"
		if s.Quorate == nil {
			why = "quorum is unknown"
		}
		for _, title := range []string{"Nodes", "Guests", "HA"} {
			all = append(all, unknownTile(title, why))
		}
	}
	all = append(all, cephTile(s, problems).as(CephTile), lossTile(s).as(NodeLossTile), alertTile(s))
	return slices.DeleteFunc(all, func(t Tile) bool { return t.Value == "" })
}

func quorumTile(s cluster.State) Tile {
	t := newTile(quorumSection(s))
	if v := s.Votes; v != nil && s.Quorate != nil {
		t.Value = "NO"
		if *s.Quorate {
			t.Value = "yes"
		}
		t.Note = fmt.Sprintf("%d of %d votes, needs %d", v.Present, v.Expected, v.Majority)
	}
	return t
}

func nodeTile(s cluster.State) Tile {
	t := newTile(nodeSection(s))
	if s.Nodes != nil {
		online := 0
		for _, n := range s.Nodes {
			if n.Online {
				online++
			}
		}
		t.Value = fmt.Sprintf("%d of %d", online, len(s.Nodes))
		t.Note = "online"
	}
	return t
}

func guestTile(s cluster.State, guests []GuestCondition) Tile {
	if s.Guests == nil {
		return unknownTile("Guests", "")
	}

	t := Tile{Section: Section{Title: "Guests", Severity: cluster.Info}, Value: "none"}
	counts := map[string]int{}
	states := []string{"affected", "unknown", "running", "stopped"}
	for _, g := range guests {
		t.Severity = cluster.Worst(t.Severity, g.Severity)
		switch g.Severity {
		case cluster.Critical, cluster.Warning:
			counts["affected"]++
		case cluster.Unknown:
			counts["unknown"]++
		default:
			counts[g.Text]++
			if !slices.Contains(states, g.Text) {
				states = append(states, g.Text)
			}
		}
	}

	var parts []string
	for _, state := range states {
		if n := counts[state]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, state))
		}
	}
	if parts != nil {
		t.Text = strings.Join(parts, ", ")
		t.Value = parts[0]
		t.Note = strings.Join(parts[1:], ", ")
	}
	return t
}

func haTile(s cluster.State, problems []cluster.Problem) Tile {
	t := newTile(haSection(s))
	if s.HA == nil {
		return t
	}
	if len(s.HA.Services) == 0 && s.HA.Master == "" {
		t.Severity = cluster.Info
		return t
	}
	amiss := NotAsRequested(s)
	t.Value = fmt.Sprintf("%d of %d", len(s.HA.Services)-len(amiss), len(s.HA.Services))
	t.Note = "as requested, " + s.HA.Arming
	named := GuestsNamedBy(problems)
	for _, l := range amiss {
		if !named[l.Name] {
			l.Name = s.NamedGuest(l.Name)
			t.Lines = append(t.Lines, l)
		}
	}
	return t
}

// GuestsNamedBy returns the IDs of the guests that some problems are about.
func GuestsNamedBy(problems []cluster.Problem) map[string]bool {
	named := map[string]bool{}
	for _, p := range problems {
		for _, g := range p.Guests {
			named[g.ID] = true
		}
	}
	return named
}

func cephTile(s cluster.State, problems []cluster.Problem) Tile {
	t := newTile(cephSection(s))
	ceph := s.Ceph
	if !ceph.Runs() {
		return t
	}

	t.Value = ceph.Health
	t.Note = fmt.Sprintf("%d of %d OSDs up", ceph.Up, ceph.Num)
	if s.Remote && ceph.Num == 0 {
		t.Note = "OSDs unknown"
	}
	for _, p := range problems { // guests can be affected while Ceph reports HEALTH_OK
		if p.Subject == "Ceph" || p.Network != "" {
			t.Severity = cluster.Worst(t.Severity, p.Severity)
		}
	}
	if ceph.NoPGs || ceph.UnknownPGs > 0 {
		t.Severity = cluster.Worst(t.Severity, cluster.Unknown)
	}

	if s.HasUnreachedOSD() {
		t.Severity = cluster.Worst(t.Severity, cluster.Unknown)
		t.Lines = append(t.Lines, Line{cluster.Unknown, "OSDs", "some are up for Ceph, but their node is not reached"})
	}
	if ceph.In < ceph.Num {
		t.Lines = append(t.Lines, Line{cluster.Info, "OSDs", fmt.Sprintf("%d of %d out", ceph.Num-ceph.In, ceph.Num)})
	}

	var checks []string
	for _, check := range ceph.Checks {
		// The exporter's problem for a health check has only its code, so the tile adds the explanation.
		if p, is := lookup.First(problems, func(p cluster.Problem) bool { return p.Check == check.Code }); is {
			t.Lines = append(t.Lines, Line{p.Severity, check.Code, check.Explanation()})
			continue
		}
		if check.Muted {
			check.Code += " (muted)"
		}
		checks = append(checks, check.Code)
	}
	if checks != nil {
		t.Lines = append(t.Lines, Line{cluster.Info, "health checks", strings.Join(checks, ", ")})
	}

	if ceph.ToRecover > 0 && ceph.Degraded == 0 { // with degraded data, the problem CephPGsDegraded shows the recovery time
		t.Lines = append(t.Lines, recoveryLine(ceph))
	}
	if flags := ceph.AllFlags(); len(flags) > 0 {
		t.Lines = append(t.Lines, Line{cluster.Warning, "flags", flagList(flags)})
	}
	return t
}

func lossTile(s cluster.State) Tile {
	losses := forecast.Losses(s)
	t := Tile{Section: lossSection(losses)}

	// Change the name of each line from "pve1" to "if pve1 fails". If the section was cut short, its last line names no node, and stays as
	// it is.
	for i, l := range t.Lines {
		if nodes := strings.Split(l.Name, ", "); slices.Contains(s.NodeNames(), nodes[0]) {
			t.Lines[i].Name = "if " + human.Either(nodes) + " fails"
		}
	}

	switch notTolerated, unknown, why := forecast.ClassifyLosses(losses); {
	case notTolerated != nil:
		t.Value = "at risk"
		t.Note = "needs " + human.ShortList(notTolerated)
	case unknown != nil:
		t.Value = "unknown"
		if s.Remote { // no problem or risk has the reason
			nodes := human.Either(unknown)
			if len(unknown) == len(losses) {
				nodes = "any node"
			}
			t.Lines = append(t.Lines, Line{cluster.Info, "if " + nodes + " fails", why})
		}
		if forecast.OtherExportersCheck(losses) {
			t.Lines = append(t.Lines, Line{cluster.Info, "other nodes", "`quorate what-if` also checks their files and devices"})
		}
	case losses != nil:
		t.Value = "survives"
		t.Note = "the loss of any one node"
		if t.Lines != nil {
			t.Note = "except for accepted risks"
		}
	}

	t.addGuestsThatStayOff(losses)
	t.Lines = append(t.Lines, noteLines(losses)...)
	return t
}

// addGuestsThatStayOff counts the guests of the worst loss. The cluster also "survives" if all guests without HA stay off.
func (t *Tile) addGuestsThatStayOff(losses []forecast.Loss) {
	worst, most := "", 0
	for _, l := range losses {
		if n := len(l.GuestsWith(forecast.StaysOff)); n > most {
			worst = l.Node
			most = n
		}
	}
	if most == 0 {
		return
	}

	stayOff := human.Count(most, "guest") + human.Plural(most, " stays off", " stay off")
	if t.Severity != cluster.OK {
		t.Note = strings.TrimPrefix(t.Note+"; without "+worst+", "+stayOff, "; ")
		return
	}

	t.Severity = cluster.Info
	t.Value = stayOff
	t.Note = "at worst, if " + worst + " fails"
}

// maxNoteLines is the highest number of guests whose notes the tile "Node loss" shows.
const maxNoteLines = 5

// noteLines returns a line for each HA guest that would start with a drawback, such as without its USB device.
func noteLines(losses []forecast.Loss) (lines []Line) {
	for _, l := range losses {
		for _, g := range l.Guests {
			if notes := g.LastingNotes(); notes != nil {
				lines = append(lines, Line{cluster.Info, "if " + l.Node + " fails", g.Guest.String() + ": " + strings.Join(notes, "; ")})
			}
		}
	}

	if more := len(lines) - maxNoteLines; more > 0 {
		return append(lines[:maxNoteLines], moreLossLines(more))
	}
	return lines
}

func alertTile(s cluster.State) Tile {
	section, count, notes := describeAlerts(s)
	t := newTile(section)
	t.Value = count
	t.Note = strings.Join(notes, ", ")
	return t
}
