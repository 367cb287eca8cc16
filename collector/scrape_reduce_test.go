package collector

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
)

// sixNodes is a cluster with a guest on each node, as one node sees it.
type sixNodes struct {
	PVEAPI
	self       int
	lost       []int
	noQuorum   bool
	noCorosync bool
	monitors   []int
	haState    string
	partition  []int    // the nodes that reach each other without quorum
	tags       pve.Text // of each guest
}

func (c *sixNodes) ClusterStatus(context.Context) (pve.Members, error) {
	return pve.Members{Name: "home", Quorate: !c.noQuorum, Nodes: []pve.Member{{Name: "pve1", Online: pve.Bool{V: true, Known: true}}}}, nil
}

func (c *sixNodes) Resources(context.Context) (all []pve.Resource, _ error) {
	for n := 1; n <= 6; n++ {
		all = append(all, pve.Resource{ID: fmt.Sprint("qemu/10", n), Type: "qemu", Node: fmt.Sprint("pve", n), Status: "running", Tags: c.tags, Mem: pve.Int{V: 1, Known: true}})
	}
	return append(all, pve.Resource{ID: "node/pve1", Type: "node", Node: "pve1", Status: "online", Mem: pve.Int{V: 1, Known: true}}), nil
}

func (c *sixNodes) corosync(context.Context) (corosync.Snapshot, error) {
	if c.noCorosync {
		return corosync.Snapshot{}, errors.New("no answer")
	}
	s := corosync.Snapshot{Quorate: !c.noQuorum, SelfID: uint32(c.self)}
	for n := 6; n >= 1; n-- {
		isInQuorum := !c.noQuorum && !slices.Contains(c.lost, n)
		isUp := n == c.self || isInQuorum || slices.Contains(c.partition, n)
		s.Members = append(s.Members, corosync.Member{ID: uint32(n), Name: fmt.Sprint("pve", n), Up: isUp})
	}
	return s, nil
}

func (c *sixNodes) ceph(context.Context) (ceph.Snapshot, error) {
	s := ceph.Snapshot{HasMon: true}
	s.Mon.Status.Health.Status = "HEALTH_OK"
	s.Mon.MonMap = &ceph.MonMap{Daemons: map[string]ceph.Daemon{}}
	for rank, n := range c.monitors {
		name := fmt.Sprint("pve", n)
		s.Mon.MonMap.Mons = append(s.Mon.MonMap.Mons, ceph.Mon{Rank: rank, Name: name})
		s.Mon.MonMap.Daemons[name] = ceph.Daemon{Name: name, Hostname: name + ".example.com"}
		if !slices.Contains(c.lost, n) {
			s.Mon.Status.Quorum = append(s.Mon.Status.Quorum, rank)
		}
	}
	return s, nil
}

