package verdict

import (
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// recentBoot is the limit of the alert NodeRebootedUnexpectedly.
const recentBoot = time.Hour

// urlProblems returns a problem for each URL of an online node that a remote exporter cannot use.
func urlProblems(s cluster.State) (all []cluster.Problem) {
	for _, reason := range s.BadURLs {
		all = append(all, cluster.Problem{
			Code:     cluster.QuorateSourceDown,
			Severity: cluster.Warning,
			Subject:  "exporter",
			Text:     "the exporter cannot use the URL " + reason,
			Next:     "if the nodes of the other URLs fail, the cluster is not monitored",
		})
	}
	return all
}

// remoteRisks returns the warnings that an exporter on a node gets from its pager. A remote exporter has none.
func remoteRisks(s cluster.State) (all []cluster.Problem) {
	if !s.Remote {
		return nil
	}

	left := s.TokenExpiry.Sub(s.At)
	if !s.TokenExpiry.IsZero() && s.Normal.IsPassed(string(cluster.QuorateTokenExpires), normal.Object{}, left.Seconds()) {
		all = append(all, cluster.Problem{
			Code:     cluster.QuorateTokenExpires,
			Severity: cluster.Warning,
			Subject:  "exporter",
			Text:     "the API token of the exporter expires in " + human.Duration(max(left, 0)),
			Next:     "after that, the cluster is not monitored",
		})
	}

	for _, b := range s.Boots {
		if b.Why.Unexpected() && s.At.Sub(b.At) < recentBoot {
			all = append(all, cluster.Problem{
				Code:     cluster.NodeRebootedUnexpectedly,
				Severity: cluster.Warning,
				Subject:  b.Node,
				Since:    b.At,
				Text:     b.Node + " has booted without a shutdown",
			})
		}
	}

	for _, task := range s.FailedTasks {
		p := cluster.Problem{Code: task.Code, Severity: cluster.Warning, Subject: task.Node}
		p.Text = "a backup on " + task.Node + " has failed, and no later one has made up for it"
		if task.Code == cluster.HAMigrationFailed {
			p.Subject = task.Guest
			p.Text = "the migration of " + s.NamedGuest(task.Guest) + " from " + task.Node + " has failed"
		}
		all = append(all, p)
	}
	return all
}
