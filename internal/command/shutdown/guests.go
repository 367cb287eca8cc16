package shutdown

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// refresh reads the nodes and their guests again, and saves what is new: guests can start and nodes can boot at any time.
func (v *shutdownRun) refresh(ctx context.Context) error {
	v.findSourceNode(ctx)
	v.findNodes()
	_ = v.readGuests(ctx) // v.nodes keeps the error of each node, and reportRunning reports it
	return v.save(ctx)
}

// readGuests sets v.running to the guests that run, and adds them to the state. For a node that does not answer, the guests that
// were last seen there count as running.
func (v *shutdownRun) readGuests(ctx context.Context) error {
	unknownBoots := v.noticeBoots(ctx)
	running, listErr := v.listRunningGuests(ctx)
	all, readErr := parallel.MapLimit(running, maxParallelReads, func(g pve.Guest) (runningGuest, error) {
		return v.readRunningGuest(ctx, g)
	})

	v.running = nil
	v.backupOnly = map[int]bool{}
	v.orderUnread = map[int]bool{}
	for _, g := range all {
		v.running = append(v.running, g.Guest)
		v.backupOnly[g.VMID] = g.backupOnly
		v.orderUnread[g.VMID] = g.orderUnread
		if !g.backupOnly {
			v.state.putGuest(g.Guest)
		}
	}

	v.decideBoots(ctx, unknownBoots)
	v.tryBootGuests(ctx)
	slices.SortFunc(v.running, inStopOrder)
	return errors.Join(listErr, readErr)
}

// inStopOrder sorts guests so that the highest startup order comes first.
func inStopOrder(a, b Guest) int { return cmp.Or(b.Order-a.Order, b.VMID-a.VMID) }

// maxParallelReads is the number of guests whose configurations are read at the same time.
const maxParallelReads = 8

// listRunningGuests reads the tasks and guests of all nodes that are up into v.nodes, and returns the guests that run. If a node does
// not answer, its guests from the previous call are used, or in the first call its guests in v.seen.
func (v *shutdownRun) listRunningGuests(ctx context.Context) (running []pve.Guest, err error) {
	before := v.nodes
	v.nodes = v.readNodes(ctx, v.up)

	for _, name := range v.up {
		n := v.nodes[name]
		if n.err != nil {
			err = errors.Join(err, fmt.Errorf("%s is on, but its guests cannot be read: %w", name, n.err))
			last, read := before[name]
			if !read {
				last.guests = slices.DeleteFunc(slices.Clone(v.seen.Guests), func(g pve.Guest) bool { return g.Node != name })
			}
			n.guests = last.guests
			v.nodes[name] = n
		}
		for _, g := range n.guests {
			if g.IsOn() {
				running = append(running, g)
			}
		}
	}
	return running, err
}

// A runningGuest is a guest that its node lists as running.
type runningGuest struct {
	Guest
	backupOnly  bool // the VM is off, and has a QEMU process only for a backup
	orderUnread bool // the startup order could not be read
}

// readRunningGuest finds the startup order of a guest, and whether the guest runs only for a backup. A guest whose order is in the
// saved state is not read again.
func (v *shutdownRun) readRunningGuest(ctx context.Context, g pve.Guest) (runningGuest, error) {
	if i := v.state.guestIndex(g.VMID); i >= 0 && !v.orderUnread[g.VMID] {
		known := v.state.Guests[i]
		known.Node = g.Node
		return runningGuest{Guest: known}, nil
	}

	guest := newGuest(g)
	if v.nodes[g.Node].err != nil {
		return runningGuest{Guest: guest, orderUnread: true}, nil
	}

	backupOnly, err := v.startedByBackup(ctx, g)
	// A VM that ran only for a backup at the last read keeps that status while it is still locked, or while its status cannot be read.
	unreadOrLocked := err != nil || g.Lock.IsSet()
	mayStillBeBackupOnly := v.backupOnly[g.VMID] && unreadOrLocked
	if backupOnly || mayStillBeBackupOnly {
		return runningGuest{Guest: guest, backupOnly: true}, nil
	}

	err = errors.Join(err, v.readStartup(ctx, &guest))
	return runningGuest{Guest: guest, orderUnread: err != nil}, err
}

// addMovingHAGuests adds to the state the HA guests that HA is moving or starting. Such a guest can be off at this moment, so
// readGuests misses it, but it has to run after the start.
func (v *shutdownRun) addMovingHAGuests(ctx context.Context) {
	if v.seen.HA == nil || v.state.Disarm != "" {
		return
	}
	phases := []pve.HAPhase{pve.HAMoving, pve.HAOn, pve.HAStarting}
	for _, node := range v.up {
		for _, g := range v.nodes[node].guests {
			s, _ := v.seen.HA.Service(g.SID())
			isAboutToRun := s.Requested == pve.HARequestStarted && slices.Contains(phases, s.State.Phase())
			if !isAboutToRun || v.state.hasGuest(g.VMID) {
				continue
			}
			guest := newGuest(g)
			if v.nodes[node].err == nil {
				_ = v.readStartup(ctx, &guest) // if its order cannot be read, the guest starts last
			}
			v.state.putGuest(guest)
		}
	}
}

// newGuest returns a guest without a startup order.
func newGuest(g pve.Guest) Guest {
	return Guest{VMID: g.VMID, Kind: g.Kind, Name: g.Name, Node: g.Node, Order: noOrder, Down: int(guestTimeout.Seconds())}
}

// readStartup reads the place of a guest in the startup order, and its timeout.
func (v *shutdownRun) readStartup(ctx context.Context, g *Guest) error {
	config, err := pve.Read[pve.Settings](ctx, v.api(g.Node), guestPath(g.Node, g.Kind, g.VMID, "config"))
	g.setStartup(config)
	return err
}

func (g *Guest) setStartup(config pve.Settings) {
	startup := pve.ParseProperties(config["startup"])
	if order, err := strconv.Atoi(startup.First("order")); err == nil {
		g.Order = order
	}
	if down, err := strconv.Atoi(startup["down"]); err == nil {
		g.Down = down
	}
}

// firstGroupSize returns how many guests at the beginning of all have the same startup order. Such a group shuts down together.
func firstGroupSize(all []Guest) int {
	n := slices.IndexFunc(all, func(g Guest) bool { return g.Order != all[0].Order })
	if n < 0 {
		return len(all)
	}
	return n
}

// guestTime returns the longest time that the guests can need to stop, one group of the startup order after the other. all must be
// sorted by that order.
func guestTime(all []Guest) (sum time.Duration) {
	for len(all) > 0 {
		n := firstGroupSize(all)
		longest := slices.MaxFunc(all[:n], func(a, b Guest) int { return a.Down - b.Down })
		sum += longest.timeout() + forceStopTime
		all = all[n:]
	}
	return sum
}
