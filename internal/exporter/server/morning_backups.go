package server

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// card lists the guests without a recent good backup, the oldest backup first.
func (b backups) card() card {
	c := card{Title: "Guests without a recent backup", Tab: "backups"}
	if !b.state.HasQuorum() || b.state.Guests == nil {
		c.setUnknown()
		c.Note = "This needs quorum and the list of guests."
		return c
	}

	var unknown, stoppedWithoutBackup []string
	var times []float64 // of the backups that are recent
	for _, g := range b.oldestFirst() {
		at, isKnown := b.lastBackup[g.ID().Label()]
		node, _ := b.state.Node(g.Node)
		isJudged := b.agesJudged && b.judged[g.ID().Label()] > 0 && g.IsOn() && node.Online

		switch fault := b.fault(g); {
		case fault != "" && isKnown:
			c.add(cluster.Warning, g.Guest.String(), fault+"; last good one "+ago(at, b.state.At).Text)
		case fault != "":
			c.add(cluster.Warning, g.Guest.String(), fault)
		case g.IsOff() && isKnown: // as in the alerts: a stopped guest does not change, so it needs no new backup
		case g.IsOff():
			stoppedWithoutBackup = append(stoppedWithoutBackup, g.Guest.String())
		case isKnown && isJudged:
			times = append(times, at)
		default:
			unknown = append(unknown, g.Guest.String())
		}
	}

	guestsWithFault := len(c.lines)
	failedOn := b.nodesWithFailedTask()
	switch {
	case guestsWithFault > 0:
		c.Severity = cluster.Warning
		c.Answer = human.Count(guestsWithFault, "guest")
	case failedOn != nil: // the log of a task does not always show which guests it has left out
		c.Severity = cluster.Warning
		c.Answer = "unknown"
		c.add(cluster.Warning, human.ShortList(failedOn), "a backup task failed")
	case !b.agesJudged:
		c.setUnknown()
	case unknown != nil:
		c.Severity = cluster.Unknown
		c.Answer = "unknown for " + human.Count(len(unknown), "guest")
	case stoppedWithoutBackup != nil:
		c.Severity = cluster.Info
		c.Answer = "none that runs"
	default:
		c.Severity = cluster.OK
		c.Answer = "none"
	}

	switch {
	case !b.agesJudged:
		c.Note = needsPager(b.state, "Old backups, and those of other nodes,")
	case unknown != nil:
		c.Note = "Not checked, or no backup known: " + human.ShortList(unknown) + "."
	case times != nil:
		c.Note = "Recent backups: " + human.Count(len(times), "guest") + ", the oldest " + ago(slices.Min(times), b.state.At).Text + "."
	}
	if b.agesJudged && stoppedWithoutBackup != nil {
		c.Note = strings.TrimSpace(c.Note + " Stopped, and no backup known: " + human.ShortList(stoppedWithoutBackup) + ".")
	}
	return c
}

// oldestFirst returns the guests in the order of their last backups. Those without a known backup are first.
func (b backups) oldestFirst() []cluster.GuestCondition {
	return slices.SortedStableFunc(slices.Values(b.guests), func(x, y cluster.GuestCondition) int {
		return cmp.Compare(b.lastBackup[x.ID().Label()], b.lastBackup[y.ID().Label()])
	})
}

// fault returns why a guest has no recent good backup, or "" if no fault is known.
func (b backups) fault(g cluster.GuestCondition) string {
	switch {
	case b.failed[g.ID().Label()] > 0:
		return "failed"
	case g.IsOff():
		return ""
	case !b.hasJob(g):
		return "no backup job"
	case b.isOld(g):
		return "too old"
	}
	return ""
}

// nodesWithFailedTask returns the nodes on which a backup task has failed, and has not been repeated with success.
func (b backups) nodesWithFailedTask() (nodes []string) {
	if b.taskFailed {
		nodes = append(nodes, b.state.Reader)
	}
	for _, a := range b.alerts {
		if a.Code == cluster.BackupFailed && !slices.Contains(nodes, a.Node) {
			nodes = append(nodes, a.Node)
		}
	}
	return nodes
}
