package opchaos

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// Each case is a shutdown within 3 minutes, made by hand: the order ends after 25 s, and the time of the guests after 75 s.
func TestIdleTimeIsNotExempted(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		stopTime            time.Duration // of the guest that shuts down first
		askFirst, askSecond time.Duration
		sshDown             bool // on a node without guests
		undo                bool // after 30 s
		want                []string
	}{
		"both are asked in time":     {stopTime: 10 * s, askFirst: 3 * s, askSecond: 16 * s},
		"the first one hangs":        {stopTime: never, askFirst: 3 * s, askSecond: 26 * s},
		"a pause at the beginning":   {stopTime: 5 * s, askFirst: 15 * s, askSecond: 23 * s, want: []string{"idle: no cause"}},
		"a pause between the groups": {stopTime: 2 * s, askFirst: 3 * s, askSecond: 20 * s, want: []string{"idle: no cause"}},
		"the order does not end":     {stopTime: never, askFirst: 3 * s, askSecond: 50 * s, want: []string{"idle: no cause"}},
		"a pause breaks the order": {
			stopTime: 15 * s, askFirst: 20 * s, askSecond: 26 * s,
			want: []string{"idle: no cause", "order: after idle time"},
		},
		"a pause gets a guest killed": {
			stopTime: 65 * s, askFirst: 20 * s, askSecond: 26 * s,
			want: []string{"idle: no cause", "killed: after idle time"},
		},
		"a known cause does not excuse a long pause": {
			stopTime: s, askFirst: 50 * s, askSecond: 55 * s, sshDown: true,
			want: []string{"idle: API or SSH of a node fails", "idle: API or SSH of a node fails, longer than known"},
		},
		"the time limit ends with --undo": {
			stopTime: 100 * s, askFirst: 3 * s, askSecond: 26 * s, undo: true,
			want: []string{"killed: " + string(killedByStop)},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(plan{shape: shape{
				nodes: 3, version: version9, upsNode: 1, bootTimes: make([]time.Duration, 3),
				guests: []guestShape{{home: 1, order: 2, stopTime: c.stopTime}, {home: 2, order: 1, stopTime: s}},
			}}, false)
			defer w.endActivities()
			w.processStarted(&process{args: []string{opShutdown, "--yes", "--within", "3m"}})
			w.after(nil, c.askFirst, func() { w.pressPowerButton(w.guests[0], byQuorate) })
			w.after(nil, c.askSecond, func() { w.pressPowerButton(w.guests[1], byQuorate) })
			w.after(nil, 75*s, func() { w.guestKilled(w.guests[0], killedByStop, byQuorate) })
			w.nodes[2].sshDown = c.sshDown
			if c.undo {
				w.after(nil, 30*s, func() { w.want(false) })
			}
			for range 90 {
				w.tick()
			}
			var got []string
			for _, v := range w.violations {
				got = append(got, v.sort())
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: violations %q, want %q\n%s", name, got, c.want, w.story(len(w.diary)))
			}
		})
	}
}
