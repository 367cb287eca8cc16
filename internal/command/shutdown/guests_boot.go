package shutdown

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// A bootState marks a node that may have been booting during the shutdown. Its guests with "Start at boot" were then not running
// yet, but have to be started all the same.
type bootState string

const (
	bootInterrupted bootState = "interrupted" // the node was booting, and had not started these guests yet
	bootUnknown     bootState = "unknown"     // it is unknown whether the node was booting
)

// maxBootTime is the longest time from the boot of a node until its task startall begins. It includes the start delay that can be
// set in Proxmox VE, which is up to 5 minutes.
const maxBootTime = 10 * time.Minute

// setBoot sets the bootState of a node.
func (s *savedState) setBoot(node string, boot bootState) {
	if s.Boots == nil {
		s.Boots = map[string]bootState{}
	}
	s.Boots[node] = boot
}

// keepBoots copies the bootState of the named nodes from another state.
func (s *savedState) keepBoots(from savedState, names ...string) {
	for _, n := range names {
		if boot := from.Boots[n]; boot != "" {
			s.setBoot(n, boot)
		}
	}
}

// noticeBoots asks the nodes whether they are still booting. A node that has not finished starting its guests gets the state
// bootInterrupted. A node that does not answer gets bootUnknown, and is returned. Nodes in the saved state are not asked, because
// their guests are saved already.
func (v *shutdownRun) noticeBoots(ctx context.Context) (unknown []string) {
	names := exclude(v.up, v.state.Nodes)
	boots, _ := parallel.Map(names, func(n string) (bootState, error) {
		if !v.peer(n).answers {
			return bootUnknown, nil
		}

		switch unit, known := v.guestsUnitState(ctx, n); {
		case !known:
			return bootUnknown, nil
		case unit == "inactive" || unit == "activating":
			return bootInterrupted, nil
		}
		return "", nil
	})

	for i, n := range names {
		if boots[i] != "" {
			v.state.setBoot(n, boots[i])
		}
		if boots[i] == bootUnknown {
			unknown = append(unknown, n)
		}
	}
	return unknown
}

// decideBoots sets the bootState of the nodes that did not answer in noticeBoots, from their tasks and uptime in the API. This
// cannot be tried again later, because after the next boot the uptime proves nothing. If a node stays unknown, the report of the
// start names it.
func (v *shutdownRun) decideBoots(ctx context.Context, names []string) {
	ctx, cancel := context.WithTimeout(ctx, readLimit(v.wanted()))
	defer cancel()

	boots, _ := parallel.Map(names, func(n string) (bootState, error) {
		if _, starts := v.nodes[n].task(anyGuest, pve.TaskStartAll); starts {
			return bootInterrupted, nil
		}
		switch booted, known := v.bootedAt(ctx, n); {
		case !known:
			return bootUnknown, nil
		case booted.After(v.state.Began.Add(-maxBootTime)):
			return bootInterrupted, nil
		}
		return "", nil
	})

	for i, n := range names {
		if boots[i] == "" {
			delete(v.state.Boots, n)
		} else {
			v.state.setBoot(n, boots[i])
		}
	}
}

// bootedAt returns the time of the last boot of a node. It uses the uptime that plan has read, and asks the node only if there is none.
func (v *shutdownRun) bootedAt(ctx context.Context, node string) (at time.Time, known bool) {
	if n, _ := v.seen.Node(node); n.Online && n.Uptime > 0 {
		return v.seen.At.Add(-time.Duration(n.Uptime) * time.Second), true
	}
	status, err := pve.Read[struct {
		Uptime pve.Int `json:"uptime"`
	}](ctx, v.api(node), pve.NodePath(node, "status"))
	uptime := time.Duration(status.Uptime.V) * time.Second
	return v.Clock.Now().Add(-uptime), err == nil && status.Uptime.Known
}

// interruptedBoots returns the nodes that have the state bootInterrupted. read has the guests by node, and a node whose guests could
// not be read is left out.
func (s *session) interruptedBoots(state savedState, read map[string]nodeState) []string {
	return slices.DeleteFunc(slices.Clone(s.Names), func(node string) bool {
		n, isRead := read[node]
		return state.Boots[node] != bootInterrupted || !isRead || n.err != nil
	})
}

// tryBootGuests calls addBootGuests during a shutdown, for the nodes whose boot the shutdown has interrupted. Time is short in a
// shutdown, so each node gets only one short try.
func (v *shutdownRun) tryBootGuests(ctx context.Context) {
	if v.seen.HA == nil || v.timeLeft() == 0 {
		return
	}
	names := exclude(v.interruptedBoots(v.state, v.nodes), v.triedBoots)
	v.triedBoots = append(v.triedBoots, names...)

	ctx, cancel := context.WithTimeout(ctx, readLimit(v.wanted()))
	defer cancel()
	v.addBootGuests(ctx, &v.state, *v.seen.HA, names, v.nodes)
}

// readBootGuests calls addBootGuests during a start, for the nodes with the state bootInterrupted. A node that cannot be read is tried
// again in the next round.
func (v *startRun) readBootGuests(ctx context.Context, read map[string]nodeState) {
	v.noticeUnpreparedBoots(ctx)
	names := v.interruptedBoots(v.state, read)
	if len(names) == 0 {
		return
	}
	if ha, err := v.readHA(ctx); err == nil {
		v.addBootGuests(ctx, &v.state, ha, names, read)
	}
}

