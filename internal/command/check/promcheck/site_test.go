package promcheck

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/packaging"
)

// A site is the files of a real Prometheus and Alertmanager. It is right until a test changes it.
type site struct {
	*testing.T
	dir          string
	jobs         []bundle.Job
	moreJobs     string // entries of scrape_configs as YAML
	rules        map[string][]byte
	alertmanager string // its address; "": Prometheus has none
	routing      string // "": Alertmanager does not run
	failReload   bool   // of Prometheus
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func exampleRouting() string {
	return string(must(fs.ReadFile(packaging.Examples(), packaging.Alertmanager)))
}

func newSite(t *testing.T) *site {
	s := &site{T: t, dir: t.TempDir(), alertmanager: testkit.Address(t)}
	s.routing = strings.ReplaceAll(exampleRouting(), "127.0.0.1:9095", testkit.Address(t))
	s.render(bundle.Settings{Clusters: []bundle.Cluster{s.cluster("home")}})
	return s
}

func (s *site) render(settings bundle.Settings) {
	content := must(bundle.Render(settings))
	s.jobs = content.Jobs
	s.rules = content.Rules
}

func (s *site) cluster(name string) bundle.Cluster {
	c := bundle.Cluster{Name: name}
	nodes := []string{"pve1", "pve2", "pve3"}
	for _, node := range nodes {
		c.Nodes = append(c.Nodes, s.serve(false, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/ceph" {
				fmt.Fprintln(w, "ceph_health_status 0")
				return
			}
			fmt.Fprintln(w, "quorate_core_metrics_version", collector.CoreMetricsVersion)
			fmt.Fprintf(w, "quorate_build_info 1\ncorosync_quorate 1\nquorate_node_info{node=%q} 1\npve_cluster_info{id=%q} 1\n", node, "cluster/"+name)
			for _, member := range nodes {
				fmt.Fprintf(w, "corosync_member_up{node=%q} 1\n", member)
			}
		}))
	}
	return c
}

func (s *site) remoteExporter() string {
	return s.serve(false, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "quorate_core_metrics_version", collector.CoreMetricsVersion)
		fmt.Fprintln(w, "quorate_build_info 1\nquorate_remote_up 1\n"+`pve_node_info{name="pve1"} 1`)
	})
}

func (s *site) cephModule() string {
	return s.serve(false, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ceph_health_status 0") })
}

// addJob adds a job of the user.
func (s *site) addJob(name, address string) {
	targets := bundle.TargetGroup{Targets: []string{address}, Labels: map[string]string{"cluster": "home"}}
	s.jobs = append(s.jobs, bundle.Job{Name: name, Interval: "15s", Timeout: "10s", Scheme: "http", Path: "/metrics", Static: []bundle.TargetGroup{targets}})
}

func (s *site) serve(withTLS bool, handler http.HandlerFunc) string {
	server := httptest.NewUnstartedServer(handler)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	if withTLS {
		server.StartTLS()
	} else {
		server.Start()
	}
	s.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func (s *site) write(name, text string) string {
	file := filepath.Join(s.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
		s.Fatal(err)
	}
	return file
}

func (s *site) daemon(address, program string, args ...string) {
	cmd := exec.CommandContext(s.Context(), program, append(args, "--web.listen-address="+address)...)
	if err := cmd.Start(); err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { _ = cmd.Wait() }) // the end of the context has killed it
	poll := testkit.Poll{Every: 100 * time.Millisecond, Limit: time.Minute}
	poll.Eventually(s, func() error {
		answer, err := http.Get("http://" + address + "/-/ready")
		if err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return fmt.Errorf("%s is not ready: %s", program, answer.Status)
		}
		return nil
	})
}

func (s *site) post(address, body string) {
	must(http.Post("http://"+address, "application/json", strings.NewReader(body))).Body.Close()
}

// start returns before the first scrape. It shortens the usual intervals.
func (s *site) start() prom.Client {
	faster := strings.NewReplacer("interval: 15s", "interval: 3s", "timeout: 10s", "timeout: 3s")
	for name, text := range s.rules {
		s.write(name, faster.Replace(string(text)))
	}
	config := "rule_files: ['*.yaml']\nscrape_configs:\n" + faster.Replace(string(must(yaml.Marshal(s.jobs)))+s.moreJobs)
	if s.alertmanager != "" {
		// No alert may leave, because the webhooks of the example and of the pager are not servers of this test.
		const dropAll = "alert_relabel_configs: [{action: drop, source_labels: [alertname]}]"
		config += fmt.Sprintf("alerting: {"+dropAll+", alertmanagers: [{static_configs: [{targets: [%q]}]}]}\n", s.alertmanager)
	}
	if s.alertmanager != "" && s.routing != "" {
		s.daemon(s.alertmanager, "prometheus-alertmanager", "--config.file="+s.write("alertmanager.yml", s.routing),
			"--storage.path="+s.dir, "--cluster.listen-address=")
	}
	address := testkit.Address(s)
	s.daemon(address, "prometheus", "--config.file="+s.write("prometheus.yml", config), "--storage.tsdb.path="+filepath.Join(s.dir, "data"),
		"--web.enable-lifecycle")
	if s.failReload {
		s.write("prometheus.yml", "mistake: 1")
		s.post(address+"/-/reload", "")
	}
	p := prom.Direct(address, "")
	p.Timeout = time.Minute
	return p
}
