package cluster

import "testing"

func TestTheUseOfMemoryIsUnknownWithoutOneOfItsValues(t *testing.T) {
	for name, tt := range map[string]struct {
		used  int64
		cache map[string]int64
		known bool
	}{
		"all values":      {95, map[string]int64{"pve1": 0}, true},
		"no cache of ZFS": {95, nil, false},
		"no used memory":  {0, map[string]int64{"pve1": 0}, false},
	} {
		n := Node{Name: "pve1", Online: true, Memory: 100, MemoryUsed: tt.used}
		s := State{Quorate: new(true), Nodes: []Node{n}, Headroom: Headroom{ZFSCache: tt.cache}}
		if _, known := s.MemoryUse(n); known != tt.known {
			t.Errorf("%s: known is %t", name, known)
		}
	}
}
