// Package silence adds, lists and ends the silences of an Alertmanager.
//
// An alert names a guest with the label id or with the label vmid, and a silence of Alertmanager cannot match one or the other. So a
// Silence for a guest consists of two of them.
package silence

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Silence keeps the messages of some alerts from being sent.
type Silence struct {
	IDs     []string  `json:"ids"`     // in Alertmanager; the first one stands for all
	Matches []string  `json:"matches"` // conditions for people, such as "node pve2"
	Begins  time.Time `json:"begins"`
	Ends    time.Time `json:"ends"`
	By      string    `json:"by"`
	Comment string    `json:"comment"`
}

// shortID is the number of characters of an ID that people see.
const shortID = 8

// ID returns the beginning of the first ID, which is enough to end the silence.
func (s Silence) ID() string { return s.IDs[0][:min(shortID, len(s.IDs[0]))] }

// Subject returns what the silence matches.
func (s Silence) Subject() string { return strings.Join(s.Matches, ", ") }

// A Selector selects the alerts that meet all of its conditions. Empty fields are no conditions.
type Selector struct {
	Alert  string
	Node   string
	Guest  int // its VMID
	Labels map[string]string
}

// ParseGuest returns the VMID in 100, vm:100, ct:100, qemu/100 or lxc/100.
func ParseGuest(text string) (int, error) {
	number := text
	for _, kind := range []string{"vm:", "ct:", "qemu/", "lxc/"} {
		if rest, is := strings.CutPrefix(text, kind); is {
			number = rest
		}
	}
	vmid, err := strconv.Atoi(number)
	if err != nil || vmid <= 0 {
		return 0, fmt.Errorf("%q is not a guest: write its VMID, such as 100", text)
	}
	return vmid, nil
}

var labelWithValue = regexp.MustCompile(`^([a-zA-Z_]\w*)=(.+)$`)

// ParseLabels returns the labels in texts of the form NAME=VALUE.
func ParseLabels(texts []string) (map[string]string, error) {
	labels := map[string]string{}
	for _, text := range texts {
		found := labelWithValue.FindStringSubmatch(text)
		switch {
		case found == nil:
			return nil, fmt.Errorf("%q is not a label with a value: write it as serial=S3Z9NB0K", text)
		case labels[found[1]] != "":
			return nil, fmt.Errorf("the label %s has two values: add a silence for each", found[1])
		}
		labels[found[1]] = found[2]
	}
	return labels, nil
}

// Check returns an error if the selector has no condition.
func (s Selector) Check() error {
	if s.Alert == "" && s.Node == "" && s.Guest == 0 && len(s.Labels) == 0 {
		return errors.New("nothing is selected: use --alert, --node, --guest or --label")
	}
	return nil
}

// A matcher is a condition of a silence in the API of Alertmanager.
type matcher struct {
	Name    string `json:"name"`
	Value   string `json:"value"`
	IsRegex bool   `json:"isRegex"`
	IsEqual *bool  `json:"isEqual,omitempty"` // true if it is missing
}

// guestID returns the expression for the label id of a guest and of its replication jobs.
func guestID(vmid string) string { return vmid + "-[0-9]+|(qemu|lxc)/" + vmid }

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
		append(slices.Clone(common), matcher{Name: "id", Value: guestID(vmid), IsRegex: true}),
		append(common, matcher{Name: "vmid", Value: vmid}),
	}
}

// String returns the same text for both forms of a guest.
func (m matcher) String() string {
	vmid, _, _ := strings.Cut(m.Value, "-")
	switch negated := m.IsEqual != nil && !*m.IsEqual; {
	case negated && m.IsRegex:
		return m.Name + "!~" + m.Value
	case negated:
		return m.Name + "!=" + m.Value
	case m.IsRegex && m.Name == "id" && m.Value == guestID(vmid):
		return "guest " + vmid
	case m.IsRegex:
		return m.Name + "=~" + m.Value
	case m.Name == "vmid":
		return "guest " + m.Value
	case m.Name == "alertname":
		return "alert " + m.Value
	case m.Name == "node":
		return "node " + m.Value
	}
	return m.Name + "=" + m.Value
}

// merge makes one Silence of those that differ only in their ID. The first to end is first.
func merge(stored []apiSilence) []Silence {
	type key struct {
		subject, by, comment string
		ends                 int64
	}
	index := map[key]int{}
	var all []Silence
	for _, s := range stored {
		one := Silence{IDs: []string{s.ID}, Begins: s.StartsAt, Ends: s.EndsAt, By: s.CreatedBy, Comment: s.Comment}
		for _, m := range s.Matchers {
			one.Matches = append(one.Matches, m.String())
		}
		slices.Sort(one.Matches)
		k := key{one.Subject(), one.By, one.Comment, one.Ends.Unix()}
		if i, known := index[k]; known {
			all[i].IDs = append(all[i].IDs, s.ID)
			slices.Sort(all[i].IDs)
			continue
		}
		index[k] = len(all)
		all = append(all, one)
	}
	slices.SortFunc(all, func(a, b Silence) int { return cmp.Or(a.Ends.Compare(b.Ends), cmp.Compare(a.IDs[0], b.IDs[0])) })
	return all
}

// Find returns each silence once that one of the IDs names. The beginning of an ID is enough.
func Find(all []Silence, ids ...string) ([]Silence, error) {
	var chosen []Silence
	for _, id := range ids {
		s, err := findOne(all, id)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(chosen, func(other Silence) bool { return other.IDs[0] == s.IDs[0] }) {
			chosen = append(chosen, s)
		}
	}
	return chosen, nil
}

func findOne(all []Silence, id string) (Silence, error) {
	var found []Silence
	for _, s := range all {
		if id != "" && slices.ContainsFunc(s.IDs, func(one string) bool { return strings.HasPrefix(one, id) }) {
			found = append(found, s)
		}
	}
	switch len(found) {
	case 0:
		return Silence{}, fmt.Errorf("no silence has the ID %q: see `quorate silence list`", id)
	case 1:
		return found[0], nil
	}
	return Silence{}, fmt.Errorf("the IDs of %d silences begin with %q: write more of the ID", len(found), id)
}
