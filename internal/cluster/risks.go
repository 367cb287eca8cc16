package cluster

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/internal/pve"
)

// Limits from which a disk is a risk.
const (
	wearOutLimit     = 0.85 // used fraction of the rated endurance
	mediumErrorLimit = 50   // as in the alert DiskDamaged
)

// A Disk is what the exporter of a node reads about one of its disks.
type Disk struct {
	Node     string
	Device   string // the name in the kernel
	Path     string // the name for smartctl
	Model    string
	Serial   string
	Use      string
	Failing  bool
	SpareLow bool
	Lost     bool      // the disk was seen before, and is missing or cannot be read
	NoHealth bool      // it is unknown whether the disk is failing
	IOErrors int       // recent reads and writes that have failed
	Pending  int       // sectors that cannot be read
	Errors   int       // media errors
	Wear     pve.Float // used fraction of the rated endurance; can exceed 1
	Celsius  pve.Float
	Limit    pve.Float // the highest allowed temperature, in °C
}

func (d Disk) name() string {
	name := cmp.Or(d.Path, d.Device) + " on " + d.Node
	if d.Model != "" {
		name += " (" + d.Model + ")"
	}
	return name
}

// Risks returns what is wrong with the disk.
func (d Disk) Risks() (all []Problem) {
	add := func(code Code, what string) {
		all = append(all, Problem{Code: code, Severity: Warning, Subject: d.Node, Text: d.name() + " " + what, object: d.object()})
	}
	if d.Failing {
		add(DiskFailing, "is failing according to SMART; replace it")
	}
	if d.Pending > 0 || d.Errors >= mediumErrorLimit {
		add(DiskDamaged, fmt.Sprintf("is damaged: %d sectors cannot be read, and it had %d errors", d.Pending, d.Errors))
	}
	if d.SpareLow {
		add(DiskSpareLow, "has too few spare blocks")
	}
	if d.Wear.V >= wearOutLimit {
		add(DiskWearOut, fmt.Sprintf("is nearly worn out: %.0f %% of its life is left", max(100*(1-d.Wear.V), 0)))
	}
	if d.Celsius.Known && d.Limit.Known && d.Celsius.V > d.Limit.V {
		add(DiskHot, fmt.Sprintf("is too hot: %.0f °C", d.Celsius.V))
	}
	return all
}

// risks returns the risks that need no forecast: those of guests, storages, pools, disks and the delivery of alerts. A risk with the
// severity Info follows from how the cluster was built, and is not a defect.
func (s State) risks() (all []Problem) {
	if s.HasQuorum() {
		all = append(s.guestRisks(), s.lockRisks()...)
		for _, p := range s.storageFindings() {
			if p.Code == StorageNearFull {
				all = append(all, p)
			}
		}
	}

	for _, u := range s.Undelivered {
		all = append(all, u.Risk())
	}
	all = append(all, s.poolRisks()...)

	for _, d := range s.Disks {
		all = append(all, d.Risks()...)
	}
	for _, p := range s.LocalPools {
		if p.ThinMetadata > thinNearFull && !p.hasBadMetadata() {
			text := fmt.Sprintf("the metadata of thin pool %s on %s is %.0f %% full", p.Name, p.Node, 100*p.ThinMetadata)
			all = append(all, Problem{Code: ThinPoolMetadataNearFull, Severity: Warning, Subject: p.Node, Text: text, object: p.Name})
		}
	}
	return append(all, s.Growth.risks()...)
}

// guestRisks returns a risk for each node that runs guests without HA. These stay off if the node fails.
func (s State) guestRisks() (all []Problem) {
	if s.HA == nil {
		return nil
	}
	underHA := map[string]bool{}
	for _, v := range s.HA.Services {
		underHA[v.SID] = v.Requested != pve.HARequestIgnored
	}

	for _, n := range s.Nodes {
		alone := Problem{Code: GuestsWithoutHA, Severity: Info, Subject: n.Name}
		alone.Text = fmt.Sprintf("if %s fails, guests without HA stay off until it is back", n.Name)
		for _, g := range s.Guests {
			if g.Node == n.Name && n.Online && !underHA[g.SID()] && g.IsOn() {
				alone.Guests = append(alone.Guests, guestOf(g))
			}
		}
		if alone.Guests != nil {
			all = append(all, alone)
		}
	}
	return all
}

// poolRisks returns a risk for each replicated pool that stops, or has only one copy left, if a node fails.
func (s State) poolRisks() (all []Problem) {
	if !s.Ceph.Runs() {
		return nil
	}
	for _, pool := range s.Ceph.Pools {
		p := Problem{Code: PoolHasFewCopies, Severity: Warning, Subject: "pool " + pool.Name}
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

// Risk returns the risk that a receiver gets no alerts.
func (u Undelivered) Risk() Problem {
	text := u.Node + " cannot send alerts to " + u.To
	return Problem{Code: AlertsNotDelivered, Severity: Warning, Subject: u.Node, Text: text, object: u.object()}
}
