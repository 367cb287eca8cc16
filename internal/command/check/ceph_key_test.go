package check

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
)

func TestAKeyOfTheOldTypeFailsIfCephHasTheNewOne(t *testing.T) {
	for _, tt := range []struct {
		name   string
		key    cephconf.KeyType
		raised float64
		fails  bool
	}{
		{"old key", cephconf.AES, 1, true},
		{"old key, and Ceph does not report it", cephconf.AES, 0, false},
		{"the old key is that of another client", cephconf.AES256K, 1, false},
		{"the key was not read", "", 1, false},
	} {
		s := scrape(t, map[string]float64{
			"ceph_health_status": 1,
			"ceph_health_detail|name=AUTH_INSECURE_CLIENT_KEY_TYPE,severity=HEALTH_WARN": tt.raised,
		})
		specs := slices.DeleteFunc(collector.Specs(), func(c collector.Spec) bool { return c.Name != "ceph" })
		got := Machine{Specs: specs, Running: &s, CephKey: tt.key}.Collectors(t.Context())
		want := []Item{{"Ceph", OK, "HEALTH_WARN", ""}}
		if tt.fails {
			want = append(want, Item{"key of the Ceph user", Failed, "has the insecure type aes", "quorate setup"})
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", tt.name, got, want)
		}
	}
}
