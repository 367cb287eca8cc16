package relay

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

func TestRelayWorksBesideALineThatItCannotRead(t *testing.T) {
	people := &inbox{}
	hook := httptest.NewServer(people)
	defer hook.Close()
	text := pager.FileHeader + "secret99 secret88\ngeneric+" + hook.URL + "/\n"
	to := notify.ParseInstalled(text)
	if again := string(notify.Text(to)); again != text {
		t.Errorf("an upgrade writes %q", again)
	}
	var log strings.Builder
	r := New(Config{Notify: to, Now: time.Now, Log: slog.New(slog.NewTextHandler(&log, nil)), Client: http.DefaultClient})
	s := httptest.NewServer(r)
	defer s.Close()
	metrics := r.reportFailures()
	if !strings.Contains(metrics, `quorate_pager_undelivered{to="address 1",kind="invalid"} 1`) {
		t.Errorf("before the first message, the metrics are\n%s", metrics)
	}
	code, answer := post(t, s.URL+"/0", lost)
	if code != http.StatusUnprocessableEntity || !strings.Contains(answer, "line 2 of") || strings.Contains(answer+log.String()+metrics, "secret") {
		t.Errorf("the bad line: %d %s\n%s", code, answer, log.String())
	}
	if code, answer := post(t, s.URL+"/1", lost); code != http.StatusOK || people.with("No node sees a quorum") != 1 {
		t.Errorf("the good line: %d %s", code, answer)
	}
}

func TestMailInAQueueIsNotReportedAsDelivered(t *testing.T) {
	for url, want := range map[string]string{
		"me@example.com": "queued by this node's mail server",
		"smtp://localhost:25/?from=a@example.com&to=b@example.com":         "queued by this node's mail server",
		"smtp://LOCALHOST:25/?from=a@example.com&to=b@example.com":         "queued by this node's mail server",
		"smtp://mail.example.com:587/?from=a@example.com&to=b@example.com": "accepted by the mail server",
		"ntfy://ntfy.sh/home": "accepted by ntfy",
	} {
		a := notify.Address{URL: url}
		if got := (Result{Kind: a.Kind(), Queued: a.UsesLocalMailServer()}).AcceptedBy(); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", url, got)
		}
	}
}

func TestLinesOfTheFirstReleaseAreAccepted(t *testing.T) {
	for line, receivers := range map[string]int{
		"rocketchat://chat.example.com/tokenA/tokenB/#alerts":     1,
		"pushbullet://tokentokentokentokentokentokentoke/#alerts": 1,
		"day me@example.com,you@example.com":                      2,
	} {
		all, err := notify.ParseNotify(line)
		if got := len(receiversOf(all)); err != nil || got != receivers {
			t.Errorf("%s: %d receivers, want %d: %v", line, got, receivers, err)
		}
	}
	if _, err := notify.ParseNotify("rocketchat://user#x@chat.example.com/tokenA/tokenB"); err == nil {
		t.Error("a # before the host is accepted")
	}
}
