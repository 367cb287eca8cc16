package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestCheckExplainsWhyTheRunningExporterDoesNotReadANode(t *testing.T) {
	running := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `quorate_scrape_collector_success{collector="pve"} 1
quorate_remote_up 1
quorate_source_node_failed{source="node_disks",node="pve10",reason="no_state"} 1
quorate_source_node_failed{source="node_disks",node="pve9",reason="no_state"} 1
quorate_source_node_failed{source="node_services",node="pve2",reason="hang"} 1
quorate_source_node_failed{source="node_services",node="pve3",reason="cut_off"} 1
quorate_source_node_failed{source="tasks",node="pve3",reason="timeout"} 1
`)
	}))
	defer running.Close()

	withFlags := remoteProgram(t, time.Now().AddDate(1, 0, 0), running.Listener.Addr().String())
	withoutFlags := withFlags
	withoutFlags.Sources.PVE.URLs = nil

	const want = "FAIL source node_disks     not read from pve9, pve10: the exporter has no state directory\n" +
		"                           repair: set --state.dir, or give the exporter's container a volume\n" +
		"warn source node_services  not read from pve3: a request was cut off, and is sent once more within minutes\n" +
		"FAIL source node_services  not read from pve2: a request got no answer, and may still block a worker of pvedaemon\n" +
		"                           repair: when nothing hangs on pve2, run `pvesh create /nodes/pve2/services/pvedaemon/restart` there; " +
		"the status page names the request\n" +
		"FAIL source tasks          not read from pve3: the last request has failed (timeout)\n" +
		"                           repair: read the error in the exporter's log, and run `systemctl status pveproxy pvedaemon` on the node\n"

	for _, p := range []exporter.Program{withFlags, withoutFlags} {
		r, err := Here(t.Context(), p)
		var items []Item
		for _, item := range r.Items {
			if strings.HasPrefix(item.Name, "source ") {
				items = append(items, item)
			}
		}
		if got := itemLines(items, ""); err != nil || got != want {
			t.Errorf("with the URLs %v: %v\n%s", p.Sources.PVE.URLs, err, got)
		}
	}
}

func TestCheckBlocksNoWorkerAndLeavesTheStateOfTheExporterAlone(t *testing.T) {
	sim, p := simulateRemote(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
	p.Sources.StateDir = t.TempDir()

	// The slow answer comes after the scrape has seen the nodes, and so leaves time for requests to them.
	p.Collectors["ha"].On = true
	sim.Inject(pvesim.Rule{Path: "/cluster/ha/status/*", Slow: 300 * time.Millisecond})
	if _, err := Here(t.Context(), p); err != nil {
		t.Fatal(err)
	}

	if files, err := os.ReadDir(p.Sources.StateDir); err != nil || len(files) > 0 {
		t.Errorf("the state directory has %v: %v", files, err)
	}
	for _, call := range sim.Calls() {
		if strings.HasSuffix(call.Path, "/hosts") || strings.Contains(call.Path, "/services/") {
			t.Errorf("the check has asked for %s", call.Path)
		}
	}
}
