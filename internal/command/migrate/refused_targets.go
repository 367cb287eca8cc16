package migrate

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// A targetRefusal has the causes why Proxmox VE does not allow a node as the target of a migration, by their keys in the reply to
// GET /nodes/NODE/KIND/VMID/migrate.
type targetRefusal map[string]json.RawMessage

// haRulesKey is the key of the causes that come from HA rules.
const haRulesKey = "blocking-ha-resources"

// targetReasons returns a reason if Proxmox VE does not list the target as allowed. allowed is nil if the reply has no such list.
//
// The reply is about a migration that a person requests. With failback, it allows an HA guest only on the nodes that its rule prefers.
// That does not bind the HA manager when it empties a node, so the forecast alone judges the rules of such a move.
func (f *TargetFinder) targetReasons(g pve.Guest, target string, allowed *[]string, refusal targetRefusal) operation.Reasons {
	if allowed == nil || slices.Contains(*allowed, target) {
		return nil
	}

	var causes []string
	for _, key := range slices.Sorted(maps.Keys(refusal)) {
		if key != haRulesKey || !f.evacuates {
			causes = append(causes, f.describeCause(g, key, refusal[key]))
		}
	}
	switch {
	case len(refusal) == 0:
		causes = []string{"no reason given"}
	case causes == nil:
		return nil
	}
	return operation.Because(operation.TargetNotAllowed, "Proxmox VE does not allow %s as the target: %s", target, strings.Join(causes, "; "))
}

// isLockedError reports whether Proxmox VE has refused to list the targets of a guest because the guest is locked.
func isLockedError(err error) bool { return pve.Says(err, "is locked (") }

// lockReasons is for a guest that is locked, although g has no lock. The plan of a rolling update passes such a guest if its task can
// end before its node's turn. The checks of that turn then ask Proxmox VE again.
func (f *TargetFinder) lockReasons(g pve.Guest) operation.Reasons {
	if f.evacuates {
		return nil
	}
	return operation.Because(operation.GuestLocked, "%s has just been locked; wait until its task ends", g)
}

// describeCause returns the sentence for one entry of a targetRefusal. An entry with a new key or shape is named by its key.
func (f *TargetFinder) describeCause(g pve.Guest, key string, value json.RawMessage) string {
	var names []string
	var blockers []haBlocker
	var identity struct {
		Version  string `json:"version"`
		Required string `json:"required-version"`
	}

	switch {
	case key == "unavailable_storages" && json.Unmarshal(value, &names) == nil:
		return "it does not have the storage " + strings.Join(names, ", ")
	case key == "unavailable-resources" && json.Unmarshal(value, &names) == nil:
		return "it does not have the mapped device " + strings.Join(names, ", ")
	case key == "guest-identity-unsupported" && json.Unmarshal(value, &identity) == nil:
		return fmt.Sprintf("it has pve-manager %s, and would lose the identity of the guest; update it to %s or newer first",
			identity.Version, identity.Required)
	case key == haRulesKey && json.Unmarshal(value, &blockers) == nil && len(blockers) > 0:
		var sentences []string
		for _, b := range blockers {
			sentences = append(sentences, f.describeBlocker(g, b))
		}
		return strings.Join(sentences, "; ")
	}
	words := strings.NewReplacer("_", " ", "-", " ").Replace(key)
	return fmt.Sprintf("%s; `pvesh get /nodes/%s/%s/%d/migrate` has the details", words, g.Node, g.Kind, g.VMID)
}

// An haBlocker is an HA resource whose rule forbids a migration.
type haBlocker struct {
	SID   string `json:"sid"`
	Cause string `json:"cause"`
}

func (f *TargetFinder) describeBlocker(g pve.Guest, b haBlocker) string {
	switch b.Cause {
	case "node-affinity": // the forecast has already refused a node that the rule forbids
		return fmt.Sprintf("an HA rule prefers another node for %s; change the rule, or run `ha-manager set %s --failback 0`", g, g.SID())
	case "resource-affinity":
		return fmt.Sprintf("an HA rule keeps %s apart from %s, which is there", g, f.s.NamedGuest(b.SID))
	}
	return fmt.Sprintf("an HA rule of %s forbids it (%s)", f.s.NamedGuest(b.SID), b.Cause)
}
