package relay

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/test/testkit"
)

// Alertmanager posts a group at each RepeatInterval, and at each group_interval if another pager has other alerts in it.
func TestRelayLimitsRepetitions(t *testing.T) {
	people := &inbox{}
	hook := httptest.NewServer(people)
	defer hook.Close()
	now := time.Date(2026, 1, 2, 3, 16, 0, 0, time.UTC)
	r := New(Config{
		Notify: notify.ParseInstalled("generic+" + hook.URL + "/"),
		Now:    func() time.Time { return now },
		Log:    slog.New(slog.DiscardHandler),
		Client: http.DefaultClient,
	})
	send := func(message string) {
		t.Helper()
		w := httptest.NewRecorder()
		r.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/0", strings.NewReader(message)))
		if w.Code != http.StatusOK && !strings.Contains(w.Body.String(), errUndecided.Error()) {
			t.Fatal(w.Code, w.Body)
		}
	}
	expect := func(when string, want int) {
		t.Helper()
		if got := people.with(""); got != want {
			t.Errorf("%s: %d messages, want %d", when, got, want)
		}
	}
	for range 24 * 60 {
		send(lost)
		now = now.Add(time.Minute)
		if now.Format("2 15:04") == "2 03:23" {
			expect("after 7 minutes", 1)
		}
	}
	expect("after a day", 6)
	if failures := r.currentFailures(); len(failures) > 0 {
		t.Errorf("a message that is left out counts as a failure: %v", failures)
	}
	send(strings.Replace(lost, "03:12:00", "04:10:00", 1))
	expect("after the alert has fired again", 7)
	now = now.Add(4 * time.Hour)
	send(lost)
	send(lost)
	expect("after 4 hours", 8)
	send(strings.ReplaceAll(lost, "firing", "resolved"))
	expect("at its end", 9)
}

func TestTheRelayAloneTimesTheReminders(t *testing.T) {
	for _, tt := range []struct {
		severity          string
		hasUnreadPager    bool
		messagesInTwoDays int
	}{
		{"critical", false, 12},
		{"critical", true, 48},
		{"warning", false, 2},
		{"warning", true, 2},
		{"", false, 2},
	} {
		l := newResetLab(t)
		if tt.hasUnreadPager {
			l.results[unreadPager] = samples("", 1)
		}
		a := l.fire("CephOSDFull", "active")
		a.Labels["severity"] = tt.severity

		for range 48 * 4 {
			l.webhook(a, "firing")
			l.now = l.now.Add(15 * time.Minute)
		}

		const receivers = 2
		if got := len(l.messages) / receivers; got != tt.messagesInTwoDays {
			t.Errorf("%+v: %d messages", tt, got)
		}
	}
}

// A rolling update gives each standing warning a new start on all pagers.
func TestAWarningWithANewStartIsSentOnlyIfItHasEndedOrItsEndMayHaveBeenSent(t *testing.T) {
	ended := fmt.Sprintf(lastEnds, "CephOSDFull")
	const exporterDown = `min(up{job="proxmox"}) == 0`
	for name, tt := range map[string]struct {
		change func(*resetLab, Alert)
		isSent bool
	}{
		"no pager has sent an end":    {func(*resetLab, Alert) {}, false},
		"a pager has sent an end":     {func(l *resetLab, a Alert) { l.results[endSent] = timeFor(a, l.now.Add(-time.Minute)) }, true},
		"its rule has ended it":       {func(l *resetLab, a Alert) { l.results[ended] = timeFor(a, l.now.Add(-time.Minute)) }, true},
		"that was before its message": {func(l *resetLab, a Alert) { l.results[ended] = timeFor(a, l.now.Add(-2*time.Hour)) }, false},
		"an exporter is down":         {func(l *resetLab, _ Alert) { l.results[exporterDown] = samples("", 0) }, true},
		"an exporter may be down":     {func(l *resetLab, _ Alert) { l.results[exporterDown] = "not JSON" }, true},
		"Prometheus does not answer":  {func(l *resetLab, _ Alert) { l.results[endSent] = "not JSON" }, true},
	} {
		l := newResetLab(t)
		a := l.fire("CephOSDFull", "active")
		a.Labels["severity"] = "warning"
		l.webhook(a, "firing")
		l.messages = nil

		l.now = l.now.Add(time.Hour)
		a.StartsAt = l.now
		tt.change(l, a)
		l.webhook(a, "firing")

		if isSent := l.messages != nil; isSent != tt.isSent {
			t.Errorf("%s: messages %q", name, l.messages)
		}
	}
}

func TestATruncatedGroupIsSentAgainOnlyWithAnotherCount(t *testing.T) {
	l := newEndLab(t)
	for _, l.truncated = range []int{7, 7, 7, 8, 8, 8} {
		l.send("firing GuestDown a", "firing GuestDown b")
	}
	if len(l.messages) != 2 || !strings.Contains(l.messages[1], "8 further alerts") {
		t.Errorf("messages %q", l.messages)
	}
}

func TestUndeliveredAlertIsTheSameOnAllPagers(t *testing.T) {
	testkit.Slow(t)
	rules, err := filepath.Abs("../install/rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	test := `rule_files: [` + rules + `]
tests:
  - interval: 1m
    input_series:
      - {series: 'quorate_pager_undelivered{cluster="home",job="pager",instance="pve2",to="address 1",kind="ntfy"}', values: 1x5}
    alert_rule_test:
      - eval_time: 2m
        alertname: AlertsNotDelivered
        exp_alerts:
          - exp_labels: {cluster: home, to: address 1, kind: ntfy, severity: warning}
            exp_annotations:
              summary: The pager cannot send alerts to address 1 (ntfy)
              description: >-
                ` + "`journalctl -u quorate-relay` on pve2 shows the reason. Correct the address with `quorate pager install --notify`," + `
                ` + "and then run `quorate pager test`." + `
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/03-alerts.md#if-no-message-arrives
`
	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, []byte(test), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
