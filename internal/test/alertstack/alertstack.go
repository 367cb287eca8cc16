// Package alertstack runs a real Prometheus and a real Alertmanager on the loopback address, with the routes, texts and inhibitions that
// users get, and with seconds in place of their minutes. It keeps the mails.
package alertstack

import (
	"fmt"
	"io"
	"io/fs"
	"mime/quotedprintable"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/examples"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/mailserver"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// Interval is that of the scrapes and of the rules.
const Interval = time.Second

// Options has the parts of the configuration that a test chooses.
type Options struct {
	Job           string        // the keys of the scrape job, in YAML's flow style
	PageURL       string        // the link in the mails
	GroupInterval time.Duration // 0 is Interval
	SendsNoEnds   bool          // as with the defaults of Alertmanager
}

// A Stack has the core, without its waits.
type Stack struct {
	Client prom.Client

	t              *testing.T
	dir            string
	stopPrometheus func()
	beats          atomic.Int64 // of the alert that always fires
	reminders      atomic.Int64

	mu       sync.Mutex
	mails    []Mail
	webhooks strings.Builder
}

// A Mail is a message of Alertmanager.
type Mail struct{ Subject, Body string }

var (
	waits     = lazyregexp.New(`(?m)^( +(for|keep_firing_for)): \w+$`)
	intervals = lazyregexp.New(`(?m)^( +interval): \w+$`)
	groupWait = lazyregexp.New(`group_wait: \w+`)
)

// Start runs both programs until the test ends.
func Start(t *testing.T, o Options) *Stack {
	t.Helper()
	s := &Stack{t: t, dir: t.TempDir(), Client: prom.Direct("http://"+testkit.Address(t), "http://"+testkit.Address(t))}
	alertmanager := strings.TrimPrefix(s.Client.Alertmanager, "http://")

	core := waits.ReplaceAllString(s.read(alerts.Core(), alerts.CoreFile), "$1: 0s")
	s.write("core.yaml", intervals.ReplaceAllString(core, "$1: 1s"))
	s.write("beat.yaml", "groups: [{name: beat, interval: 1s, rules: [{alert: Beat, expr: vector(1)}]}]")
	s.write("prometheus.yml", fmt.Sprintf(`global: {scrape_interval: 1s, external_labels: {site: test}}
rule_files: [core.yaml, beat.yaml]
scrape_configs: [{job_name: quorate, %s}]
alerting:
  alert_relabel_configs: [{target_label: status_page, replacement: %q}]
  alertmanagers: [{static_configs: [{targets: [%q]}]}]
`, o.Job, o.PageURL, alertmanager))

	s.start("prometheus-alertmanager", "--config.file="+s.write("alertmanager.yml", s.routes(o)), "--storage.path="+s.dir,
		"--web.listen-address="+alertmanager, "--cluster.listen-address=")
	s.StartPrometheus()
	return s
}

// routes returns examples/alertmanager.yml with two further receivers, which get a reminder at each Interval.
func (s *Stack) routes(o Options) string {
	count := func(n *atomic.Int64) string {
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			s.mu.Lock()
			defer s.mu.Unlock()
			s.webhooks.Write(body)
			n.Add(1)
		}))
		s.t.Cleanup(server.Close)
		return server.URL
	}
	const quickly = "group_wait: 0s, group_interval: 1s, repeat_interval: 500ms"

	example := groupWait.ReplaceAllString(s.read(examples.Services(), "alertmanager.yml"), "group_wait: 1s")
	return strings.NewReplacer(
		"/usr/local/share/quorate/quorate.tmpl", s.write("quorate.tmpl", s.read(examples.Services(), "quorate.tmpl")),
		"mail.example.com:587", mailserver.Server{Receive: s.receive}.Start(s.t),
		"send_resolved: true", fmt.Sprint("send_resolved: ", !o.SendsNoEnds),
		"# require_tls", "require_tls",
		"group_interval: 1m", "group_interval: "+max(o.GroupInterval, Interval).String(),
		"  routes:\n", "  routes:\n    - {matchers: [alertname = Beat], receiver: beat, "+quickly+"}\n"+
			"    - {matchers: [severity = critical], receiver: reminders, continue: true, "+quickly+"}\n",
		"receivers:\n", fmt.Sprintf("receivers:\n  - {name: beat, webhook_configs: [{url: %q}]}\n"+
			"  - {name: reminders, webhook_configs: [{url: %q}]}\n", count(&s.beats), count(&s.reminders)),
	).Replace(example) + string(alerts.CoreInhibitions())
}

func (s *Stack) receive(m mailserver.Mail) error {
	subject, encoded, err := m.Text()
	if err != nil {
		return err
	}
	body, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(encoded))) // Alertmanager sends one part, with its headers
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mails = append(s.mails, Mail{subject, string(body)})
	return err
}

func (s *Stack) read(files fs.FS, name string) string {
	text, err := fs.ReadFile(files, name)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(text)
}

func (s *Stack) write(name, text string) string {
	file := filepath.Join(s.dir, name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return file
}

func (s *Stack) start(name string, args ...string) (stop func()) {
	cmd := exec.Command(testkit.Program(s.t, name, name), append(args, "--log.level=error")...)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
	s.t.Cleanup(stop)
	return stop
}

// StartPrometheus starts it with the data that it had, and waits until its alerts arrive.
func (s *Stack) StartPrometheus() {
	s.stopPrometheus = s.start("prometheus", "--config.file="+s.dir+"/prometheus.yml", "--storage.tsdb.path="+s.dir+"/data",
		"--web.listen-address="+strings.TrimPrefix(s.Client.Prometheus, "http://"), "--rules.alert.resend-delay=2s")
	s.Pass(s.t, 2)
}

// StopPrometheus stops it, and waits until its alerts have expired in Alertmanager.
func (s *Stack) StopPrometheus() {
	s.stopPrometheus()
	Patiently().Until(s.t, "the alerts to expire", func() bool {
		all, err := s.Client.Alerts(s.t.Context())
		return err == nil && len(all) == 0
	})
}

// Patiently returns the poll for any effect in the programs.
func Patiently() testkit.Poll {
	return testkit.Poll{Every: 100 * time.Millisecond, Limit: 90 * time.Second}
}

// Pass waits until Alertmanager has sent some rounds of messages.
func (s *Stack) Pass(t *testing.T, rounds int64) {
	t.Helper()
	until := s.beats.Load() + rounds
	Patiently().Until(t, "rounds of Alertmanager", func() bool { return s.beats.Load() >= until })
}

// Reminders counts the messages to a receiver that gets each critical alert at each Interval.
func (s *Stack) Reminders() int64 { return s.reminders.Load() }

// Webhooks returns the JSON of all reminders and beats.
func (s *Stack) Webhooks() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.webhooks.String()
}

// Mails returns those whose subject begins with a prefix.
func (s *Stack) Mails(prefix string) []Mail {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.mails), func(m Mail) bool { return !strings.HasPrefix(m.Subject, prefix) })
}

// Await waits until there are n mails whose subject begins with a prefix, and returns the last of these.
func (s *Stack) Await(t *testing.T, n int, prefix string) Mail {
	t.Helper()
	Patiently().Eventually(t, func() error {
		if got := len(s.Mails(prefix)); got < n {
			return fmt.Errorf("%d mails begin with %q, want %d; all: %.90q", got, prefix, n, s.Mails(""))
		}
		return nil
	})
	return s.Mails(prefix)[n-1]
}
