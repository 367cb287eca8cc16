package op

import (
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// leastBackupShare is the smallest part of a disk that its backup is assumed to take, with compression and without empty blocks.
const leastBackupShare = 0.25

// A growth is the further room that the backups on a storage need after the plan, if each is as large as the first disk of its guest.
type growth struct {
	bytes   float64
	verdict *engine.Decision
}

// addGrowth counts the further backups of a guest. A backup server stores equal blocks once, so their number says little there.
func (b *backupComparison) addGrowth(p guestPair, before, after backupRuns) {
	for _, target := range after.targets() {
		had, has := before.to(target), after.to(target)
		if had.key() == has.key() || has[0].storage.Type == "pbs" {
			continue
		}
		place := placeOf(has[0].storage, p.after.Node)
		more := float64(b.historyOf(has).Stored()-b.historyOf(had).Stored()) * float64(b.rows[p.after.VMID].MaxDisk.V)
		b.growths[place] = growth{b.growths[place].bytes + more, b.verdictOfRuns(p, has...)}
	}
}

// judgeRoom names a storage that the further backups can fill. It refuses the plan if even small ones would.
func (b *backupComparison) judgeRoom() {
	for _, s := range b.state.Storages {
		g := b.growths[placeOf(b.live.Failover.Storages[s.Name], s.Node)]
		free := float64(s.Size - s.Used)
		if s.Size == 0 || g.bytes <= max(free, 0) {
			continue
		}
		g.verdict.Advice = fmt.Sprintf("the backups can fill storage %s (%s) within %d days; add prune: with fewer backups, or choose a larger storage",
			s.Name, human.Size(s.Size), pve.PlanningDays)
		if g.bytes*leastBackupShare > free {
			g.verdict.Refusal.Add(cluster.StorageFull, "%s", g.verdict.Advice)
		}
	}
}
