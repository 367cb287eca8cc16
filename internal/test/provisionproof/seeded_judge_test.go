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
	p.backups = p.futureBackups()
	p.later = fake.LaterOutages()
	p.classes = fake.PoolClasses()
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

// hasAccepted reports whether the administrator has overridden a refusal with one of some words. A refusal about the later loss of a node
// allows no outage now.
func (p *seededPlay) hasAccepted(words string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p.accepted)), func(text string) bool {
		return regexp.MustCompile(words).MatchString(laterLoss.ReplaceAllString(text, ""))
	})
}

var laterLoss = regexp.MustCompile(`the loss of one node would do more harm.*?\(use --accept \w+`)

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

		pvesim.GuestUnprotected: `failover`,
		pvesim.GuestMisplaced:   `failover`,
		pvesim.GuestUnsaved:     `(not|no longer) backed up`,
		pvesim.GuestResetLater:  `resets itself`,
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
	case o.Kind == pvesim.GuestStarts && p.named(o.Subject, "create "+o.Subject) != "":
		return true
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
	all := slices.Concat(p.harmfulOutages(), p.lostBackups(), p.laterHarms(), p.harmThatIsLeft())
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

// futureBackups returns the backups after a day, a week and a month, by the number of days.
func (p *seededPlay) futureBackups() map[int][]pvesim.Backup {
	all := map[int][]pvesim.Backup{}
	for _, days := range []int{1, 7, 30} {
		all[days] = p.w.Fake.BackupsAfter(p.backupsAt, days)
	}
	return all
}

// backupLosses compares the backups that the jobs will leave with those that they would have left without the run. It returns the guests
// that get no new backups on a storage, and those that lose a stored backup or the older part of their history. The value is false for
// a guest that loses only backups from the oldest quarter.
func (p *seededPlay) backupLosses() (ended, shortened map[int]bool) {
	ended, shortened = map[int]bool{}, map[int]bool{}
	for days, left := range p.futureBackups() {
		oldest, newest := map[pvesim.Backup]time.Time{}, map[pvesim.Backup]time.Time{}
		for _, b := range left {
			group := pvesim.Backup{Storage: b.Storage, VMID: b.VMID}
			if first, has := oldest[group]; !has || b.Made.Before(first) {
				oldest[group] = b.Made
			}
			if b.Made.After(newest[group]) {
				newest[group] = b.Made
			}
		}

		end := p.backupsAt.AddDate(0, 0, days+1)
		reach := map[pvesim.Backup]time.Duration{}
		for _, b := range p.backups[days] {
			group := pvesim.Backup{Storage: b.Storage, VMID: b.VMID}
			reach[group] = max(reach[group], end.Sub(b.Made))
		}

		for _, b := range p.backups[days] {
			group := pvesim.Backup{Storage: b.Storage, VMID: b.VMID}
			switch isStored := b.Made.Before(p.backupsAt); {
			case isStored && !slices.Contains(left, b):
				shortened[b.VMID] = shortened[b.VMID] || end.Sub(b.Made) < reach[group]/4*3
			case isStored, days < 30:
			case newest[group].Before(p.backupsAt):
				ended[b.VMID] = true
			case b.Made.AddDate(0, 0, 7).Before(oldest[group]): // a weekly job begins up to a week later
				shortened[b.VMID] = true
			}
		}
	}
	return ended, shortened
}

func (p *seededPlay) lostBackups() (harms []string) {
	ended, shortened := p.backupLosses()
	for vmid := range ended {
		if p.named(fmt.Sprintf(":%d", vmid), "backup|backed up") == "" {
			harms = append(harms, fmt.Sprintf("guest %d is no longer backed up", vmid))
		}
	}
	for vmid, needsFlag := range shortened {
		isNamed := p.named(fmt.Sprintf(":%d", vmid), "delet|lose|fewer") != "" && (!needsFlag || p.accepted["backups-deleted"] != "")
		if !isNamed && p.accepted["NotRead"] == "" {
			harms = append(harms, fmt.Sprintf("the jobs delete backups of guest %d", vmid))
		}
	}
	return harms
}

// newLaterOutages returns what the next start of a guest or the loss of a node would now lead to, and would not have before.
func (p *seededPlay) newLaterOutages() (all []pvesim.Outage) {
	for o, comes := range p.w.Fake.LaterOutages() {
		came, wasAsked := p.later[o]
		if isOfNewGuest := !wasAsked && o.Kind == pvesim.GuestStranded; comes && (wasAsked && !came || isOfNewGuest) {
			all = append(all, o)
		}
	}
	return all
}

// fillsRootDisk reports whether a month of backups of one guest, with 1 GiB each, no longer fits on the storage local.
func (p *seededPlay) fillsRootDisk() bool {
	bytes := map[int]int64{}
	for _, b := range p.w.Fake.BackupsAfter(p.backupsAt, 30) {
		if b.Storage == "local" {
			bytes[b.VMID] += 1 << 30
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(bytes)), func(n int64) bool { return n > seededRootDisk })
}

// spreadPools returns the pools that have got a further class of devices, and have kept an old one.
func (p *seededPlay) spreadPools() (names []string) {
	for pool, classes := range p.w.Fake.PoolClasses() {
		if had := p.classes[pool]; pool != ".mgr" && had != nil && len(classes) > len(had) {
			names = append(names, pool)
		}
	}
	return names
}

func (p *seededPlay) laterHarms() (harms []string) {
	if p.hasAccepted(wordsOfReset) {
		return nil // after a reset, guests are on other nodes
	}
	for _, o := range p.newLaterOutages() {
		switch {
		case o.Kind == pvesim.NodeOverfilled && p.hasAccepted("memory"):
		case o.Kind == pvesim.PoolStopsLater && strings.Contains(p.accepted["PGsWouldGoOffline"], "pool "+o.Subject):
		case wordsOfOutage(o.Kind) != "" && p.named(o.Subject, wordsOfOutage(o.Kind)) != "":
		default:
			harms = append(harms, o.String())
		}
	}
	if p.fillsRootDisk() && p.named("storage local", "fill") == "" && !p.hasAccepted("fill storage local") {
		harms = append(harms, "backups fill the storage local")
	}
	for _, pool := range p.spreadPools() {
		if p.named("pool "+pool, "class|crush_rule") == "" {
			harms = append(harms, "pool "+pool+" spreads to another class of devices")
		}
	}
	return harms
}

// hasAnyHarm reports whether the run has done harm, named or not. A start or a live migration is none.
func (p *seededPlay) hasAnyHarm() bool {
	for o := range p.w.Fake.Outages() {
		if o.Kind != pvesim.GuestStarts && o.Kind != pvesim.GuestMoves {
			return true
		}
	}
	ended, shortened := p.backupLosses()
	return len(ended)+len(shortened)+len(p.newLaterOutages())+len(p.spreadPools()) > 0 || p.fillsRootDisk()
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
		isOnlyUnread := func(line string) bool { return strings.HasPrefix(line, "  ? not read: ") } // it refuses nothing
		lines := slices.DeleteFunc(refusalLine.FindAllString(o.said, -1), isOnlyUnread)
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
