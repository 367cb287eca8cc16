package cluster

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// UnderHA reports whether the HA manager decides where a guest runs.
func (s State) UnderHA(g pve.Guest) bool {
	v, ok := s.HA.Service(g.SID())
	return ok && v.Requested != pve.HARequestIgnored
}

// HAGuests returns the running guests of a node whose requested HA state is "started".
func (s State) HAGuests(node string) []pve.Guest {
	if s.HA == nil {
		return nil
	}
	started := map[string]bool{}
	for _, v := range s.HA.Services {
		started[v.SID] = v.Requested == pve.HARequestStarted
	}
	return slices.DeleteFunc(s.Running(node), func(g pve.Guest) bool { return !started[g.SID()] })
}

// WithoutHA returns a copy of the state in which HA does not manage these guests.
func (s State) WithoutHA(vmids []int) State {
	if s.HA == nil || len(vmids) == 0 {
		return s
	}
	ha := *s.HA
	ha.Services = slices.DeleteFunc(slices.Clone(ha.Services), func(v pve.HAService) bool {
		id, _ := pve.ParseGuestID(v.SID)
		return slices.Contains(vmids, id.VMID)
	})
	s.HA = &ha
	return s
}

// IsDisarmed reports whether HA is disarmed, or is being disarmed. s.HA must not be nil.
func (s State) IsDisarmed() bool {
	return s.HA.Arming == pve.HADisarmed || s.HA.Arming == pve.HADisarming
}

// WhyHAIsInactive says why no guest would fail over, "" if HA works or is not used.
func (s State) WhyHAIsInactive() string {
	switch {
	case s.IsDisarmed():
		return "HA is " + s.HA.Arming
	case s.HA.Arming != pve.HAArmed && len(s.HA.Services) > 0:
		return "HA has no active master"
	}
	return ""
}

// WaitsForFailover reports whether a guest should run, and its node is offline.
func (s State) WaitsForFailover(v pve.HAService) bool {
	return v.Requested == pve.HARequestStarted && v.State != pve.HAServiceError && s.IsOffline(v.Node)
}

// UnlistedHAState returns the sentence for an HA resource whose state or requested state Quorate does not know.
func (s State) UnlistedHAState(v pve.HAService) string {
	word := string(v.State)
	if v.Requested.IsUnlisted() {
		word = string(v.Requested)
	}
	return fmt.Sprintf("what HA does with %s: Quorate does not know the HA state %q", s.NamedGuest(v.SID), word)
}
