package nodefacts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestSharedMemoryIsReadOnlyIfTheHistoryLacksTheCache(t *testing.T) {
	for _, tt := range []struct {
		version  pvesim.Version
		want     string
		requests int
	}{
		{pvesim.V84, "map[pve2:4096]", 2},
		{pvesim.V92, "map[]", 0},
	} {
		t.Run(fmt.Sprint(tt.version), func(t *testing.T) {
			s := newSite(t, pvesim.Options{Version: tt.version})
			s.node.IsEndpoint = true
			s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/status", Status: 200, Body: `{"data":{"ksm":{"shared":4096}}}`})
			s.play(15 * time.Minute)

			want(t, "the bytes", fmt.Sprint(s.SharedMemory.Recent()), tt.want)
			want(t, "requests", s.requests("status"), tt.requests+1) // one is for the version
		})
	}
}
