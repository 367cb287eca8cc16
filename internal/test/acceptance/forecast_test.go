package acceptance

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
)

// The root process reads /etc/pve, and the other one asks the nodes with the token of `quorate setup`.
func TestLabTheExporterForecastsAsTheCommands(t *testing.T) {
	t.Parallel()
	l := newLab(t, lab.Options{Nodes: 3, PVE: true})
	all := startExporters(t, l, l.ExporterArgs()...)
	settle(t, all, claims(t, []string{
		`pve1,pve2,pve3: quorate_scrape_collector_success{collector="forecast"} == 1`,
		`pve1,pve2,pve3: sum quorate_guest_failover_info{outcome="starts"} == 6`,
		`pve1,pve2,pve3: sum quorate_node_loss_tolerated == 3`,
		`pve1,pve2,pve3: quorate_guest_failover_issue absent`,
	}), nil)
	ssh, _ := labSSH(t, l)
	flags := []string{"-f", sshFile(t, ssh), "--state-dir", t.TempDir(), "--accept-new-host-keys"}
	out, err := operates(t, l, 1, append([]string{"what-if"}, flags...)...)
	if err != nil || strings.Count(out, "starts on") != 6 {
		t.Errorf("what-if: %v\n%s", err, out)
	}
	if out, err := operates(t, l, 1, append([]string{"accept", "NoAllowedNode", "100"}, flags...)...); err != nil {
		t.Fatalf("accept: %v\n%s", err, out)
	}
	// Each node of a lab has its own /etc/pve.
	settle(t, all, claims(t, []string{`pve1: quorate_risk_accepted{of="vm:100",risk="NoAllowedNode"} == 1`}), nil)
}
