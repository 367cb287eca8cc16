package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

const unprivileged = 65534

// pageLimit only ends a request that hangs.
const pageLimit = 5 * time.Minute

// TestMain makes the test program the program of the demo if it has such a name.
func TestMain(m *testing.M) {
	if name := filepath.Base(os.Args[0]); name == "quorate-sim" || name == "quorate-lab" {
		main()
		return
	}
	m.Run()
}

// fakeGo stands in for the build, for which another user would need an own cache.
const fakeGo = `#!/bin/sh
[ "$1" = build ] || exit 0
case "$CGO_ENABLED $*" in "0 "*" -o bin/ ./cmd/quorate-lab/quorate-sim") ;; *) echo "unexpected build: $*"; exit 1 ;; esac
mkdir -p bin && rm -f bin/quorate-sim && cp built bin/quorate-sim
`

// A checkout has the Makefile and its scripts. Its user is not root, and has neither a C compiler nor the tools of Debian.
type checkout struct {
	*testing.T
	dir string
}

func (c checkout) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func newCheckout(t *testing.T) checkout {
	dir, err := os.MkdirTemp("/tmp", "quorate-sim-") // another user cannot enter t.TempDir
	c := checkout{t, dir}
	c.must(err)
	t.Cleanup(func() { c.must(os.RemoveAll(dir)) })
	self, err := os.Executable()
	c.must(err)
	for from, to := range map[string]string{self: "built", "../../../Makefile": "Makefile"} {
		data, err := os.ReadFile(from)
		c.must(err)
		c.must(os.WriteFile(filepath.Join(dir, to), data, 0o755))
	}
	c.must(os.CopyFS(dir+"/.ci", os.DirFS("../../../.ci")))
	c.must(os.Mkdir(dir+"/path", 0o755))
	c.must(os.WriteFile(dir+"/path/go", []byte(fakeGo), 0o755))
	for _, name := range strings.Fields("make bash env id uname dirname mkdir cp rm") {
		path, err := exec.LookPath(name)
		c.must(err)
		c.must(os.Symlink(path, dir+"/path/"+name))
	}
	if os.Getuid() == 0 {
		c.must(exec.Command("chown", "-R", "-h", fmt.Sprint(unprivileged), dir).Run())
	}
	return c
}

// run types a line, and checks its exit code and its output.
func (c checkout) run(line string, code int, want ...string) string {
	c.Helper()
	cmd := exec.Command("/bin/sh", "-c", line)
	cmd.Dir = c.dir
	cmd.Env = []string{"PATH=" + c.dir + "/path", "QUORATE_SIM_DIR=" + c.dir + "/state"}
	if os.Getuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: unprivileged, Gid: unprivileged}}
	}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		c.Fatalf("%s: %v, want exit code %d\n%s", line, err, code, out)
	}
	c.contains(line, string(out), want)
	return string(out)
}

