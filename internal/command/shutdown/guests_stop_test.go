package shutdown

import (
	"testing"
	"time"
)

func TestNextActionForAGuestThatShutsDown(t *testing.T) {
	began := time.Unix(1000, 0)
	asked := guestStop{began: began, asked: began}
	for _, tt := range []struct {
		name             string
		stop             guestStop
		waited           time.Duration
		overdue, hasTask bool
		want             stopAction
	}{
		{name: "not asked yet", stop: guestStop{began: began}, want: stopAsk},
		{name: "just asked", stop: asked, waited: time.Second, hasTask: true, want: stopWait},
		{name: "its task still has time to kill it", stop: asked, waited: time.Minute, hasTask: true, want: stopAsk},
		{name: "its task has ended", stop: asked, waited: time.Minute, want: stopKill},
		{name: "its task hangs", stop: asked, waited: time.Minute + killTime, hasTask: true, want: stopKill},
		{name: "the time limit is near", stop: asked, overdue: true, hasTask: true, want: stopKill},
		{name: "killed already", stop: guestStop{began: began, killed: began}, overdue: true, want: stopWait},
	} {
		if got := tt.stop.next(began.Add(tt.waited), time.Minute, tt.overdue, tt.hasTask); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}
