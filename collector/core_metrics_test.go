package collector

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/source/ceph"
)

// judgedCluster has a dead OSD, a full storage, and two HA guests that are off on pve6. The second guest has the tag no-alert.
type judgedCluster struct {
	sixNodes
	apiFails, osdIsUp bool
	log               *slog.Logger // may be nil
	api               PVEAPI       // replaces the answers of the API; may be nil
	guestState        pve.HAState  // of both HA guests, which are off; "" is error
}

func (c *judgedCluster) ClusterStatus(context.Context) (pve.Members, error) {
	return pve.Members{Name: "home", Quorate: true, Nodes: []pve.Member{{Name: "pve6", Online: pve.Bool{V: true, Known: true}}}}, nil
}

func (c *judgedCluster) Resources(context.Context) ([]pve.Resource, error) {
	if c.apiFails {
		return nil, context.DeadlineExceeded
	}

	known := func(v int64) pve.Int { return pve.Int{V: v, Known: true} }
	return []pve.Resource{
		{ID: "node/pve6", Type: "node", Node: "pve6", Status: "online", Uptime: known(9000)},
		{ID: "qemu/101", Type: "qemu", Node: "pve6", Name: "db", Status: "stopped"},
		{ID: "qemu/102", Type: "qemu", Node: "pve6", Name: "lab", Status: "stopped", Tags: "no-alert"},
		{ID: "storage/pve6/nas", Type: "storage", Node: "pve6", Storage: "nas", Status: "available", Content: "backup", Disk: known(95), MaxDisk: known(100)},
	}, nil
}

// start returns a function that scrapes the node 15 s after the last time.
func (c *judgedCluster) start(t *testing.T) func(Filter) MetricSet {
	t.Helper()
	now := time.Now()
	tracker, _ := faults.New(nil, now) // only a saved memory can be wrong
	sources := Sources{Corosync: c.corosync, PVE: &PVESource{API: cmp.Or(c.api, PVEAPI(c))}, Faults: tracker}
	sources.HA = func(context.Context) (hawatch.View, error) {
		ha := pve.HA{Quorate: true, Arming: pve.HAArmed}
		state := cmp.Or(c.guestState, pve.HAServiceError)
		for _, sid := range []string{"vm:101", "vm:102"} {
			ha.Services = append(ha.Services, pve.HAService{SID: sid, Known: true, Node: "pve6", State: state, Requested: pve.HARequestStarted})
		}
		return hawatch.View{HA: ha}, nil
	}
	sources.Ceph = func(ctx context.Context) (ceph.Snapshot, error) {
		s, err := c.ceph(ctx)
		s.Mon.OSDMap = &ceph.OSDMap{OSDs: []ceph.OSD{{ID: 0, Up: true}, {ID: 1, Up: ceph.Flag(c.osdIsUp)}}}
		return s, err
	}

	log := cmp.Or(c.log, slog.New(slog.DiscardHandler))
	e, err := NewExporter([]Spec{CorosyncSpec(), PVESpec(), HASpec(), CephSpec(), FaultsSpec()}, sources,
		Options{Clusters: ScopeAll, Timeout: time.Minute, Log: log, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	return func(f Filter) MetricSet {
		now = now.Add(15 * time.Second)
		families, err := e.Scrape(t.Context(), f).Reduced(t.Context(), Reduction{Copies: 3, SeenStates: true, NoUsage: true}).Gather()
		if err != nil {
			t.Fatal(err)
		}
		return NewMetricSet(families)
	}
}

func wantJudged(t *testing.T, f MetricSet, family *Family, label string, want map[string]float64) {
	t.Helper()
	if got := f.By(family.Name, label); !maps.Equal(got, want) {
		t.Errorf("%s is %v, want %v", family.Name, got, want)
	}
}

func TestJudgementsSurviveTheJobsAndReductionsOfABundle(t *testing.T) {
	for self, isCopy := range map[int]bool{1: true, 6: false} {
		c := &judgedCluster{sixNodes: sixNodes{self: self, lost: []int{5}, monitors: []int{1, 2, 3}}}
		scrape := c.start(t)
		var ofNode, ofCeph MetricSet
		for range 12 {
			ofNode = scrape(Filter{Exclude: []string{"ceph"}})
			ofCeph = scrape(Filter{Collect: []string{"ceph"}})
		}

		wantJudged(t, ofNode, nodeDown, "node", map[string]float64{"pve5": 1})
		wantJudged(t, ofNode, guestDown, "id", map[string]float64{"qemu/101": 1, "qemu/102": 0})
		wantJudged(t, ofNode, osdDown, "ceph_daemon", nil)
		wantJudged(t, ofCeph, osdDown, "ceph_daemon", map[string]float64{"osd.1": osdIsDown})
		if isCopy {
			wantJudged(t, ofNode, storageUsed, "storage", map[string]float64{"nas": 0.95})
			wantJudged(t, ofCeph, osdsKnown, "", map[string]float64{"": 1})
		} else {
			wantJudged(t, ofNode, storageUsed, "storage", nil)
		}
	}
}

func TestTheTagOfAGuestCountsWhileTheAPIFails(t *testing.T) {
	c := &judgedCluster{sixNodes: sixNodes{self: 6}}
	scrape := c.start(t)
	for range 12 {
		scrape(Filter{})
	}

	c.apiFails = true
	wantJudged(t, scrape(Filter{}), guestDown, "id", map[string]float64{"qemu/101": 1, "qemu/102": 0})
}

func TestARepairedOSDHasTheValue0ForTenMinutes(t *testing.T) {
	c := &judgedCluster{sixNodes: sixNodes{self: 1}}
	scrape := c.start(t)
	scrape(Filter{})

	c.osdIsUp = true
	for range 40 {
		wantJudged(t, scrape(Filter{}), osdDown, "ceph_daemon", map[string]float64{"osd.1": 0})
	}
	wantJudged(t, scrape(Filter{}), osdDown, "ceph_daemon", nil)
}
