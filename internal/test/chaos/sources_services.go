package chaos

import (
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
)

// serviceAnswer is the answer of a node to services/NAME/state. A unit that hangs is active.
func (n *node) serviceAnswer(u unit) object {
	if n.lacks(u) {
		return object{"state": "failed", "active-state": "failed", "unit-state": "enabled"}
	}
	return object{"state": "running", "active-state": "active", "unit-state": "enabled"}
}

// ownServices gives an exporter on a node the state of its pvestatd, at once. It does not ask for the HA managers.
type ownServices struct{ viewpoint }

func (ownServices) SetMaster(string) {}

func (s ownServices) Services(members []nodefacts.Node) map[string]map[string]pve.ServiceState {
	states := map[string]pve.ServiceState{}
	for _, n := range members {
		switch {
		case n.Name != s.self.name || !n.Silent || !s.self.apiAnswers():
		case s.self.lacks(unitPvestatd):
			states[n.Name] = pve.ServiceFailed
		default:
			states[n.Name] = pve.ServiceRunning
		}
	}
	return map[string]map[string]pve.ServiceState{pve.UnitPVEStatd: states}
}
