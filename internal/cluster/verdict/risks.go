package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// mediumErrorLimit is the number of errors from which a disk is a risk, as in the alert DiskDamaged.
const mediumErrorLimit = 50

func diskName(d cluster.Disk) string {
	name := cmp.Or(d.Path, d.Device) + " on " + d.Node
	if d.Model != "" {
		name += " (" + d.Model + ")"
	}
	return name
}

// DiskRisks returns what is wrong with a disk.
func DiskRisks(s cluster.State, d cluster.Disk) (all []cluster.Problem) {
	add := func(code cluster.Code, what string) {
		all = append(all, cluster.Problem{
			Code:     code,
			Severity: cluster.Warning,
			Subject:  d.Node,
			Text:     diskName(d) + " " + what,
			Object:   d.Object(),
		})
	}
	if d.Failing {
		add(cluster.DiskFailing, "is failing according to SMART; replace it")
	}
	if d.Pending > 0 || d.Errors >= mediumErrorLimit {
		add(cluster.DiskDamaged, fmt.Sprintf("is damaged: %d sectors cannot be read, and it had %d errors", d.Pending, d.Errors))
	}
	if d.SpareLow {
		add(cluster.DiskSpareLow, "has too few spare blocks")
	}
	if d.Wear.Known && s.IsAboveLimit(cluster.DiskWearOut, normal.Object{Node: d.Node, Serial: d.Serial}, d.Wear.V) {
		add(cluster.DiskWearOut, fmt.Sprintf("is nearly worn out: %.0f %% of its life is left", max(100*(1-d.Wear.V), 0)))
		all[len(all)-1].Used = d.Wear.V
	}
	if d.Celsius.Known && d.Limit.Known && d.Celsius.V > d.Limit.V {
		add(cluster.DiskHot, fmt.Sprintf("is too hot: %.0f °C", d.Celsius.V))
	}
	return withoutExcused(s, all)
}

// ownRisks returns the risks that need no forecast: those of guests, storages, pools, disks and the delivery of alerts. A risk with the
// severity Info follows from how the cluster was built, and is not a defect.
func ownRisks(s cluster.State) (all []cluster.Problem) {
	if s.HasQuorum() {
		all = append(guestRisks(s), lockRisks(s)...)
		for _, p := range storageFindings(s) {
			if p.Code == cluster.StorageNearFull {
				all = append(all, p)
			}
		}
	}

	for _, u := range s.Undelivered {
		all = append(all, UndeliveredRisk(u))
	}
	all = append(all, poolRisks(s)...)
	all = append(all, serviceRisks(s)...)
	all = append(all, openExporterRisks(s)...)

	for _, d := range s.Disks {
		all = append(all, DiskRisks(s, d)...)
	}
	for _, p := range s.LocalPools {
		if s.IsAboveLimit(cluster.ThinPoolMetadataNearFull, poolObject(p), p.ThinMetadata) && !hasBadMetadata(s, p) {
			text := fmt.Sprintf("the metadata of thin pool %s on %s is %.0f %% full", p.Name, p.Node, 100*p.ThinMetadata)
			all = append(all, cluster.Problem{
				Code:     cluster.ThinPoolMetadataNearFull,
				Severity: cluster.Warning,
				Subject:  p.Node,
				Text:     text,
				Object:   p.Name,
				Used:     p.ThinMetadata,
			})
		}
	}
	return append(all, growthRisks(s.Growth)...)
}

// guestRisks returns a risk for each node that runs guests without HA. These stay off if the node fails.
func guestRisks(s cluster.State) (all []cluster.Problem) {
	if s.HA == nil {
		return nil
	}
	underHA := map[string]bool{}
	for _, v := range s.HA.Services {
		underHA[v.SID] = v.Requested != pve.HARequestIgnored
	}

	for _, n := range s.Nodes {
		alone := cluster.Problem{Code: cluster.GuestsWithoutHA, Severity: cluster.Info, Subject: n.Name}
		alone.Text = fmt.Sprintf("if %s fails, guests without HA stay off until it is back", n.Name)
		for _, g := range s.Guests {
			if g.Node == n.Name && n.Online && !underHA[g.SID()] && g.IsOn() {
				alone.Guests = append(alone.Guests, cluster.GuestOf(g))
			}
		}
		if alone.Guests != nil {
			all = append(all, alone)
		}
	}
	return all
}

// poolRisks returns a risk for each replicated pool that stops, or has only one copy left, if a node fails.
func poolRisks(s cluster.State) (all []cluster.Problem) {
	if !s.Ceph.Runs() {
		return nil
	}
	for _, pool := range s.Ceph.Pools {
		p := cluster.Problem{Code: cluster.PoolHasFewCopies, Severity: cluster.Warning, Subject: "pool " + pool.Name}
		switch {
		case pool.Erasure() || pool.Size == 0:
			continue
		case pool.Size-1 < pool.MinSize:
			p.Text = fmt.Sprintf("pool %s stops when one host is down: it keeps %d copies and needs %d (min_size)", pool.Name, pool.Size, pool.MinSize)
		case pool.Size <= 2:
			p.Text = fmt.Sprintf("pool %s keeps only %d copies: while one host is down, a failed disk means data loss", pool.Name, pool.Size)
		default:
			continue
		}
		all = append(all, p)
	}
	return all
}

// UndeliveredRisk returns the risk that a receiver gets no alerts.
func UndeliveredRisk(u cluster.Undelivered) cluster.Problem {
	text := u.Node + " cannot send alerts to " + u.To
	return cluster.Problem{
		Code:     cluster.AlertsNotDelivered,
		Severity: cluster.Warning,
		Subject:  u.Node,
		Text:     text,
		Object:   receiverObject(u),
	}
}

// lockRisks returns a risk for each running guest whose lock was left behind by a task.
func lockRisks(s cluster.State) (all []cluster.Problem) {
	for _, g := range s.Guests {
		if g.Activity() != pve.Running || !s.HasLeftOverLock(g) || !hasCurrentStatus(s, g) {
			continue
		}
		all = append(all, cluster.Problem{
			Code:     cluster.GuestLockLeftOver,
			Severity: cluster.Warning,
			Subject:  g.SID(),
			Guests:   []cluster.Guest{cluster.GuestOf(g)},
			Text:     fmt.Sprintf("%s has the lock %q, although no task runs, so it cannot be backed up or migrated", g, g.Lock),
			Next:     g.LockAdvice(),
			Fix:      g.LockAdvice(),
		})
	}

	return all
}

// markAccepted marks the risks that users have accepted.
func markAccepted(s cluster.State, risks []cluster.Problem) {
	for i, p := range risks {
		if s.IsAccepted(p.Code, p.Subject) && slices.Contains(cluster.AcceptableRisks(), p.Code) {
			risks[i].Accepted = true
		}
	}
}

// receiverObject returns the name of the receiver in Alert.Object: the text before the error.
func receiverObject(u cluster.Undelivered) string {
	receiver, _, _ := strings.Cut(u.To, ": ")
	return receiver
}
