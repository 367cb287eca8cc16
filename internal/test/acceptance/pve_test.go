package acceptance

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// simulateProxmox starts a simulated cluster, and returns it with a token for an exporter. Each fourth guest is a container.
func simulateProxmox(t *testing.T, o pvesim.Options, guests int, underHA func(guest int) bool) (*pvesim.Cluster, string) {
	t.Helper()
	c, err := pvesim.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	for i := range guests {
		g := pvesim.Guest{VMID: 100 + i, Node: 1 + i%o.Nodes, Name: fmt.Sprintf("guest%d", i), Container: i%4 == 3}
		if err := c.AddVM(g); err != nil {
			t.Fatal(err)
		}
		if underHA(i) && i%4 != 3 {
			if err := c.AddHAResource(pvesim.HAResource{SID: fmt.Sprintf("vm:%d", g.VMID)}); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.AddUser("quorate@pve", "")
	token, err := c.AddToken("quorate@pve", "exporter", false)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Grant("/", "quorate@pve", "PVEAuditor"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	c.Start(ctx)
	return c, token
}

// newProxmox starts a fake cluster and an exporter that asks its API from outside.
func newProxmox(t *testing.T, binary string, nodes, guests int) (*pvesim.Cluster, *exporter) {
	t.Helper()
	c, token := simulateProxmox(t, pvesim.Options{Nodes: nodes, Start: time.Now()}, guests, func(guest int) bool { return guest < 10 })
	args := []string{
		"--pve.token-file=" + write(t, "token", token), "--pve.ca-file=" + write(t, "ca.pem", string(c.CAPEM())), "--pve.etc=/nonexistent",
		"--corosync.config=/nonexistent",
	}
	for i := range nodes {
		args = append(args, "--pve.url=https://"+c.Node(i+1).Addr())
	}
	x := startAlone(t, binary, args...)
	settle(t, []*exporter{x}, claims(t, healthyProxmox(nodes, guests)), nil)
	return c, x
}

func healthyProxmox(nodes, guests int) []string {
	return []string{
		`pve1: quorate_source_up{source="pve"} == 1`,
		`pve1: quorate_source_up{source="ha"} == 1`,
		fmt.Sprintf(`pve1: sum pve_node_info == %d`, nodes),
		fmt.Sprintf(`pve1: sum pve_guest_info == %d`, guests),
		`pve1: pve_ha_quorate == 1`,
	}
}

func TestAScrapeOfProxmoxMakesFiveCallsWhateverTheNumberOfGuests(t *testing.T) {
	for _, guests := range []int{5, 300} {
		c, x := newProxmox(t, program(t), 3, guests)
		fewest := 1 << 30 // the background looks at HA every few seconds: not in each of these scrapes
		for range 5 {
			time.Sleep(200 * time.Millisecond) // the exporter reuses results for 100 ms
			before := len(c.Calls())
			if _, err := x.scrape(t.Context(), "/metrics"); err != nil {
				t.Fatal(err)
			}
			fewest = min(fewest, len(c.Calls())-before)
		}
		if fewest == 0 || fewest > 5 {
			t.Errorf("%d guests: a scrape made %d calls: %v", guests, fewest, c.Calls())
		}
	}
}

func TestProxmoxFaultsCostTheirOwnSeriesOnly(t *testing.T) {
	c, x := newProxmox(t, program(t), 3, 20)
	only := []*exporter{x}
	for name, f := range map[string]struct {
		rule   pvesim.Rule
		reason string
	}{
		"hangs":                                 {pvesim.Rule{Hang: true}, "timeout"},
		"connection refused by the node behind": {pvesim.Rule{Status: 595, Reason: "Connection refused"}, "node_unreachable"},
		"node behind is silent":                 {pvesim.Rule{Status: 596, Reason: "Connection timed out"}, "node_unreachable"},
		"too many redirections":                 {pvesim.Rule{Status: 599, Reason: "Too many redirections"}, "node_unreachable"},
		"token unknown":                         {pvesim.Rule{Status: 401, Reason: "No ticket"}, "unauthorized"},
		"right missing":                         {pvesim.Rule{Status: 403, Reason: "Permission check failed"}, "forbidden"},
		"no quorum":                             {pvesim.Rule{Status: 500, Reason: "cluster not ready - no quorum?"}, "no_quorum"},
		"reply cut short":                       {pvesim.Rule{Truncate: true}, "truncated"},
		"types wrong":                           {pvesim.Rule{WrongTypes: true}, "type"},
		"reply of 100 MB":                       {pvesim.Rule{HugeBytes: 100 << 20}, "too_large"},
	} {
		t.Run(name, func(t *testing.T) {
			settle(t, only, claims(t, healthyProxmox(3, 20)), nil)
			before := scrapeAll(t, only)
			f.rule.Method, f.rule.Path = "GET", "/cluster/resources"
			remove := c.Inject(f.rule)
			defer remove()
			told := []string{
				`pve1: pve_guest_info absent`,
				`pve1: sum pve_node_info == 3`,
				`pve1: pve_ha_quorate == 1`,
				`pve1: quorate_scrape_collector_success{collector="pve"} == 0`,
				`pve1: quorate_scrape_collector_success{collector="ha"} == 1`,
				fmt.Sprintf(`pve1: quorate_source_request_errors_total{source="pve",reason="%s"} grows`, f.reason),
			}
			now, took := await(t, only, claims(t, told), before, nil)
			if took == nil {
				t.Fatal(firstFalse(claims(t, told), before, now))
			}
			remove()
			settle(t, only, claims(t, healthyProxmox(3, 20)), nil)
		})
	}
}
