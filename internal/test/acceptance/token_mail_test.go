package acceptance

import (
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/mailserver"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A mailbox has the mails of an Alertmanager, each as its subject, an empty line and its text.
type mailbox struct {
	mu    sync.Mutex
	mails []string
}

func (b *mailbox) receive(received mailserver.Mail) error {
	m, err := received.Message()
	if err != nil {
		return err
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	if err != nil {
		return err
	}
	_, params, err := mime.ParseMediaType(m.Header.Get("Content-Type"))
	if err != nil {
		return err
	}
	part, err := multipart.NewReader(m.Body, params["boundary"]).NextPart()
	if err != nil {
		return err
	}
	text, err := io.ReadAll(part)
	if err != nil {
		return err
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.mails = append(b.mails, "Subject: "+subject+"\n\n"+strings.TrimSpace(string(text)))
	return nil
}

// await returns the first mail whose subject matches a pattern.
func (b *mailbox) await(t *testing.T, pattern string) (mail string) {
	t.Helper()
	subject := regexp.MustCompile("^Subject: (" + pattern + ")\n")
	polling.Eventually(t, func() error {
		b.mu.Lock()
		defer b.mu.Unlock()
		i := slices.IndexFunc(b.mails, subject.MatchString)
		if i < 0 {
			return fmt.Errorf("no mail has the subject %s: %q", pattern, b.mails)
		}
		mail = b.mails[i]
		return nil
	})

	t.Log("\n" + mail)
	return mail
}

// startExampleAlertmanager runs the example of chapter 1 at workstationPace, and returns its address. edits are pairs of a text of the file
// and its replacement.
func startExampleAlertmanager(t *testing.T, box *mailbox, edits ...string) string {
	t.Helper()
	config := strings.NewReplacer(append(edits,
		"/usr/local/share/quorate/quorate.tmpl", write(t, "quorate.tmpl", readExample(t, "quorate.tmpl")),
		"mail.example.com:587", mailserver.Server{Receive: box.receive}.Start(t),
		"# require_tls", "require_tls",
	)...).Replace(readExample(t, "alertmanager.yml") + readExample(t, "../alerts/core-inhibit-rules.yml"))
	return startAlertmanagerOnMonitor(t, config)
}

// startAlertmanagerOnMonitor runs a configuration at workstationPace on a machine with the name monitor, and returns its address.
func startAlertmanagerOnMonitor(t *testing.T, config string) string {
	t.Helper()
	address := testkit.Address(t)
	startDaemon(t, "prometheus-alertmanager", "--config.file="+writePaced(t, "alertmanager.yml", config), "--storage.path="+t.TempDir(),
		"--web.listen-address="+address, "--web.external-url=http://monitor:9093", "--cluster.listen-address=")
	return address
}

// startMailingPrometheus runs a Prometheus with one rule file at workstationPace, and returns its URL. jobs is a part of prometheus.yml.
func startMailingPrometheus(t *testing.T, rules, jobs, alertmanager string) string {
	t.Helper()
	config := fmt.Sprintf("%s\nrule_files: [%q]\nalerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}\n",
		jobs, writePaced(t, "rules.yaml", rules), alertmanager)

	address := testkit.Address(t)
	startDaemon(t, "prometheus", "--config.file="+writePaced(t, "prometheus.yml", config), "--storage.tsdb.path="+t.TempDir(),
		"--web.listen-address="+address)
	return "http://" + address
}

// comparableMail removes the time of its alert from a mail. Like the manual, it shortens the link, and ignores where lines end.
func comparableMail(mail string) string {
	words := strings.Join(strings.Fields(mail), " ")
	words = strings.Replace(words, "github.com/quorate/quorate/blob/main", "…", 1)
	return regexp.MustCompile(`since \w+ \d+ \d\d:\d\d \S+\.`).ReplaceAllString(words, "since then.")
}

func TestTheMailsOfChapter1NameTheGuests(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	site := newTokenSite(t, pvesim.Options{Nodes: 3, HAPace: 1}, 0) // the failover must come long after the mail
	for _, g := range []pvesim.Guest{
		{VMID: 101, Node: 1, Name: "web1", OnBoot: true},
		{VMID: 102, Node: 2, Name: "wiki", OnBoot: true},
		{VMID: 103, Node: 3, Name: "db1"},
		{VMID: 104, Node: 3, Name: "ci-runner"},
	} {
		if err := site.AddVM(g); err != nil {
			t.Fatal(err)
		}
	}
	if err := site.AddHAResource(pvesim.HAResource{SID: "vm:103"}); err != nil {
		t.Fatal(err)
	}
	site.startExporter(t)

	box := &mailbox{}
	job := strings.NewReplacer("rule_files: [core.yaml]\n", "", "localhost:9921", strings.TrimPrefix(site.exporter.url, "http://")).Replace(site.job)
	url := startMailingPrometheus(t, readExample(t, "../alerts/core.yaml"), job, startExampleAlertmanager(t, box))
	site.prometheus = prom.Direct(url, "")
	site.awaitSeries(t, `sum(pve_onboot_status) == 2 and sum(pve_up{id=~"qemu/.+"}) == 4`)

	site.KillGuest(101)
	site.KillGuest(102)
	const crashed = `Guest vm:10[12] \(\w+\) does not run`
	both := box.await(t, "CRITICAL pve: "+crashed+"; "+crashed)
	if !strings.Contains(both, "vm:101 (web1) on pve1 should run") || !strings.Contains(both, "vm:102 (wiki) on pve2 should run") {
		t.Error("the text does not describe both guests")
	}

	site.awaitSeries(t, `pve_ha_state{id="qemu/103", state="started"} == 1`)
	site.StartGuest(101)
	if err := site.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	repaired := box.await(t, `CRITICAL pve: Guest vm:102 \(wiki\) does not run \(1 other no longer reported\)`)
	if !strings.Contains(repaired, "No longer reported:\n- Guest vm:101 (web1) does not run") {
		t.Error("the text does not name the guest that runs again")
	}

	want := manualBlock(t, "01-token.md", "What a mail says")
	got := box.await(t, "CRITICAL pve: Node pve3 .*")
	if comparableMail(got) != comparableMail(want) {
		t.Errorf("chapter 1 has another mail:\n%s", want)
	}
}

func TestTheHeartbeatGoesOnlyToItsURL(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	var requests atomic.Int32
	service := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	t.Cleanup(service.Close)

	box := &mailbox{}
	alertmanager := startExampleAlertmanager(t, box, "#discord_configs: [", "discord_configs: [", "https://hc-ping.com/UUID", service.URL)
	startMailingPrometheus(t, readExample(t, "heartbeat.yaml"), "", alertmanager)
	polling.Until(t, "a repeated request", func() bool { return requests.Load() >= 2 })

	box.mu.Lock()
	defer box.mu.Unlock()
	if box.mails != nil {
		t.Errorf("the heartbeat is sent by mail: %q", box.mails)
	}
}

func TestTheExampleRepeatsAWarningOnceADay(t *testing.T) {
	var config struct{ Route yaml.Node }
	if err := yaml.Unmarshal([]byte(readExample(t, "alertmanager.yml")), &config); err != nil {
		t.Fatal(err)
	}
	root, err := amroute.Read(&config.Route)
	if err != nil {
		t.Fatal(err)
	}

	for severity, want := range map[string]time.Duration{"warning": 24 * time.Hour, "critical": 4 * time.Hour} {
		route := root.Find(amroute.Labels{"alertname": "A", "severity": severity})[0]
		if got := route.Duration("repeat_interval"); got != want || route.Receiver() != "admin" {
			t.Errorf("%s goes to %s every %s, want admin and %s", severity, route.Receiver(), got, want)
		}
	}
}
