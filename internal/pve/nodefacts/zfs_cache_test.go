package nodefacts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestTheCacheOfZFSIsKnownWithoutPoolsOrWithProxmoxVE9(t *testing.T) {
	for _, tt := range []struct {
		version pvesim.Version
		cache   int64
		want    string
	}{
		{pvesim.V92, 6 << 30, "map[pve2:6442450944]"},
		{pvesim.V92, 0, "map[pve2:0]"},
		{pvesim.V84, 6 << 30, "map[]"},
		{pvesim.V84, 0, "map[pve2:0]"},
	} {
		t.Run(fmt.Sprint(tt.version, " with ", tt.cache), func(t *testing.T) {
			s := newSite(t, pvesim.Options{Version: tt.version})
			s.node.IsEndpoint = true
			if tt.cache > 0 {
				s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "ONLINE"})
				s.sim.FillZFSCache(2, tt.cache)
			}
			s.play(2 * time.Minute)

			want(t, "the sizes", fmt.Sprint(s.ZFSCacheSizes()), tt.want)
			want(t, "the source", s.source(nodefacts.OfSystemd), "up")
			want(t, "a certificate is read", s.CertificateEnds.Recent()["pve2"].IsZero(), false)
		})
	}
}

// A routerAPI has the URL of each node.
type routerAPI struct {
	nodefacts.API
	clients map[string]*pve.Client
}

func (a routerAPI) ClientOf(node string) *pve.Client { return a.clients[node] }

// historySite returns a site with three nodes that have a cache, and a function that plays its scrapes, which ask pve1.
func historySite(t *testing.T, urls ...int) (s *site, play func(time.Duration)) {
	s = newSite(t, pvesim.Options{})
	members := pve.Members{Node: "pve1"}
	for i := 1; i <= 3; i++ {
		members.Nodes = append(members.Nodes, pve.Member{Name: fmt.Sprint("pve", i), Online: pve.Bool{V: true, Known: true}})
		s.sim.SetZFSPools(i, pvesim.ZFSPool{Name: "rpool", Health: "ONLINE"})
		s.sim.FillZFSCache(i, int64(i))
	}

	router := routerAPI{s.api, map[string]*pve.Client{}}
	for _, i := range urls {
		router.clients[fmt.Sprint("pve", i)] = s.client(i)
	}
	s.api = router
	s.restart()

	return s, func(d time.Duration) {
		for range d / time.Minute {
			s.now = s.now.Add(time.Minute)
			s.Observe(nodefacts.Nodes(members, nil, nil))
			s.Round(t.Context())
		}
	}
}

func TestAnotherNodeGivesTheCachesIfOneFails(t *testing.T) {
	for name, tt := range map[string]struct {
		rule    pvesim.Rule
		maxGaps int // the nodes are asked at the same time, so another one can take over in the same round or in the next
	}{
		"its rrdcached hangs": {pvesim.Rule{Path: "/nodes/*/rrddata", Node: 1, Status: 596, Reason: "Connection timed out"}, 0},
		"its systemctl hangs": {pvesim.Rule{Path: "/nodes/pve1/services/*/state", Status: 596, Reason: "Connection timed out"}, 0},
		"one answer is lost":  {pvesim.Rule{Path: "/nodes/*/rrddata", Node: 1, Times: 1, LoseReply: true}, 0},
		"it has no history":   {pvesim.Rule{Path: "/nodes/*/rrddata", Node: 1, Status: 500, Reason: "RRD error"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s, play := historySite(t, 1, 2, 3)
			play(time.Minute)
			s.sim.Inject(tt.rule)

			gaps := 0
			for range 14 { // longer than a value is recent
				play(time.Minute)
				if fmt.Sprint(s.ZFSCacheSizes()) != "map[pve1:1 pve2:2 pve3:3]" {
					gaps++
				}
			}
			if gaps > tt.maxGaps {
				t.Errorf("%d scrapes without the sizes, want at most %d", gaps, tt.maxGaps)
			}
		})
	}
}

func TestAHistoryThatHangsIsRequestedOnceForAllNodes(t *testing.T) {
	s, play := historySite(t, 1)
	s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/rrddata", Status: 596, Reason: "Connection timed out"})
	for range 3 {
		s.restart()
		play(6 * time.Minute)
	}

	var asked []string
	for _, call := range s.sim.Calls() {
		if strings.HasSuffix(call.Path, "/rrddata") {
			asked = append(asked, call.Path)
		}
	}
	want(t, "requests", fmt.Sprint(asked), "[/nodes/pve1/rrddata /nodes/pve2/rrddata]")
	want(t, "the node that is blocked", s.Hangs()[0].Node, "pve1")
}

func TestAHistoryThatHangsBehindALoadBalancerBlocksOneWorker(t *testing.T) {
	s, _ := historySite(t) // no node has a URL of its own
	s.sim.Inject(pvesim.Rule{Path: "/nodes/*/rrddata", Node: 1, Status: 596, Reason: "Connection timed out"})

	online := pve.Bool{V: true, Known: true}
	members := pve.Members{Nodes: []pve.Member{{Name: "pve1", Online: online}, {Name: "pve2", Online: online}, {Name: "pve3", Online: online}}}
	for i := range 9 { // each scrape reaches another node, and each request for a history reaches pve1
		members.Node = members.Nodes[i%3].Name
		s.now = s.now.Add(time.Minute)
		s.Observe(nodefacts.Nodes(members, nil, nil))
		s.Round(t.Context())
	}

	requests := 0
	for _, call := range s.sim.Calls() {
		if strings.HasSuffix(call.Path, "/rrddata") {
			requests++
		}
	}
	want(t, "requests that hang on pve1", requests, 1)
}
