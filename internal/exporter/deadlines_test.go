package exporter

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

// wantDeadline checks that a read of a source that hangs ends with its context.
func wantDeadline(t *testing.T, what string, read func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- read(ctx) }()

	select {
	case err := <-done:
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: got %v, want a timeout", what, err)
		}
	case <-time.After(5 * time.Second):
		t.Errorf("%s: the read continues after its deadline", what)
	}
}

func TestAHungDiskDoesNotDelayTheUpdates(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pkgupdates")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	writer, err := os.OpenFile(pipe, os.O_RDWR, 0) // a read blocks until this is closed
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()

	read := updatesReader(pipe, pipe)
	wantDeadline(t, "updates", func(ctx context.Context) error { _, _, err := read(ctx); return err })
}

func TestAHungRelayDoesNotDelayTheScrape(t *testing.T) {
	relay := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }))
	t.Cleanup(relay.Close)

	var s Sources
	s.openPager(prom.Client{Relay: relay.URL, HTTPClient: relay.Client(), Timeout: time.Minute})
	wantDeadline(t, "messages", func(ctx context.Context) error { _, err := s.Pager(ctx); return err })
	wantDeadline(t, "files", func(ctx context.Context) error { _, err := s.PagerFiles(ctx); return err })
}
