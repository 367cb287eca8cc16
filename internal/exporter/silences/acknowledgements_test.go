package silences

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

func TestAnAcknowledgementEndsIfNothingShowsThatItsFaultLasts(t *testing.T) {
	for name, tt := range map[string]struct {
		isDown, isBlind bool
		after           time.Duration
		wantsEnd        bool
	}{
		"it fires":                    {after: time.Hour},
		"on a held value":             {isBlind: true, after: time.Hour, wantsEnd: true},
		"Prometheus restarts":         {isDown: true, after: 4 * time.Minute},
		"Prometheus stays unreadable": {isDown: true, after: 6 * time.Minute, wantsEnd: true},
	} {
		start := time.Now().Truncate(time.Minute)
		var hasEnded atomic.Bool
		programs := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var values []string
			for at := start; !at.After(start.Add(tt.after)); at = at.Add(RuleInterval) {
				values = append(values, fmt.Sprintf(`[%d,"1"]`, at.Add(RuleInterval).Unix()))
			}
			const matrix = `{"status":"success","data":{"resultType":"matrix","result":[%s]}}`
			switch {
			case r.Method == http.MethodDelete:
				hasEnded.Store(true)
			case r.URL.Path == "/api/v2/silences":
				_, _ = io.WriteString(w, `[{"id":"1","matchers":[{"name":"alertname","value":"NodeDown"}],
					"createdBy":"ann (acknowledgement)","startsAt":"`+start.Format(time.RFC3339)+`"}]`)
			case tt.isDown:
				w.WriteHeader(http.StatusServiceUnavailable)
			case tt.isBlind || strings.Contains(r.FormValue("query"), "ALERTS"):
				fmt.Fprintf(w, matrix, `{"metric":{"alertname":"NodeDown"},"values":[`+strings.Join(values, ",")+`]}`)
			default:
				fmt.Fprintf(w, matrix, "")
			}
		}))
		t.Cleanup(programs.Close)

		s := &stack{Client: prom.Direct(programs.URL, programs.URL)}
		current, _, err := s.AllSilences(t.Context())
		k := New(Config{Interval: RuleInterval, Log: slog.New(slog.DiscardHandler)})
		k.startedAt = start
		k.endAcknowledgements(t.Context(), s, start.Add(tt.after), nil, current)
		if err != nil || hasEnded.Load() != tt.wantsEnd {
			t.Errorf("%s: ended: %t, error: %v", name, hasEnded.Load(), err)
		}
	}
}

func TestATimeThatRunsOutIsNoWorseFault(t *testing.T) {
	a := prom.Alert{Annotations: map[string]string{"summary": "The token expires in 23h 59m 58s"}}
	if isWorse, _ := new(stack).isWorse(t.Context(), Acknowledgement{Summary: "The token expires in 1d 0h 0m 3s"}, a, RuleInterval); isWorse {
		t.Error("it is worse")
	}
}

func TestTheNumberOfSilencesIsLimited(t *testing.T) {
	for _, l := range []Listing{{ownCurrent: 100}, {ownCurrent: 1, ownEnded: 999}} {
		if _, isRefused := New(Config{}).add(t.Context(), l, prom.NewSilence{}, request()).(RefusedError); !isRefused {
			t.Errorf("%+v: a further one is not refused", l)
		}
	}
	if n := countOwn([]prom.Silence{{By: "ann (acknowledgement)"}, {By: "ann (status page)"}, {By: "root@pve1"}}); n != 2 {
		t.Errorf("%d silences count, want 2", n)
	}
}
