package shutdown

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// stopGuestsLimit is the time for all guests of StopGuests together.
const stopGuestsLimit = 4 * time.Hour

// StopGuests shuts some guests of one node down as a shutdown of the cluster does: one group of the startup order after the other, each
// guest with its own timeout, and by force after that. HA must not manage these guests. The result names those that were stopped by
// force.
func StopGuests(ctx context.Context, c *operation.Cluster, node string, vmids []int, log *operation.EventLog) (forced []string, err error) {
	v := newSession(c, "", "").newShutdownRun(request{})
	v.log = log
	defer v.close()

	answered := c.Clock.Now()
	stopNext := func(ctx context.Context) (bool, string, error) {
		left, err := v.readNamedGuests(ctx, node, vmids)
		switch {
		case err != nil && c.Clock.Now().Sub(answered) < guestTimeout:
			return false, err.Error(), nil
		case err != nil:
			return false, "", fmt.Errorf("cannot read the guests of %s: %w", node, err)
		case len(left) == 0:
			return true, "", nil
		}
		answered = c.Clock.Now()
		return false, human.Count(len(left), "guest") + " left", v.stopNextNamed(ctx, left)
	}

	poll := wait.Poll{
		Clock: c.Clock,
		What:  "guests to shut down on " + node,
		Every: pollInterval,
		Limit: stopGuestsLimit,
		Show:  log.ShowWait(node),
	}
	err = poll.Until(ctx, stopNext)
	return v.report.Forced, err
}

// EarlyAtBoot returns those of the guests that a boot would start too early: they have "Start at boot", and one with an earlier startup
// order does not.
func EarlyAtBoot(ctx context.Context, api pve.API, guests []pve.Guest) (early []pve.Guest, err error) {
	if len(guests) < 2 {
		return nil, nil
	}

	bootOrder := map[int]int{} // of the guests with "Start at boot", by VMID
	firstMissing := noOrder
	for _, g := range guests {
		config, err := pve.Read[pve.Settings](ctx, api, guestPath(g.Node, g.Kind, g.VMID, "config"))
		if err != nil {
			return nil, err
		}
		guest := newGuest(g)
		guest.setStartup(config)
		if pve.On(config["onboot"]) {
			bootOrder[g.VMID] = guest.Order
		} else {
			firstMissing = min(firstMissing, guest.Order)
		}
	}

	for _, g := range guests {
		if order, onBoot := bootOrder[g.VMID]; onBoot && order > firstMissing {
			early = append(early, g)
		}
	}
	return early, nil
}

// readNamedGuests returns those of the guests that still run on a node, in the order in which they stop.
func (v *shutdownRun) readNamedGuests(ctx context.Context, node string, vmids []int) (left []Guest, err error) {
	v.nodes = v.readNodes(ctx, []string{node})
	if err := v.nodes[node].err; err != nil {
		return nil, err
	}

	for _, g := range v.nodes[node].guests {
		if !g.IsOn() || !slices.Contains(vmids, g.VMID) {
			continue
		}
		running, err := v.readRunningGuest(ctx, g)
		if err != nil {
			return nil, err
		}
		if !running.backupOnly {
			v.state.putGuest(running.Guest)
			left = append(left, running.Guest)
		}
	}
	slices.SortFunc(left, inStopOrder)
	return left, nil
}

// stopNextNamed does one round of stopping guests. It returns an error if a guest still runs after it was stopped by force.
func (v *shutdownRun) stopNextNamed(ctx context.Context, left []Guest) error {
	due := v.dueGuests(left)
	calls := v.planStops(ctx, due)

	var names []string
	var until time.Time
	for _, g := range due {
		stop := v.stops[g.VMID]
		if stop.hasFailed(v.Clock.Now()) {
			return fmt.Errorf("%s on %s cannot be stopped; see its last task in the web interface", g, g.Node)
		}
		names = append(names, g.String())
		if end := stop.began.Add(g.timeout()); end.After(until) {
			until = end
		}
	}

	v.publishWait(progress.Wait{For: human.ShortList(names) + " to shut down", Until: until})
	v.runStopCalls(ctx, due, calls)
	return nil
}
