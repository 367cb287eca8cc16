package shutdown

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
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
		{name: "its task hangs", stop: asked, waited: time.Minute + forceStopTime, hasTask: true, want: stopKill},
		{name: "the time limit is near", stop: asked, overdue: true, hasTask: true, want: stopKill},
		{name: "killed already", stop: guestStop{began: began, killed: began}, overdue: true, want: stopWait},
	} {
		if got := tt.stop.next(began.Add(tt.waited), time.Minute, tt.overdue, tt.hasTask); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}

// HA is never disarmed, so the shutdown waits for it again when the guests are off. A slow guest starts in that time.
func TestAGuestThatStartsDuringTheLastWaitForHAIsStopped(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/cluster/ha/status/disarm-ha", Status: 200, Body: `{"data":null}`})
	l.Fake.IgnoreShutdown(300)
	l.after(5*time.Minute, func() { l.Fake.StartGuest(300) })
	ranAtPowerOff := false
	l.OnEvent("set the OSD flag", func() { ranAtPowerOff = l.runs(300) })

	r := l.shutDown(Shutdown{Within: 15 * time.Minute, Here: "pve1"})

	if ranAtPowerOff || !slices.Contains(r.Forced, "vm:300 (spare)") || len(r.Unstopped) > 0 {
		t.Errorf("vm:300 ran at the end: %t; forced %q, not stopped %q", ranAtPowerOff, r.Forced, r.Unstopped)
	}
}
