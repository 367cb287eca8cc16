package forecast

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// forecastOfFive returns the forecast of vm:100 on the first of five nodes. lacking has a bit for each other node without the
// things that the guest needs. exporter is "" for a command, which sees all nodes.
func forecastOfFive(config string, files map[string]string, lacking int, exporter string) Guest {
	s := clustertest.WithGuest(config, files)
	for _, name := range []string{"pve4", "pve5"} {
		s.Nodes = append(s.Nodes, cluster.Node{Name: name, Online: true, Memory: 32 << 30})
		s.Storages = append(s.Storages, cluster.Storage{Name: "local", Node: name, Available: true})
		s.Failover.Nodes[name] = pve.NodeOffer{Has: map[string]bool{"vmbr3": true}, CPU: pve.CPU{Architecture: pve.X86}}
	}
	s.Failover.Self = exporter
	for i, n := range s.Nodes[1:] {
		if exporter != "" && exporter != n.Name {
			continue
		}
		for _, name := range []string{"/dev/a", "/srv", "local:snippets/a"} {
			has(name, lacking>>i&1 == 0, n.Name)(&s)
		}
	}
	return newForecaster(s).guests([]string{"pve1"})[0]
}

// joinExporters joins the forecasts of exporters as the alert rules do.
func joinExporters(all map[string]Guest) (fires, ends bool) {
	for _, g := range all {
		answered := true
		for _, issue := range g.Reasons {
			c := g.Unless(issue.Code)
			ready := 0
			for _, node := range c.Nodes {
				answered = answered && all[node].Here != "" && all[node].Here != OutcomeUnknown
				if all[node].Here == Starts {
					ready++
				}
			}
			answered = answered && c.Nodes != nil
			if issue.Code != cluster.FailoverUnknown && ready < max(c.Needed, 1) {
				fires = true
			}
		}
		ends = ends || answered
	}
	return fires, ends && !fires
}

func TestTheExportersTogetherAgreeWithACommand(t *testing.T) {
	check := func(config string, files map[string]string) {
		for lacking := range 16 {
			all := map[string]Guest{}
			for _, node := range []string{"pve1", "pve2", "pve3", "pve4", "pve5"} {
				all[node] = forecastOfFive(config, files, lacking, node)
			}
			want := forecastOfFive(config, files, lacking, "")
			starts := want.Outcome == Starts
			if fires, ends := joinExporters(all); fires == starts || ends != starts {
				t.Errorf("%q, %q, lacking %04b: the alert fires %t, ends %t; the guest %s", config, files, lacking, fires, ends, want.Result())
			}
		}
	}
	for _, config := range []string{
		"dev0: /dev/a", "mp0: /srv,mp=/a", "mp0: /srv,mp=/a,shared=1", "hookscript: local:snippets/a", "dev0: /dev/a\nnet0: bridge=vmbr3",
	} {
		for _, scheduler := range []string{"basic", "static"} {
			for relocations := range 5 {
				check(config, map[string]string{
					"datacenter.cfg":   "crs: ha=" + scheduler,
					"ha/resources.cfg": fmt.Sprint("vm: 100\n\tmax_relocate ", relocations),
				})
			}
		}
	}
}
