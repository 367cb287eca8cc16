package wait

import "time"

// ClockStep returns how far the wall clock was set forward between two results of time.Now. It is negative if the clock was set back, and
// 0 if one of the times lacks a reading of the monotonic clock.
func ClockStep(earlier, later time.Time) time.Duration {
	return later.Round(0).Sub(earlier.Round(0)) - later.Sub(earlier)
}
