package collector

import (
	"context"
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
	got := NewFacts(families).ClusterNetworks()
	if len(got) != 2 || !slices.Equal(got[0].Missing, []string{"enp3s0"}) || got[1].Missing != nil {
		t.Errorf("the networks are %+v", got)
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
	if got := NewFacts(families).ClusterNetworks()[0].Peers[0].Answered; !got.Equal(at) {
		t.Errorf("got %s, want %s", got, at)
	}
}
