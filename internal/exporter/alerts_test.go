package exporter

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/secure"
)

// peersWithLogin returns peers with TLS and the password "secret", and the address of a server that is one of them.
func peersWithLogin(t *testing.T, other *httptest.Server) (peers, string) {
	t.Helper()
	config := filepath.Join(t.TempDir(), "web.yml")
	if err := os.WriteFile(config, []byte("tls_server_config: {cert: x}\nbasic_auth_users: {me: hash}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	web, rootEnd, err := privsep.Pair()
	if err != nil {
		t.Fatal(err)
	}
	login := privsep.Handler{Read: func(context.Context) (any, error) { return Login{Password: "secret"}, nil }}
	go func() {
		_ = privsep.Serve(t.Context(), rootEnd, map[privsep.Request]privsep.Handler{readPagerLogin: login})
	}() // until Close
	root := privsep.NewClient(web)
	t.Cleanup(func() { root.Close() })
	ip, port, _ := net.SplitHostPort(other.Listener.Addr().String())
	return peers{port: port, webConfig: config, root: root}, ip
}

func TestOtherExportersAreAskedWithTLSAndTheLoginOfThePager(t *testing.T) {
	other := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != secure.PagerUser || password != "secret" || r.URL.Path != prom.FinderPath {
			t.Errorf("%s as %q with %q", r.URL, user, password)
		}
		http.Redirect(w, r, "/elsewhere", http.StatusFound)
	}))
	defer other.Close()
	others, ip := peersWithLogin(t, other)
	answer, err := others.get(t.Context(), ip)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusFound {
		t.Errorf("it followed a redirect: %s", answer.Status)
	}
}
