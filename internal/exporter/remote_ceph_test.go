package exporter

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve"
	remoteapi "github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// simulateCeph returns three nodes with Ceph, and the settings of an exporter with their URLs and a token.
func simulateCeph(t *testing.T) (*pvesim.Cluster, PVEConfig) {
	t.Helper()
	sim, err := pvesim.New(pvesim.Options{Nodes: 3})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sim.Close)

	caFile := filepath.Join(t.TempDir(), "ca.pem")
	sim.AddUser("monitor@pve", "")
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	err = errors.Join(err, sim.SpreadCeph(1), sim.Grant("/", "monitor@pve", "PVEAuditor"), os.WriteFile(caFile, sim.CAPEM(), 0o600))
	if err != nil {
		t.Fatal(err)
	}

	urls := []string{sim.Node(1).Addr(), sim.Node(2).Addr(), sim.Node(3).Addr()}
	return sim, PVEConfig{URLs: urls, Token: pve.NewSecret(token), CAFile: caFile}
}

// openCephExporter returns a remote exporter with the collectors pve and ceph.
func openCephExporter(t *testing.T, api PVEConfig) *collector.Exporter {
	t.Helper()
	e, _ := openRemoteExporter(t, api)
	return e
}

// openRemoteExporter is openCephExporter, and also returns the sources. Their loops do not run yet.
func openRemoteExporter(t *testing.T, api PVEConfig) (*collector.Exporter, *Sources) {
	t.Helper()
	p := &Program{Sources: Config{PVE: api}, Collectors: map[string]*Switch{}, Clusters: collector.ScopeAll}
	for _, c := range collector.Specs() {
		p.Collectors[c.Name] = &Switch{On: c.Name == "pve"}
	}
	p.ApplyRemoteDefaults()

	web, root, err := privsep.Pair()
	if err != nil {
		t.Fatal(err)
	}
	client := privsep.NewClient(web)
	log := slog.New(slog.DiscardHandler)
	var served sync.WaitGroup
	served.Go(func() { _ = p.Sources.ServeRoot(t.Context(), root, p.On, "", log) })
	t.Cleanup(served.Wait)
	t.Cleanup(func() { client.Close() })

	src, err := p.Sources.Open(t.Context(), client, p.On, log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(src.remote.(*remoteapi.Cluster).Close)
	e, err := p.Exporter(src, log)
	if err != nil {
		t.Fatal(err)
	}
	return e, src
}

func TestWithATokenCephIsReadThroughAnotherURLIfOneFails(t *testing.T) {
	for _, path := range []string{"/nodes/*/ceph/*", "/nodes/*/ceph/osd"} {
		sim, api := simulateCeph(t)
		sim.Inject(pvesim.Rule{Node: 1, Path: path, Status: 596, Reason: "Connection timed out"})

		scrape := openCephExporter(t, api).Scrape(t.Context(), collector.Filter{})
		state, _ := scrape.State(time.Now())
		if err := scrape.Errors["ceph"]; err != nil || state.Ceph == nil || len(state.Ceph.OSDs) != 3 {
			t.Errorf("%s fails at the first URL, and Ceph is %+v: %v", path, state.Ceph, err)
		}
	}
}

func TestWithATokenAnErrorOfAllURLsIsShownAndDoesNotBlameTheMonitors(t *testing.T) {
	sim, api := simulateCeph(t)
	e := openCephExporter(t, api)
	if err := e.Scrape(t.Context(), collector.Filter{}).Errors["ceph"]; err != nil {
		t.Fatal(err)
	}

	sim.Inject(pvesim.Rule{Path: "/nodes/*/ceph/*", Status: 596, Reason: "Connection timed out"})
	var scrape *collector.Scrape
	testkit.Poll{Every: 50 * time.Millisecond, Limit: time.Minute}.Eventually(t, func() error {
		if scrape = e.Scrape(t.Context(), collector.Filter{}); scrape.Errors["ceph"] == nil {
			return errors.New("the exporter repeats its last result")
		}
		return nil
	})

	state, facts := scrape.State(time.Now())
	if unread := state.Unread[cluster.PartCeph]; state.Ceph != nil || unread == nil || !strings.Contains(unread.Error(), "HTTP 596") {
		t.Errorf("Ceph is %+v, with the error %v", state.Ceph, unread)
	}

	sources := facts.By(metricname.SourceUp, "source")
	_, hasMonitors := sources["ceph"]
	if managerUp, hasManager := sources["ceph_mgr"]; hasMonitors || !hasManager || managerUp != 0 {
		t.Errorf("the sources are %v, want no ceph, and ceph_mgr down", sources)
	}
}
