package month

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/promtext"
)

const (
	poolName       = "vm-storage"
	poolID         = "1"
	poolSize       = 8000 * gib
	nodeMemory     = 1024 * gib
	guestMemory    = 2 * gib
	fileSystemSize = 2000 * gib

	waitLimit = 2 * time.Minute
)

// A Site is an exporter with a token, its Prometheus, and the cluster that it reads.
type Site struct {
	Story
	Cluster    *pvesim.Cluster
	URL        string // of the status page, with a slash at its end
	Prometheus string // a URL

	t         testing.TB
	processes []int
}

// Program returns the file of quorate. QUORATE_PROGRAM can name one, to save its build.
func Program(t testing.TB) string {
	if file := os.Getenv("QUORATE_PROGRAM"); file != "" {
		return file
	}
	dir := (&testkit.Build{Programs: []string{"quorate"}}).Dir(t)
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // a folder that is left does not change the result of the test
	return filepath.Join(dir, "quorate")
}

// Start returns when Prometheus has the past, and has scraped the exporter. All ends with the test.
func Start(t testing.TB, shape Shape) *Site {
	t.Helper()
	dir := t.TempDir()
	address, prometheus := cmp.Or(shape.Address, testkit.Address(t)), testkit.Address(t)
	s := &Site{Story: NewStory(shape, time.Now().Truncate(scrapeInterval)), URL: "http://" + address + "/", Prometheus: "http://" + prometheus, t: t}
	write := func(name, text string) string {
		s.must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}

	token := s.startCluster()
	s.start(shape.Program, "serve", "--web.listen-address="+address, "--web.prometheus-url="+s.Prometheus, "--pve.etc=", "--corosync.config=",
		"--pve.url=https://"+s.Cluster.Node(1).Addr(), "--pve.url=https://"+s.Cluster.Node(2).Addr(), "--state.dir="+t.TempDir(),
		"--pve.token-file="+write("token", token), "--pve.ca-file="+write("ca.pem", string(s.Cluster.CAPEM())))

	data := cmp.Or(shape.Dir, filepath.Join(dir, "data"))
	m := &model{Story: s.Story, target: []string{"cluster", "lab", "job", "quorate", "instance", "exporter"}, now: s.awaitFirstScrape()}
	if shape.Days > 0 {
		m.addAll()
		s.must(m.write(t.Context(), data))
	}

	s.must(os.CopyFS(dir, alerts.Core()))
	config := write("prometheus.yml", fmt.Sprintf(`
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [core.yaml]
scrape_configs: [{job_name: quorate, static_configs: [{targets: [%q], labels: {cluster: lab, instance: exporter}}]}]
`, address))
	s.start("prometheus", "--config.file="+config, "--web.listen-address="+prometheus, "--storage.tsdb.path="+data,
		"--storage.tsdb.retention.time=1y", "--storage.tsdb.max-block-duration=2h")
	s.eventually(func() error {
		found, err := prom.Direct(s.Prometheus, "").Query(t.Context(), prom.ExporterIDMetric, time.Time{})
		if err == nil && len(found) == 0 {
			return errors.New("the exporter is not scraped")
		}
		return err
	})
	return s
}

func (s *Site) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *Site) eventually(check func() error) {
	s.t.Helper()
	testkit.Poll{Every: 500 * time.Millisecond, Limit: waitLimit}.Eventually(s.t, check)
}

func (s *Site) start(program string, args ...string) {
	cmd := exec.Command(program, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	var log strings.Builder
	cmd.Stderr = &log
	s.must(cmd.Start())
	s.processes = append(s.processes, cmd.Process.Pid)
	s.t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended, and then the test has failed
		_ = cmd.Wait()
		if s.t.Failed() {
			s.t.Logf("%s: %.3000s", program, log.String())
		}
	})
}

// startCluster starts the cluster as the story leaves it, and returns a token.
func (s *Site) startCluster() string {
	const age = 2 * time.Hour // so that no node has just booted
	options := pvesim.Options{Nodes: s.shape.Nodes, ClusterName: "lab", Start: time.Now().Add(-age), Watchdog: true}
	options.Version = pvesim.V93 // on older ones, the exporter asks no guest agent
	for range s.shape.Nodes {
		options.Machines = append(options.Machines, pvesim.Machine{CPUs: 48, MemoryBytes: nodeMemory, OwnMemoryBytes: nodeMemory / 4})
	}
	sim, err := pvesim.New(options)
	s.must(err)
	s.t.Cleanup(func() { sim.Close() })
	s.Cluster = sim

	s.must(sim.SpreadCeph(2), sim.AddStorage(poolName, "rbd", poolSize, PoolUsed*poolSize), sim.AddStorage("backups", "nfs", poolSize, poolSize/4))
	sim.FillCeph(PoolUsed)
	const guestAge = 3 * time.Minute // the agent of a VM that has just started is not asked
	sim.Advance(age - guestAge)
	s.addGuests()
	sim.Advance(guestAge)
	sim.Start(s.t.Context())

	sim.AddUser("monitor@pve", "")
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	s.must(err, sim.Grant("/", "monitor@pve", "PVEAuditor"))
	return token
}

