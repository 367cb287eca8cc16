package repair

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// This file handles the HA guests that HA does not fail over from a dead node. While this command moves the configuration of such a guest,
// its HA state is "ignored". The guest is not removed from HA, so it keeps its HA settings and rules.

// stateWithoutFailover returns the HA state of a guest on a dead node if HA never moves a guest in that state (PVE::HA::Manager). It
// returns "" if HA does move the guest, or does not manage it.
func stateWithoutFailover(s cluster.State, g pve.Guest) string {
	service, _ := s.HA.Service(g.SID())
	switch {
	case !s.UnderHA(g):
		return ""
	case service.State.Phase() == pve.HAHalted: // such as freeze, if the node has not returned from a reboot
		return string(service.State)
	case service.Requested == pve.HARequestDisabled:
		return string(service.Requested)
	case service.State == pve.HAServiceStopped && slices.Contains(s.HA.Nodes, pve.HANode{Name: g.Node, State: pve.HANodeMaintenance}):
		return string(service.State)
	}
	return ""
}

// haStateAfterMove returns the HA state to request for a guest after its configuration has moved. canStart says that the new node has
// everything that the guest needs.
func haStateAfterMove(service pve.HAService, canStart bool) pve.HARequest {
	switch {
	case service.State == pve.HAServiceError: // "disabled" is the only request that ends the state "error"
		return pve.HARequestDisabled
	case service.Requested == pve.HARequestStarted && !canStart:
		return pve.HARequestStopped
	}
	return service.Requested
}

// suspendHA sets the HA state of a guest to "ignored", and waits until the HA manager has released it. The parameter after is the HA state
// that the guest gets back when it has moved. suspendHA first saves it in the record, where planHAResume finds it.
func (r *NodeRemoval) suspendHA(o *op.Op, g pve.Guest, after pve.HARequest) error {
	err := r.editRecord(o, func(record *nodeRecord) {
		if record.Suspended == nil {
			record.Suspended = map[string]pve.HARequest{}
		}
		record.Suspended[g.SID()] = after
	})
	if err != nil {
		return err
	}

	return o.Wait("HA to release "+g.String(), failoverTimeout, func(o *op.Op) (bool, string, error) {
		s, err := o.Operation().ReadState(o.Ctx, r.Node)
		if err := cmp.Or(err, o.Interrupted()); err != nil {
			return false, "", err
		}
		if s.HA == nil {
			return false, "the state of HA is unknown", nil
		}

		service, _ := s.HA.Service(g.SID())
		next := pve.HARequestIgnored
		if service.State == pve.HAServiceError {
			next = pve.HARequestDisabled // in the state "error", Proxmox VE accepts only this request
		}
		// Send the request unless it is in place already. A guest in the state "error" takes two rounds: first "disabled", then "ignored".
		if service.Requested != next && service.Requested != "" {
			return false, "the state " + strconv.Quote(string(next)) + " is requested", requestHAState(o, g.SID(), next)
		}
		return !service.Known, fmt.Sprintf("its HA state is %q", service.State), nil
	})
}

func requestHAState(o *op.Op, sid string, state pve.HARequest) error {
	return o.Send("", "PUT", pve.HAResources().Path+"/"+sid, pve.Params{"state": string(state)})
}

// planHAResume plans to give the guests that suspendHA has set to "ignored" back to HA.
func (d *departure) planHAResume(o *op.Op, v nodeView) ([]engine.Change, error) {
	var changes []engine.Change
	for _, sid := range slices.Sorted(maps.Keys(v.Suspended)) {
		state := v.Suspended[sid]
		changes = append(changes, engine.Change{
			Text: "set the HA state of " + v.state.NamedGuest(sid) + " to " + string(state),
			Path: "ha/" + sid, From: string(pve.HARequestIgnored), To: string(state), Action: engine.Update, Risk: engine.Low,
			Do: o.Do(func(o *op.Op) error {
				resources, err := op.From(o, v.state.SourceNode, pve.HAResources().ByName)
				if err != nil {
					return err
				}

				// Do not touch a resource that the user has changed or removed in the meantime.
				if pve.ParseHARequest(resources[sid].State) == pve.HARequestIgnored {
					if err := requestHAState(o, sid, state); err != nil {
						return err
					}
				}
				return d.editRecord(o, func(record *nodeRecord) { delete(record.Suspended, sid) })
			}),
		})
	}
	return changes, nil
}
