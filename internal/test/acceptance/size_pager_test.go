package acceptance

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/alecthomas/units"
	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A unitRun is the program of one unit of a pager, with the files of an installation in a directory of the test.
type unitRun struct {
	cmd   *exec.Cmd
	log   string // file
	ended chan struct{}
}

// An installedPager has the files of a pager, with the ports and the directories of the test.
type installedPager struct {
	root  string
	ports map[int]string // addresses, by the port that a node has
	enter []string       // the command that runs a unit's program on its node; nil for the machine itself
}

func installPager(t *testing.T, files []install.File) installedPager {
	t.Helper()
	p := installedPager{root: t.TempDir(), ports: map[int]string{}}
	var changes []string
	for _, port := range []int{pager.PrometheusPort, pager.AlertmanagerPort, pager.RelayPort} {
		p.ports[port] = testkit.Address(t)
		changes = append(changes, fmt.Sprint("127.0.0.1:", port), p.ports[port])
	}
	p.writeFiles(t, files, changes...)
	return p
}

// writeFiles writes the files below the root. changes are pairs of a text in them and its replacement.
func (p installedPager) writeFiles(t *testing.T, files []install.File, changes ...string) {
	t.Helper()
	dir := p.root + pager.Dir
	changes = append(changes, pager.Dir, dir, "/var/lib/", p.root+"/")
	changes = append(changes, "/run/credentials/quorate-prometheus.service", dir, "${CREDENTIALS_DIRECTORY}", dir)
	for _, f := range files {
		path := p.root + f.Path
		text := strings.NewReplacer(changes...).Replace(string(f.Data))
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func (p installedPager) prometheus() string { return "http://" + p.ports[pager.PrometheusPort] }

// setting returns a setting of a unit, or "".
func (p installedPager) setting(t *testing.T, unit, name string) string {
	t.Helper()
	text, err := os.ReadFile(p.root + "/etc/systemd/system/" + unit + ".service")
	if err != nil {
		t.Fatal(err)
	}
	if found := regexp.MustCompile(`(?m)^` + name + `=(.*)$`).FindSubmatch(text); found != nil {
		return string(found[1])
	}
	return ""
}

// start runs a unit until the test ends. With limited, the kernel enforces its MemoryMax.
func (p installedPager) start(t *testing.T, unit string, limited bool, flags ...string) *unitRun {
	t.Helper()
	argv := slices.Concat(p.enter, strings.Fields(p.setting(t, unit, "ExecStart")), flags)
	if limited {
		limit, err := units.ParseBase2Bytes(p.setting(t, unit, "MemoryMax") + "iB")
		if err != nil {
			t.Fatal(err)
		}
		argv = append([]string{"sh", "-ec", `echo $$ >"$0"; exec "$@"`, memoryCgroup(t, int64(limit))}, argv...)
	}

	env := strings.Fields(p.setting(t, unit, "Environment"))
	if name := p.setting(t, unit, "StateDirectory"); name != "" {
		dir := filepath.Join(p.root, name)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		env = append(env, "STATE_DIRECTORY="+dir)
	}
	return startProgram(t, env, argv...)
}

// startProgram runs a program until the test ends.
func startProgram(t *testing.T, env []string, argv ...string) *unitRun {
	t.Helper()
	r := &unitRun{cmd: exec.Command(argv[0], argv[1:]...), log: filepath.Join(t.TempDir(), "log"), ended: make(chan struct{})}
	log, err := os.Create(r.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	r.cmd.Env = append(os.Environ(), env...)
	r.cmd.Stderr = log
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(r.ended)
		_ = r.cmd.Wait() // the tests look at ended
	}()
	t.Cleanup(func() {
		r.stop(syscall.SIGKILL)
		if text, _ := os.ReadFile(r.log); t.Failed() {
			t.Logf("the end of the log of %s:\n%s", argv[0], text[max(0, len(text)-2000):])
		}
	})
	return r
}

func (r *unitRun) stop(signal syscall.Signal) {
	_ = r.cmd.Process.Signal(signal) // it can have ended
	<-r.ended
}

// usage returns the highest resident memory and the CPU time so far. ok is false if the program has ended.
func (r *unitRun) usage() (peakMiB float64, cpu time.Duration, ok bool) {
	pid := r.cmd.Process.Pid
	status, statusErr := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	cpu, cpuErr := processTime(pid)
	peak := regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)
	if statusErr != nil || cpuErr != nil || peak == nil {
		return 0, 0, false
	}
	kib, _ := strconv.ParseFloat(string(peak[1]), 64)
	return kib / 1024, cpu, true
}

// memoryCgroup makes a cgroup with a memory limit below that of this process, and returns the file with which a process enters it.
func memoryCgroup(t *testing.T, limit int64) string {
	t.Helper()
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		t.Fatal(err)
	}
	// In version 2, only a cgroup without processes can limit its children.
	parent, file := "/sys/fs/cgroup", "memory.max"
	if version1 := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindSubmatch(own); version1 != nil {
		parent, file = "/sys/fs/cgroup/memory"+string(version1[1]), "memory.limit_in_bytes"
	}
	dir, err := os.MkdirTemp(parent, "quorate-test-")
	if err != nil {
		t.Fatalf("a memory limit needs root and cgroups: %v", err)
	}
	t.Cleanup(func() { _ = os.Remove(dir) }) // after its process has ended
	if err := os.WriteFile(filepath.Join(dir, file), []byte(fmt.Sprint(limit)), 0o644); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "cgroup.procs")
}

func promAPI(t *testing.T, url string) v1.API {
	t.Helper()
	client, err := api.NewClient(api.Config{Address: url})
	if err != nil {
		t.Fatal(err)
	}
	return v1.NewAPI(client)
}

// ask returns the result of a query to Prometheus or VictoriaMetrics.
func ask(t *testing.T, url, expr string) (model.Vector, error) {
	t.Helper()
	value, _, _, err := promAPI(t, url).Query(t.Context(), expr, time.Now())
	vector, _ := value.(model.Vector)
	return vector, err
}

// awaitResult returns the first result of a query that is not empty.
func awaitResult(t *testing.T, url, expr string) model.Vector {
	t.Helper()
	poll := testkit.Poll{Every: 500 * time.Millisecond, Limit: patience}
	var result model.Vector
	poll.Eventually(t, func() (err error) {
		if result, err = ask(t, url, expr); len(result) == 0 {
			return fmt.Errorf("%s has no result: %v", expr, err)
		}
		return nil
	})
	return result
}
