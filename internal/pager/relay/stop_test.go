package relay

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
)

func TestTheRelayWaitsForARunningMessageWhenItEnds(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var accepted atomic.Bool
	service := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		stop()
		time.Sleep(time.Second) // a slow service
		accepted.Store(true)
	}))
	defer service.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var alertmanager sync.WaitGroup
	defer alertmanager.Wait()
	alertmanager.Go(func() {
		defer stop()
		const webhook = `{"status":"firing","alerts":[{"status":"firing","labels":{"alertname":"Fault"}}]}`
		answer, err := http.Post("http://"+l.Addr().String()+"/0", "application/json", strings.NewReader(webhook))
		if err != nil {
			t.Error(err)
			return
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			t.Errorf("the answer to the webhook is %s", answer.Status)
		}
	})
	r := New(Config{Notify: notify.ParseInstalled("generic+" + service.URL), Now: time.Now, Log: slog.New(slog.DiscardHandler), Client: service.Client()})
	if err := r.Serve(ctx, l); err != nil {
		t.Error(err)
	}
	if !accepted.Load() {
		t.Error("Serve has returned before the service has accepted the message")
	}
}
