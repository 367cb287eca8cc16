package statuspage

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/human"
)

// minBackupLines is the number of guests that the card of the oldest backups lists.
const minBackupLines = 3

// remoteCards returns the cards of a remote exporter, which has no Prometheus and no list of updates. It leaves out those without data.
func remoteCards(s cluster.State, saved backups, space card) []card {
	if !s.HasQuorum() {
		return nil
	}

	backup := saved.card()
	if len(backup.lines) == 0 {
		backup = saved.oldestCard()
	}
	return slices.DeleteFunc([]card{backup, space, bootsCard(s)}, func(c card) bool { return len(c.lines) == 0 })
}

// oldestCard lists the guests with the oldest backups, without the stopped ones. Only the alert rules decide which age is a fault. The card
// has no lines if no backup is known.
func (b backups) oldestCard() card {
	c := card{Title: "Oldest backups", Tab: "backups", Severity: cluster.Info}
	isSeen := func(g verdict.GuestCondition) bool { return b.newest[g.VMID].State != cluster.BackupNotSeen }
	if !slices.ContainsFunc(b.guests, isSeen) {
		return c
	}
	c.Note = "All guests: " + b.count(b.guests) + "."

	without := 0
	for _, g := range b.oldestFirst() {
		switch newest := b.newest[g.VMID]; {
		case g.IsOff():
		case newest.State.IsBackedUp():
			c.add(cluster.Info, g.Guest.String(), b.lastGood(g).Text)
		default:
			without++
			c.add(cluster.Info, g.Guest.String(), withoutBackup(newest))
		}
	}

	switch {
	case without > 0:
		c.Answer = "unknown for " + human.Count(without, "guest")
	case len(c.lines) > 0:
		c.Answer = c.lines[0].Text
	}
	c.lines = c.lines[:min(len(c.lines), max(without, minBackupLines))]
	return c
}

func bootsCard(s cluster.State) card {
	lines := recentBoots(s)
	return card{Title: "Boots of the last 24 hours", Tab: "nodes", Severity: cluster.Info, Answer: human.Count(len(lines), "node"), lines: lines}
}
