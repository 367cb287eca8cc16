package acceptance

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A stockChat gets the messages of an Alertmanager with its default texts.
type stockChat struct {
	address string // of Alertmanager
	start   time.Time

	mu     sync.Mutex
	titles []string
}

// startStockChat runs an Alertmanager at workstationPace. more is added to its configuration.
func startStockChat(t *testing.T, name string, more []byte) *stockChat {
	t.Helper()
	c := &stockChat{address: testkit.Address(t), start: time.Now()}
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var message struct{ Attachments []struct{ Title string } }
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil || len(message.Attachments) != 1 {
			http.Error(w, "want one attachment", http.StatusBadRequest)
			return
		}

		title := message.Attachments[0].Title
		c.log(t, name+": "+title)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.titles = append(c.titles, title)
		fmt.Fprint(w, "ok")
	}))
	t.Cleanup(chat.Close)

	config := fmt.Sprintf(`route: {receiver: chat, group_by: [alertname, cluster], group_wait: 30s, group_interval: 1m}
receivers: [{name: chat, slack_configs: [{api_url: %q, send_resolved: true}]}]
%s`, chat.URL, more)
	startDaemon(t, "prometheus-alertmanager", "--config.file="+writePaced(t, "alertmanager.yml", config),
		"--storage.path="+t.TempDir(), "--web.listen-address="+c.address, "--cluster.listen-address=")
	return c
}

// paced returns a file of Prometheus or Alertmanager at workstationPace.
func paced(t *testing.T, text string) string {
	t.Helper()
	file, fileErr := workstationPace.File([]byte(text))
	result, err := yaml.Marshal(file)
	if err := errors.Join(fileErr, err); err != nil {
		t.Fatal(err)
	}
	return string(result)
}

func writePaced(t *testing.T, name, text string) string {
	t.Helper()
	return write(t, name, paced(t, text))
}

// startDaemon runs the program of a Debian package of the same name until the end of the test.
func startDaemon(t *testing.T, name string, flags ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testkit.Program(t, name, name), flags...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
}

// log writes an event with the time that it would have at the normal pace.
func (c *stockChat) log(t *testing.T, event string) {
	t.Logf("%s %s", (time.Since(c.start) * time.Duration(workstationPace)).Round(time.Second), event)
}

// with returns the titles that contain a text.
func (c *stockChat) with(text string) (found []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, title := range c.titles {
		if strings.Contains(title, text) {
			found = append(found, title)
		}
	}
	return found
}

func (c *stockChat) await(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		polling.Until(t, "a title with "+text, func() bool { return c.with(text) != nil })
	}
}

func (c *stockChat) wantNone(t *testing.T, text string) {
	t.Helper()
	if found := c.with(text); found != nil {
		t.Errorf("want no title with %q, got %q", text, found)
	}
}

// A stockStack is a Prometheus with the core, and two Alertmanagers, of which one has the core's inhibitions.
type stockStack struct {
	prometheus        prom.Client
	plain, inhibiting *stockChat
}

// startStockStack runs a job of the manual at workstationPace. shorter are pairs of a text of the core and its replacement.
func startStockStack(t *testing.T, job string, shorter ...string) stockStack {
	t.Helper()
	core, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}
	s := stockStack{plain: startStockChat(t, "plain", nil), inhibiting: startStockChat(t, "inhibiting", alerts.CoreInhibitions())}

	var config map[string]yaml.Node
	if err := yaml.Unmarshal([]byte(job), &config); err != nil {
		t.Fatal(err)
	}
	jobs, err := yaml.Marshal(map[string]yaml.Node{"scrape_configs": config["scrape_configs"]})
	if err != nil {
		t.Fatal(err)
	}
	rules := writePaced(t, alerts.CoreFile, strings.NewReplacer(shorter...).Replace(string(core)))
	whole := fmt.Sprintf("%srule_files: [%q]\nalerting: {alertmanagers: [{static_configs: [{targets: [%q, %q]}]}]}\n",
		jobs, rules, s.plain.address, s.inhibiting.address)

	address := testkit.Address(t)
	startDaemon(t, "prometheus", "--config.file="+writePaced(t, "prometheus.yml", whole),
		"--storage.tsdb.path="+t.TempDir(), "--web.listen-address="+address)
	s.prometheus = prom.Direct("http://"+address, "")
	return s
}

