package democheck

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/lab"
)

// setupEntries are those of the commands that install and check the exporter.
func setupEntries() []Entry {
	return []Entry{
		{Command: "connect", Lab: "TestLabConnectOnANewDebian"},
		{Command: "container prepare", Lab: "TestLabComposeOnANewDebian"},
		{Command: "container health", Lab: "TestLabTheImageMakesItsLoginAndKeepsIt"},
		{Command: "serve", Run: checkServe, Indirect: true},
		{Command: "check", Run: checkCheck},
		{Command: "bundle write", Run: checkBundle},
		{Command: "bundle prometheus", Run: checkBundlePrometheus},
		{Command: "bundle alertmanager", Run: checkBundleAlertmanager},
		{Command: "bundle remove", Run: checkBundleRemove},
		{Command: "bundle kubernetes", Run: checkBundleKubernetes},
		{Command: "runbook", Run: checkRunbook},
		{Command: "version", Run: func(t *testing.T, d *Demo) { d.Quorate(t, "version").Want(t, 0, "quorate, version") }},
		{Command: "completion", Run: func(t *testing.T, d *Demo) { d.Quorate(t, "completion", "bash").Want(t, 0, "complete -F _quorate") }},
		{Command: "setup", Run: func(t *testing.T, d *Demo) { d.Quorate(t, "setup").Want(t, 0, "Nothing to change") }},
		{Command: "setup", Variant: "--rotate-token", Run: checkRotateToken},
		{Command: "setup", Variant: "--secure", Run: checkSecure},
		{Command: "setup", Variant: "--undo", Run: checkUndo},
	}
}

// waitExporters waits until the exporter of each node reads corosync, Ceph and the API.
func waitExporters(t *testing.T, d *Demo) {
	t.Helper()
	for _, address := range d.Pages(t).Status {
		WaitPage(t, address+"/metrics", "\ncorosync_quorate", "ceph_health_status 0", `pve_guest_info{id="qemu/103"`)
	}
}

// waitCheck waits until `quorate check` passes on all nodes.
func waitCheck(t *testing.T, d *Demo) {
	t.Helper()
	poll.Eventually(t, func() error {
		r := d.Quorate(t, "check", "--all")
		if r.Exit != 0 {
			return errors.New(r.Text())
		}
		return Lacks(r.Stdout, "pve1:", "pve2:", "pve3:")
	})
}

func checkServe(t *testing.T, d *Demo) {
	crash(t, d, 2, "quorate")
	waitExporters(t, d)
	WaitPage(t, d.Pages(t).Status[1], "quorate-lab", "db1")
}

func checkCheck(t *testing.T, d *Demo) {
	waitCheck(t, d)
	d.Quorate(t, "check").Want(t, 0, "ok pagers 3", "ok Ceph HEALTH_OK", "ok rights of the token complete", "0 failed")
	d.Tool(t, "fault", "corosync-kill", "3").Want(t, 0)
	d.QuorateOn(t, 3, "check").Want(t, exitFinding, "FAIL corosync")
}

func checkRotateToken(t *testing.T, d *Demo) {
	token := func() string {
		text, err := d.Lab.Run(t.Context(), 3, "cat", "/etc/quorate/pve-token")
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	old := token()
	d.Quorate(t, "setup", "--yes", "--rotate-token").Want(t, 0)
	if token() == old {
		t.Error("pve3 has the old token")
	}
	waitExporters(t, d)
}

func checkSecure(t *testing.T, d *Demo) {
	t.Cleanup(func() { d.Quorate(t, "setup", "--yes", "--no-secure").Want(t, 0) })
	d.Quorate(t, "setup", "--yes", "--secure").Want(t, 0)
	read := func(file string) (text string) {
		poll.Eventually(t, func() (err error) {
			text, err = d.Lab.Run(t.Context(), 1, "cat", file)
			return err
		})
		return strings.TrimSpace(text)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(read(secure.CAFile)))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: secure.ServerName}}
	page := url.URL{Scheme: "https", Host: d.Pages(t).Status[1], Path: "/"}
	if _, err := get(t.Context(), transport, page.String()); err == nil || !strings.Contains(err.Error(), "401") {
		t.Errorf("without a login: %v, want the status 401", err)
	}
	page.User = url.UserPassword(secure.User, read(secure.PasswordFile))
	if _, err := get(t.Context(), transport, page.String()); err != nil {
		t.Errorf("with the login: %v", err)
	}
	waitCheck(t, d)
}

func checkUndo(t *testing.T, d *Demo) {
	d.Quorate(t, "setup", "--yes", "--undo").Want(t, 0, "has no exporter")
	for _, service := range []string{"quorate", "quorate-relay", "quorate-prometheus", "quorate-alertmanager", "quorate-targets"} {
		if d.Lab.Running(2, service) {
			t.Errorf("%s still runs on pve2", service)
		}
	}
	d.Tool(t, "ceph", "auth", "get", "client.quorate").Want(t, 1, "ENOENT")
	WaitPage(t, d.Pages(t).Messages, "has no exporter")

	d.Quorate(t, "setup", "--yes", "--no-secure").Want(t, 0, "no messages come")
	waitExporters(t, d)
	d.Quorate(t, "pager", "install", "--yes", "--notify", lab.DemoAddress).Want(t, 0)
	testPagers(t, d, lab.DemoAddress)
	waitCheck(t, d)
}
