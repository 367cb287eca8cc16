package operate

import (
	"io"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
)

// Names of risks that people can accept.
//
// Deprecated: Use [Acceptable].
const (
	AcceptNodes    = cluster.AcceptNodes
	AcceptMemory   = cluster.AcceptMemory
	AcceptRecovery = cluster.AcceptRecovery
	AcceptHA       = cluster.AcceptHA
)

// StatusVotes is the type of Status.Votes.
//
// Deprecated: Use the field without the name of its type.
type StatusVotes = pve.Votes

// NetworkBudgets is [LinkBudgets].
//
// Deprecated: Use [LinkBudgets].
func NetworkBudgets() []string { return LinkBudgets() }

// WriteJSON writes a report as indented JSON.
//
// Deprecated: Use encoding/json.
func WriteJSON(w io.Writer, r interface{ OK() bool }) error { return ui.WriteJSON(w, r) }

// onEvent returns OnEvent, or else Tell.
func (c *Cluster) onEvent() func(ui.Event) {
	if c.OnEvent != nil {
		return c.OnEvent
	}
	return c.Tell
}
