package client

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// A Selector selects the alerts that meet all of its conditions. Empty fields are no conditions.
type Selector struct {
	Alert  string
	Node   string
	Guest  int // its VMID
	Labels map[string]string
}

// A matcher is a condition of a silence in the API of Alertmanager.
type matcher struct {
	Name    string `json:"name"`
	Value   string `json:"value"`
	IsRegex bool   `json:"isRegex"`
	IsEqual *bool  `json:"isEqual,omitempty"` // true if it is missing
}

// guestPattern returns the expression for the label id of a guest and of its replication jobs.
func guestPattern(vmid string) string { return vmid + "-[0-9]+|(qemu|lxc)/" + vmid }

// matchers returns the conditions of each silence that the selector needs.
func (s Selector) matchers() [][]matcher {
	var common []matcher
	if s.Alert != "" {
		common = append(common, matcher{Name: "alertname", Value: s.Alert})
	}
	if s.Node != "" {
		common = append(common, matcher{Name: "node", Value: s.Node})
	}
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		common = append(common, matcher{Name: name, Value: s.Labels[name]})
	}
	if s.Guest == 0 {
		return [][]matcher{common}
	}

	vmid := strconv.Itoa(s.Guest)
	return [][]matcher{
		append(slices.Clone(common), matcher{Name: "id", Value: guestPattern(vmid), IsRegex: true}),
		append(common, matcher{Name: "vmid", Value: vmid}),
	}
}

func (m matcher) isNegated() bool { return m.IsEqual != nil && !*m.IsEqual }

// guest returns the VMID if m is one of the two forms of a guest, else 0.
func (m matcher) guest() int {
	vmid, _, _ := strings.Cut(m.Value, "-")
	byID := m.IsRegex && m.Name == "id" && m.Value == guestPattern(vmid)
	byVMID := !m.IsRegex && m.Name == "vmid" && m.Value == vmid
	selectsGuest := byID || byVMID
	if m.isNegated() || !selectsGuest {
		return 0
	}
	id, _ := pve.ParseGuestID(vmid)
	return id.VMID
}

// String returns the same text for both forms of a guest.
func (m matcher) String() string {
	switch {
	case m.guest() != 0:
		return "guest " + strconv.Itoa(m.guest())
	case m.isNegated() && m.IsRegex:
		return m.Name + "!~" + m.Value
	case m.isNegated():
		return m.Name + "!=" + m.Value
	case m.IsRegex:
		return m.Name + "=~" + m.Value
	case m.Name == "alertname":
		return "alert " + m.Value
	case m.Name == "node":
		return "node " + m.Value
	}
	return m.Name + "=" + m.Value
}

// displayText is String, with the kind and the name of a guest that is one of guests.
func (m matcher) displayText(guests []pve.Guest) string {
	vmid := m.guest()
	for _, g := range guests {
		if g.VMID == vmid {
			return g.String()
		}
	}
	return m.String()
}

func compareMatchers(a, b matcher) int { return strings.Compare(a.String(), b.String()) }
