package statuspage

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
)

// unlessUnread returns a table whose rows come from the API. If it has none because the API was not read, it says so, and keeps its tab.
func unlessUnread(s cluster.State, t table) table {
	if s.Guests != nil || len(t.Rows) > 0 {
		return t
	}

	t.Unknown = true
	t.Note = "Unknown: the API of Proxmox VE cannot be read."
	if s.NotJoined {
		t.Note += " After a boot, it first waits for quorum."
	}
	return t
}

// lastKnownGuests is the table of guests while the API cannot be read. It has those that the problems name.
func lastKnownGuests(s cluster.State, problems []cluster.Problem) table {
	t := unlessUnread(s, table{Title: "Guests", Columns: []string{"Guest", "State"}})
	named := map[int]cluster.Guest{}
	for _, p := range problems {
		for _, g := range p.Guests {
			id, _ := pve.ParseGuestID(g.ID)
			named[id.VMID] = g
		}
	}

	for _, vmid := range slices.Sorted(maps.Keys(named)) {
		state := condition(verdict.Condition{Severity: cluster.Unknown, Text: "may be off"})
		t.Rows = append(t.Rows, []cell{{Text: named[vmid].String(), Order: pve.Float{V: float64(vmid), Known: true}, Link: "?guest=" + named[vmid].ID}, state})
	}
	if t.Rows != nil {
		t.Note += " These are only the guests that the problems name."
	}
	return t
}
