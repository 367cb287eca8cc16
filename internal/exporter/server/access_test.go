package server

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The page has the same access rules as the metrics.
func TestThePageIsBehindTheAuthenticationOfTheMetrics(t *testing.T) {
	config := filepath.Join(t.TempDir(), "web.yml")
	// Of the password "test".
	if err := os.WriteFile(config, []byte("basic_auth_users:\n  me: $2b$04$9TfO14DRNpd5n5pzCRLBhuw8wkLCMnCvwuqQTmnxSUtPcN0Dkr9P2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	address := testkit.Address(t)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- newTestServer(t, make(chan time.Duration, 9)).Serve(ctx, toolkitFlags(address, config))
	}()
	defer func() { cancel(); <-ended }()
	for _, path := range []string{"/", "/metrics", "/runbooks/NodeDown"} {
		poll := testkit.Poll{Every: 10 * time.Millisecond, Limit: 10 * time.Second}
		poll.Eventually(t, func() error {
			resp, err := http.Get("http://" + address + path)
			if err != nil {
				return err // it does not listen yet
			}
			resp.Body.Close()
			if resp.StatusCode != http.StatusUnauthorized {
				t.Errorf("%s without a password: %s", path, resp.Status)
			}
			return nil
		})
	}
}

func TestTheStatusIsOnlyForThisMachine(t *testing.T) {
	s := newTestServer(t, make(chan time.Duration, 9))
	ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP("192.0.2.1")})
	for peer, want := range map[string]string{
		"127.0.0.1:1": "the collector corosync does not run",
		"[::1]:1":     "the collector corosync does not run",
		"192.0.2.1:1": "the collector corosync does not run",
		"192.0.2.2:1": "only for `quorate status` on the same node",
	} {
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, nodestatus.Path, nil)
		r.RemoteAddr = peer
		w := httptest.NewRecorder()
		s.Handler().ServeHTTP(w, r)
		if w.Code == http.StatusOK || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: %d %s", peer, w.Code, w.Body)
		}
	}
}
