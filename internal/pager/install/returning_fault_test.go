package install

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

// Alertmanager does not log the end of a silenced alert, so it takes the next start for a repetition.
func TestAFaultThatReturnsAfterASilenceIsSent(t *testing.T) {
	for _, severity := range []string{"critical", "warning"} {
		t.Run(severity, func(t *testing.T) {
			t.Parallel()
			people := &inbox{}
			hook := httptest.NewServer(people)
			defer hook.Close()

			c := config(t, "generic+"+hook.URL+"/?template=json")
			c.Pagers = c.Pagers[:1]
			n := startNode(t, c, c.Pagers[0], http.DefaultClient,
				"repeat_interval: 14m50s", "repeat_interval: 3s",
				"group_wait: 30s", "group_wait: 1s",
				"group_interval: 1m0s", "group_interval: 1s",
				"group_interval: 5m", "group_interval: 1s",
			)
			poll.Until(t, "Alertmanager", func() bool {
				_, err := n.chain.Alerts(t.Context(), `alertname="Fault"`)
				return err == nil
			})

			postAlert := func(summary string, start, end time.Time) {
				t.Helper()
				const alert = `[{"labels":{"alertname":"Fault","severity":%q},"annotations":{"summary":%q},"startsAt":%q,"endsAt":%q}]`
				body := fmt.Sprintf(alert, severity, summary, start.Format(time.RFC3339Nano), end.Format(time.RFC3339Nano))
				if code, text := post(t, n.alertsURL, body); code != http.StatusOK {
					t.Fatal(code, text)
				}
			}

			start := time.Now()
			postAlert("The first fault", start, start.Add(time.Hour))
			poll.Until(t, "the first fault", func() bool { return people.with("The first fault") > 0 })

			request := prom.NewSilence{Selector: prom.Selector{Alert: "Fault"}, Begins: start, Ends: start.Add(time.Hour), By: "root@pve1"}
			silence, err := n.chain.AddSilence(t.Context(), request)
			if err != nil {
				t.Fatal(err)
			}
			postAlert("The first fault", start, start.Add(time.Millisecond))
			postAlert("The second fault", time.Now(), start.Add(time.Hour))
			if err := n.chain.EndSilence(t.Context(), silence); err != nil {
				t.Fatal(err)
			}

			poll.Until(t, "the second fault", func() bool { return people.with("The second fault") > 0 })
		})
	}
}