// awaitScrapes waits until a query for one sample in each scrape has had a result in so many scrapes.
func (s stockStack) awaitScrapes(t *testing.T, query string, scrapes int) {
	t.Helper()
	count := workstationPace.Expr(fmt.Sprintf("count_over_time((%s)[30m:15s]) >= %d", query, scrapes))
	polling.Until(t, count, func() bool {
		series, err := s.prometheus.Query(t.Context(), count, time.Time{})
		return err == nil && len(series) > 0
	})
}

func startTokenStack(t *testing.T, o pvesim.Options, shorter ...string) (*tokenSite, stockStack) {
	t.Helper()
	site := newTokenSite(t, o, 6).withCeph(t)
	site.startExporter(t)
	stack := startStockStack(t, strings.Replace(site.job, "localhost:9921", strings.TrimPrefix(site.exporter.url, "http://"), 1), shorter...)
	stack.awaitScrapes(t, "min(ceph_osd_up) == 1", 2)
	return site, stack
}

func TestTheCoreResolvesNothingWhenASecondNodeDies(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	site, s := startTokenStack(t, pvesim.Options{Nodes: 3},
		"for: 15m", "for: 3m", "for: 20m", "for: 3m", osdExcuse, noOSDExcuse)

	s.plain.log(t, "pve3 dies")
	if err := site.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	s.plain.await(t, "] NodeDown", "] ClusterQuorumAtRisk", "] CephMonDown", "] CephOSDDown", "] CephPGsDegraded")
	s.inhibiting.await(t, "] NodeDown", "] CephPGsDegraded")
	if sent := s.inhibiting.with(""); !slices.Equal(sent, slices.Concat(s.inhibiting.with("] NodeDown"), s.inhibiting.with("] CephPGsDegraded"))) {
		t.Errorf("with the inhibitions, one lost node sends %q", sent)
	}

	s.plain.log(t, "pve2 dies")
	if err := site.SetNodeDown(2, true); err != nil {
		t.Fatal(err)
	}
	s.plain.await(t, "] ClusterQuorumLost")
	s.awaitScrapes(t, "absent(quorate_remote_node_up) and on () max(max_over_time(quorate_remote_node_up[30m] offset 30s))", 16)
	s.plain.wantNone(t, "RESOLVED")
	s.inhibiting.wantNone(t, "RESOLVED")
}

func TestTheCoreReportsADeadOSDWhileRequestsForCephFail(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	site, s := startTokenStack(t, pvesim.Options{Nodes: 3})

	for nth := 10; nth <= 300; nth += 9 { // every tenth: a rule does not count the requests that earlier rules have answered
		site.Inject(pvesim.Rule{Path: "/nodes/*/ceph/*", Nth: nth, Status: 500, Reason: "got timeout"})
	}
	s.plain.log(t, "osd.1 dies")
	if err := site.CrashOSD(1, true); err != nil {
		t.Fatal(err)
	}

	s.plain.await(t, "] CephOSDDown")
	s.inhibiting.await(t, "] CephOSDDown")

	// The exporter repeats a failed request, so only more failures leave a gap.
	restore := site.Inject(pvesim.Rule{Path: "/nodes/*/ceph/*", Status: 502})
	s.awaitScrapes(t, "absent(ceph_osd_up) and on () max(count_over_time(ceph_osd_up[30m]))", 2)
	restore()

	s.awaitScrapes(t, `ALERTS{alertname="CephOSDDown", alertstate="firing"}`, 14)
	s.plain.wantNone(t, "RESOLVED")
	s.plain.wantNone(t, "critical")
}

func TestTheCoreSendsNothingForAReboot(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	site, s := startTokenStack(t, pvesim.Options{Nodes: 3, BootTime: 80 * time.Second}) // longer than the wait for a dead OSD

	s.plain.log(t, "pve3 reboots")
	if exit, _, stderr := site.RunCommand(3, "systemctl reboot", ""); exit != 0 {
		t.Fatal(stderr)
	}
	s.awaitScrapes(t, `quorate_remote_node_up{node="pve3"} == 0`, 22)
	s.awaitScrapes(t, "min(ceph_osd_up) == 1 and on () max_over_time(quorate_node_failed[30m])", 6)
	s.plain.wantNone(t, "")
	s.inhibiting.wantNone(t, "")
}
