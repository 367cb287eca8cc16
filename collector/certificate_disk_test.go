package collector

import "testing"

func TestTheDiskOfPrometheusIsNearFullBelowATenthUnlessItIsLarge(t *testing.T) {
	const gib = 1 << 30
	for space, want := range map[DiskSpace]bool{
		{Used: 7 * gib, Available: gib}:       false,
		{Used: 10 * gib, Available: gib}:      true,
		{Used: 990 * gib, Available: 6 * gib}: false,
		{Used: 990 * gib, Available: 4 * gib}: true,
		{}:                                    false,
	} {
		if got := space.isNearFull(); got != want {
			t.Errorf("%+v: got %v, want %v", space, got, want)
		}
	}
}
