package install

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/silence"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/pager/selftest"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/testkit"
)

// An inbox counts what arrives, as a person would.
type inbox struct {
	mu   sync.Mutex
	got  []string
	fail bool
}

func (r *inbox) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fail {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	r.got = append(r.got, string(body))
}

func (r *inbox) with(text string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := 0
	for _, g := range r.got {
		if strings.Contains(g, text) {
			n++
		}
	}
	return n
}

// A testNode is a pager with the files of the installation, and with ports and directories of the test.
type testNode struct {
	Node
	chain        selftest.Chain
	alertmanager *exec.Cmd
	alertsURL    string              // of Alertmanager, with the login
	start        map[string][]string // commands of the units
}

// othersWait is longer than the second and the third pager wait for the first one: 8 and 16 s.
const othersWait = 19 * time.Second

// startNode starts the relay and Alertmanager. changes are pairs of an old and a new text for their files.
func startNode(t *testing.T, c Config, self Node, out *http.Client, changes ...string) *testNode {
	t.Helper()
	testkit.Slow(t)
	c.Login = newLogin(t)
	root := t.TempDir()
	prometheus, alertmanager, relayPort := testkit.Port(t), testkit.Port(t), testkit.Port(t)
	change := strings.NewReplacer(append(changes,
		pager.Dir, root, "/var/lib/", root+"/",
		credentialPath(pager.PrometheusUnit, ""), root+"/", credentialPath(pager.AlertmanagerUnit, ""), root+"/",
		pager.Local(pager.PrometheusPort), pager.Local(prometheus), pager.Local(pager.AlertmanagerPort), pager.Local(alertmanager), pager.Local(pager.RelayPort), pager.Local(relayPort),
		queryLimits, queryLimits,
		// The same story, faster.
		"15s", "1s", "10s", "1s", "group_interval: 1m\n", "group_interval: 2s\n",
		"group_interval: "+c.retryInterval().String(), "group_interval: 24s", "peer-timeout="+relay.PeerTimeout.String(), "peer-timeout=8s",
		"--web.listen", "--log.level=warn --web.listen",
	)...)
	start := writeFiles(t, c, self, root, change)
	l, err := net.Listen("tcp", pager.Local(relayPort))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	r := relay.New(relay.Config{Notify: c.Notify, Now: time.Now, Log: slog.New(slog.DiscardHandler), Client: out})
	r.Alertmanager = "http://" + pager.Local(alertmanager)
	r.Password = c.Login.Password
	r.Storage = relay.StateDir(root)
	go func() { done <- r.Serve(ctx, l) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	n := &testNode{Node: self, start: start, chain: selftest.Chain{
		Client: prom.Client{Prometheus: "http://" + pager.Local(prometheus), Alertmanager: "http://" + pager.Local(alertmanager), Relay: "http://" + pager.Local(relayPort), HTTPClient: http.DefaultClient},
		Report: func(line string) { t.Logf("%s: %s", self.Name, line) },
	}}
	n.chain.Password = func(context.Context) (string, error) { return c.Login.Password, nil }
	n.alertsURL = "http://" + secure.PagerUser + ":" + c.Login.Password + "@" + pager.Local(alertmanager) + "/api/v2/alerts"
	n.alertmanager = run(t, start[pager.AlertmanagerUnit]...)
	return n
}

// writeFiles writes the changed files of a pager below root, and returns the commands of its units.
func writeFiles(t *testing.T, c Config, self Node, root string, change *strings.Replacer) map[string][]string {
	t.Helper()
	files, err := c.Files(self)
	if err != nil {
		t.Fatal(err)
	}
	start := map[string][]string{}
	for _, f := range files {
		text := string(f.Data)
		if f.Path != pager.PasswordFile && f.Path != WebConfigFile { // a random text can contain what change replaces
			text = change.Replace(text)
		}
		path := filepath.Join(root, strings.TrimPrefix(f.Path, pager.Dir))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(text) {
			if argv, ok := strings.CutPrefix(line, "ExecStart="); ok {
				start[filepath.Base(f.Path)] = strings.Fields(strings.ReplaceAll(argv, "${CREDENTIALS_DIRECTORY}", root))
			}
		}
	}
	return start
}

func run(t *testing.T, argv ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(argv[0], argv[1:]...)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", argv[0], out.String())
		}
	})
	return cmd
}

