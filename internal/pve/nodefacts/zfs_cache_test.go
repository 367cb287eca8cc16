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

func TestAHistoryThatHangsIsRequestedOnceForAllNodes(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	members := pve.Members{Node: "pve1"}
	for _, name := range []string{"pve1", "pve2", "pve3"} {
		members.Nodes = append(members.Nodes, pve.Member{Name: name, Online: pve.Bool{V: true, Known: true}})
	}
	round := func() {
		s.now = s.now.Add(time.Hour)
		s.Observe(nodefacts.Nodes(members, nil, nil))
		s.Round(t.Context())
	}
	round()
	want(t, "the sizes", fmt.Sprint(s.ZFSCacheSizes()), "map[pve1:0 pve2:0 pve3:0]")

	before := len(s.sim.Calls())
	s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/rrddata", Status: 596, Reason: "Connection timed out"})
	for range 3 {
		s.restart()
		round()
	}

	var asked []string
	for _, call := range s.sim.Calls()[before:] {
		if strings.HasSuffix(call.Path, "/rrddata") {
			asked = append(asked, call.Path)
		}
	}
	want(t, "requests", fmt.Sprint(asked), "[/nodes/pve1/rrddata /nodes/pve2/rrddata]")
	want(t, "the node that is blocked", s.Hangs()[0].Node, "pve1")
}
