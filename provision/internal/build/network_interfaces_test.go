package build

import (
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
)

func TestTheMTUOfBridgesInACycleIsRaisedOnce(t *testing.T) {
	p := &networkPlan{Env: &op.Env{}, node: "pve1", all: pve.Network{
		"vmbr0": {Name: "vmbr0", Kind: "bridge", Ports: pve.List{"vmbr0", "vmbr1"}},
		"vmbr1": {Name: "vmbr1", Kind: "bridge", Ports: pve.List{"vmbr0"}},
	}}
	p.raiseMTU("vmbr0", 9000)
	if len(p.changes) != 2 {
		t.Errorf("got %d changes, want one for each bridge", len(p.changes))
	}
}
