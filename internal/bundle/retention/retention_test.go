package retention

import "testing"

func TestTheHistoryGetsHalfOfTheFreeSpaceAndLosesNothing(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for _, c := range []struct{ used, free, want int64 }{
		{0, 61 * gib, 30 * gib},
		{0, 5 * gib, 2560 * mib},
		{20 * gib, 10 * gib, 25 * gib},
		{3*gib + mib, 0, 3*gib + 128*mib},
		{0, 0, 128 * mib},
	} {
		if got := limit(c.used, c.free); got != c.want {
			t.Errorf("with %d MiB of data and %d MiB free, the limit is %d MiB, want %d", c.used/mib, c.free/mib, got/mib, c.want/mib)
		}
	}
}
