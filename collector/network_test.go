package collector

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/source/netports"
)

func TestTheMissingPortsOfANetworkAreReadBack(t *testing.T) {
	var m Metrics
	m.addNetworks("pve1", []netports.Network{
		{Name: "ceph-public", Missing: []string{"enp3s0"}, Fault: "enp3s0 does not exist"},
		{Name: "corosync0", Ports: []string{"eno1"}},
	})
	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}
	got := NewFacts(families).ClusterNetworks()
	if len(got) != 2 || !slices.Equal(got[0].Missing, []string{"enp3s0"}) || got[1].Missing != nil {
		t.Errorf("the networks are %+v", got)
	}
}
