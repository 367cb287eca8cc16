package runner

import (
	"strings"
	"testing"
	"time"
)

func TestTheLastEventsAreNotLostSilently(t *testing.T) {
	for outage, want := range map[time.Duration]string{
		followInterval / 2: "last step",
		time.Hour:          "cannot read the last events of the operation: ",
	} {
		inBubble(t, tenMinutes, func(t *testing.T, m *machine) {
			dir := directory{m, "a"}
			m.files[dir.path(eventsFile)] = `{"event":"change","text":"last step"}` + "\n"
			m.files[dir.path(resultFile)] = `{"exit":6}`
			m.refuse = "tail"
			defer time.AfterFunc(outage, func() { m.with(func() { m.refuse = "" }) }).Stop()

			wantResult(t, m.follow(t.Context(), m.follower(request("a"))), 6, "")
			if len(m.events) != 1 || !strings.HasPrefix(m.events[0], want) {
				t.Errorf("the events cannot be read for %s: got %q, want %q", outage, m.events, want)
			}
		})
	}
}
