package shutdown

import (
	"testing"
	"time"
)

func TestRequestAfterAnotherOne(t *testing.T) {
	now := time.Unix(1000, 0)
	soon := now.Add(time.Minute)
	past := now.Add(-time.Second)
	asked := request{Off: true, At: now.Add(-time.Minute)}
	for _, tt := range []struct {
		name      string
		last      request
		overruled bool
		end       time.Time
	}{
		{name: "no request"},
		{name: "a later start wins", last: request{At: past}, overruled: true},
		{name: "a start from a wrong clock does not", last: request{At: soon}},
		{name: "a running shutdown keeps its limit", last: request{Off: true, End: soon}, end: soon},
		{name: "a limit that has passed is dropped", last: request{Off: true, End: past}},
		{name: "a held shutdown has no limit to keep", last: request{Off: true, Phase: phaseHeld, End: soon}},
	} {
		if got := tt.last.overrules(asked, now); got != tt.overruled {
			t.Errorf("%s: overruled is %v", tt.name, got)
		}
		if got := asked.following(tt.last, now); !got.End.Equal(tt.end) || !got.At.After(tt.last.At) {
			t.Errorf("%s: got %+v", tt.name, got)
		}
	}
}
