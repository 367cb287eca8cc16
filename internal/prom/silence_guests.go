package prom

import (
	"slices"
	"strings"
)

// guestAlertsOfNodes returns the alerts that say that guests of a node are down, but have no label for a guest.
func guestAlertsOfNodes() []string { return []string{"GuestStorageLost", "HAFenceNotConfirmed"} }

// exceptGuestsMatchers leave the alerts about guests out of a silence for a node. Several of them have the label "node", and
// HAFailoverFailed is the only message about an HA guest that stays off after the loss of that node.
func exceptGuestsMatchers() []matcher {
	isEqual := false
	return []matcher{
		{Name: "id", Value: "(qemu|lxc)/.+", IsRegex: true, IsEqual: &isEqual},
		{Name: "vmid", Value: ".+", IsRegex: true, IsEqual: &isEqual},
		{Name: "alertname", Value: strings.Join(guestAlertsOfNodes(), "|"), IsRegex: true, IsEqual: &isEqual},
	}
}

// SparesGuests reports whether the selector names a node, and neither an alert nor a guest. It then selects no alert about a guest.
func (s Selector) SparesGuests() bool {
	hasLabel := func(name string) bool { return s.Labels[name] != "" }
	namesNode := s.Node != "" || hasLabel("node")
	namesMore := s.Alert != "" || s.Guest != 0 || slices.ContainsFunc([]string{"alertname", "id", "vmid", "name"}, hasLabel)
	return namesNode && !namesMore
}
