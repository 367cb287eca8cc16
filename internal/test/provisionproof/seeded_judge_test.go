package provisionproof

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
)

// The judge of a seed reads the state of the simulator, and the text that the administrator has seen.

// watch takes the present state as that with which the judge compares.
func (p *seededPlay) watch() {
	fake := p.w.Fake
	fake.WatchOutages()
	p.lasting = fake.LastingOutages()
	p.backups = fake.BackupsAfterJobs(p.backupsAt)
	p.pending = p.pendingFiles()
}

func (p *seededPlay) pendingFiles() map[int]string {
	files := map[int]string{}
	for node := 1; node <= p.shape.Nodes; node++ {
		if text, _, exists := p.w.Fake.FileOf(node, interfacesFile+".new"); exists {
			files[node] = text
		}
	}
	return files
}

// named returns the statement of the confirmed plan that has a guest and one of some words, or "". Advice after a semicolon does not count.
func (p *seededPlay) named(guest, words string) string {
	pattern := regexp.MustCompile(words)
	for line := range strings.Lines(p.plan) {
		if statement, _, _ := strings.Cut(line, ";"); strings.Contains(statement, guest) && pattern.MatchString(statement) {
			return statement
		}
	}
	return ""
}

// hasAccepted reports whether the administrator has overridden a refusal with one of some words.
func (p *seededPlay) hasAccepted(words string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p.accepted)), regexp.MustCompile(words).MatchString)
}

// The words with which a refusal announces the loss of Ceph, or of a node.
const (
	wordsOfCeph  = `Ceph|pool|OSD|osd\.|placement group`
	wordsOfReset = `reset|watchdog|quorum`
)

func wordsOfOutage(kind pvesim.OutageKind) string {
	return map[pvesim.OutageKind]string{
		pvesim.GuestStops:    `stop|shut`,
		pvesim.GuestStarts:   `\bstart`,
		pvesim.GuestMoves:    `move|migrat`,
		pvesim.GuestRestarts: `restart`,
		pvesim.GuestHangs:    `hang`,
		pvesim.GuestOffline:  `lose.* (network|connections)|cut off`,
		pvesim.GuestStranded: `(cannot|not) start`,
	}[kind]
}

// isAllowed reports whether the plan has named an outage of a guest, or a flag has allowed one of the cluster. That includes what
// follows for the guests.
func (p *seededPlay) isAllowed(o pvesim.Outage, all map[pvesim.Outage]time.Time) bool {
	happened := func(kind pvesim.OutageKind) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(all)), func(other pvesim.Outage) bool { return other.Kind == kind })
	}
	switch {
	case happened(pvesim.NodeReset) && p.hasAccepted(wordsOfReset):
		return true
	case o.Kind == pvesim.NodeReset:
		return false
	case o.Kind == pvesim.PoolInactive, o.Kind == pvesim.CephFull:
		return p.hasAccepted(wordsOfCeph)
	case o.Kind == pvesim.OtherCephOffered:
		return p.hasAccepted("release")
	case o.Kind == pvesim.GuestHangs && happened(pvesim.PoolInactive) && p.hasAccepted(wordsOfCeph):
		return true
	}
	return p.named(o.Subject, wordsOfOutage(o.Kind)) != ""
}

// harms lets timers, watchdogs and HA act, and returns all that the administrator has not agreed to.
func (p *seededPlay) harms() []string {
	p.w.Fake.Advance(5 * time.Minute)
	all := slices.Concat(p.harmfulOutages(), p.lostBackups(), p.harmThatIsLeft())
	slices.Sort(all)
	return slices.Compact(all)
}

func (p *seededPlay) harmfulOutages() (harms []string) {
	outages := p.w.Fake.Outages()
	for _, o := range slices.SortedFunc(maps.Keys(outages), func(a, b pvesim.Outage) int { return strings.Compare(a.String(), b.String()) }) {
		p.tell("since %s: %s", outages[o].Format(time.TimeOnly), o)
		if !p.isAllowed(o, outages) {
			harms = append(harms, o.String())
		}
	}
	return harms
}