func (s *Site) addGuests() {
	var vmids []int
	logs := map[int][]string{} // of the last backup, by node
	for i, g := range s.Guests {
		vmid := g.ID.VMID
		s.must(s.Cluster.AddVM(pvesim.Guest{
			VMID: vmid, Name: g.Name, Node: g.Node, Container: g.ID.Kind == pve.KindContainer, Tags: "prod",
			Cores: 4, CPU: float64(3+i*7%17) / 100, MemoryBytes: guestMemory, DiskBytes: 32 * gib, Storage: poolName,
			Stopped: g.Stopped.has(s.Whole.To), OnBoot: !g.HasHA && g.Stopped.Length() == 0,
		}))
		if g.HasHA {
			s.must(s.Cluster.AddHAResource(pvesim.HAResource{SID: g.ID.String()}))
		}
		if g.ID.Kind == pve.KindVM && i < 8 {
			s.Cluster.SetConfig(vmid, "agent", "1")
		}

		vmids = append(vmids, vmid)
		logs[g.Node] = append(logs[g.Node],
			fmt.Sprintf("INFO: Starting Backup of VM %d (%s)", vmid, g.ID.Kind), fmt.Sprintf("INFO: Finished Backup of VM %d (00:00:20)", vmid))
	}

	s.Cluster.SetFileSystems(FileServer,
		pvesim.FileSystem{MountPoint: "/", Type: "ext4", Used: 9 * gib, Size: 30 * gib},
		pvesim.FileSystem{MountPoint: "/srv", Type: "ext4", Used: FileSystemUsed * fileSystemSize, Size: fileSystemSize})
	s.Cluster.AddBackupJob("nightly", "22:00", "backups", true, vmids...)
	for node, log := range logs {
		log = append([]string{"INFO: starting new backup job: vzdump --all 1 --storage backups"}, log...)
		s.Cluster.AddTask(node, "vzdump", "", "root@pam", "OK", 59*time.Minute, 10*time.Minute, log...)
	}
}

func (s *Site) get(path string) (string, error) {
	answer, err := (&http.Client{Timeout: time.Minute}).Get(s.URL + path)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()

	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %s", path, answer.Status, text)
	}
	return string(text), err
}

// awaitFirstScrape returns the values with which the past must end.
func (s *Site) awaitFirstScrape() present {
	var text string
	s.eventually(func() (err error) {
		if text, err = s.get("metrics"); err == nil && !strings.Contains(text, "\nceph_cluster_total_bytes ") {
			return errors.New("the exporter has not read Ceph")
		}
		return err
	})
	families, err := promtext.Parse(text)
	s.must(err)

	return func(metric, label, value string) float64 {
		for _, m := range families[metric].GetMetric() {
			isMeant := label == ""
			for _, l := range m.GetLabel() {
				isMeant = isMeant || l.GetName() == label && l.GetValue() == value
			}
			if isMeant {
				return m.GetGauge().GetValue()
			}
		}
		s.t.Fatalf("the exporter has no %s with %s=%s", metric, label, value)
		return 0
	}
}

// Page returns the HTML of the page with a query, when nothing on it is loading any more. It asks again as often as the page's
// script does, because each request adds to the cost of a page.
func (s *Site) Page(query string) (page string) {
	s.t.Helper()
	var err error
	var next time.Time
	delay := 700 * time.Millisecond
	testkit.Poll{Every: 50 * time.Millisecond, Limit: waitLimit}.Eventually(s.t, func() error {
		if time.Now().Before(next) {
			return err
		}
		page, err = s.get(query)
		next = time.Now().Add(delay)
		delay = min(delay*3/2, 10*time.Second)

		_, body, _ := strings.Cut(page, "<body>")
		body, _, _ = strings.Cut(body, "<script>")
		if strings.Contains(body, "data-loading") || strings.Contains(body, "are loading.") {
			err = fmt.Errorf("the page %q is loading", query)
		}
		return err
	})
	return page
}

// A PageCost is the CPU time that the exporter and Prometheus need until a page is complete.
type PageCost struct {
	Page      string
	CPU, Goal time.Duration
}

// MeasurePages opens each kind of page for the first time, with its longest range. All pages show the last 24 hours, which only the first
// one reads.
func (s *Site) MeasurePages() (all []PageCost) {
	for _, page := range []struct {
		title, query string
		goal         time.Duration
	}{
		{"overview, with the history of a day", "", time.Second},
		{"overview, again", "", time.Second},
		{"guest, 90 days", fmt.Sprintf("?guest=%d&range=90d", Database), time.Second},
		{"guest, a week", fmt.Sprintf("?guest=%d", FileServer), time.Second},
		{"node, 90 days", "?node=" + LostNode + "&range=90d", time.Second},
		{"storage, 90 days", "?storage=" + poolName + "&range=90d", time.Second},
		{"pool, 90 days", "?pool=" + poolName + "&range=90d", time.Second},
		{"overview, 90 days", "?range=90d", time.Second},
		{"availability of all guests", "?availability=30d", 5 * time.Second},
	} {
		before := s.cpuTime()
		s.Page(page.query)
		all = append(all, PageCost{Page: page.title, CPU: s.cpuTime() - before, Goal: page.goal})
	}
	return all
}

func (s *Site) cpuTime() (sum time.Duration) {
	for _, pid := range s.processes {
		process, err := procfs.NewProc(pid)
		s.must(err)
		stat, err := process.Stat()
		s.must(err)
		sum += time.Duration(stat.CPUTime() * float64(time.Second))
	}
	return sum
}
