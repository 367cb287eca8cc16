package connect

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/stored"
)

func (w *world) onlyMonitored() Monitored {
	w.t.Helper()
	all, err := w.newRun("").Monitored()
	if err != nil || len(all) != 1 {
		w.t.Fatalf("the clusters are %+v (%v), want one", all, err)
	}
	return all[0]
}

func TestTheCommandsFindWhatTheLastReleaseHasSetUp(t *testing.T) {
	w := newWorld(t)
	for path, f := range stored.Machine(t, "8f85599b/connect.tar.gz") {
		w.write(path, f.Text, f.Mode)
	}
	m := w.onlyMonitored()
	if got := fmt.Sprintln(m.Name, m.Unit(), m.Node, m.Prometheus, m.port); got != "home quorate@pve pve1 http://127.0.0.1:9090 9921\n" {
		t.Errorf("the cluster is %s", got)
	}
	if login, err := exporter.ReadLogin(m.webConfig, ""); err != nil || login.Password == "" || login.CA == nil {
		t.Errorf("the login of the exporter is incomplete: %v", err)
	}

	prometheus := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(out, `{"status": "success", "data": {"activeAlertmanagers": [{"url": "http://localhost:9193/api/v2/alerts"}]}}`)
	}))
	m.Prometheus = prometheus.URL
	if p, err := m.Client(t.Context()); err != nil || p.Alertmanager != "http://localhost:9193/" {
		t.Errorf("Alertmanager is at %q (%v)", p.Alertmanager, err)
	}

	// After an upgrade, silences need no Prometheus.
	prometheus.Close()
	_, err := m.Client(t.Context())
	wantText(t, fmt.Sprint(err), "--alertmanager URL")
	w.write("/etc/quorate/pve/"+watchName, string(alertpath.Settings{Stack: alertpath.Stack{AlertmanagerURL: "http://127.0.0.1:1"}}.Text()), 0o600)
	if p, err := w.onlyMonitored().Client(t.Context()); err != nil || p.Alertmanager != "http://127.0.0.1:1" {
		t.Errorf("Alertmanager is at %q (%v)", p.Alertmanager, err)
	}
}

func TestAnExporterThatCannotAnswerACommandIsNamed(t *testing.T) {
	w := newWorld(t)
	w.installByHand()
	if all, err := w.newRun("").Monitored(); all != nil || err != nil {
		t.Errorf("an exporter that was set up by hand counts: %+v (%v)", all, err)
	}

	w.connect(w.host(1))
	status := func() error {
		_, err := w.onlyMonitored().Status(t.Context(), nil)
		return err
	}
	connect := func(advice.Reason) { w.connect("") }

	must(t, w.runUnit("stop", "quorate@pve"))
	advice.Follow(t, "shows why, and `--host", status, func(reason advice.Reason) {
		wantText(t, reason.Value("--host"), w.host(1))
		must(t, w.runUnit("start", "quorate@pve"))
	})

	must(t, os.Remove(w.Path("/etc/quorate/pve/"+secure.PageSecrets)))
	advice.Follow(t, "its login is missing", status, connect)
}

// The answer of 0.15.0 lacks a broken monitoring and an unknown forecast, so it would be a false all-clear.
func TestTheAnswerOfAnOlderExporterIsRefused(t *testing.T) {
	w := newWorld(t)
	must(t, os.WriteFile(w.program, []byte("0.15.0"), 0o755))
	w.connect(w.host(1))
	must(t, os.WriteFile(w.program, []byte("a new program"), 0o755))

	status := func() error {
		_, err := w.onlyMonitored().Status(t.Context(), nil)
		return err
	}
	advice.Follow(t, "runs another version of Quorate", status, func(advice.Reason) { w.connect("") })
}

func TestAServiceThatAlertmanagerLacksIsRefusedWithoutAFile(t *testing.T) {
	w := newWorld(t)
	for address, want := range map[string]string{
		"gotify://gotify.example.com/Aaa.bbb.ccc.ddd": "only the pagers send to gotify",
		"discord://Aaa.bbb.ccc.ddd@123456789":         "write it into a file",
	} {
		r := w.newRun(w.host(1))
		r.Notify = []string{address}
		if _, err := w.try(r, (*Run).Connect); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "Aaa") {
			t.Errorf("%s: the error is %v", address, err)
		}
	}
}
