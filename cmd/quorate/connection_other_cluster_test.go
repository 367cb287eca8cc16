package main

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

func TestAFileOfAnotherClusterIsNotUsedUnasked(t *testing.T) {
	file := &spec.Cluster{Metadata: spec.Metadata{Name: "home"}}
	file.Spec.Nodes = []spec.Node{{Name: "pve1", Management: netip.MustParseAddr("192.0.2.1")}}
	file.Spec.Nodes[0].NICs = map[string]spec.NIC{"corosync": {Address: netip.MustParseAddr("203.0.113.1")}}

	for _, tt := range []struct {
		name, cluster, address string
		refused                bool
	}{
		{"its own cluster", "home", "192.0.2.1", false},
		{"its own cluster, with host names in another network", "home", "203.0.113.1", false},
		{"a node that has not joined yet", "", "", false},
		{"another cluster", "office", "198.51.100.1", true},
		{"another cluster with the same names", "home", "198.51.100.1", true},
		{"another cluster with the same addresses", "office", "192.0.2.1", true},
	} {
		err := checkFileIsOfThisNode(t.Context(), file, func(context.Context, time.Duration) (pve.Members, error) {
			return pve.Members{Node: "pve1", Name: tt.cluster, Nodes: []pve.Member{{Name: "pve1", IP: tt.address}}}, nil
		})
		if (err != nil) != tt.refused {
			t.Errorf("%s: %v", tt.name, err)
		}
	}
}
