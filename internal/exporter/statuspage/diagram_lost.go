package statuspage

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
)

// The box of a lost node lists at most this many guests, and counts the others.
const (
	maxLostGuests      = 8
	maxLostGuestsDense = 4
)

// A lostGuest is a guest that is on a lost node, or was there when the node was lost.
type lostGuest struct {
	Mark    mark
	MovedTo string // the node that has the guest now; "" if it is still on the lost node
	AtBoot  bool   // it is still on the lost node, and starts when that boots
	Backup  cell   // its last good backup

	isOn bool
}

// listLostGuests replaces the marks of the guests of each lost node by a list with their last backups. The worst state is first, and
// within a state the oldest backup.
func (d *diagram) listLostGuests(s cluster.State, saved backups, startsAtBoot map[string]float64) {
	// Without quorum, all other nodes can look lost. A large cluster has no room for a list in each of their boxes.
	if d.Dense && !s.HasQuorum() {
		return
	}
	limit := maxLostGuests
	if d.Dense {
		limit = maxLostGuestsDense
	}

	lostWith := map[int]string{}
	awaitsBoot := map[int]bool{}
	for _, g := range s.LastSeen {
		awaitsBoot[g.VMID] = g.AwaitsBoot
		lostWith[g.VMID] = g.LostWith
	}
	guests := saved.oldestFirst()

	for _, b := range d.Boxes {
		if !b.IsLost {
			continue
		}

		var all []lostGuest
		for _, g := range guests {
			if g.Node != b.Name && lostWith[g.VMID] != b.Name {
				continue
			}
			lost := lostGuest{Mark: guestMark(g), Backup: saved.lastGood(g), isOn: g.IsOn()}
			if g.Node != b.Name {
				lost.MovedTo = g.Node
			} else {
				lost.AtBoot = awaitsBoot[g.VMID] || startsAtBoot[g.ID().Label()] == 1
			}
			all = append(all, lost)
		}

		slices.SortStableFunc(all, func(x, y lostGuest) int { return urgency(x.Mark.Severity) - urgency(y.Mark.Severity) })
		b.Lost = all[:min(len(all), limit)]
		for _, g := range all[len(b.Lost):] {
			if g.MovedTo != "" && g.isOn {
				b.Restarted++
			} else {
				b.MoreLost++
			}
		}
	}
}
