package nodes

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"
)

func TestTheNewestReplicationSnapshotOfEachDatasetCounts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		out, want := "", map[string]time.Time{}
		for range random.IntN(12) {
			dataset := fmt.Sprint("tank/my vms/vm-105-disk-", random.IntN(3))
			seconds := 1 + random.Int64N(2e9)
			if random.IntN(3) == 0 {
				out += fmt.Sprintf("%s@before_update_%d__\n", dataset, seconds)
				continue
			}
			out += fmt.Sprintf("%s@__replicate_105-%d_%d__\n", dataset, random.IntN(3), seconds)
			want[dataset] = time.Unix(max(seconds, want[dataset].Unix()), 0)
		}
		if have, err := parseReplicaTimes(out); err != nil || !maps.Equal(have, want) {
			t.Fatalf("%q: %v, %v; want %v", out, have, err, want)
		}
	}
	if _, err := parseReplicaTimes("The ZFS modules are not loaded.\n"); err == nil {
		t.Error("a message counts as an empty list")
	}
}
