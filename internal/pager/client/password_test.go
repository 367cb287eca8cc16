package client

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A loginRecorder answers each request, and keeps the password of the last one.
type loginRecorder struct{ password string }

func (l *loginRecorder) RoundTrip(r *http.Request) (*http.Response, error) {
	_, l.password, _ = r.BasicAuth()
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("[]"))}, nil
}

func TestALocalPasswordGoesOnlyToItsAlertmanager(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("local"), 0o600); err != nil {
		t.Fatal(err)
	}

	for address, want := range map[string]string{
		"http://localhost:9093":        "local",
		"127.0.0.1:9093":               "local",
		"http://[::1]:9093/":           "local",
		"http://localhost:9094":        "",
		"http://alerts.example:9093":   "",
		"http://me:own@localhost:9093": "own",
	} {
		var sent loginRecorder
		p := Pager{Alertmanager: address, Client: &http.Client{Transport: &sent}, PasswordFiles: map[string]string{"9093": file}}
		if _, err := p.Alerts(t.Context()); err != nil || sent.password != want {
			t.Errorf("%s got the password %q (%v), want %q", address, sent.password, err, want)
		}
	}
}
