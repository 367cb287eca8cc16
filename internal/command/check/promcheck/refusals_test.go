package promcheck

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/prom"
)

// notificationsOf returns the items about an Alertmanager that has sent two messages by one integration, as text.
func notificationsOf(t *testing.T, version, kind, entry string, failures int) string {
	t.Helper()
	address := (&site{T: t}).serve(false, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `alertmanager_build_info{version=%q} 1
# TYPE alertmanager_notification_requests_total counter
alertmanager_notification_requests_total{integration=%[2]q} 2
# TYPE alertmanager_notification_requests_failed_total counter
alertmanager_notification_requests_failed_total{integration=%[2]q} %d
`, version, kind, failures)
	})
	c := must(parseRouting(fmt.Appendf(nil, "route: {receiver: x}\nreceivers: [{name: x, %s_configs: [{%s}]}, "+
		"{name: unused, email_configs: [{smarthost: 'localhost:25'}]}]", kind, entry)))
	return fmt.Sprint(c.checkNotifications(t.Context(), prom.Direct("", address), []amroute.Labels{{"severity": "critical"}}, nil))
}

func TestAMessageThatCanBeRefusedUnseenIsNotTested(t *testing.T) {
	const (
		provider = "to: a@example.com, from: b@example.com, smarthost: 'mail.example.com:587'"
		bot      = "http_config: {authorization: {credentials: <secret>}}"
	)
	for _, c := range []struct{ version, kind, entry, want string }{
		{"0.25.0", "email", provider, "before 0.28 cannot tell [^;]* check"},
		{"0.27.0", "email", provider, "before 0.28 cannot tell"},
		{"", "email", provider, "before 0.28 cannot tell"},
		{"0.28.1+ds", "email", provider, ""},
		{"1.0.0", "email", provider, ""},
		{"0.28.1", "email", "to: a@example.com, from: b@example.com, smarthost: '[::1]:25'", "only queues it check"},
		{"0.28.1", "email", "to: root@localhost, from: root@monitor, smarthost: 'localhost:25'", "only queues it check"},
		{"0.28.1", "email", "to: a@example.com, from: root@monitor, smarthost: 'localhost:25'", "the sender has no domain.*/etc/hosts"},
		{"0.25.0", "slack", bot, "before 0.26 cannot tell"},
		{"0.26.0", "slack", bot, ""},
		{"0.25.0", "slack", "api_url: <secret>", ""},
		{"0.25.0", "discord", "webhook_url: <secret>", ""},
	} {
		_, got, _ := strings.Cut(notificationsOf(t, c.version, c.kind, c.entry, 0), refusalsItem+" untested ")
		if (got == "") != (c.want == "") || !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestTheAdviceToReadTheLogWarnsOfTheTokenForTelegram(t *testing.T) {
	for kind, want := range map[string]bool{"telegram": true, "discord": false} {
		if got := notificationsOf(t, "0.25.0", kind, "", 2); strings.Contains(got, "do not publish") != want {
			t.Errorf("%s: %s", kind, got)
		}
	}
}
