package lab

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestABareLabRefusesWhatItCannotBuild(t *testing.T) {
	l := newLab(Options{Dir: t.TempDir(), Nodes: emptyNodes, Bare: true})
	if err := l.saveMade(made{Members: 1}); err != nil {
		t.Fatal(err)
	}
	type params = map[string]string
	const join, cephInit, pool = "POST /cluster/config/join", "POST /nodes/{node}/ceph/init", "POST /nodes/{node}/ceph/pool"
	for _, tt := range []struct {
		name   string
		call   string
		node   int
		params params
		says   string // empty: it is accepted
	}{
		{"the next node", join, 2, params{"link0": "10.77.0.2,priority=10", "link1": "priority=5,address=10.77.1.2"}, ""},
		{"another node", join, 3, params{"link0": "10.77.0.3", "link1": "10.77.1.3"}, "the next is pve2, not pve3"},
		{"one link", join, 2, params{"link0": "10.77.0.2"}, "exactly two links, 0 at 10.77.0.2 and 1 at 10.77.1.2"},
		{"three links", join, 2, params{"link0": "10.77.0.2", "link1": "10.77.1.2", "link2": "10.77.2.2"}, "exactly two links"},
		{"exchanged links", "POST /cluster/config", 1, params{"link0": "10.77.1.1", "link1": "10.77.0.1"}, "exactly two links"},
		{"the network of Ceph", cephInit, 1, params{"network": "10.77.1.0/24"}, ""},
		{"another public network", cephInit, 1, params{"network": "10.77.0.0/24"}, "only the network 10.77.1.0/24"},
		{"another cluster network", cephInit, 1, params{"network": "10.77.1.0/24", "cluster-network": "10.77.0.0/24"}, "only the network"},
		{"a pool", pool, 1, params{"pg_num": "512"}, ""},
		{"a large pool", pool, 1, params{"pg_num": "1024"}, "at most 512 placement groups"},
		{"an erasure code", pool, 1, params{"erasure-coding": "k=2,m=1"}, "its pools are replicated"},
		{"CephFS", "POST /nodes/{node}/ceph/mds/{name}", 1, nil, "no CephFS"},
		{"a storage", "POST /storage", 1, nil, ""},
	} {
		err := l.checkBuildable(pvesim.Change{Call: tt.call, Node: tt.node, Params: tt.params})
		if tt.says == "" && err != nil {
			t.Errorf("%s: %v", tt.name, err)
		}
		if tt.says != "" && (err == nil || !strings.HasPrefix(err.Error(), "the demo cannot build this: ") || !strings.Contains(err.Error(), tt.says)) {
			t.Errorf("%s: %v, want a refusal with %q", tt.name, err, tt.says)
		}
	}
}
