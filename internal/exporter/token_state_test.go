package exporter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A tokenCluster is a simulated cluster, and the settings of an exporter that reads it with only a token.
type tokenCluster struct {
	*pvesim.Cluster
	config PVEConfig
}

func newTokenCluster(t *testing.T, options pvesim.Options) tokenCluster {
	t.Helper()
	sim, err := pvesim.New(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sim.Close)

	caFile := filepath.Join(t.TempDir(), "ca.pem")
	sim.AddUser("monitor@pve", "")
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	if err := errors.Join(err, sim.Grant("/", "monitor@pve", "PVEAuditor"), os.WriteFile(caFile, sim.CAPEM(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return tokenCluster{sim, PVEConfig{URLs: []string{sim.Node(1).Addr()}, Token: pve.NewSecret(token), CAFile: caFile}}
}

// A tokenExporter runs without its HTTP server.
type tokenExporter struct {
	*collector.Exporter
	t    *testing.T
	sim  *pvesim.Cluster
	ctx  context.Context // ends with the exporter
	stop func()
}

func (c tokenCluster) start(t *testing.T, stateDir string) tokenExporter {
	t.Helper()
	p := &Program{Sources: Config{PVE: c.config, StateDir: stateDir}, Collectors: map[string]*Switch{}, Clusters: collector.ScopeAll}
	for _, spec := range collector.Specs() {
		p.Collectors[spec.Name] = &Switch{On: spec.Name == "pve" || spec.Name == "tasks", Asked: spec.Name == "ceph"}
	}
	p.ApplyRemoteDefaults()

	web, root, err := privsep.Pair()
	if err != nil {
		t.Fatal(err)
	}
	client := privsep.NewClient(web)
	log := slog.New(slog.DiscardHandler)
	var served sync.WaitGroup
	served.Go(func() { _ = p.Sources.ServeRoot(context.Background(), root, p.On, "", log) })

	ctx, cancel := context.WithCancelCause(t.Context())
	src, err := p.Sources.Open(ctx, client, p.On, log)
	if err != nil {
		t.Fatal(err)
	}
	finished := src.Start(ctx, cancel)
	stop := sync.OnceFunc(func() {
		cancel(nil)
		<-finished
		_ = client.Close()
		served.Wait()
	})
	t.Cleanup(stop)

	e, err := p.Exporter(src, log)
	if err != nil {
		t.Fatal(err)
	}
	return tokenExporter{e, t, c.Cluster, ctx, stop}
}

// view scrapes after a new report of each node. It returns the problems, and the nodes that keep a source down or are not read yet.
func (e tokenExporter) view() string {
	e.sim.Advance(10 * time.Second)
	state, facts := e.Scrape(e.t.Context(), collector.Filter{}).State(time.Now())

	var lines []string
	for _, p := range verdict.Problems(state) {
		lines = append(lines, p.Text)
	}
	for s := range facts.Each(metricname.SourceNodeFailed) {
		up := facts.By(metricname.SourceUp, "source")[s.Label("source")]
		lines = append(lines, fmt.Sprint(s.Label("source"), " is ", up, " for ", s.Label("node"), ": ", s.Label("reason"), " (", s.Label("request"), ")"))
	}
	return strings.Join(append(lines, fmt.Sprint("unknown disks: ", state.UnknownDisks)), "\n")
}

func (e tokenExporter) await(parts ...string) {
	e.t.Helper()
	testkit.Poll{Every: 120 * time.Millisecond, Limit: 30 * time.Second}.Eventually(e.t, func() error {
		got := e.view()
		for _, part := range parts {
			if !strings.Contains(got, part) {
				return fmt.Errorf("%q is missing in:\n%s", part, got)
			}
		}
		return nil
	})
}

func TestWithATokenWhatIsNotReadIsNamedWithItsNode(t *testing.T) {
	t.Run("no state directory", func(t *testing.T) {
		newTokenCluster(t, pvesim.Options{}).start(t, "").await(
			"the pools and disks of pve1, pve2, pve3 are not read: the exporter has no state directory; set --state.dir",
			"node_disks is 0 for pve3: no_state")
	})

	t.Run("the state directory cannot be created", func(t *testing.T) {
		newTokenCluster(t, pvesim.Options{}).start(t, filepath.Join(os.DevNull, "state")).await(
			"the pools and disks of pve1, pve2, pve3 are not read: ZFS pools: the exporter cannot write to its state directory",
			"node_disks is 0 for pve3: unsaved")
	})

	t.Run("the nodes fail in different ways", func(t *testing.T) {
		c := newTokenCluster(t, pvesim.Options{})
		c.Inject(pvesim.Rule{Path: "/nodes/pve1/disks/zfs", LoseReply: true})
		c.Inject(pvesim.Rule{Path: "/nodes/pve2/disks/list", Status: 500, Reason: "lsblk failed"})
		c.Inject(pvesim.Rule{Path: "/nodes/pve2/tasks", Status: 500, Reason: "no index"})
		c.HangPrograms(3, "zpool")
		c.start(t, t.TempDir()).await(
			"the pools and disks of pve1 are not read: the request for ZFS pools was cut off", "node_disks is 0 for pve1: cut_off",
			"the pools and disks of pve2 are not read: the health of disks: ", "node_disks is 0 for pve2: server",
			"pve3 has not answered the request for ZFS pools", "node_disks is 0 for pve3: hang (ZFS pools)",
			"tasks is 0 for pve2: server")
	})

	t.Run("the first read", func(t *testing.T) {
		e := newTokenCluster(t, pvesim.Options{}).start(t, t.TempDir())
		e.await("unknown disks: [pve1 pve2 pve3]")
		e.await("unknown disks: []")
	})
}

// stateWithAFault returns a state directory with a degraded pool of a cluster.
func stateWithAFault(t *testing.T, options pvesim.Options) (tokenCluster, string) {
	c := newTokenCluster(t, options)
	c.SetZFSPools(1, pvesim.ZFSPool{Name: "tank", Health: "DEGRADED"})
	dir := t.TempDir()

	e := c.start(t, dir)
	e.await("ZFS pool tank on pve1 is degraded", "unknown disks: []")
	e.stop()
	return c, dir
}

func TestTheStateOfAnotherClusterIsDropped(t *testing.T) {
	first, dir := stateWithAFault(t, pvesim.Options{ClusterName: "first"})
	same := first.start(t, dir)
	if got := same.view(); !strings.Contains(got, "tank") {
		t.Errorf("the same cluster has lost its fault:\n%s", got)
	}
	same.stop()

	other := newTokenCluster(t, pvesim.Options{ClusterName: "second"}).start(t, dir)
	if got := other.view(); strings.Contains(got, "tank") {
		t.Errorf("another cluster has the fault of the first:\n%s", got)
	}
	other.await("unknown disks: []")
	if other.ctx.Err() != nil {
		t.Errorf("the exporter has ended: %v", context.Cause(other.ctx))
	}
}

func TestTheStateOfAnotherClusterIsDroppedIfThatAnswersLate(t *testing.T) {
	_, dir := stateWithAFault(t, pvesim.Options{ClusterName: "first"})
	second := newTokenCluster(t, pvesim.Options{ClusterName: "second"})
	second.Inject(pvesim.Rule{Path: "/cluster/status", Times: 1, Status: 500, Reason: "ipcc_send_rec[1] failed"})

	late := second.start(t, dir)
	testkit.Poll{Every: 10 * time.Millisecond, Limit: 30 * time.Second}.Until(t, "the end of the exporter", func() bool { return late.ctx.Err() != nil })
	if err := context.Cause(late.ctx); err.Error() != errOtherCluster.Error() {
		t.Errorf("the exporter ends with %v", err)
	}
	late.stop()

	second.Inject(pvesim.Rule{Path: "/cluster/status", Times: 1, Status: 500, Reason: "ipcc_send_rec[1] failed"})
	if got := second.start(t, dir).view(); strings.Contains(got, "tank") {
		t.Errorf("the next exporter has the fault of the first cluster:\n%s", got)
	}
}
