package statuspage_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/exporter-toolkit/web"
	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/exporter/silences"
	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/alertstack"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A liveSite is a site on the real clock. Its exporter has a port, and a real Prometheus and Alertmanager.
type liveSite struct {
	*site
	programs *alertstack.Stack
	url      string // of the exporter
	logFile  string
}

// startLiveSite starts five nodes. With hasLogin, the user is ann, and her password secret. pageURL returns the link for the mails.
func startLiveSite(t *testing.T, hasLogin bool, pageURL func(exporter string) string) *liveSite {
	const exporterID = 7
	address := testkit.Address(t)
	s := &liveSite{site: shape{nodes: 5, guests: 10}.newSite(t), url: "http://" + address + "/", logFile: filepath.Join(t.TempDir(), "log")}
	t.Cleanup(s.Close)
	job := fmt.Sprintf("basic_auth: {username: ann, password: secret}, static_configs: [{targets: [%q], labels: {cluster: hq}}]", address)
	s.programs = alertstack.Start(t, alertstack.Options{Job: job, PageURL: pageURL(s.url)})

	logFile, err := os.Create(s.logFile)
	s.must(err)
	t.Cleanup(func() { _ = logFile.Close() })
	client := prom.Direct(s.programs.Client.Prometheus, "").WithBundleNames()
	keeper := silences.New(silences.Config{
		Programs: client, ExporterID: exporterID, Interval: alertstack.Interval, Log: slog.New(slog.NewTextHandler(logFile, nil)),
	})
	self := prometheus.NewRegistry()
	self.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: prom.ExporterIDMetric}, func() float64 { return exporterID }))
	s.configure = func(c *server.Config) {
		c.Self = self
		c.SharedLogin = sites.SharedLogin{Password: "of-the-machine", Login: "secret"}
		c.Silences = keeper
		c.HasLogin = func() bool { return hasLogin }
		c.History = &history.Recent{Pager: client, ExporterID: exporterID, HasOnlyToken: true}
	}
	s.startExporter()
	t.Cleanup(s.stop)

	webConfig := ""
	if hasLogin {
		hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
		webConfig = filepath.Join(t.TempDir(), "web.yml")
		s.must(err, os.WriteFile(webConfig, fmt.Appendf(nil, "basic_auth_users: {ann: %q, %s: %[1]q}", hash, secure.PagerUser), 0o600))
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	running.Go(func() { keeper.Run(ctx) })
	running.Go(func() {
		flags := &web.FlagConfig{WebListenAddresses: &[]string{address}, WebSystemdSocket: new(false), WebConfigFile: &webConfig}
		if err := s.server.Serve(ctx, flags); err != nil {
			t.Error(err)
		}
	})

	alertstack.Patiently().Eventually(t, func() error { _, err := keeper.List(ctx); return err })
	return s
}

func directly(exporter string) string { return exporter }

const pve3Down = "CRITICAL hq: Node pve3 is offline in the cluster"