// noticeUnpreparedBoots finds the nodes that were off during the shutdown, and have finished a boot since. Such a node has no
// startDropIn, so Proxmox VE has tried once to start its guests. That try has failed if the shared storage did not work yet. The node
// gets the state bootInterrupted, so that the start tries these guests again.
func (v *startRun) noticeUnpreparedBoots(ctx context.Context) {
	if v.state.Began.IsZero() || v.state.OnlyLateNodesLeft {
		return
	}
	for _, n := range v.Names {
		bootedSinceShutdown := v.ready[n] != "" && v.uptime[n] > 0 && v.uptime[n] < v.Clock.Now().Sub(v.state.Began)
		if !bootedSinceShutdown || slices.Contains(v.state.Nodes, n) || slices.Contains(v.unpreparedBoots, n) {
			continue
		}
		if unit, known := v.guestsUnitState(ctx, n); known && unit == "" { // the boot has ended
			v.unpreparedBoots = append(v.unpreparedBoots, n)
			v.state.setBoot(n, bootInterrupted)
		}
	}
}

// awaitUnpreparedBoots waits for booting nodes that were off during the shutdown, until they have started their guests. HA must not be
// armed earlier. While HA is disarmed, the task startall of a boot also selects the HA guests with "Start at boot". If HA were armed
// before the task reached such a guest, the task would change the guest's requested state to started.
func (v *startRun) awaitUnpreparedBoots(ctx context.Context) error {
	booting := func(ctx context.Context) (names []string) {
		for _, n := range v.answering() {
			// Only an online node that the shutdown has missed counts. No node counts without HA guests, or after `--skip-missing`.
			if len(v.state.HA) == 0 || v.skipsMissing() || slices.Contains(v.state.Nodes, n) || !v.online(n) {
				continue
			}
			if unit, _ := v.guestsUnitState(ctx, n); unit == "inactive" || unit == "activating" {
				names = append(names, n)
			}
		}
		return names
	}
	if len(booting(ctx)) == 0 {
		return nil
	}

	w := progress.Wait{For: "a node to start its guests", Until: v.Clock.Now().Add(orderTimeout), End: skipHint}
	err := v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		names := booting(ctx)
		return len(names) == 0, strings.Join(names, ", "), nil
	})
	if errors.Is(err, wait.ErrTimeout) {
		return nil
	}

	return err
}

// addBootGuests adds the guests with "Start at boot" of the named nodes to the state. The start has to start them, because the
// shutdown keeps Proxmox VE from doing so, now and at the next boot. A node that cannot be read stays in state.Boots, so that a
// later worker or the start tries it again.
func (s *session) addBootGuests(ctx context.Context, state *savedState, ha pve.HA, names []string, read map[string]nodeState) {
	type result struct {
		guests []Guest
		err    error
	}
	all, _ := parallel.Map(names, func(node string) (r result, _ error) {
		r.guests, r.err = s.bootGuests(ctx, *state, ha, node, read[node])
		return r, nil
	})
	for i, r := range all {
		if r.err != nil {
			continue
		}
		for _, g := range r.guests {
			state.putGuest(g)
		}
		delete(state.Boots, names[i])
	}
}

// bootGuests returns the guests that the boot of a node would have started, and that are not in the state yet. Like a normal boot of
// Proxmox VE, it leaves out all HA guests, whatever their HA state is.
func (s *session) bootGuests(ctx context.Context, state savedState, ha pve.HA, node string, n nodeState) ([]Guest, error) {
	var guests []Guest
	for _, g := range n.guests {
		service, _ := ha.Service(g.SID())
		managed := service.Requested.IsManaged()
		ofHA := state.HA[g.SID()] != "" || managed
		if g.Template || ofHA || state.hasGuest(g.VMID) {
			continue
		}

		config, err := pve.Read[pve.Settings](ctx, s.api(node), guestPath(node, g.Kind, g.VMID, "config"))
		if err != nil {
			return nil, err
		}
		if config["onboot"] != "1" {
			continue
		}

		if missedShutdown := !slices.Contains(state.Nodes, node); missedShutdown {
			staysOff, err := s.staysOffAfterBoot(ctx, state, node, g)
			if err != nil {
				return nil, err
			}
			if staysOff {
				continue
			}
		}

		guest := newGuest(g)
		guest.setStartup(config)
		guests = append(guests, guest)
	}
	return guests, nil
}

// staysOffAfterBoot reports whether a guest has to stay off although it has "Start at boot". node must be a node that the shutdown has
// missed.
func (s *session) staysOffAfterBoot(ctx context.Context, state savedState, node string, g pve.Guest) (bool, error) {
	last, _, err := pve.ReadFailedStart(ctx, s.api(node), g) // the last task that started or stopped the guest
	if err != nil {
		return false, err
	}
	sinceShutdown := last.End().After(state.Began)

	// The shutdown has not reached this node, so a stop since its beginning came from somebody else.
	stoppedOnPurpose := sinceShutdown && last.OfGuest().Stops()

	// During a start, a guest that is off is started only if the boot of its node has tried to start it. A boot that made no such try
	// may have left the guest off on purpose, because of another shutdown that is not in this state.
	notTriedByBoot := !s.wanted().Off && !sinceShutdown && !g.IsOn()

	return stoppedOnPurpose || notTriedByBoot, nil
}
