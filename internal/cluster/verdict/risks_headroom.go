package verdict

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// headroomRisks returns the risks of what is about to run out, or has no protection.
func headroomRisks(s cluster.State) []cluster.Problem {
	return slices.Concat(agentRisks(s), memoryRisks(s), containerRisks(s), fileSystemFindings(s, cluster.Warning), poolSpaceRisks(s),
		certificateRisks(s), clockRisks(s), backupJobRisks(s))
}

// agentRisks leaves out a node whose pvestatd is silent too. Both report through pve-cluster, which is then the likely cause.
func agentRisks(s cluster.State) (all []cluster.Problem) {
	for _, node := range s.Headroom.DeadAgents {
		if n, _ := s.Node(node); !n.Online || n.Silent {
			continue
		}

		all = append(all, cluster.Problem{
			Code:     cluster.HALRMDead,
			Severity: cluster.Warning,
			Subject:  node,
			Text:     "the HA agent (pve-ha-lrm) of " + node + " does not report",
			Next:     "HA cannot start guests on " + node,
		})
	}
	return all
}

func memoryRisks(s cluster.State) (all []cluster.Problem) {
	for _, n := range s.Nodes {
		if use, known := s.MemoryUse(n); known && s.IsAboveLimit(cluster.NodeMemoryLow, normal.Object{Node: n.Name}, use) {
			all = append(all, cluster.Problem{
				Code:     cluster.NodeMemoryLow,
				Severity: cluster.Warning,
				Subject:  n.Name,
				Text:     fmt.Sprintf("%s is short of memory: %.0f %% of %s are used", n.Name, 100*use, human.Size(n.Memory)),
				Next:     "the kernel kills a guest when no memory is left",
				Used:     use,
			})
		}
	}
	return all
}

func containerRisks(s cluster.State) (all []cluster.Problem) {
	for _, use := range s.ContainerUses() {
		g := use.Guest
		if s.IsAboveLimit(cluster.ContainerMemoryLow, cluster.GuestObject(g), use.Memory) {
			all = append(all, cluster.Problem{
				Code:     cluster.ContainerMemoryLow,
				Severity: cluster.Warning,
				Subject:  g.SID(),
				Text:     fmt.Sprintf("%s on %s is short of memory: %.0f %% of %s are used", g, g.Node, 100*use.Memory, human.Size(g.Memory)),
				Used:     use.Memory,
			})
		}
		if ContainerDiskSeverity(s, g, use.Disk) == cluster.Warning {
			all = append(all, cluster.Problem{
				Code:     cluster.ContainerDiskNearFull,
				Severity: cluster.Warning,
				Subject:  g.SID(),
				Text:     fmt.Sprintf("the root disk of %s on %s is %.0f %% full", g, g.Node, 100*use.Disk.Used),
				Used:     use.Disk.Used,
			})
		}
	}
	return all
}

// poolSpaceRisks leaves the pools of storages to storageFindings, so that each has one line.
func poolSpaceRisks(s cluster.State) (all []cluster.Problem) {
	for _, pool := range s.PoolsWithoutStorage() {
		if s.IsAboveLimit(cluster.CephPoolNearFull, normal.Object{Pool: pool.Name}, pool.UsedShare.V) {
			all = append(all, cluster.Problem{
				Code:     cluster.CephPoolNearFull,
				Severity: cluster.Warning,
				Subject:  "pool " + pool.Name,
				Object:   pool.Name,
				Text:     fmt.Sprintf("Ceph pool %s is %.0f %% full", pool.Name, 100*pool.UsedShare.V),
				Used:     pool.UsedShare.V,
			})
		}
	}
	return all
}

func certificateRisks(s cluster.State) (all []cluster.Problem) {
	for _, n := range s.Nodes {
		end, known := s.Headroom.CertificateEnds[n.Name]
		left := end.Sub(s.At)
		if !known || !s.Normal.IsPassed(string(cluster.NodeCertificateExpires), normal.Object{Node: n.Name}, left.Seconds()) {
			continue
		}

		p := cluster.Problem{Code: cluster.NodeCertificateExpires, Severity: cluster.Warning, Subject: n.Name}
		name := "the certificate of " + n.Name
		if s.Headroom.CAEndsFirst[n.Name] {
			name = "the exporter's CA certificate for " + n.Name
			p.Next = "after that, the exporter refuses the node, so copy the CA to the file of --pve.ca-file again"
		}
		p.Text = name + " has expired"
		if left > 0 {
			p.Text = name + " expires in " + human.Duration(left)
		}
		all = append(all, p)
	}
	return all
}

func clockRisks(s cluster.State) (all []cluster.Problem) {
	for _, n := range s.Nodes {
		off := s.ClockErrors[n.Name]
		if s.Normal.IsPassed(string(cluster.NodeClockWrong), normal.Object{Node: n.Name}, off.Seconds()) {
			all = append(all, cluster.Problem{
				Code:     cluster.NodeClockWrong,
				Severity: cluster.Warning,
				Subject:  n.Name,
				Text:     "the clock of " + n.Name + " differs from the others by " + human.Duration(off),
				Next:     "logins can fail, and its jobs run at the wrong time",
			})
		}
	}
	return all
}

func backupJobRisks(s cluster.State) []cluster.Problem {
	guests, _ := s.UnexcusedGuestsNotBackedUp()
	if guests == nil {
		return nil
	}

	var named []cluster.Guest
	for _, g := range guests {
		named = append(named, cluster.GuestOf(g))
	}
	return []cluster.Problem{withoutBackupJob(named)}
}

func withoutBackupJob(guests []cluster.Guest) cluster.Problem {
	return cluster.Problem{
		Code:     cluster.GuestNotBackedUp,
		Severity: cluster.Warning,
		Subject:  "backups",
		Text:     "no enabled backup job saves " + human.Count(len(guests), "running guest"),
		Guests:   guests,
	}
}
