package promcheck

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

// withHeartbeat has the places for the URL of the messages, and for that of the heartbeat. Both use the integration for Discord.
const withHeartbeat = `route:
  receiver: me
  group_wait: 0s
  group_by: ['...']
  routes: [{matchers: [alertname = Heartbeat], receiver: quorate-heartbeat, group_interval: 1s, repeat_interval: 500ms}]
receivers:
  - {name: me, discord_configs: [{webhook_url: 'http://%s'}]}
  - {name: quorate-heartbeat, discord_configs: [{webhook_url: 'http://%s', send_resolved: false}]}
`

func TestAHeartbeatDoesNotCountAsTheTestMessage(t *testing.T) {
	testkit.Slow(t)
	s := &site{T: t, dir: t.TempDir(), alertmanager: testkit.Address(t)}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var hangs atomic.Bool
	var beats atomic.Int32
	chat := s.serve(false, func(_ http.ResponseWriter, r *http.Request) {
		must(io.ReadAll(r.Body))
		if hangs.Load() {
			beats.Store(0)
			<-r.Context().Done()
		}
	})
	heartbeat := s.serve(false, func(http.ResponseWriter, *http.Request) {
		if beats.Add(1) > 6 && hangs.Load() {
			cancel()
		}
	})
	config := fmt.Sprintf(withHeartbeat, chat, heartbeat)
	s.daemon(s.alertmanager, "prometheus-alertmanager", "--config.file="+s.write("alertmanager.yml", config),
		"--storage.path="+s.dir, "--cluster.listen-address=")
	s.post(s.alertmanager+"/api/v2/alerts", `[{"labels": {"alertname": "Heartbeat"}}]`)

	p := prom.Direct("", s.alertmanager)
	p.Timeout = time.Minute
	c := must(parseRouting([]byte(config)))
	if item := c.sendTestAlert(ctx, p, amroute.Labels{"alertname": "Test", "test": "1"}, deliveryCheck{}); item.State != check.OK {
		t.Errorf("the service has answered: %v", item)
	}

	beats.Store(0)
	hangs.Store(true)
	if item := c.sendTestAlert(ctx, p, amroute.Labels{"alertname": "Test", "test": "2"}, deliveryCheck{}); item.State == check.OK {
		t.Errorf("the service has not answered: %v", item)
	}
}

func TestCountersThatIncludeTheHeartbeatProveNoDelivery(t *testing.T) {
	c := must(parseRouting(fmt.Appendf(nil, withHeartbeat, "chat", "heartbeat")))
	after := func(failures int, tested ...string) []check.Item {
		address := (&site{T: t}).serve(false, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `# TYPE alertmanager_notification_requests_total counter
alertmanager_notification_requests_total{integration="discord"} 1000
# TYPE alertmanager_notification_requests_failed_total counter
alertmanager_notification_requests_failed_total{integration="discord"} %d
`, failures)
		})
		return c.checkNotifications(t.Context(), prom.Direct("", address), []amroute.Labels{{"severity": "critical"}}, tested)
	}
	expect(t, after(3), "untested notifications: the counters of discord include the heartbeat, so delivery is unknown => add --test-alert")
	expect(t, after(3, "discord"))
	expect(t, after(1000), `failed notifications: each attempt to send by discord \(or to the heartbeat's URL\) has failed`)
}
