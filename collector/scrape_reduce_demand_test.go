package collector

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
)

// changingCluster has guests with all numbers, in random states.
type changingCluster struct {
	sixNodes
	resources []pve.Resource
	services  []pve.HAService
	failover  *pve.Failover
	now       time.Time
}

func (c *changingCluster) Resources(context.Context) ([]pve.Resource, error) { return c.resources, nil }

func (c *changingCluster) change(random *rand.Rand, resources []pve.Resource) {
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	c.now = c.now.Add(15 * time.Second)
	c.lost = random.Perm(4)[:random.IntN(3)]
	c.noQuorum = random.IntN(5) == 0
	c.noCorosync = random.IntN(9) == 0
	c.resources = nil
	c.services = nil
	c.failover = &pve.Failover{
		FailoverConfig: pve.FailoverConfig{Guests: map[int]pve.GuestNeeds{}, DisksOn: map[pve.GuestID][]string{}},
		Offers:         pve.Offers{Self: "pve4", Nodes: map[string]pve.NodeOffer{"pve4": {Has: map[string]bool{"/dev/a": false}}}},
	}
	need := []pve.Need{{Kind: pve.NeedBridge, Name: "vmbr0"}, {Kind: pve.NeedDevice, Name: "/dev/a"}}[random.IntN(2)]
	for _, i := range random.Perm(len(resources))[2:] {
		r := resources[i]
		if isGuest(&r) {
			id, _ := pve.ParseGuestID(r.ID)
			c.failover.Guests[id.VMID] = pve.GuestNeeds{Needs: []pve.Need{need}}
			c.failover.DisksOn[id] = []string{"ceph"}
			r.Status = pick("running", "stopped", "unknown")
			c.services = append(c.services, pve.HAService{
				SID: pve.SIDOfLabel(r.ID), Known: true, Node: r.Node,
				State:     pve.HAState(pick(append(pve.HAServiceStates(), "", "new")...)),
				Requested: pve.HARequest(pick(append(pve.HARequestedStates(), "")...)),
			})
		}
		c.resources = append(c.resources, r)
	}
}

func (c *changingCluster) newExporter(t *testing.T) *Exporter {
	t.Helper()
	tracker, _ := faults.New(nil, c.now) // only a saved memory can be wrong
	ha := func(context.Context) (hawatch.View, error) {
		return hawatch.View{HA: pve.HA{Quorate: !c.noQuorum, Arming: pve.HAArmed, Services: c.services}}, nil
	}
	failover := func(context.Context) (*pve.Failover, error) { return c.failover, nil }
	e, err := NewExporter([]Spec{CorosyncSpec(), PVESpec(), HASpec(), FaultsSpec(), ForecastSpec()},
		Sources{Corosync: c.corosync, PVE: &PVESource{API: c}, HA: ha, Faults: tracker, Failover: failover},
		Options{Clusters: ScopeAll, Timeout: time.Minute, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return c.now }})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestSeriesThatAreNotBuiltChangeNeitherThePageNorTheState(t *testing.T) {
	ctx := t.Context()
	api, _ := pveServer(t, pveReplies(6, 12))
	resources, err := api.Resources(ctx)
	if err != nil {
		t.Fatal(err)
	}
	c := &changingCluster{sixNodes: sixNodes{self: 4}, now: time.Unix(1_800_000_000, 0)}
	saving, complete := c.newExporter(t), c.newExporter(t)
	random := rand.New(rand.NewPCG(1, 2))
	ownForecasts := 0
	for step := range 300 {
		if step%2 == 0 { // the next scrape shares the results of the collectors
			c.change(random, resources)
		}
		r := Reduction{Copies: 3 * random.IntN(2), SeenStates: random.IntN(3) > 0, NoUsage: random.IntN(3) > 0}
		scrape := saving.Scrape(ctx, Filter{})
		families, _ := scrape.Reduced(ctx, r).Gather()
		if facts := NewMetricSet(families); facts.Is(copiesOmitted.Name, 1) {
			ownForecasts += facts.Sum(guestFailoverBlocked.Name)
		}
		whole := complete.Scrape(ctx, Filter{})
		if got, want := text(t, families), text(t, whole.reduce(r, whole.readRing(ctx), demand{})); got != want {
			t.Fatalf("step %d, %+v: got\n%s\nwant\n%s", step, r, got, want)
		}
		got := scrape.metrics.build(demand{noUsage: true, noCopies: true, states: &seenStates{}}).readLossState(c.now).State
		if want := scrape.metrics.build(demand{}).readLossState(c.now).State; !reflect.DeepEqual(got, want) {
			t.Fatalf("step %d: the faults and the forecast get\n%+v\nwant\n%+v", step, got, want)
		}
	}
	if ownForecasts == 0 {
		t.Error("the node has never made a forecast while it omitted the copies")
	}
}

func TestScrapesThatShareResultsDoNotChangeThePagesOfOthers(t *testing.T) {
	ctx := t.Context()
	api, _ := pveServer(t, pveReplies(6, 150))
	resources, err := api.Resources(ctx)
	if err != nil {
		t.Fatal(err)
	}
	c := &changingCluster{now: time.Unix(1_800_000_000, 0)}
	c.change(rand.New(rand.NewPCG(1, 2)), resources)
	c.sixNodes = sixNodes{self: 4}
	e := c.newExporter(t)
	page := func(r Reduction) string {
		families, _ := e.Scrape(ctx, Filter{}).Reduced(ctx, r).Gather()
		return text(t, families)
	}
	var scrapes sync.WaitGroup
	defer scrapes.Wait()
	for _, r := range []Reduction{{}, {Copies: 3}, {SeenStates: true}, {Copies: 3, SeenStates: true, NoUsage: true}} {
		want := page(r)
		scrapes.Go(func() {
			for range 5 {
				if page(r) != want {
					t.Errorf("the page of %+v has changed", r)
				}
			}
		})
	}
}
