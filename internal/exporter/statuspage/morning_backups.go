package statuspage

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/human"
)

// The reasons why a guest has no recent good backup.
const (
	backupBroken = "broken" // missing or corrupt; the line has its own words
	backupFailed = "failed"
	backupTooOld = "too old"
	noBackupJob  = "no backup job"
)

// card lists the guests without a recent good backup, the worst first.
func (b backups) card() card {
	c := card{Title: "Guests without a recent backup", Tab: "backups"}
	if !b.state.HasQuorum() || b.state.Guests == nil {
		c.setUnknown()
		c.Note = "This needs quorum and the list of guests."
		return c
	}

	var stopped []verdict.Line          // stopped guests without any backup
	var undecided []verdict.Line        // guests with an older backup that the rules cannot check
	var recent []verdict.GuestCondition // guests with a recent backup
	faults := map[string]int{}          // the number of guests with each fault
	for _, g := range b.worstFirst() {
		newest := b.newest[g.VMID]
		isKnown := newest.State.IsBackedUp()
		fault := b.fault(g)
		faults[fault]++

		severity := cluster.Warning
		if fault == noBackupJob && b.state.Remote && !b.unsaved[g.VMID] { // the guest is new, or the user has excused it
			severity = cluster.Info
		}

		switch {
		case fault == backupBroken:
			c.add(severity, g.Guest.String(), newest.Sentence(b.state.At))
		case fault != "" && isKnown:
			c.add(severity, g.Guest.String(), fault+"; last backup: "+b.lastGood(g).Text)
		case fault != "":
			c.add(severity, g.Guest.String(), fault)
		case newest.State == cluster.BackupUnknown:
			undecided = append(undecided, verdict.Line{Severity: cluster.Unknown, Name: g.Guest.String(), Text: newest.Sentence(b.state.At)})
		case g.IsOff() && isKnown: // as in the alerts: a stopped guest does not change, so it needs no new backup
		case !b.hasJob(g) && cluster.HasNoBackupTag(g.Guest):
		case !b.agesJudged && !g.IsOff() && (newest.State == cluster.BackupNone || newest.State == cluster.BackupOfPredecessor):
			c.add(cluster.Info, g.Guest.String(), withoutBackup(newest)) // its first backup may not be due yet
		case !b.agesJudged: // the note gives the reason for all guests
		case g.IsOff():
			stopped = append(stopped, verdict.Line{Severity: cluster.Info, Name: g.Guest.String(), Text: "stopped, and " + withoutBackup(newest)})
		case !isKnown:
			c.add(cluster.Warning, g.Guest.String(), withoutBackup(newest))
		case b.recent[g.ID().Label()] > 0:
			recent = append(recent, g)
		default:
			text := b.lastGood(g).Text + "; unknown if a newer one is due"
			undecided = append(undecided, verdict.Line{Severity: cluster.Unknown, Name: g.Guest.String(), Text: text})
		}
	}

	without := len(c.lines) + len(stopped)
	if failedOn := b.nodesWithFailedTask(); failedOn != nil && faults[backupFailed] == 0 {
		// The log of a task does not always show which guests it has left out.
		task := verdict.Line{Severity: cluster.Warning, Name: human.ShortList(failedOn), Text: "a backup task failed"}
		c.lines = slices.Insert(c.lines, 0, task)
	}
	c.lines = slices.Concat(c.lines, undecided, stopped)

	isComplete := b.agesJudged && len(c.lines) == without
	switch {
	case without > 0 && isComplete:
		c.Answer = human.Count(without, "guest")
	case without > 0:
		c.Answer = "at least " + human.Count(without, "guest")
	case isComplete:
		c.Severity = cluster.OK
		c.Answer = "none"
	case undecided != nil:
		c.Answer = "unknown for " + human.Count(len(undecided), "guest")
	default:
		c.setUnknown()
	}

	if len(c.lines) > 0 {
		c.Severity = c.lines[0].Severity
	}
	if len(b.unsaved) > 0 {
		c.Severity = cluster.Warning
	}
	c.Note = b.cardNote(recent)
	if n := faults[noBackupJob]; n > 0 && c.More() > 0 {
		c.Note = strings.TrimSpace("No backup job: " + human.Count(n, "running guest") + ". " + c.Note)
	}
	return c
}

// cardNote describes the guests that have no line on the card. recent has those with a recent backup, the oldest first.
func (b backups) cardNote(recent []verdict.GuestCondition) string {
	switch {
	case !b.agesJudged:
		return needsPrometheus(b.state, "Old backups, and those of other nodes,")
	case recent == nil:
		return ""
	}
	oldest := recent[0]
	age := ago(float64(b.newest[oldest.VMID].At().Unix()), b.state.At)
	return "Recent backups: " + b.count(recent) + "; the oldest " + age.Text + ", of " + oldest.Guest.String() + "."
}

// count returns how many of the guests have a backup in each state.
func (b backups) count(guests []verdict.GuestCondition) string {
	all := make([]cluster.Backup, len(guests))
	for i, g := range guests {
		all[i] = b.newest[g.VMID]
	}
	return cluster.CountBackups(all)
}

// withoutBackup describes a guest that has no good backup.
func withoutBackup(newest cluster.Backup) string {
	if newest.State == cluster.BackupNotSeen {
		return "no backup known"
	}
	return "backups on " + newest.Storage + ": " + newest.State.String()
}

// worstFirst orders the guests by their faults, and then by their last backups. Guests without a job are last: they are
// the same each morning, and must not push a failure of last night off the card.
func (b backups) worstFirst() []verdict.GuestCondition {
	order := []string{backupBroken, backupFailed, backupTooOld, "", noBackupJob}
	rank := map[int]int{} // by VMID
	for _, g := range b.guests {
		rank[g.VMID] = slices.Index(order, b.fault(g))
	}

	return slices.SortedStableFunc(slices.Values(b.oldestFirst()), func(x, y verdict.GuestCondition) int {
		return rank[x.VMID] - rank[y.VMID]
	})
}

// oldestFirst returns the guests in the order of their last backups. Those without a known backup are first.
func (b backups) oldestFirst() []verdict.GuestCondition {
	return slices.SortedStableFunc(slices.Values(b.guests), func(x, y verdict.GuestCondition) int {
		return b.newest[x.VMID].At().Compare(b.newest[y.VMID].At())
	})
}

// fault returns why a guest has no recent good backup, or "" if no fault is known.
func (b backups) fault(g verdict.GuestCondition) string {
	switch {
	case b.state.BackupSeverity(g.Guest, b.newest[g.VMID]) == cluster.Warning:
		return backupBroken
	case b.failed[g.ID().Label()] > 0:
		return backupFailed
	case g.IsOff():
		return ""
	case !b.hasJob(g) && !cluster.HasNoBackupTag(g.Guest):
		return noBackupJob
	case b.isOld(g):
		return backupTooOld
	}
	return ""
}

// nodesWithFailedTask returns the nodes on which a backup task has failed, and has not been repeated with success.
func (b backups) nodesWithFailedTask() []string {
	nodes := slices.Clone(b.failedOn)
	for _, a := range b.alerts {
		if a.Code == cluster.BackupFailed && !slices.Contains(nodes, a.Node) {
			nodes = append(nodes, a.Node)
		}
	}
	return nodes
}
