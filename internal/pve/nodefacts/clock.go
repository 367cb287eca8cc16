package nodefacts

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// suspectOffset is the difference of two clocks from which they are compared each minute. A slow request does not reach it.
const suspectOffset = 30 * time.Second

// otherClocks returns the fact of how far the clocks of two other nodes are ahead of that of self. So each node is asked by two others.
func otherClocks(r *Reader, self string) Fact[time.Duration] {
	return Fact[time.Duration]{
		Name:     "the time",
		Lane:     InProxy,
		Every:    time.Hour,
		Unwanted: "the clock is compared with those of two other nodes",
		Wanted: func(n Node) bool { // the Reader has its lock
			var after, before []string
			for _, other := range r.sortedNodes() {
				switch {
				case !other.Online, other.Name == self:
				case other.Name > self:
					after = append(after, other.Name)
				default:
					before = append(before, other.Name)
				}
			}
			place := slices.Index(append(after, before...), n.Name)
			return place == 0 || place == 1
		},
		EveryAfter: func(_ Node, ahead time.Duration) time.Duration {
			if ahead.Abs() > suspectOffset {
				return faultInterval
			}
			return 0
		},
		Read: func(ctx context.Context, api pve.API, node string, _ time.Duration) (time.Duration, error) {
			clock, err := pve.ReadNodeClock(ctx, api, node)
			return clock.Time.Sub(r.now()).Round(time.Second), err
		},
	}
}

// ClockError returns how far the clock of this node is from the others. Of two online nodes, both have their difference, because nothing
// shows which one is wrong.
func (l *Local) ClockError() (_ time.Duration, isKnown bool) {
	var ahead []time.Duration
	for _, one := range l.clocks.Recent() {
		ahead = append(ahead, one)
	}
	if len(ahead) == 1 && len(l.onlineNodes()) == 2 {
		return ahead[0].Abs(), true
	}
	return UsualOffset(ahead).Abs(), len(ahead) >= 2
}

// UsualOffset takes how far some clocks are ahead of ours, and returns the median of all, including ours. So one wrong clock does not make
// the others look wrong. Of two values in the middle, it takes the one that is nearer to our clock.
func UsualOffset(ahead []time.Duration) time.Duration {
	all := append([]time.Duration{0}, ahead...)
	slices.Sort(all)
	lower, upper := all[(len(all)-1)/2], all[len(all)/2]
	if lower.Abs() < upper.Abs() {
		return lower
	}
	return upper
}
