package collector

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source/linkprobe"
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
	got := NewMetricSet(families).ClusterNetworks()
	if len(got) != 2 || !slices.Equal(got[0].Missing, []string{"enp3s0"}) || got[1].Missing != nil {
		t.Errorf("the networks are %+v", got)
	}
}

func TestLACPAndMTUFaultsAreReadBack(t *testing.T) {
	const mtuFault = "bond1 has 1500, but vmbr1 above it has 9000"
	var m Metrics
	m.addNetworks("pve1", []netports.Network{
		{Name: "corosync0", Unknown: netports.NoLACPPartner, MTUCompared: true, MTUFault: mtuFault},
		{Name: "corosync1", MTUCompared: true},
		{Name: "migration", Unknown: netports.OpenVSwitch},
	})
	m.addPorts("pve1", netports.Snapshot{Ports: []netports.Port{
		{Name: "nic3", Bond: "bond1", Fault: "nic3 gets no LACP answer from the switch", LACPPartner: new(false)},
		{Name: "nic4", Bond: "bond1", Fault: "nic4 has no carrier"},
	}})
	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}

	facts := NewMetricSet(families)
	if got := facts.By(networkUp.Name, "network"); !maps.Equal(got, map[string]float64{"corosync1": 1}) {
		t.Errorf("%s is %v", networkUp.Name, got)
	}
	if got := facts.By(networkMTUFault.Name, "network"); !maps.Equal(got, map[string]float64{"corosync0": 1, "corosync1": 0}) {
		t.Errorf("%s is %v", networkMTUFault.Name, got)
	}
	if got := facts.ClusterNetworks(); got[0].MTUFault != mtuFault || got[0].Unknown != "lacp" || got[1].MTUFault != "" {
		t.Errorf("the networks are %+v", got)
	}
	if got := facts.ClusterBadPorts(); len(got) != 2 || !got[0].NoLACPAnswer || got[1].NoLACPAnswer {
		t.Errorf("the ports are %+v", got)
	}
}

func TestTheLastAnswerOfAPeerIsReadBack(t *testing.T) {
	at := time.Unix(1000, 0)
	read := func(context.Context) (NetworkState, error) {
		return NetworkState{
			Ports: netports.Snapshot{Networks: []netports.Network{{Name: "ceph-public"}}},
			Peers: []linkprobe.Reached{{Network: "ceph-public", Peer: "pve2", Answered: at}},
		}, nil
	}
	var m Metrics
	if err := NetworkSpec().Collect(t.Context(), Sources{Network: read}, &m); err != nil {
		t.Fatal(err)
	}
	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}
	if got := NewMetricSet(families).ClusterNetworks()[0].Peers[0].Answered; !got.Equal(at) {
		t.Errorf("got %s, want %s", got, at)
	}
}
