package steps

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// The guests that HA leaves on a dead node. HA ignores them while their configurations move, so they keep their settings and rules.

// haLeaves returns the state because of which HA never moves a guest of a dead node, or "" (PVE::HA::Manager).
func haLeaves(s cluster.State, g pve.Guest) string {
	service, _ := s.HA.Service(g.SID())
	switch {
	case !s.UnderHA(g):
		return ""
	case service.State == pve.HAServiceError, service.State == pve.HAServiceFreeze: // freeze: it did not return from a reboot
		return service.State
	case service.Requested == "disabled":
		return service.Requested
	case service.State == pve.HAServiceStopped && slices.Contains(s.HA.Nodes, pve.HANode{Name: g.Node, State: "maintenance"}):
		return service.State
	}
	return ""
}

// haStateAfterMove returns the state to request for a guest when its configuration has moved. complete says that another node has
// all that it needs.
func haStateAfterMove(service pve.HAService, complete bool) string {
	switch {
	case service.State == pve.HAServiceError: // the only way out of this state
		return "disabled"
	case service.Requested == "started" && !complete:
		return "stopped"
	}
	return service.Requested
}

// suspendHA returns when the HA manager does not manage a guest any more. planHAResume requests the state after.
func (r *NodeRemoval) suspendHA(o *Op, g pve.Guest, after string) error {
	err := r.editRecord(o, func(record *nodeRecord) {
		if record.Suspended == nil {
			record.Suspended = map[string]string{}
		}
		record.Suspended[g.SID()] = after
	})
	if err != nil {
		return err
	}
	return o.wait("HA to release "+g.String(), failoverLimit, func(o *Op) (bool, string, error) {
		s, err := o.operation().ReadState(o.ctx, r.Node)
		if err := cmp.Or(err, o.interrupted()); err != nil {
			return false, "", err
		}
		if s.HA == nil {
			return false, "the state of HA is unknown", nil
		}
		service, _ := s.HA.Service(g.SID())
		next := "ignored"
		if service.State == pve.HAServiceError {
			next = "disabled" // Proxmox VE refuses all others
		}
		if service.Requested != next && service.Requested != "" {
			return false, "the state " + strconv.Quote(next) + " is requested", o.requestHAState(g.SID(), next)
		}
		return !service.Known, fmt.Sprintf("its HA state is %q", service.State), nil
	})
}

func (o *Op) requestHAState(sid, state string) error {
	return o.send("", "PUT", pve.HAResources().Path+"/"+sid, pve.Params{"state": state})
}

// planHAResume gives the guests in the record back to HA.
func (d *departure) planHAResume(o *Op, v nodeView) ([]engine.Change, error) {
	var changes []engine.Change
	for _, sid := range slices.Sorted(maps.Keys(v.Suspended)) {
		state := v.Suspended[sid]
		changes = append(changes, engine.Change{
			Text: "set the HA state of " + v.state.NamedGuest(sid) + " to " + state,
			Path: "ha/" + sid, From: "ignored", To: state, Action: engine.Update, Risk: engine.Low,
			Do: o.do(func(o *Op) error {
				resources, err := from(o, v.state.Reader, pve.HAResources().ByName)
				if err != nil {
					return err
				}
				if resources[sid].State == "ignored" { // else the user has changed or removed it
					if err := o.requestHAState(sid, state); err != nil {
						return err
					}
				}
				return d.editRecord(o, func(record *nodeRecord) { delete(record.Suspended, sid) })
			}),
		})
	}
	return changes, nil
}
