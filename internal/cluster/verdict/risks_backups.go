package verdict

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// replicationRisks returns a risk for each replication job that fails, or is behind its schedule.
func replicationRisks(s cluster.State) (all []cluster.Problem) {
	for _, r := range s.FailedReplications {
		p := cluster.Problem{Code: cluster.ReplicationFailed, Severity: cluster.Warning, Subject: "replication", Object: r.Job}

		p.Text = "replication job " + r.Job
		if g, isKnown := s.Guest(r.VMID); isKnown {
			p.Text += " of " + cluster.GuestOf(g).String()
		}
		p.Text += " to " + r.Target

		_, hasTarget := s.Node(r.Target)
		switch {
		case !hasTarget && s.HasQuorum() && len(s.Nodes) > 0:
			p.Text += " cannot run: that node is no longer in the cluster"
		case r.Failures > 1:
			p.Text += fmt.Sprintf(" has failed %d times in a row", r.Failures)
		case r.LastSync.IsZero():
			p.Text += " has not made its first copy"
		default:
			p.Text += " is more than an hour behind its schedule"
		}

		if !r.LastSync.IsZero() {
			p.Next = "a failover would lose the changes of the last " + human.Duration(max(s.At.Sub(r.LastSync), 0))
		}
		all = append(all, p)
	}
	return all
}

// overdueBackupRisks returns a risk for each storage on which backups are overdue.
func overdueBackupRisks(s cluster.State) (all []cluster.Problem) {
	guests := map[string][]cluster.Guest{} // by storage
	for _, b := range s.OverdueBackups {
		g, _ := s.Guest(b.Guest.VMID)
		o := cluster.GuestObject(g)
		o.VMID = b.Guest.VMID
		o.Storage = b.Storage
		if s.Excuses(cluster.GuestBackupOld, o) {
			continue
		}
		guests[b.Storage] = append(guests[b.Storage], cluster.Guest{ID: b.Guest.String(), Name: g.Name})
	}

	for _, storage := range slices.Sorted(maps.Keys(guests)) {
		all = append(all, cluster.Problem{
			Code:     cluster.GuestBackupOld,
			Severity: cluster.Warning,
			Subject:  "backups",
			Object:   storage,
			Text:     "the scheduled backup to " + storage + " is overdue for " + human.Count(len(guests[storage]), "guest"),
			Guests:   guests[storage],
		})
	}
	return all
}
