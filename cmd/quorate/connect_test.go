package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/test/machinesim"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/connect"
)

// These tests never run the command itself, which would change this machine.

func TestConnectRefusesFlagsThatExcludeEachOther(t *testing.T) {
	for want, f := range map[string]connectFlags{
		"either --ask-token":  {askToken: true, tokenFile: "token"},
		"--fingerprint needs": {Request: connect.Request{Fingerprint: "AA"}},
		"--remove takes only": {remove: true, Request: connect.Request{Heartbeat: "none"}},
		"--prometheus needs":  {Request: connect.Request{Prometheus: "prometheus:9090"}},
	} {
		if err := f.check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestConnectDoesNotRepeatATokenThatIsGivenAsAFile(t *testing.T) {
	f := connectFlags{tokenFile: "monitor@pve!quorate=1234-5678"}
	if _, err := f.readToken(t.Context(), nil); err == nil || strings.Contains(err.Error(), "1234") {
		t.Errorf("got %v", err)
	}
}

func TestTheExporterOfConnectNeedsALoginAndHasACertificateForAPhone(t *testing.T) {
	testkit.Slow(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := pvesim.New(pvesim.Options{Start: time.Now()})
	must(err)
	defer c.Close()
	c.AddUser("monitor@pve", "")
	must(c.Grant("/", "monitor@pve", "PVEAuditor"))
	token, err := c.AddToken("monitor@pve", "quorate", false)
	must(err)
	must(c.SetNodeDown(3, true))
	c.Advance(time.Minute)

	m := machinesim.New(t)
	dir := m.Path("/etc/quorate/pve")
	m.OnUnit = func(string, string) error {
		serve := exec.Command(os.Args[0], "serve", "@flags", "--state.dir="+t.TempDir(), "--pve.etc=", "--corosync.config=")
		serve.Dir = dir
		serve.Env = append(os.Environ(), asProgram+"=1")
		if err := serve.Start(); err != nil {
			return err
		}
		t.Cleanup(func() { _, _ = serve.Process.Signal(os.Interrupt), serve.Wait() })
		return nil
	}

	var out bytes.Buffer
	r := &connect.Run{
		Request: connect.Request{Node: c.Node(1).Addr(), Fingerprint: c.Node(1).Fingerprint(), Prometheus: "http://" + testkit.Address(t)},
		Machine: m.Machine, Program: "connect.go", Commands: describeCopy(), FirstPort: testkit.Port(t), Out: &out, Err: &bytes.Buffer{}, Redact: &ui.Redactor{},
		ReadToken: func(context.Context) (string, error) { return token, nil },
	}
	_, err = r.Connect(t.Context())
	t.Log(out.String())
	must(err)
	if _, today, _ := strings.Cut(out.String(), "problems and risks today:"); !strings.Contains(today, "pve3") {
		t.Error("the last lines do not name the lost node")
	}

	ca, err := os.ReadFile(filepath.Join(dir, "page-ca.pem"))
	must(err)
	password, err := os.ReadFile(filepath.Join(dir, "password"))
	must(err)
	ofCheck, err := exporter.ReadLogin(filepath.Join(dir, "web.yml"), "")
	must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	browser := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}

	for login, want := range map[string]int{
		"": http.StatusUnauthorized, "admin:" + strings.TrimSpace(string(password)) + "@": http.StatusOK, "quorate-pager:" + ofCheck.Password + "@": http.StatusOK,
	} {
		response, err := browser.Get(fmt.Sprintf("https://%s127.0.0.1:%d/", login, r.FirstPort))
		must(err)
		must(response.Body.Close())
		leaf := response.TLS.PeerCertificates[0]
		if days := leaf.NotAfter.Sub(leaf.NotBefore).Hours() / 24; response.StatusCode != want || days > 825 { // the limit of iOS
			t.Errorf("%.6s: %s, with a certificate for %.0f days", login, response.Status, days)
		}
	}
}
