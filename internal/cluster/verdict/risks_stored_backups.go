package verdict

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// storedBackupRisks returns a risk for each storage with backups that are missing, with ones that are corrupt, and that is not read.
func storedBackupRisks(s cluster.State) []cluster.Problem {
	all := slices.Concat(backupFaultRisks(s, cluster.GuestBackupMissing), backupFaultRisks(s, cluster.GuestBackupCorrupt))
	if s.Excuses(cluster.QuorateSourceDown, normal.Object{Node: s.SourceNode}) {
		return all
	}

	for _, storage := range s.Backups.Unread {
		all = append(all, cluster.Problem{
			Code:     cluster.QuorateSourceDown,
			Severity: cluster.Warning,
			Subject:  cmp.Or(s.SourceNode, "exporter"),
			Object:   "pbs",
			Text:     "the backups on " + storage + " are unknown: the exporter cannot read their server (" + s.Backups.Read[storage] + ")",
			Next:     "`quorate check` on the exporter's machine shows the repair",
		})
	}
	return all
}

func backupFaultRisks(s cluster.State, code cluster.Code) (all []cluster.Problem) {
	guests := map[string][]cluster.Guest{} // by storage
	for _, f := range s.Backups.Faults {
		g, _ := s.Guest(f.Guest.VMID)
		g.VMID = f.Guest.VMID
		if f.Code == code && !s.ExcusesBackup(code, g, f.Storage) {
			guests[f.Storage] = append(guests[f.Storage], cluster.Guest{ID: f.Guest.String(), Name: g.Name})
		}
	}

	for _, storage := range slices.Sorted(maps.Keys(guests)) {
		count := human.Count(len(guests[storage]), "guest")
		text := "backups on " + storage + " are missing for " + count
		if code == cluster.GuestBackupCorrupt {
			text = "the newest backup on " + storage + " is corrupt for " + count
		}
		all = append(all, cluster.Problem{
			Code:     code,
			Severity: cluster.Warning,
			Subject:  "backups",
			Object:   storage,
			Text:     text,
			Guests:   guests[storage],
		})
	}
	return all
}
