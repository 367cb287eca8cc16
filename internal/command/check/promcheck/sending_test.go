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
	"github.com/quorate/quorate/internal/pager/client"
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
	config := func(ruleFile string) string {
		return s.write("prometheus.yml", fmt.Sprintf("rule_files: [%s]\nalerting: {alertmanagers: [{static_configs: [{targets: [%q]}], "+
			"basic_auth: {username: me, password: wrong}}]}\n", ruleFile, alertmanager))
	}
	address := testkit.Address(t)
	s.daemon(address, "prometheus", "--config.file="+config("rules.yaml"), "--storage.tsdb.path="+s.dir+"/data",
		"--rules.alert.resend-delay=1s", "--web.enable-lifecycle")

	p := client.Direct(address, "")
	p.Timeout = time.Minute
	poll := testkit.Poll{Every: 200 * time.Millisecond, Limit: time.Minute}
	run := func() []check.Item { return checkSending(t.Context(), p, []*url.URL{{Host: alertmanager}}, nil) }
	poll.Eventually(t, func() error {
		if must(readSendCounts(t.Context(), p))[alertmanager].failed == 0 {
			return errors.New("no attempt has failed yet")
		}
		return nil
	})
	expect(t, snapshot{}.checkAlertmanagers(t.Context(), p, deliveryCheck{})[:1], "failed alerts of Prometheus: .*fails to send them to "+alertmanager)

	accepts.Store(true)
	poll.Wait(hasAccepted.Load) // by then, Prometheus has counted the last rejection
	expect(t, run())

	config("")
	s.post(address+"/-/reload", "")
	poll.Wait(func() bool { return len(run()) > 0 }) // the last alerts can still be on their way
	expect(t, run(), "warning alerts of Prometheus: .*it sends none now")
}

func TestAnEmptySettingIsNoLogin(t *testing.T) {
	s := &site{T: t}
	alertmanager := s.serve(false, needsLogin)
	prometheus := s.serve(false, func(w http.ResponseWriter, _ *http.Request) {
		config := fmt.Sprintf("alerting: {alertmanagers: [{http_headers: null, static_configs: [{targets: [%q]}]}]}", alertmanager)
		fmt.Fprintf(w, `{"data": {"yaml": %q}}`, config)
	})
	items := checkLogins(t.Context(), client.Direct(prometheus, ""), []*url.URL{{Scheme: "http", Host: alertmanager}})
	expect(t, items, "failed Alertmanager: .*Prometheus has none for it")
}
