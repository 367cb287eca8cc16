package operation

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/pve"
)

// RequestHAState changes the requested state of an HA resource.
func RequestHAState(ctx context.Context, api pve.API, sid string, state pve.HARequest) error {
	return api.Do(ctx, "PUT", "/cluster/ha/resources/"+sid, pve.Params{"state": string(state)}, nil)
}

// HAServiceOf returns the HA service of a guest, or the zero value. It tries both vm:VMID and ct:VMID, so that it does not depend on
// the list of guests, which can be incomplete.
func HAServiceOf(h *pve.HA, vmid int) pve.HAService {
	for _, kind := range []string{pve.KindVM, pve.KindContainer} {
		if v, ok := h.Service(pve.Guest{Kind: kind, VMID: vmid}.SID()); ok {
			return v
		}
	}
	return pve.HAService{}
}

// An HA resource counts as removed if it is missing in missesUntilRemoved replies in a row.
const missesUntilRemoved = 3

// An HAReset takes a guest out of the HA state "error", and lets HA start it. This needs two requests, because Proxmox VE accepts only
// "disabled" in the state "error". First BeginHAReset requests "disabled". When the HA manager has processed that, Finish requests
// "started".
type HAReset struct {
	// misses counts the replies in a row that lacked the HA resource.
	misses int
}

// BeginHAReset requests the state "disabled" for an HA resource. HAReset.Finish must follow, in this run or a later one, or the guest
// stays off.
func BeginHAReset(ctx context.Context, api pve.API, sid string) error {
	return RequestHAState(ctx, api, sid, pve.HARequestDisabled)
}

// Finish requests the state "started" as soon as the guest has left the state "error". The caller polls HA, and calls Finish with each new
// value v until done is true. v is the zero value if HA does not list the guest.
//
// state describes what the reset still waits for. name is the name of the guest in that text.
func (r *HAReset) Finish(ctx context.Context, api pve.API, v pve.HAService, name string) (done bool, state string, err error) {
	if v.Requested == "" {
		r.misses++
		return r.misses >= missesUntilRemoved, "HA does not list " + name, nil
	}
	r.misses = 0
	switch {
	// Another state was requested meanwhile, by an earlier call or by a person, so there is nothing left to do.
	case v.Requested != pve.HARequestDisabled:
		return true, "", nil
	case v.State == pve.HAServiceError:
		return false, fmt.Sprintf("%s is disabled in HA, and still has the state error", name), nil
	}
	err = RequestHAState(ctx, api, v.SID, pve.HARequestStarted)
	return err == nil, name + " is disabled in HA", err
}
