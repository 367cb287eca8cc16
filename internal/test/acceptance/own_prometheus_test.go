package acceptance

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The files of a typical user. The routes repeat often, so that the test can compare the messages at any time.
const (
	usersPrometheus = `# Monitoring of the office
global:
  scrape_interval: 60s
  scrape_timeout: 30s
  evaluation_interval: 60s
  external_labels: {cluster: office}
alerting:
  alertmanagers:
  - static_configs:
    - targets: ['localhost:9093']
rule_files:
  - office.rules
scrape_configs:
  - job_name: ceph # of another cluster
    static_configs:
      - targets: ['RECEIVER']
`
	usersRules = `groups:
- name: office
  rules:
  - {alert: NodeDown, expr: 'up{job="ceph"} == 0', labels: {severity: critical}, annotations: {summary: The archive is down}}
  - {alert: SlowQueries, expr: vector(1), labels: {severity: warning, team: db}}
`
	usersAlertmanager = `route:
  receiver: ops
  group_by: [alertname, subject] # as the manual advises; else both alerts named NodeDown share a message
  group_wait: 1s
  group_interval: 5s
  repeat_interval: 5s
  routes:
  - matchers: [team = db] # they have their own channel
    receiver: db
receivers:
- name: ops
  slack_configs: [{api_url: 'http://RECEIVER/slack', channel: '#ops', send_resolved: true}]
- name: db
  slack_configs: [{api_url: 'http://RECEIVER/slack', channel: '#db', send_resolved: true}]
`
)

// usersSetup is Debian's Prometheus and Alertmanager at their real speed, with flags only for paths and addresses.
type usersSetup struct {
	paging
	dir   string            // instead of /etc/prometheus
	local *strings.Replacer // from the paths and addresses of the manual to those of the test
	slack slackMock
}

// The fault is the power of a node with guests. It is the first one in --nodes.
func TestLabTheManualAddsTheBundleToAnExistingSetup(t *testing.T) {
	testkit.ReleaseOnly(t)
	commands := manualCommands(t)
	u := startUsersSetup(t)
	own := u.nextOwnMessages(t)
	before := u.files(t)

	u.follow(t, commands)
	first := u.files(t)
	block := regexp.MustCompile(`(?ms)^ *# BEGIN quorate.*?# END quorate\n|^(templates|inhibit_rules):\n`)
	for name, text := range before {
		if got := block.ReplaceAllString(first[name], ""); got != text {
			t.Errorf("%s has changed outside of our blocks:\n%s", name, got)
		}
	}
	u.follow(t, commands)
	if changed := testkit.Changed(first, u.files(t)); len(changed) > 0 {
		t.Errorf("the second run has changed %v", changed)
	}

	if err := u.l.Inject(t.Context(), "node-down", "3"); err != nil {
		t.Fatal(err)
	}
	message := u.awaitMessage(t, 0, "/runbooks/NodeDown")
	t.Log(message)
	for _, want := range []string{"#ops", "pve3", "vm:105 (ci-runner)", "Find out if the node still runs"} {
		if !strings.Contains(message, want) {
			t.Errorf("the message lacks %q", want)
		}
	}
	link := regexp.MustCompile(`http://127\.[0-9.:]+/runbooks/NodeDown`).FindString(message)
	if page := u.get(t, link); !strings.Contains(page, "Find out if the node still runs") {
		t.Errorf("%s is not the runbook:\n%s", link, page)
	}

	u.nextOwnMessages(t)
	for _, m := range u.slack.messages() {
		isOurs := strings.Contains(m, "First step: ") || strings.Contains(m, `Text:No longer reported: "Test alert of Quorate`)
		if !slices.Contains(own, m) && (strings.Contains(m, "archive") || !isOurs) {
			t.Errorf("a message about the user's alerts has changed:\n%s\nbefore: %s", m, own)
		}
	}
	u.rulesEvaluated(t)
}

