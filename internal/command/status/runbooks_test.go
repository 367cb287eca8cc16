package status

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
)

func TestTheRunbookIsOnANodeWithQuorumIfPossible(t *testing.T) {
	members := []pve.Member{{Name: "pve1", IP: "192.0.2.1"}, {Name: "pve2", IP: "2001:db8::2"}}
	views := []pve.Members{{Node: "pve1", Name: "home", Nodes: members}, {Node: "pve2", Name: "home", Nodes: members, Quorate: true}}
	for flags, want := range map[string]string{
		"":                                    "http://[2001:db8::2]:9921",
		secure.Flag:                           "https://[2001:db8::2]:9921",
		"--web.listen-address=[::]:9100":      "http://[2001:db8::2]:9100",
		"--web.listen-address=192.0.2.9:9100": "http://192.0.2.9:9100",
		"--web.listen-address=127.0.0.1:9921": "http://192.0.2.1:9921",
	} {
		first := nodes.FindExporter(t.Context(), nil, "quorate serve")
		second := nodes.FindExporter(t.Context(), nil, "quorate serve "+flags)
		r := Report{
			Details:   []cluster.Problem{{Code: cluster.NodeDown, Runbook: cluster.NodeDown.Runbook()}},
			exporters: map[string]*nodes.Exporter{"pve1": &first, "pve2": &second},
		}
		r.linkRunbooks(views)
		if got := runbookText(r.Details[0]); got != want+"/runbooks/NodeDown" {
			t.Errorf("%q: %s", flags, got)
		}
	}
}

func TestAProblemKeepsARunbookWithAnotherName(t *testing.T) {
	r := Report{Details: []cluster.Problem{{Code: cluster.NodeDown, Runbook: cluster.NodeClusterServiceDown.Runbook()}}}
	r.linkRunbooks(nil)
	if got := runbookText(r.Details[0]); got != "see `quorate runbook NodeClusterServiceDown`" {
		t.Error(got)
	}
}
