package promcheck

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestTheCheckSeesWhatAlertmanagerRejects(t *testing.T) {
	testkit.Slow(t)
	s := &site{T: t, dir: t.TempDir()}
	var accepts, hasAccepted atomic.Bool
	alertmanager := s.serve(false, func(w http.ResponseWriter, r *http.Request) {
		if accepts.Load() {
			hasAccepted.Store(true)
		} else {
			needsLogin(w, r)
		}
	})
	s.write("rules.yaml", "groups: [{name: g, interval: 1s, rules: [{alert: A, expr: vector(1)}, {alert: B, expr: vector(1)}]}]")
	config := func(scheme string) string {
		return s.write("prometheus.yml", fmt.Sprintf("rule_files: [rules.yaml]\nalerting: {alertmanagers: [{static_configs: [{targets: [%q]}], "+
			"scheme: %s, basic_auth: {username: me, password: wrong}}]}\n", alertmanager, scheme))
	}
	address := testkit.Address(t)
	s.daemon(address, "prometheus", "--config.file="+config("http"), "--storage.tsdb.path="+s.dir+"/data",
		"--rules.alert.resend-delay=1s", "--web.enable-lifecycle")

	p := prom.Direct(address, "")
	p.Timeout = time.Minute
	poll := testkit.Poll{Every: 200 * time.Millisecond, Limit: time.Minute}
	run := func() []check.Item { return checkSending(t.Context(), p, must(p.Alertmanagers(t.Context())), nil) }
	awaitFailure := func(base string) {
		poll.Eventually(t, func() error {
			if must(readSendCounts(t.Context(), p))[base].Failed == 0 {
				return errors.New("no attempt has failed yet for " + base)
			}
			return nil
		})
	}

	awaitFailure("http://" + alertmanager + "/")
	expect(t, snapshot{}.checkAlertmanagers(t.Context(), p, deliveryCheck{})[:1], "failed alerts of Prometheus: .*fails to send them to http://"+alertmanager)

	accepts.Store(true)
	poll.Wait(hasAccepted.Load) // by then, Prometheus has counted the last rejection
	expect(t, run())

	config("https")
	s.post(address+"/-/reload", "")
	awaitFailure("https://" + alertmanager + "/")
	expect(t, run(), "failed alerts of Prometheus: .*fails to send them to https://"+alertmanager)
}

func TestOldFailuresWithoutANewAttempt(t *testing.T) {
	judge := func(before, after prom.SendCounts) []check.Item { return judgeSending("URL", before, after) }
	expect(t, judge(prom.SendCounts{Sent: 3, Failed: 3}, prom.SendCounts{Sent: 3, Failed: 3}), "warning alerts of Prometheus: most attempts")
	expect(t, judge(prom.SendCounts{Sent: 90, Failed: 3}, prom.SendCounts{Sent: 90, Failed: 3}), "untested alerts of Prometheus: some attempts")
	expect(t, judge(prom.SendCounts{Sent: 3, Failed: 3}, prom.SendCounts{Sent: 9}), "unknown alerts of Prometheus: .*has reset its counters")
}

func TestTheCheckWaitsOnlyIfThatCanTellMore(t *testing.T) {
	s := &site{T: t}
	run := func(alertmanager, state string) []check.Item {
		prometheus := s.serve(false, func(w http.ResponseWriter, r *http.Request) {
			alerts := "http://" + alertmanager + "/api/v2/alerts"
			if r.URL.Path == "/metrics" {
				fmt.Fprintf(w, "prometheus_notifications_errors_total{alertmanager=%q} 1\n", alerts)
				return
			}
			fmt.Fprintf(w, `{"status": "success", "data": {"activeAlertmanagers": [{"url": %q}],
				"groups": [{"rules": [{"type": "alerting", "state": %q}]}]}}`, alerts, state)
		})
		waits := func(line string) { t.Fatal(line) }
		return snapshot{}.checkAlertmanagers(t.Context(), prom.Direct(prometheus, ""), deliveryCheck{show: waits})
	}

	expect(t, run(s.serve(false, needsLogin), "inactive"), "warning alerts of Prometheus: most attempts", "unknown Alertmanager: .*needs a login")
	expect(t, run(testkit.Address(t), "firing"), "failed Alertmanager: .*refuses the connection")
}

func TestAnEmptySettingIsNoLogin(t *testing.T) {
	s := &site{T: t}
	alertmanager := s.serve(false, needsLogin)
	prometheus := s.serve(false, func(w http.ResponseWriter, _ *http.Request) {
		config := fmt.Sprintf("alerting: {alertmanagers: [{http_headers: null, static_configs: [{targets: [%q]}]}]}", alertmanager)
		fmt.Fprintf(w, `{"data": {"yaml": %q}}`, config)
	})
	items := checkLogins(t.Context(), prom.Direct(prometheus, ""), []*url.URL{{Scheme: "http", Host: alertmanager}})
	expect(t, items, "failed Alertmanager: .*Prometheus has none for it")
}
