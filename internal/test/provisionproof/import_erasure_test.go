package provisionproof

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// The codes 3+1 and 2+2 both give a pool with size 4 and min_size 3.
func TestImportReadsErasureCodesAndDoesNotGuessThem(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	apply(t, w)
	s, _, _ := newSession(t, w, provision.FormatText)
	for name, code := range map[string]string{"a": "k=3,m=1", "b": "k=2,m=2", "c": "k=2,m=1"} {
		pool := pve.Params{"name": name, "erasure-coding": code, "pg_num": 8, "add_storages": false}
		must(t, s.Nodes.API("pve1").Do(t.Context(), "POST", "/nodes/pve1/ceph/pool", pool, nil))
	}
	w.Fake.Advance(time.Minute)

	imported := func(want map[string]spec.Erasure) string {
		t.Helper()
		c, err := s.Import(t.Context())
		must(t, err)
		got := map[string]spec.Erasure{}
		for _, p := range c.Spec.Ceph.Pools {
			if p.Erasure != nil {
				got[p.Name] = *p.Erasure
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got)\n%s", diff)
		}
		text, err := spec.Marshal(c)
		must(t, err)
		return string(text)
	}
	imported(map[string]spec.Erasure{"a": {K: 3, M: 1}, "b": {K: 2, M: 2}, "c": {K: 2, M: 1}})

	w.Fake.Inject(pvesim.Rule{Command: "osd dump", Status: 1})
	text := imported(map[string]spec.Erasure{"c": {K: 2, M: 1}})
	if !strings.Contains(text, "# pool a: its erasure code cannot be read") || strings.Contains(text, "a-metadata") {
		t.Errorf("the pool is not left out with a note:\n%s", text)
	}
}
