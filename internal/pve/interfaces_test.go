package pve

import "testing"

func TestTheMTUOfABondIgnoresASlaveThatClosesACycle(t *testing.T) {
	n := Network{
		"eno1":  {MTU: 9000},
		"bond0": {Slaves: List{"bond0", "eno1"}},
		"bond1": {Slaves: List{"bond1"}},
		"bond2": {Slaves: List{"bond3"}},
		"bond3": {Slaves: List{"bond2", "eno1"}},
	}
	for name, want := range map[string]int{"bond0": 9000, "bond1": 1500, "bond2": 9000} {
		if got := n.MTU(name); got != want {
			t.Errorf("%s: got %d, want %d", name, got, want)
		}
	}
}
