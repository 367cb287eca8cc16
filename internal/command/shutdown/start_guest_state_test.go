package shutdown

import (
	"testing"
	"time"
)

func TestStateAfterTries(t *testing.T) {
	for _, tt := range []struct {
		name           string
		tries, refused int
		since          time.Duration
		want           guestState
	}{
		{"not tried yet", 0, 0, time.Hour, guestReady},
		{"just tried", 1, 0, time.Second, guestStarting},
		{"in the pause", 2, 0, 39 * time.Second, guestRetry},
		{"after the pause", 2, 0, 40 * time.Second, guestReady},
		{"all tries have failed", 4, 0, 20 * time.Second, guestFailed},
		{"all requests were refused", 4, 4, 20 * time.Second, guestBlocked},
		{"refused requests are repeated", 4, 4, time.Minute, guestReady},
	} {
		s := guestStart{tries: tt.tries, refused: tt.refused, refusal: errNoNode}
		if got, _ := s.stateAfterTries(tt.since); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}
