package stack_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"text/template"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/mailserver"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/stack"
)

// An inbox has the messages that the services have got, each as one text.
type inbox struct {
	mu       sync.Mutex
	messages []string
}

func (i *inbox) add(message string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.messages = append(i.messages, message)
}

// ServeHTTP is ntfy, which fills the templates in the URL with the JSON of the request, and the service for the heartbeat.
func (i *inbox) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var body struct{ Embeds []map[string]json.RawMessage }
	_ = json.NewDecoder(r.Body).Decode(&body) // a message without a text fails the test

	query := r.URL.Query()
	text := bytes.NewBufferString(r.URL.Path + " " + query.Get("priority") + " ")
	fill := template.Must(template.New("").Parse(strings.ReplaceAll(query.Get("t")+query.Get("m"), "{{.", `{{printf "%s" .`)))
	_ = fill.Execute(text, map[string][]map[string]json.RawMessage{"embeds": body.Embeds})
	i.add(text.String())
}

// await waits for a message with all of the parts.
func (i *inbox) await(t *testing.T, parts ...string) {
	t.Helper()
	testkit.Poll{Every: 200 * time.Millisecond, Limit: 3 * time.Minute}.Eventually(t, func() error {
		i.mu.Lock()
		defer i.mu.Unlock()
		for _, message := range i.messages {
			isComplete := true
			for _, part := range parts {
				isComplete = isComplete && strings.Contains(message, part)
			}
			if isComplete {
				return nil
			}
		}
		return fmt.Errorf("no message has %q: %q", parts, i.messages)
	})
}

// startExporter serves the least metrics of a cluster, with TLS and a login. It returns its port and its CA.
func startExporter(t *testing.T, password string, quorum *atomic.Int32) (port int, ca string) {
	node := secure.Node{Name: "localhost"}
	secrets := must(secure.NewSecrets("pve", []secure.Node{node}, time.Now()))
	pair := must(secrets.KeyPair(node, time.Now())).Data

	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, given, _ := r.BasicAuth(); user != secure.User || given != password {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprintf(w, `quorate_build_info{version="1"} 1
quorate_core_metrics_version %d
quorate_source_up{source="pve"} 1
quorate_remote_up{url="https://pve1:8006"} 1
pve_node_info{id="node/pve1",name="pve1"} 1
pve_cluster_info{id="cluster/pve",nodes="1"} 1
quorate_guest_owner_info{id="qemu/100",tags="web"} 1
pve_cluster_quorum %d
`, collector.CoreMetricsVersion, quorum.Load())
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{must(tls.X509KeyPair(pair, pair))}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return portOf(server), secrets.CA
}

func TestRealServicesSendTheTestMessageAndAnAlertWithTheLink(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t).withTools()
	d.hasDaemons = true

	var got inbox
	services := httptest.NewServer(&got)
	defer services.Close()
	mail := mailserver.Server{Receive: func(m mailserver.Mail) error {
		subject, body, err := m.Text()
		got.add("mail " + subject + body)
		return err
	}}.Start(t)

	var quorum atomic.Int32
	quorum.Store(1)
	port, ca := startExporter(t, "password-of-pve", &quorum)
	run := d.cluster("pve", port, "ntfy://"+services.Listener.Addr().String()+"/topic?scheme=http",
		d.notifyFile("smtp://"+mail+"/?from=a@example.com&to=b@example.com"))
	run.CA = []byte(ca)
	run.Heartbeat = services.URL + "/beat"
	d.connect(run)

	var out bytes.Buffer
	if err := must(stack.Open(t.Context(), d.Machine, run)).Finish(t.Context(), &out, true); err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	wantText(t, out.String(), "Prometheus: 1 target up", "Test message: sent by ntfy, mail.")
	wantNoText(t, out.String(), "discord")
	link := "Status page: " + run.PageURL
	got.await(t, "/topic urgent", "Test alert of Quorate", link)
	got.await(t, "mail CRITICAL", "Test alert of Quorate", link)

	tests := must(d.asRoot().Alerts(t.Context(), `alertname="PagerTest"`))
	if len(tests) != 1 || !tests[0].IsSuppressed() {
		t.Errorf("the end of the test alert will be a second message: %v", tests)
	}
	all := prom.NewSilence{Selector: prom.Selector{Labels: map[string]string{"cluster": "pve"}}, Begins: time.Now(), Ends: time.Now().Add(time.Hour), By: "guest", Comment: "quiet"}
	if _, err := prom.Direct("", "http://"+d.address(alertmanager)).AddSilence(t.Context(), all); !prom.NeedsLogin(err) {
		t.Fatalf("a user without the password adds a silence: %v", err)
	}
	d.wantSilenced(false, map[string]string{"alertname": "PagerTest", "cluster": "pve", "test": "1"})

	quorum.Store(0)
	got.await(t, "/beat")
	got.await(t, "/topic urgent", "No node that answers has quorum", link)

	// Alertmanager masks the same URLs in its log and in its API, which each user of the machine can read if it has no login.
	if status := must(d.asRoot().Status(t.Context())); strings.Contains(status.Config.Original, "/beat") {
		t.Error("Alertmanager shows the URL of the heartbeat")
	}

	run.Heartbeat = "none"
	d.connect(run)
	alerts := must(d.asRoot().Alerts(t.Context(), `alertname="Heartbeat"`))
	if len(alerts) != 1 || !alerts[0].IsSuppressed() {
		t.Errorf("the last heartbeat has no route of ours any more, and is not silenced: %v", alerts)
	}

	// Neither a change nor a second cluster is a reason for a test message. A new address gets one, and not one for each cluster.
	quorum.Store(1)
	labPort, labCA := startExporter(t, "password-of-lab", &quorum)
	lab := d.cluster("lab", labPort)
	lab.CA = []byte(labCA)
	d.connect(lab)
	wantNoText(t, d.finish(lab, true), "Test message")
	lab.Notify = []string{"ntfy://" + services.Listener.Addr().String() + "/new?scheme=http"}
	d.connect(lab)
	if text := d.finish(lab, true); strings.Count(text, "Test message") != 1 {
		t.Errorf("want one test message:\n%s", text)
	}
	got.await(t, "/new urgent", "Test alert of Quorate lab")

	// The healthy first cluster proves nothing about a second one.
	otherPort, otherCA := startExporter(t, "another password", &quorum)
	other := d.cluster("other", otherPort)
	other.CA = []byte(otherCA)
	d.connect(other)
	if err := must(stack.Open(t.Context(), d.Machine, other)).Finish(t.Context(), &out, false); err == nil || !strings.Contains(err.Error(), "401") {
		t.Errorf("the error is %v, want that of the scrape", err)
	}
}
