package prom

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A loginRecorder answers each request, and keeps the host and the password of the last one.
type loginRecorder struct{ host, password string }

func (l *loginRecorder) RoundTrip(r *http.Request) (*http.Response, error) {
	l.host = r.URL.Host
	_, l.password, _ = r.BasicAuth()
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("[]"))}, nil
}

func TestALocalPasswordGoesOnlyToItsAlertmanager(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("local"), 0o600); err != nil {
		t.Fatal(err)
	}

	for address, want := range map[string]loginRecorder{
		"http://localhost:9093":        {"127.0.0.1:9093", "local"},
		"127.0.0.1:9093":               {"127.0.0.1:9093", "local"},
		"http://[::1]:9093/":           {"[::1]:9093", ""},
		"http://localhost:9094":        {"localhost:9094", ""},
		"http://localhost:9095":        {"localhost:9095", ""},
		"http://alerts.example:9093":   {"alerts.example:9093", ""},
		"http://me:own@localhost:9093": {"localhost:9093", "own"},
	} {
		var sent loginRecorder
		p := Client{Alertmanager: address, HTTPClient: &http.Client{Transport: &sent}}
		p.PasswordFiles = map[string]string{"127.0.0.1:9093": file, "127.0.0.1:9095": file + ".missing"}
		if _, err := p.Alerts(t.Context()); err != nil || sent != want {
			t.Errorf("the request for %s is %v (%v), want %v", address, sent, err, want)
		}
	}
}

func TestAnUnreadablePasswordMattersOnlyIfItIsRequired(t *testing.T) {
	for status, want := range map[int]error{http.StatusOK: nil, http.StatusUnauthorized: fs.ErrPermission} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			_, _ = io.WriteString(w, "[]")
		}))
		p := Direct("", server.URL)
		p.Password = func(context.Context) (string, error) { return "", fs.ErrPermission }
		if _, err := p.Alerts(t.Context()); !errors.Is(err, want) {
			t.Errorf("with the status %d, the error is %v, want %v", status, err, want)
		}
		server.Close()
	}
}
