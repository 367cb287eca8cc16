package lab_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
)

// pveClient asks the API from inside a node, with the lab's CA and token as an exporter does.
type pveClient struct {
	l     *lab.Lab
	token string
	roots *x509.CertPool
}

func newPVEClient(t *testing.T, l *lab.Lab) *pveClient {
	t.Helper()
	token, err := os.ReadFile(l.PVEToken())
	if err != nil {
		t.Fatal(err)
	}
	ca, err := os.ReadFile(l.PVECA())
	if err != nil {
		t.Fatal(err)
	}
	c := &pveClient{l: l, token: strings.TrimSpace(string(token)), roots: x509.NewCertPool()}
	if !c.roots.AppendCertsFromPEM(ca) {
		t.Fatalf("no certificate in %s", l.PVECA())
	}
	return c
}

// do makes one request from inside a node and returns the status line and "data".
func (c *pveClient) do(ctx context.Context, node int, r *http.Request, data any) (status string, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	client := c.l.HTTPClient(node)
	client.Transport.(*http.Transport).TLSClientConfig = &tls.Config{RootCAs: c.roots}
	if r.Header.Get("Cookie") == "" {
		r.Header.Set("Authorization", "PVEAPIToken="+c.token)
	}
	response, err := client.Do(r.WithContext(ctx))
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return response.Status, err
	}
	return response.Status, json.Unmarshal(body, &struct{ Data any }{data})
}

func (c *pveClient) get(ctx context.Context, node int, base, path string, data any) error {
	r, err := http.NewRequest(http.MethodGet, base+"/api2/json"+path, nil)
	if err != nil {
		return err
	}
	status, err := c.do(ctx, node, r, data)
	if err == nil && status != "200 OK" {
		err = fmt.Errorf("%s: %s", path, status)
	}
	return err
}

func pveLab(t *testing.T, o lab.Options) *lab.Lab {
	t.Helper()
	lab.Need(t, false)
	o.PVE, o.Token = true, time.Second
	return lab.New(t, o)
}

func TestLabPVEOf84LeavesNothing(t *testing.T) {
	t.Parallel()
	l := pveLab(t, lab.Options{Nodes: 1, PVEVersion: "8.4"})
	var version struct{ Release string }
	if err := newPVEClient(t, l).get(t.Context(), 1, l.PVEURL(), "/version", &version); err != nil || version.Release != "8.4" {
		t.Errorf("version: %+v, %v", version, err)
	}
	pid := l.Pid(0, "pvesim")
	// Without its record it is found by the namespace that it is in.
	if err := os.RemoveAll(filepath.Join(l.NodeDir(0), "procs")); err != nil {
		t.Fatal(err)
	}
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); err == nil && strings.Contains(string(text), l.Dir()) {
		t.Errorf("process %d is left: %q", pid, text)
	}
	if _, err := os.Stat(l.Dir()); !os.IsNotExist(err) {
		t.Errorf("directory left: %v", err)
	}
}
