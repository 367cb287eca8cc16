package shutdown

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// A bootState says why the guests with "Start at boot" of a node may have to be added to the state.
type bootState string

const (
	bootInterrupted bootState = "interrupted" // the node had not started them since its boot
	bootUnknown     bootState = "unknown"     // it did not answer that question
)

// bootTime is how long a node can need from its boot to its task startall. Proxmox VE delays that by up to 5 minutes.
const bootTime = 10 * time.Minute

// setBoot notes the boot of a node.
func (s *savedState) setBoot(node string, boot bootState) {
	if s.Boots == nil {
		s.Boots = map[string]bootState{}
	}
	s.Boots[node] = boot
}

// keepBoots takes over the boots of these nodes from another state.
func (s *savedState) keepBoots(from savedState, names ...string) {
	for _, n := range names {
		if boot := from.Boots[n]; boot != "" {
			s.setBoot(n, boot)
		}
	}
}

// noticeBoots notes the nodes that are new to the shutdown, and that may not have started their guests since their boot. A node of
// an earlier shutdown is not new: the state has its guests.
func (v *shutdownRun) noticeBoots(ctx context.Context) {
	names := slices.DeleteFunc(slices.Clone(v.up), func(n string) bool { return slices.Contains(v.state.Nodes, n) })
	boots, _ := parallel.Map(names, func(n string) (bootState, error) {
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
	}
}

// addBootGuests adds the guests with "Start at boot" of those nodes to the state. The shutdown keeps Proxmox VE from starting
// them, now and at the next boot. A node stays in Boots until it was read: by this worker, by the next one, or by the start.
func (s *session) addBootGuests(ctx context.Context, state *savedState, read map[string]nodeState) {
	for _, node := range s.Names {
		n, isRead := read[node]
		if state.Boots[node] == "" || !isRead || n.err != nil {
			continue
		}
		guests, err := s.bootGuests(ctx, *state, node, n)
		if err != nil {
			continue
		}
		for _, g := range guests {
			state.put(g)
		}
		delete(state.Boots, node)
	}
}

// bootGuests returns the guests that the boot of a node was about to start, and that the state does not have. Proxmox VE leaves
// out those of HA, whatever their HA state is.
func (s *session) bootGuests(ctx context.Context, state savedState, node string, n nodeState) ([]Guest, error) {
	if _, starts := n.task(0, "startall"); state.Boots[node] == bootUnknown && !starts {
		if recent, err := s.bootedSince(ctx, node, state.Began.Add(-bootTime)); err != nil || !recent {
			return nil, err
		}
	}
	if s.reader() == "" {
		return nil, errNoNode
	}
	ha, err := s.readHA(ctx)
	if err != nil {
		return nil, err
	}
	var guests []Guest
	for _, g := range n.guests {
		service, _ := ha.Service(g.SID())
		ofHA := state.HA[g.SID()] != "" || service.Requested != "" && service.Requested != "ignored"
		if g.Template || ofHA || state.index(g.VMID) >= 0 {
			continue
		}
		config, err := pve.Read[pve.Settings](ctx, s.api(node), guestPath(node, g.Kind, g.VMID, "config"))
		if err != nil {
			return nil, err
		}
		if config["onboot"] == "1" {
			guest := newGuest(g)
			guest.setStartup(config)
			guests = append(guests, guest)
		}
	}
	return guests, nil
}

// bootedSince reports whether the last boot of a node was after a time.
func (s *session) bootedSince(ctx context.Context, node string, since time.Time) (bool, error) {
	status, err := pve.Read[struct {
		Uptime pve.Int `json:"uptime"`
	}](ctx, s.api(node), pve.NodePath(node, "status"))
	if err != nil {
		return false, err
	}
	if !status.Uptime.Known {
		return false, errors.New(node + " does not report its uptime")
	}
	return time.Duration(status.Uptime.V)*time.Second < s.Clock.Now().Sub(since), nil
}