// post sends a form. header has pairs of a name and a value.
func (s *liveSite) post(form, password string, header ...string) (status int, text string) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url, strings.NewReader(form))
	s.must(err)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if password != "" {
		request.SetBasicAuth("ann", password)
	}
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}

	answer, err := new(http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	s.must(err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	s.must(err)
	return answer.StatusCode, string(body)
}

func (s *liveSite) submit(form string) {
	s.t.Helper()
	if status, text := s.post(form, "secret", "Origin", strings.TrimSuffix(s.url, "/")); status != http.StatusSeeOther {
		s.t.Fatalf("%s: status %d: %s", form, status, text)
	}
}

func (s *liveSite) silences() []prom.Silence {
	s.t.Helper()
	all, err := s.programs.Client.Silences(s.t.Context())
	s.must(err)
	return all
}

func (s *liveSite) addSilence(labels map[string]string, comment string) prom.Silence {
	s.t.Helper()
	n := prom.NewSilence{Selector: prom.Selector{Labels: labels}, By: "amtool", Comment: comment, Begins: time.Now(), Ends: time.Now().Add(time.Hour)}
	added, err := s.programs.Client.AddSilence(s.t.Context(), n)
	s.must(err)
	return added
}

// losePVE3 returns the fingerprint of the alert.
func (s *liveSite) losePVE3() string {
	s.must(s.SetNodeDown(3, true))
	s.programs.Await(s.t, 1, pve3Down)
	alerts, err := s.programs.Client.Alerts(s.t.Context(), `alertname="NodeDown"`)
	s.must(err)
	return alerts[0].Fingerprint
}

func TestOnlyTheFormsOfThePageChangeASilence(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := startLiveSite(t, true, directly)
	alert := "alert=" + s.losePVE3()
	own := s.addSilence(map[string]string{"cluster": "hq", "node": "pve5"}, "new <b>fans</b>")
	other := s.addSilence(map[string]string{"cluster": "lab", "node": "pve5"}, "of the lab")

	ownPage := []string{"Sec-Fetch-Site", "same-origin"}
	for name, tt := range map[string]struct {
		form, password string
		header         []string
		want           int
	}{
		"no login":                 {alert, "", ownPage, 401},
		"a wrong password":         {alert, "guess", ownPage, 401},
		"another site":             {alert, "secret", []string{"Sec-Fetch-Site", "cross-site"}, 403},
		"another port of the host": {alert, "secret", []string{"Sec-Fetch-Site", "same-site"}, 403},
		"another origin":           {"end=" + own.IDs[0], "secret", []string{"Origin", "http://127.0.0.1:1"}, 403},
		"a hidden origin":          {alert, "secret", []string{"Origin", "null"}, 403},
		"no origin":                {alert, "secret", nil, 403},
		"a matcher":                {alert + "&severity=critical", "secret", ownPage, 400},
		"another cluster":          {"node=pve3&for=1h&cluster=lab", "secret", ownPage, 400},
		"a pattern for the node":   {"node=.%2B&for=1h", "secret", ownPage, 400},
		"an empty node":            {"node=&for=1h", "secret", ownPage, 400},
		"an unknown guest":         {"guest=vm:999&for=1h", "secret", ownPage, 400},
		"two nodes":                {"node=pve1&node=pve2&for=1h", "secret", ownPage, 400},
		"an unknown alert":         {"alert=NodeDown", "secret", ownPage, 400},
		"another cluster's end":    {"end=" + other.IDs[0], "secret", ownPage, 400},
		"work without a time":      {"node=pve1", "secret", ownPage, 400},
		"too long a time":          {alert + "&for=8d", "secret", ownPage, 400},
		"too long a note":          {alert + "&note=" + strings.Repeat("x", 201), "secret", ownPage, 400},
		"two lines":                {alert + "&note=a%0Ab", "secret", ownPage, 400},
		"too large a form":         {alert + strings.Repeat("&note=", 2000), "secret", ownPage, 400},
	} {
		if status, text := s.post(tt.form, tt.password, tt.header...); status != tt.want {
			t.Errorf("%s: status %d, want %d: %s", name, status, tt.want, text)
		}
	}
	if current, ended, _ := s.programs.Client.AllSilences(t.Context()); len(current) != 2 || len(ended) != 0 {
		t.Fatalf("the silences have changed: %v, ended: %v", current, ended)
	}

	const note = `<script>alert("ö")</script>`
	s.submit(alert + "&note=" + url.QueryEscape(note))
	s.submit(alert)
	s.submit("node=pve2&for=2h&note=BIOS")
	shared := "Basic " + base64.StdEncoding.EncodeToString([]byte(secure.User+":of-the-machine"))
	s.post("guest=101&for=8h", "", append(ownPage, "Authorization", shared)...)
	s.wantHeader("NOT HEALTHY", "Node pve3 is offline in the cluster "+note+" acknowledged by ann", "node pve5 new <b>fans</b> silenced by amtool until",
		"node pve2, with the warnings of its absence BIOS silenced by ann (status page)", "vm:101 (web) silenced by "+secure.User+" (status page)")
	page := s.get("/")
	if strings.Contains(page, note) || strings.Contains(page, "of the lab") || len(s.silences()) != 5 {
		t.Errorf("a note is no text, the page lists another cluster's silence, or one is double: %v", s.silences())
	}
	wantParts(t, page, `<header class="critical"`, `<div class="silence critical">`)
	wantParts(t, s.get("/?node=pve2"), "BIOS", `href="?node=pve2&amp;silence=work"`)
	wantParts(t, s.get("/?guest=vm:101"), "silenced by", "silence=work")

	s.submit("end=" + own.IDs[0])
	log, err := os.ReadFile(s.logFile)
	s.must(err)
	wantParts(t, string(log), `msg="added a silence"`, `by="ann (status page)" client=127.0.0.1:`, "note=BIOS", `msg="ended a silence" id=`+own.ID())
	if strings.Contains(s.header(), "fans") {
		t.Error("the page lists a silence that it has ended")
	}
}

func TestAPageWithoutALoginHasCommandsAndNoButtons(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := startLiveSite(t, false, directly)
	alert := "alert=" + s.losePVE3()
	own := s.addSilence(map[string]string{"cluster": "hq", "node": "pve3", "alertname": "DiskFailing"}, "")

	if status, text := s.post(alert, "any", "Sec-Fetch-Site", "same-origin"); status != http.StatusForbidden || len(s.silences()) != 1 {
		t.Errorf("status %d: %s", status, text)
	}
	page := html.UnescapeString(s.get("/?node=pve3&silence=work"))
	flag := " --alertmanager " + s.programs.Client.Alertmanager
	wantParts(t, page, "quorate silence add --alert NodeDown --label cluster=hq --label node=pve3 --for 2h"+flag,
		"quorate silence add --node pve3 --label cluster=hq --for 2h"+flag, "quorate silence end "+own.ID()+flag)
	if button := regexp.MustCompile(`<button name=|silence=`).FindString(page); button != "" {
		t.Errorf("the page has %s", button)
	}
}
