package build

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// effectOnCards returns the effect of an edit of a VM, or nil if no network card changes. The other settings take effect at the next start.
func effectOnCards(vmid int, now pve.VM, edit func(*pve.VM)) *engine.Effect {
	want, _ := pve.Edit(now, edit)
	var cards []engine.CardChange
	for _, name := range slices.Sorted(maps.Keys(want.Rest)) {
		old, exists := now.Rest[name]
		if !strings.HasPrefix(name, "net") || old == want.Rest[name] {
			continue
		}
		card := engine.CardChange{VMID: vmid, Name: name, IsNew: !exists}
		if bridge := pve.ParseCard(want.Rest[name]).Bridge; bridge != pve.ParseCard(old).Bridge {
			card.Bridge = bridge
		}
		cards = append(cards, card)
	}
	if cards == nil {
		return nil
	}
	return &engine.Effect{Cards: cards}
}
