package op

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// compareFailovers names the guests for which the loss of their own node gets worse. It refuses that, unless the guest is new, or under
// HA and off today, or the file keeps it on its node with the state ignored or a restricted group.
func (c *comparison) compareFailovers(pairs []guestPair) (unread error) {
	var short []*engine.Decision // for the guests that get short of memory
	relieved := 0
	for _, p := range pairs {
		guest := p.after
		before, after := c.before.FailoverOf(p.before), c.after.FailoverOf(guest)
		onlyStarts := !before.HA && c.live.ha.manages(guest)
		isCreated := c.isNew[guest.SID()] && c.Planned == nil
		if !guest.IsOn() || isCreated {
			continue
		}
		if slices.ContainsFunc(before.Reasons, isOfMemory) && after.Outcome == forecast.Starts {
			relieved++
		}
		if after.Outcome == forecast.OutcomeUnknown && before.Outcome != after.Outcome && !onlyStarts && c.live.Failover.Unread != nil {
			unread = fmt.Errorf("cannot check the failover of %s: %w", guest, c.live.Failover.Unread)
		}

		verb := "gets no"
		if before.HA {
			verb = "loses its"
		}
		setbacks := after.Setbacks(before)
		for _, issue := range setbacks {
			v := c.verdictOfStart(guest, issue, causesOfMove(guest)...)
			v.Impacts = append(v.Impacts, impact(engine.NoFailover, guest, "%s failover: if %s fails, it %s: %s", verb, guest.Node, after.Outcome.Words(), issue.Text))
			switch {
			case after.Target == "", onlyStarts, c.isNew[guest.SID()]:
				c.debug("a guest without a failover is only named", "guest", guest.SID())
			case isOfMemory(issue):
				short = append(short, v)
			default:
				v.Refusal = append(v.Refusal, operation.UnlessAccepted(c.Accept, cluster.AcceptFailover, cluster.HAFailoverImpossible,
					"HA would move guests to where they cannot start; give them a restricted group, or %s", issue.Fix)...)
			}
		}
		if notes := after.LastingNotes(); setbacks == nil && notes != nil && !before.HA && c.Planned != nil {
			c.name(c.verdictFor(causesOfMove(guest)...), engine.NoFailover, guest, "gets a failover with a drawback: %s", human.ShortList(notes))
		}
	}

	// If memory is short in both states, the plan can only change which guest lacks it.
	for _, v := range short {
		if len(short) > relieved {
			v.Refusal = append(v.Refusal, operation.UnlessAccepted(c.Accept, cluster.AcceptMemory, cluster.NotEnoughMemory,
				"the other nodes would lack the memory for a failover; choose less memory, or stop other guests")...)
		}
	}
	return unread
}

func isOfMemory(i forecast.Issue) bool { return i.Code == cluster.NotEnoughMemory }

// compareCasualties refuses a plan after which the loss of a node stops a further pool, or further guests of other nodes.
func (c *comparison) compareCasualties() {
	for _, hit := range c.after.NewCasualties(c.before) {
		guest, lost := hit.Guest, human.Either(hit.Lost)
		v := c.verdictFor(cause{poolSettings, hit.Pool}, cause{guestSettings, guest.SID()})
		if hit.Pool == "" {
			v = c.verdictFor(causesOfMove(guest)...)
		}
		if guest.VMID != 0 {
			if !guest.IsOn() || c.isNew[guest.SID()] {
				continue
			}
			c.name(v, engine.NoFailover, guest, "would not survive the loss of %s: %s", lost, hit.Text)
		}

		if hit.Pool == "" && c.live.Votes.Present < c.live.Votes.Expected {
			c.debug("a reset is only named, because votes are missing for another reason", "guest", guest.SID())
		} else {
			v.Refusal.Add(hit.Code, "the loss of one node would do more harm than today, because %s; %s", hit.Text, hit.Fix)
		}
	}
}
