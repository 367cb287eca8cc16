package audit

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// otherNetwork is a simulated cluster in which run answers the commands of pve1 that name the Ceph address of pve2.
type otherNetwork struct {
	nodes.Set
	run func(ctx context.Context, argv []string) ([]byte, error)
}

func (o otherNetwork) Shell(node string) nodes.Shell {
	if node == "pve1" {
		return o
	}
	return o.Set.Shell(node)
}

func (o otherNetwork) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if !strings.Contains(strings.Join(c.Argv, " "), " 10.0.20.2") {
		return o.Set.Shell("pve1").Run(ctx, c)
	}
	out, err := o.run(ctx, c.Argv)
	return nodes.Output{Stdout: string(out)}, err
}

const pingIsBlocked = `Cluster lab1 has no known risk; a firewall blocks the check of the MTU.

not checked: pve1: the MTU to pve2 could not be measured: a firewall blocks ping to 10.0.20.2
To check the MTU, allow the macro Ping on the networks of Ceph.
`

func TestABlockedPingIsOKOnlyIfTheNodeAnswersOtherwise(t *testing.T) {
	l := wellBuilt(t, pvesim.V92)
	simulated := l.Cluster.Nodes
	for _, tt := range []struct{ neighbor, portIsOpen, want string }{
		{"REACHABLE", "no", pingIsBlocked},
		{"", "yes", pingIsBlocked}, // behind a router
		{"", "no", "a firewall blocks it, or the network is down"},
		{"FAILED", "no", "no machine answers at 10.0.20.2"},
	} {
		answers := map[string]string{"ping": "2 packets transmitted, 0 received", "ip": tt.neighbor, "bash": tt.portIsOpen}
		l.Cluster.Nodes = otherNetwork{simulated, func(_ context.Context, argv []string) ([]byte, error) { return []byte(answers[argv[0]]), nil }}
		r, _ := audit(t, l)
		r.markAccepted(pve.Accepted{{Risk: "MTUEqual"}})
		if r.OK() != (tt.want == pingIsBlocked) || len(r.Findings)+len(r.Unused) > 0 || !strings.Contains(r.Text(), tt.want) {
			t.Errorf("%+v: OK is %t:\n%s", tt, r.OK(), r.Text())
		}
	}
}

func TestAllPathsWithoutPingShareOneLine(t *testing.T) {
	r := Report{NotChecked: []string{"a", "b", "c"}}
	if text := r.Text(); !strings.Contains(text, "\nnot checked: a, and on 2 other paths\nTo check") {
		t.Error(text)
	}
}

// The path from pve1 to pve2 is real, with ping and nftables. Each step keeps the faults of those before, except for the firewall.
func TestLabAuditBehindAFirewall(t *testing.T) {
	network := lab.New(t, lab.Options{Nodes: 2, Bare: true})
	on := func(node int, script string) {
		t.Helper()
		if _, err := network.Run(t.Context(), node, "sh", "-ec", script); err != nil {
			t.Fatal(err)
		}
	}
	for _, node := range network.Nodes() {
		on(node, fmt.Sprintf("ip address add 10.0.20.%d/24 dev eth2", node))
	}
	l := wellBuilt(t, pvesim.V92)
	l.Cluster.Nodes = otherNetwork{l.Cluster.Nodes, func(ctx context.Context, argv []string) ([]byte, error) {
		return network.Command(ctx, 1, argv...).Output()
	}}
	check := func(action string, ok bool, want string) {
		t.Helper()
		on(2, "nft 'flush ruleset; table ip f { chain c { type filter hook input priority 0; icmp type echo-request "+action+"; }; }'")
		if r, _ := audit(t, l); r.OK() != ok || !strings.Contains(r.Text(), want) {
			t.Errorf("%s: OK is %t:\n%s\nwant: %s", action, r.OK(), r.Text(), want)
		}
	}
	check("accept", true, "Cluster lab1 has no known risk.\n")
	check("drop", true, pingIsBlocked)
	check("reject", true, pingIsBlocked)

	on(2, "ip link set eth2 mtu 1400")
	check("accept", false, "pve1: packets of 1500 bytes do not reach pve2")
	check("drop", true, pingIsBlocked)
	check("reject", true, pingIsBlocked)

	on(2, "ip link set eth2 down")
	on(1, "ip neighbor change 10.0.20.2 dev eth2 nud stale")
	check("drop", false, "not read: pve1: the MTU to pve2 could not be measured: no machine answers at 10.0.20.2")
}
