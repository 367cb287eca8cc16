package prom

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// A Selector selects the alerts that meet all of its conditions. An empty field matches each alert, but see SparesGuests.
type Selector struct {
	Alert  string
	Node   string
	Guest  int // a VMID
	Labels map[string]string

	// HasSubject selects only the alerts of Quorate, which have the label subject.
	HasSubject bool

	// Absence adds the warnings that the absence of Node causes, and that name no node. Labels limit these too.
	Absence bool
}

// A matcher is a condition of a silence in the API of Alertmanager.
type matcher struct {
	Name    string `json:"name"`
	Value   string `json:"value"`
	IsRegex bool   `json:"isRegex"`
	IsEqual *bool  `json:"isEqual,omitempty"` // nil means true
}

// guestPattern returns a regular expression for the label "id" that matches a guest (qemu/100, lxc/100) and its replication jobs (100-0).
func guestPattern(vmid string) string { return vmid + "-[0-9]+|(qemu|lxc)/" + vmid }

// matchers returns one list of matchers for each silence that Alertmanager needs for the selector. A guest needs two silences, because some
// alerts name it in the label "id" and others in the label "vmid". The absence of a node needs a second one too.
func (s Selector) matchers() [][]matcher {
	var common []matcher
	if s.Alert != "" {
		common = append(common, matcher{Name: "alertname", Value: s.Alert})
	}
	if s.Node != "" {
		common = append(common, matcher{Name: "node", Value: s.Node})
	}
	var labels []matcher
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		labels = append(labels, matcher{Name: name, Value: s.Labels[name]})
	}
	if s.HasSubject {
		labels = append(labels, matcher{Name: "subject", Value: ".+", IsRegex: true})
	}
	common = append(common, labels...)
	if s.SparesGuests() {
		common = append(common, exceptGuestsMatchers()...)
	}

	if s.Absence {
		return [][]matcher{common, append(absenceMatchers(s.Node), labels...)}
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

// guest returns the VMID if m selects a guest in the way that Selector.matchers does, by the label "id" or "vmid". Otherwise it returns 0.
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

// String describes the matcher, such as "node pve2". The matchers for a guest's labels "id" and "vmid" both give "guest VMID", so that
// mergeSilences can join their silences.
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

// displayText is like String, but shows the kind and the name of a guest that is in guests.
func (m matcher) displayText(guests []pve.Guest) string {
	vmid := m.guest()
	for _, g := range guests {
		if g.VMID == vmid {
			return g.String()
		}
	}
	return m.String()
}

// cutMatchers returns the matchers without those in part. If one of these is missing, it returns them unchanged, and found is false.
func cutMatchers(matchers, part []matcher) (rest []matcher, found bool) {
	rest = slices.Clone(matchers)
	for _, wanted := range part {
		at := slices.IndexFunc(rest, func(m matcher) bool { return m.String() == wanted.String() })
		if at < 0 {
			return matchers, false
		}
		rest = slices.Delete(rest, at, at+1)
	}
	return rest, true
}

func compareMatchers(a, b matcher) int { return strings.Compare(a.String(), b.String()) }