// exporter returns a function that scrapes the node.
func (c *sixNodes) exporter(t *testing.T) func(Filter, Reduction) MetricSet {
	t.Helper()
	ha := func(context.Context) (hawatch.View, error) {
		return hawatch.View{HA: pve.HA{Quorate: true, Services: []pve.HAService{{SID: "vm:101", State: pve.HAState(c.haState)}}}}, nil
	}
	now := time.Now()
	e, err := NewExporter([]Spec{CorosyncSpec(), PVESpec(), HASpec(), CephSpec()}, Sources{Corosync: c.corosync, PVE: &PVESource{API: c}, HA: ha, Ceph: c.ceph},
		Options{Clusters: ScopeAll, Timeout: time.Minute, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	return func(f Filter, r Reduction) MetricSet {
		now = now.Add(time.Minute)
		families, err := e.Scrape(t.Context(), f).Reduced(t.Context(), r).Gather()
		if err != nil {
			t.Fatal(err)
		}
		return NewMetricSet(families)
	}
}

func TestThreeNodesExportTheCopies(t *testing.T) {
	for name, tt := range map[string]struct {
		cluster      sixNodes
		guests, ceph []int // nodes that export them
	}{
		"the first ones":                   {sixNodes{monitors: []int{1, 2, 3}}, []int{1, 2, 3}, []int{1, 2, 3}},
		"others replace those that fail":   {sixNodes{monitors: []int{1, 2, 3}, lost: []int{1, 4}}, []int{2, 3, 5}, []int{2, 3, 5}},
		"the first nodes can lack Ceph":    {sixNodes{monitors: []int{6, 5, 4, 3, 2}}, []int{1, 2, 3}, []int{4, 5, 6}},
		"monitors outside of the cluster":  {sixNodes{monitors: []int{7, 8, 9}}, []int{1, 2, 3}, []int{1, 2, 3}},
		"the first three fail":             {sixNodes{lost: []int{1, 2, 3}, partition: []int{4, 5, 6}, noQuorum: true}, []int{4}, []int{4}},
		"each node is alone on its switch": {sixNodes{monitors: []int{1, 2, 3}, noQuorum: true}, []int{1, 2, 3}, []int{1, 2, 3}},
	} {
		var guests, withCeph []int
		for n := 1; n <= 6; n++ {
			c := tt.cluster
			c.self = n
			if slices.Contains(c.lost, n) {
				continue
			}
			scrape := c.exporter(t)
			if scrape(Filter{Collect: []string{"ceph"}}, Reduction{Copies: 3})["ceph_health_status"] != nil {
				withCeph = append(withCeph, n)
			}
			f := scrape(Filter{Exclude: []string{"ceph"}}, Reduction{Copies: 3})
			all := f.Sum("pve_guest_info") == 6
			if all {
				guests = append(guests, n)
			}
			// The rules take these two as evidence that the guests and their HA states are known.
			if (f["pve_node_info"] != nil) != all || (f["pve_ha_quorate"] != nil) != all || f.Is("quorate_scrape_copies_omitted", 1) == all {
				t.Errorf("%s: pve%d has only a part of the copies", name, n)
			}
			up := f.By("pve_up", "id")
			_, hasQuorumState := up["cluster/home"]
			if ownGuest := up[fmt.Sprint("qemu/10", n)] == 1; !hasQuorumState || ownGuest != (all || c.noQuorum) || f["corosync_member_up"] == nil {
				t.Errorf("%s: pve%d exports %v", name, n, up)
			}
		}
		if !slices.Equal(guests, tt.guests) || !slices.Equal(withCeph, tt.ceph) {
			t.Errorf("%s: guests from %v, Ceph from %v; want %v and %v", name, guests, withCeph, tt.guests, tt.ceph)
		}
	}
}

func TestANodeWithoutCorosyncOmitsCopiesOnlyIfItKnowsTheOthers(t *testing.T) {
	c := &sixNodes{self: 5, noCorosync: true}
	scrape := c.exporter(t)
	if f := scrape(Filter{}, Reduction{Copies: 3}); f.Sum("pve_guest_info") != 6 {
		t.Error("a node that has never read corosync omits the guests")
	}
	c.noCorosync = false
	scrape(Filter{}, Reduction{})
	c.noCorosync = true
	if f := scrape(Filter{}, Reduction{Copies: 3}); f["pve_guest_info"] != nil || f.By("pve_up", "id")["qemu/105"] != 1 {
		t.Errorf("after corosync has stopped: %v", f.By("pve_up", "id"))
	}
}

func TestAnIsolatedNodeKeepsTheTagNoAlertOfItsGuests(t *testing.T) {
	c := &sixNodes{self: 5, noQuorum: true, tags: "lab;no-alert"}
	if got := c.exporter(t)(Filter{}, Reduction{Copies: 3}).By("pve_guest_info", "id"); len(got) != 1 || got["qemu/105"] != 1 {
		t.Errorf("got %v", got)
	}
}

func TestAStateThatHasEndedKeepsItsZero(t *testing.T) {
	c := &sixNodes{self: 1, haState: "started"}
	scrape := c.exporter(t)
	for _, want := range []map[string]float64{{"started": 1}, {"started": 0, "error": 1}, {"started": 0, "error": 1}} {
		f := scrape(Filter{}, Reduction{SeenStates: true, NoUsage: true})
		if got := f.By("pve_ha_state", "state"); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("got %v, want %v", got, want)
		}
		if got := f.By("pve_memory_usage_bytes", "id"); len(got) != 1 || got["node/pve1"] != 1 {
			t.Errorf("the usage is %v, want only that of the node", got)
		}
		c.haState = "error"
	}
	if f := scrape(Filter{}, Reduction{}); len(f.By("pve_ha_state", "state")) != len(pve.HAServiceStates()) || f.Sum("pve_memory_usage_bytes") != 7 {
		t.Error("a scrape without parameters lacks series")
	}
}

func TestParametersOfAReduction(t *testing.T) {
	for text, want := range map[string]string{
		"":                              "{0 false false} <nil>",
		"copies=3&states=seen&usage=no": "{3 true true} <nil>",
		"copies=all&usage=yes":          "{0 false false} <nil>",
		"copies=0":                      `parameter copies: expected a number of nodes or all, got "0"`,
		"states=few":                    `parameter states: expected all or seen, got "few"`,
	} {
		query, _ := url.ParseQuery(text)
		r, err := ParseReduction(query.Get)
		if got := fmt.Sprint(r, err); got != want && fmt.Sprint(err) != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

// The rules do not believe a scrape that has the mark for omitted copies.
func TestAScrapeWithCephAndGuestsHasAllCopiesOrNone(t *testing.T) {
	for n, want := range map[int]bool{1: true, 3: true, 4: false, 6: true} {
		c := sixNodes{self: n, monitors: []int{5, 6}}
		f := c.exporter(t)(Filter{}, Reduction{Copies: 3})
		hasGuests, hasCeph := f.Sum("pve_guest_info") == 6, f["ceph_health_status"] != nil
		if hasGuests != want || hasCeph != want || f.Is("quorate_scrape_copies_omitted", 1) == want {
			t.Errorf("pve%d has guests: %t, Ceph: %t, the mark: %v; want all copies: %t", n, hasGuests, hasCeph, f["quorate_scrape_copies_omitted"], want)
		}
	}
}