// manualCommands returns the first block of the page. The test edits no file, so these are all that a user has to do.
func manualCommands(t *testing.T) []string {
	block := manualBlock(t, "reference/bundle.md", "Install the full set of rules")
	commands := strings.Split(block, "\n")
	if len(commands) > 5 || strings.ContainsAny(block, ";&|") {
		t.Fatalf("the manual needs more than five commands:\n%s", block)
	}
	return commands
}

func startUsersSetup(t *testing.T) *usersSetup {
	u := &usersSetup{dir: t.TempDir()}
	u.l = newLab(t, lab.Options{Nodes: 3, Ceph: true, NoErasure: true, PVE: true, Prometheus: []lab.Pace{1}})
	var nodes []string
	for _, x := range slices.Backward(startExporters(t, u.l, u.l.ExporterArgs()...)) {
		nodes = append(nodes, strings.TrimPrefix(x.url, "http://"))
	}
	mux := http.NewServeMux()
	mux.Handle("POST /slack", &u.slack)
	receiver := httptest.NewServer(mux)
	t.Cleanup(receiver.Close)
	prometheus := testkit.Address(t)
	alertmanager := testkit.Address(t)
	u.prometheus = "http://" + prometheus
	u.local = strings.NewReplacer("/etc/prometheus", u.dir, "pve1,pve2,pve3", strings.Join(nodes, ","), "--cluster pve", "--cluster quorate-lab",
		"localhost:9090", prometheus, "localhost:9093", alertmanager, "RECEIVER", receiver.Listener.Addr().String())
	for name, text := range map[string]string{"prometheus.yml": usersPrometheus, "office.rules": usersRules, "alertmanager.yml": usersAlertmanager} {
		if err := os.WriteFile(filepath.Join(u.dir, name), []byte(u.local.Replace(text)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	data := u.l.NodeDir(0)
	for _, argv := range [][]string{
		{"/usr/bin/prometheus-alertmanager", "--config.file=" + u.dir + "/alertmanager.yml", "--storage.path=" + data + "/silences",
			"--web.listen-address=" + alertmanager, "--cluster.listen-address="},
		{"/usr/bin/prometheus", "--config.file=" + u.dir + "/prometheus.yml", "--storage.tsdb.path=" + data + "/tsdb", "--web.listen-address=" + prometheus},
	} {
		if err := u.l.StartDaemon(t.Context(), lab.Daemon{Name: filepath.Base(argv[0]), Argv: argv}); err != nil {
			t.Fatal(err)
		}
	}
	return u
}

// follow runs the commands of the manual.
func (u *usersSetup) follow(t *testing.T, commands []string) {
	for _, line := range commands {
		words := strings.Fields(u.local.Replace(line))
		switch {
		case strings.HasPrefix(line, "systemctl reload "):
			for _, unit := range words[2:] { // as ExecReload of Debian's units
				if err := u.l.Signal(0, unit, syscall.SIGHUP); err != nil {
					t.Fatal(err)
				}
			}
		case words[0] != "quorate":
			t.Fatalf("the test cannot run %q", line)
		default:
			out, err := exec.CommandContext(t.Context(), program(t), words[1:]...).CombinedOutput()
			t.Logf("%s\n%s", line, out)
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// awaitMessage returns the first message with a text, after it has skipped some.
func (u *usersSetup) awaitMessage(t *testing.T, skip int, text string) (message string) {
	t.Helper()
	polling.Eventually(t, func() error {
		all := u.slack.messages()[skip:]
		for _, message = range all {
			if strings.Contains(message, text) {
				return nil
			}
		}
		return fmt.Errorf("no message has %q: %q", text, slices.Compact(slices.Sorted(slices.Values(all))))
	})
	return message
}

// nextOwnMessages waits for a new message about each alert of the user.
func (u *usersSetup) nextOwnMessages(t *testing.T) []string {
	t.Helper()
	old := len(u.slack.messages())
	return []string{u.awaitMessage(t, old, "[FIRING:1] NodeDown (office"), u.awaitMessage(t, old, "[FIRING:1] SlowQueries (office")}
}

// files returns the content of the configuration directory by name.
func (u *usersSetup) files(t *testing.T) map[string]string {
	all := map[string]string{}
	err := filepath.WalkDir(u.dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(name)
		all[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}
