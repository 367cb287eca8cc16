package nodefacts_test

import (
	"fmt"
	"testing"
	"time"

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
			if tt.cache > 0 {
				s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "ONLINE"})
				s.sim.FillZFSCache(2, tt.cache)
			}
			s.play(2 * time.Minute)

			want(t, "the sizes", fmt.Sprint(s.ZFSCacheSizes()), tt.want)
			want(t, "the source", s.source(nodefacts.InProxy), "up")
			want(t, "a certificate is read", s.CertificateEnds.Recent()["pve2"].IsZero(), false)
		})
	}
}