// Three pagers with Debian's Prometheus and Alertmanager: each reaches people, what all see is told once,
// and a link that is broken is named.
func TestPagersReachPeople(t *testing.T) {
	people := &inbox{}
	hook := httptest.NewServer(people)
	defer hook.Close()
	c := config(t, "generic+"+hook.URL+"/?template=json")
	// Of a network that is this machine's own.
	for i := range c.Nodes {
		c.Nodes[i].Addr = netip.AddrFrom4([4]byte{127, 0, 9, byte(11 + i)})
	}
	c.Exporter = testkit.Port(t)
	var nodes []*testNode
	for _, n := range c.Pagers {
		node := startNode(t, c, n, http.DefaultClient)
		run(t, node.start[pager.PrometheusUnit]...)
		nodes = append(nodes, node)
	}
	var wait sync.WaitGroup
	for _, n := range nodes {
		wait.Go(func() {
			if err := n.chain.Test(t.Context()); err != nil {
				t.Errorf("%s: %v", n.Name, err)
			}
		})
	}
	wait.Wait()
	for _, n := range nodes {
		if got := people.with("Test of the pager on " + n.Name); got == 0 {
			t.Errorf("nobody was told by %s", n.Name)
		}
	}

	// No exporter runs, and one of these Alertmanagers does not exist. On a busy machine, a scrape can also end with a timeout.
	chain := nodes[0].chain
	warns := func(parts ...string) func() bool {
		return func() bool {
			var warnings []string
			chain.Report = func(line string) { warnings = append(warnings, line) }
			chain.ReportNeighbors(t.Context())
			all := strings.Join(warnings, "\n")
			return len(warnings) == 2 && !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(all, part) })
		}
	}
	const exporters = "exporter of pve1, pve2, pve3, pve4: connection refused. If the node is online and the service runs there, allow port"
	chain.Peers = []string{"127.0.9.12:9924", "127.0.9.13:9924", "127.0.9.99:9924"}
	poll.Until(t, "the warning of a missing peer", warns(exporters, "no connection to 127.0.9.99:9924"))
	chain.Peers = chain.Peers[:1]
	poll.Until(t, "the warning of an unknown peer", warns(exporters, "127.0.9.13:9924 is connected to Alertmanager and can silence"))

	// All Alertmanagers have this alert.
	for _, n := range nodes {
		fault := `[{"labels":{"alertname":"Fault","cluster":"home","severity":"critical"},"annotations":{"summary":"A fault"}}]`
		if code, text := post(t, n.alertsURL, fault); code != http.StatusOK {
			t.Fatal(code, text)
		}
	}
	poll.Until(t, "the fault", func() bool { return people.with("A fault") > 0 })
	time.Sleep(othersWait)
	if got := people.with("A fault"); got != 1 {
		t.Errorf("what three pagers see came %d times", got)
	}

	// A silence on one pager reaches the others, and the test names it.
	request := prom.NewSilence{Selector: prom.Selector{Alert: "NodeDown"}, Begins: time.Now(), Ends: time.Now().Add(time.Hour), By: "root@pve1"}
	if _, err := nodes[0].chain.AddSilence(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the silence on another pager", func() bool {
		var notes string
		other := nodes[2].chain
		other.Report = func(line string) { notes += line }
		other.ReportSilences(t.Context())
		return strings.HasPrefix(notes, "NOTE: there is the silence ") && strings.Contains(notes, " for alert NodeDown, until ")
	})

	// Each name passes if the rules cannot be read in time, and a busy machine needs long to list them.
	patient := nodes[0].chain.Client
	patient.Timeout = 2 * time.Minute
	for alert, want := range map[string]string{"NodeDown": "<nil>", "nodedown": "write NodeDown", "NodeGone": `unknown alert "NodeGone"`} {
		if _, err := (silence.Selection{Alert: alert}).Resolve(t.Context(), patient); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("a silence for %s: %v, want %q", alert, err, want)
		}
	}

	people.mu.Lock()
	people.fail = true
	people.mu.Unlock()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var broken *prom.BrokenError
	if err := nodes[1].chain.Test(ctx); !errors.As(err, &broken) || broken.Link != "address 1, generic+http" || !strings.Contains(broken.Why, "503") {
		t.Errorf("with a receiver that fails: %v", err)
	}
	_ = nodes[2].alertmanager.Process.Kill()
	if err := nodes[2].chain.Test(t.Context()); !errors.As(err, &broken) || broken.Link != "Alertmanager" {
		t.Errorf("without Alertmanager: %v", err)
	}
}

// poll waits for the daemons of a pager and for their messages.
var poll = testkit.Poll{Every: 100 * time.Millisecond, Limit: 2 * time.Minute}

func post(t *testing.T, url, body string) (int, string) {
	t.Helper()
	resp, err := http.Post(url, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}