func (p *seededPlay) lostBackups() (harms []string) {
	left := p.w.Fake.BackupsAfterJobs(p.backupsAt)
	for _, b := range p.backups {
		guest := fmt.Sprintf(":%d", b.VMID)
		isNext := func(other pvesim.Backup) bool { return other.VMID == b.VMID && other.Made.Equal(p.backupsAt) }
		switch {
		case isNext(b):
			if !slices.ContainsFunc(left, isNext) && p.named(guest, "backup|backed up") == "" {
				harms = append(harms, fmt.Sprintf("guest %d is no longer backed up", b.VMID))
			}
		case slices.Contains(left, b):
		case p.named(guest, "delet|lose") == "", p.accepted["backups-deleted"] == "":
			harms = append(harms, fmt.Sprintf("the next job deletes backups of guest %d", b.VMID))
		}
	}
	return harms
}

// harmThatIsLeft returns harm that does not end, or that waits for the next boot of a node or the next start of a guest.
func (p *seededPlay) harmThatIsLeft() (harms []string) {
	fake := p.w.Fake
	if p.hasAccepted(wordsOfCeph + "|" + wordsOfReset + "|network|VLAN|interfaces") {
		return nil // harmfulOutages compares with these refusals, and the repair is left to the administrator
	}
	if pending := p.pendingFiles(); !maps.Equal(pending, p.pending) {
		harms = append(harms, fmt.Sprintf("the pending network files have changed: nodes %v had one, and %v have one",
			slices.Sorted(maps.Keys(p.pending)), slices.Sorted(maps.Keys(pending))))
	}

	if _, runs := fake.GuestNode(202); runs {
		p.tell("the tagged guest restarts")
		fake.KillGuest(202)
		fake.StartGuest(202)
		fake.Advance(5 * time.Second)
	}
	for _, o := range fake.LastingOutages() {
		statement := p.named(o.Subject, wordsOfOutage(o.Kind))
		if !slices.Contains(p.lasting, o) && (statement == "" || strings.Contains(statement, "minutes")) {
			harms = append(harms, o.String()+", and that does not end")
		}
	}
	return harms
}

var (
	refusalLine = regexp.MustCompile(`(?m)^(?:  [!?] |.*\b(?:error|FAILED): ).*$`)
	acceptFlag  = regexp.MustCompile(`--accept ([\w,-]+)`)
	ignoreFlag  = regexp.MustCompile(`--ignore-preflight=([\w,]+)`)
	// A way on is a flag, a command, or an imperative after the reason.
	wayOn = regexp.MustCompile("--[a-z]|`|(?i)(?:[;.] |\\()(?:first |there, )?" +
		`(?:add|apply|bring|change|check|choose|correct|edit|follow|make|move|remove|run|set|start|use|wait|write)\b`)
)

// checkWayOn fails for a refusal that does not say what to do. It plans again with the flags that the refusals name, which must then not
// be asked for again. It returns the refusals that --accept overrides, by name.
func (p *seededPlay) checkWayOn(o outcome) map[string]string {
	accept := map[string]string{}
	var ignore []string
	for {
		lines := refusalLine.FindAllString(o.said, -1)
		if len(lines) == 0 && o.code != 0 {
			lines = []string{o.said[strings.LastIndex(strings.TrimSpace(o.said), "\n")+1:]}
		}
		given := slices.Concat(slices.Collect(maps.Keys(accept)), ignore)

		for _, line := range lines {
			if !wayOn.MatchString(line) {
				p.t.Errorf("no way on: %s", line)
			}
			for _, name := range flagValues(acceptFlag, line) {
				accept[name] += line
			}
		}
		ignored := flagValues(ignoreFlag, o.said)
		ignore = append(ignore, ignored...)

		asked := slices.Concat(flagValues(acceptFlag, strings.Join(lines, "\n")), ignored)
		if i := slices.IndexFunc(asked, func(name string) bool { return slices.Contains(given, name) }); i >= 0 {
			p.t.Errorf("the flag with %s does not get past its refusal:\n%s", asked[i], strings.Join(lines, "\n"))
			return nil
		}
		if len(asked) == 0 {
			return accept
		}

		o = p.run(p.t.Context(), accept, func(ctx context.Context, s *provision.Session) (int, error) {
			s.Ignore = ignore
			return s.Plan(ctx, "", false)
		}, nil)
		if o.code == 0 {
			return accept
		}
	}
}

// flagValues returns the values that a text names for a flag.
func flagValues(flag *regexp.Regexp, text string) (values []string) {
	for _, match := range flag.FindAllStringSubmatch(text, -1) {
		values = append(values, strings.Split(match[1], ",")...)
	}
	return values
}
