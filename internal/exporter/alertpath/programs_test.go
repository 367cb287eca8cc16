package alertpath

import (
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/testkit"
)

// programs are a real Prometheus with the core, and a real Alertmanager with a login.
type programs struct {
	t   testing.TB
	dir string

	prometheus, alertmanager *os.Process
	config                   string // of Prometheus
	prober                   *prober
}

func (p *programs) write(name, text string) string {
	file := filepath.Join(p.dir, name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
	return file
}

func (p *programs) start(name string, args ...string) *os.Process {
	cmd := exec.CommandContext(p.t.Context(), testkit.Program(p.t, name, name), args...)
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = cmd.Wait() }) // the end of the context has killed it
	return cmd.Process
}

func (p *programs) setPassword(text string) string {
	hash, err := bcrypt.GenerateFromPassword([]byte(text), bcrypt.MinCost)
	if err != nil {
		p.t.Fatal(err)
	}
	return p.write("web.yml", fmt.Sprintf("basic_auth_users: {%s: %q}", secure.PagerUser, hash))
}

func (p *programs) signal(process *os.Process, signal syscall.Signal) {
	if err := process.Signal(signal); err != nil {
		p.t.Fatal(err)
	}
}

func (p *programs) reloadPrometheus(config string) {
	p.write("prometheus.yml", config)
	p.signal(p.prometheus, syscall.SIGHUP)
}

func (p *programs) reloadAlertmanager(config string) {
	p.write("alertmanager.yml", config)
	p.signal(p.alertmanager, syscall.SIGHUP)
}

func startPrograms(t testing.TB) *programs {
	p := &programs{t: t, dir: t.TempDir()}
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprintln(w, "quorate_exporter_id 4000000001\npve_cluster_quorum 1")
	}))
	t.Cleanup(exporter.Close)

	core, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}
	p.write("core.yaml", string(core))
	p.write("own.yaml", "groups: [{name: own, interval: 1s, rules: [{alert: Own, expr: vector(1)}]}]")
	p.write("password", password)

	prometheus, alertmanager := testkit.Address(t), testkit.Address(t)
	p.config = fmt.Sprintf(`rule_files: [core.yaml, own.yaml]
scrape_configs: [{job_name: quorate, scrape_interval: 1s, static_configs: [{targets: [%q]}]}]
alerting: {alertmanagers: [{static_configs: [{targets: [%q]}], basic_auth: {username: %s, password_file: password}}]}
`, exporter.Listener.Addr(), alertmanager, secure.PagerUser)

	p.alertmanager = p.start("prometheus-alertmanager", "--config.file="+p.write("alertmanager.yml", ourRoutes), "--storage.path="+p.dir,
		"--web.config.file="+p.setPassword(password), "--web.listen-address="+alertmanager, "--cluster.listen-address=")
	p.prometheus = p.start("prometheus", "--config.file="+p.write("prometheus.yml", p.config), "--storage.tsdb.path="+p.dir+"/data",
		"--web.listen-address="+prometheus, "--rules.alert.resend-delay=1s")

	p.prober = newProber(Config{
		Prometheus: "http://" + prometheus,
		ExporterID: 4000000001,
		Log:        slog.New(slog.DiscardHandler),
		Settings:   Settings{Stack: Stack{PrometheusUnit: "prometheus", AlertmanagerURL: "http://" + alertmanager, Password: password, Receiver: "quorate-critical"}},
	}, &memory{})
	p.await("", 0)
	return p
}

func (p *programs) probe(scrapeAge time.Duration) finding {
	now := time.Now()
	return p.prober.probe(p.t.Context(), now, scrapes{first: now.Add(-time.Hour), last: now.Add(-scrapeAge)})
}

// await waits until a probe finds a fault, or with "", until it has asked all and finds none.
func (p *programs) await(want Code, scrapeAge time.Duration) {
	p.t.Helper()
	testkit.Poll{Every: 200 * time.Millisecond, Limit: 3 * time.Minute}.Eventually(p.t, func() error {
		if found := p.probe(scrapeAge); found.code != want || want == "" && !p.prober.sends.hasSucceeded {
			return fmt.Errorf("the probe finds %+v, want %q", found, want)
		}
		return nil
	})
}

func TestEachLinkOfRealProgramsIsJudged(t *testing.T) {
	testkit.Slow(t)
	p := startPrograms(t)
	p.await(NotScraped, 3*time.Minute)

	p.prober.cfg.ExporterID++
	p.await(NotStored, 0)
	p.prober.cfg.ExporterID--

	p.write("password", "another")
	p.await(SendsFail, 0)
	p.write("password", password)
	p.await("", 0)

	p.setPassword("another")
	p.await(LoginRejected, 0)
	p.setPassword(password)

	p.reloadAlertmanager(noRoutes)
	p.await(NoRoute, 0)
	p.reloadAlertmanager(ourRoutes)
	p.await("", 0)
	p.reloadAlertmanager(strings.ReplaceAll(ourRoutes, "routes: [", "routes: [{receiver: default}, "))
	p.await(NoRoute, 0)

	p.signal(p.alertmanager, syscall.SIGSTOP)
	p.await(AlertmanagerDown, 0)

	withoutAlerting, _, _ := strings.Cut(p.config, "alerting:")
	p.reloadPrometheus(withoutAlerting)
	p.await(NoAlertmanager, 0)
	p.reloadPrometheus(strings.Replace(p.config, "core.yaml, ", "", 1))
	p.await(NoRules, 0)

	p.signal(p.prometheus, syscall.SIGKILL)
	p.await(PrometheusDown, 2*time.Minute)
}

// BenchmarkProbe reports the CPU time of the probe that an exporter makes once a minute.
func BenchmarkProbe(b *testing.B) {
	p := startPrograms(b)
	cpuTime := func() float64 {
		var used syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
			b.Fatal(err)
		}
		return float64(used.Utime.Nano()+used.Stime.Nano()) / 1e6
	}

	before := cpuTime()
	for b.Loop() {
		if found := p.probe(0); found.code != "" {
			b.Fatal(found)
		}
	}
	b.ReportMetric((cpuTime()-before)/float64(b.N), "cpu-ms/op")
}