func (c checkout) get(url string, status int, want ...string) string {
	c.Helper()
	answer, err := (&http.Client{Timeout: pageLimit}).Get(url)
	c.must(err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	c.must(err)
	if answer.StatusCode != status {
		c.Errorf("%s: status %d, want %d", url, answer.StatusCode, status)
	}
	c.contains(url, string(body), want)
	return string(body)
}

func (c checkout) contains(what, text string, want []string) {
	c.Helper()
	for _, part := range want {
		if !strings.Contains(text, part) {
			c.Errorf("%s lacks %q:\n%.3000s", what, part, text)
		}
	}
}

func (c checkout) addressOf(page, printed string) string {
	c.Helper()
	found := regexp.MustCompile(`(http://\S+) +` + page).FindStringSubmatch(printed)
	if found == nil {
		c.Fatalf("no address for %q in:\n%s", page, printed)
	}
	return found[1]
}

// The README shows some metrics of the demo, and chapter 3 its message, in the blocks that begin with these words.
const (
	readmeFile   = "../../../README.md"
	messageFile  = "../../../docs/03-alerts.md"
	messageStart = "CRITICAL "
	metricsStart = "pve_cluster_quorum "
)

func (c checkout) page(file string) string {
	c.Helper()
	text, err := os.ReadFile(file)
	c.must(err)
	return string(text)
}

// blockOfPage returns the block of code that begins with a text.
func (c checkout) blockOfPage(file, first string) string {
	c.Helper()
	found := regexp.MustCompile("(?s)```\n(" + first + ".*?)```").FindStringSubmatch(c.page(file))
	if found == nil {
		c.Fatalf("%s has no block that begins with %q", file, first)
	}
	return found[1]
}

// start returns the command for a demo that ends with the test.
func start(flags string) string {
	return fmt.Sprintf("make demo DEMO_FLAGS='--owner %d %s'", os.Getpid(), flags)
}

// withoutNumbers replaces the numbers of a message, because its times and its port differ in each run.
func withoutNumbers(text string) string {
	return regexp.MustCompile(`\d+`).ReplaceAllString(text, "N")
}

// takePort occupies a port that --port allows. macOS also hands out higher ones.
func (c checkout) takePort() int {
	for {
		taken, err := net.Listen("tcp4", "127.0.0.1:0")
		c.must(err)
		c.Cleanup(func() { c.must(taken.Close()) })
		if port := taken.Addr().(*net.TCPAddr).Port; port <= maxPort {
			return port
		}
	}
}

func TestOneCommandShowsALostNodeToANormalUser(t *testing.T) {
	testkit.Slow(t)
	c := newCheckout(t)
	t.Cleanup(func() { c.run("make demo-down", 0) })

	c.run("make test-all", 2, "need root")
	c.run("mkdir -m 700 state && : >state/demo.sock", 0) // as after a killed demo
	printed := c.run(start("--port 0"), 0, "The real corosync and Ceph cannot run here", "pve3 lost power")
	first, second := c.addressOf("status page of pve1", printed), c.addressOf("status page of pve2", printed)
	// The first request shows the fault: the user does not wait for it.
	c.get(first, http.StatusOK, "NOT HEALTHY", "pve3 is offline", "ci-runner", "Last backup</b>", `href="`+second)
	c.get(second+"metrics", http.StatusOK, `pve_up{id="node/pve3"} 0`, `ceph_osd_up{ceph_daemon="osd.4"} 0`)
	c.get(c.addressOf("status page of pve3", printed), http.StatusServiceUnavailable, "pve3 has no power")
	c.get(c.addressOf("messages", printed), http.StatusOK, "CRITICAL Node pve3 is down")

	c.run("bin/quorate-lab fault node-down 3", 0, "already active")
	c.run("bin/quorate-lab messages --until 'pve3 is down'", 0, "vm:103 (db1)")
	c.run("bin/quorate-lab exec 1 quorate history --since 1h", 0, "pve3 lost contact")
	c.run("bin/quorate-lab exec 1 quorate what-if pve2 -o json", exitProblem, `"pve2"`)
	c.run("bin/quorate-lab exec 3 quorate status", exitError, "pve3 has no power")
	c.run("bin/quorate-lab fault node-down 4", exitError, "use 1 to 3")
	c.run("bin/quorate-lab fault node-down", exitError, "fault node-down NODE")
	c.run("bin/quorate-lab exec 1 quorate drill osd 4", exitUsage, "as root on Debian 12")
	c.run("bin/quorate-lab reinstall 3", exitUsage, "as root on Debian 12")
	c.run("mkdir -m 755 open && QUORATE_SIM_DIR=open bin/quorate-lab demo --port 0", exitError, "only you can open")

	tour := regexp.MustCompile(`(?m)^  bin/.*$`).FindAllString(printed, -1)
	if len(tour) != 5 {
		t.Fatalf("the tour has %d commands", len(tour))
	}
	c.run(tour[0], exitProblem, "pve3 is offline", "alert NodeDown", first+"runbooks/NodeDown")
	message := c.run(tour[1], 0, "CRITICAL Node pve3 is down", "First step:")
	for _, link := range regexp.MustCompile(`http://[^/]+/`).FindAllString(message, -1) {
		if link != first && link != second {
			t.Errorf("%s is no page of the demo:\n%s", link, message)
		}
	}
	c.contains("the message", withoutNumbers(message), []string{withoutNumbers(c.blockOfPage(messageFile, messageStart))})
	c.run(tour[2], 0, "vm:110 (erp) migrates from pve1 to pve2")
	testkit.Poll{Every: time.Second, Limit: 20 * time.Second}.Until(t, "the page of the next scrape to show the migration", func() bool {
		return strings.Contains(c.get(second, http.StatusOK), "vm:110 (erp) from pve1 to pve2")
	})
	c.get(first+"metrics", http.StatusOK, strings.SplitAfter(c.blockOfPage(readmeFile, metricsStart), "\n")...)
	c.run(tour[3], 0, "pve3 lost contact", "HA restarted ", "vm:103 (db1)")
	c.run("bin/quorate-lab fault osd-down 0", 0)
	c.run("bin/quorate-lab status", 0, "node-down 3", "osd-down 0")
	c.run("bin/quorate-lab fault host-down 1", exitError, "already killed osd.0")
	c.run("bin/quorate-lab heal osd-down 0", 0, "Repaired")
	c.run(tour[4], 0)
	c.run("bin/quorate-lab status", 0, "No fault is active")
	c.run(tour[3], exitError, "no fault is active")

	port := c.takePort()
	onOtherPorts := start(fmt.Sprint("--healthy --port ", port-1))
	c.run(onOtherPorts, 2, "runs with --port 0", "make demo-down")
	c.run("bin/quorate-lab status", 0, first)
	c.run(start("--healthy --port 0"), 0, "Removed the running")
	printed = c.run("make demo-down && "+onOtherPorts, 0, fmt.Sprint("Another program uses port ", port))
	c.get(c.addressOf("status page of pve1", printed), http.StatusOK, "lab: healthy")
	c.run("bin/quorate-lab fault failover-failed", 0, "Expect the alert HAFailoverFailed within")
	c.run("make demo-down && test ! -e state", 0, "Removed the running")
	c.run("bin/quorate-lab heal", exitError, "start it with `make demo`")
}
