package democheck

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The limits are long, because the machine can be busy.
const (
	commandLimit = 45 * time.Minute
	waitLimit    = 10 * time.Minute
)

// A Demo is a running demo.
type Demo struct {
	Lab     *lab.Lab
	Dir     string // in which commands run. It has bin/, as a checkout does
	Printed string // at the start; empty for a demo that ran already

	mu  sync.Mutex
	ran []string // the arguments of quorate in each run
}

// newDemo returns a Demo without a lab. bin is the directory of the programs.
func newDemo(t *testing.T, bin string) *Demo {
	t.Helper()
	d := &Demo{Dir: t.TempDir()}
	if err := os.Symlink(bin, filepath.Join(d.Dir, "bin")); err != nil {
		t.Fatal(err)
	}
	return d
}

// Open returns the demo that runs in dir. bin is the directory of its programs.
func Open(t *testing.T, bin, dir string) *Demo {
	t.Helper()
	d := newDemo(t, bin)
	var err error
	if d.Lab, err = lab.Open(dir, nil); err != nil {
		t.Fatal(err)
	}
	return d
}

// Start runs `quorate-lab demo` with flags until it is ready. stop removes the demo. The end of owner does that too,
// which is t or one of its parents.
func Start(t, owner *testing.T, bin string, flags ...string) (d *Demo, stop func()) {
	t.Helper()
	d, dir := newDemo(owner, bin), lab.TestDir()
	cmd := exec.Command(filepath.Join(bin, "quorate-lab"), append([]string{"--dir", dir, "demo", "--foreground", "--queue", "--port=0"}, flags...)...)
	cmd.SysProcAttr = lab.SignalAtExit(syscall.SIGTERM)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(os.Interrupt) // it has ended if its start has failed
		if err := cmd.Wait(); err != nil {
			owner.Errorf("quorate-lab demo: %v: %s", err, &stderr)
		}
	})
	owner.Cleanup(stop)
	for lines := bufio.NewScanner(stdout); !strings.Contains(d.Printed, "Ctrl-C.\n"); d.Printed += lines.Text() + "\n" {
		if !lines.Scan() {
			t.Fatalf("the demo has not started:\n%s", d.Printed)
		}
	}
	t.Log("\n" + d.Printed)
	if d.Lab, err = lab.Open(dir, nil); err != nil {
		t.Fatal(err)
	}
	return d, stop
}

// A Result is that of a command.
type Result struct {
	Stdout, Stderr string
	Exit           int
}

// Text is the output of both streams.
func (r Result) Text() string { return r.Stdout + r.Stderr }

// Want ends the test unless the command had this exit code, and its output has each of the texts.
func (r Result) Want(t *testing.T, exit int, texts ...string) Result {
	t.Helper()
	if r.Exit != exit {
		t.Fatalf("the exit code is %d, want %d", r.Exit, exit)
	}
	Contains(t, r.Text(), texts...)
	return r
}

// Contains ends the test unless text has each of the parts. Any space equals any other, so lines may be wrapped and aligned.
func Contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	if err := Lacks(text, parts...); err != nil {
		t.Fatal(err)
	}
}

// Lacks is Contains with an error, for a poll.
func Lacks(text string, parts ...string) error {
	flat := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	for _, part := range parts {
		if !strings.Contains(flat(text), flat(part)) {
			return fmt.Errorf("%q is missing in:\n%.4000s", part, text)
		}
	}
	return nil
}

// Shell runs a line as a user types it in the checkout, and logs its output.
func (d *Demo) Shell(t *testing.T, line string) Result {
	t.Helper()
	return d.run(t, line, "sh", "-c", line)
}

// Tool runs quorate-lab.
func (d *Demo) Tool(t *testing.T, args ...string) Result {
	t.Helper()
	return d.run(t, "quorate-lab "+strings.Join(args, " "), append([]string{"bin/quorate-lab"}, args...)...)
}

// Quorate runs quorate on pve1.
func (d *Demo) Quorate(t *testing.T, args ...string) Result {
	t.Helper()
	return d.QuorateOn(t, 1, args...)
}

// QuorateOn runs quorate on a node.
func (d *Demo) QuorateOn(t *testing.T, node int, args ...string) Result {
	t.Helper()
	d.mu.Lock()
	d.ran = append(d.ran, strings.Join(args, " "))
	d.mu.Unlock()
	return d.Tool(t, append([]string{"exec", strconv.Itoa(node), "bin/quorate"}, args...)...)
}

// run does not end the test, so other goroutines can call it. A command that does not start has the exit code -1.
func (d *Demo) run(t *testing.T, title string, argv ...string) Result {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), commandLimit) // not that of t, which ends before its cleanups
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir = d.Dir
	cmd.Env = append(os.Environ(), "QUORATE_LAB_DIR="+d.Lab.Dir())
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.WaitDelay = time.Second
	began := time.Now()
	if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		stderr.WriteString(err.Error())
	}
	r := Result{Stdout: stdout.String(), Stderr: stderr.String(), Exit: cmd.ProcessState.ExitCode()}
	t.Logf("$ %s   (exit code %d, %.0f s)\n%.8000s%s", title, r.Exit, time.Since(began).Seconds(), r.Stdout, r.Stderr)
	return r
}

// Check runs an entry, and repairs the faults that it has left.
func (d *Demo) Check(t *testing.T, e Entry) {
	d.ran = nil
	t.Cleanup(func() {
		if !e.Last && len(d.Lab.Active()) > 0 {
			d.Tool(t, "heal").Want(t, 0)
		}
	})
	e.Run(t, d)
	if !e.Indirect && !slices.ContainsFunc(d.ran, func(line string) bool { return strings.HasPrefix(line+" ", e.Command+" ") }) {
		t.Errorf("the entry has not run `quorate %s`", e.Command)
	}
}

// poll waits for a state of the demo.
var poll = testkit.Poll{Every: 2 * time.Second, Limit: waitLimit}

// Pages returns the addresses of the demo.
func (d *Demo) Pages(t *testing.T) lab.DemoPages {
	t.Helper()
	pages, err := d.Lab.DemoPages()
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// WaitPage waits until a page has each of the texts. address is HOST:PORT/PATH.
func WaitPage(t *testing.T, address string, texts ...string) {
	t.Helper()
	poll.Eventually(t, func() error {
		page, err := get(t.Context(), &http.Transport{}, "http://"+address)
		if err != nil {
			return err
		}
		return Lacks(page, texts...)
	})
}

func get(ctx context.Context, transport *http.Transport, url string) (string, error) {
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	response, err := (&http.Client{Transport: transport, Timeout: time.Minute}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", errors.New(response.Status)
	}
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

// WaitMessage waits for a message that comes after since, and has a text in its subject.
func (d *Demo) WaitMessage(t *testing.T, since time.Time, subject string) (found lab.Message) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitLimit)
	defer cancel()
	err := d.Lab.FollowMessages(ctx, func(m lab.Message) bool {
		found = m
		return m.Time.Before(since) || !strings.Contains(m.Subject, subject)
	})
	if err != nil {
		t.Fatalf("no message with %q in its subject: %v", subject, err)
	}
	t.Log(found)
	return found
}

// ReadFile returns a file below Dir.
func (d *Demo) ReadFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(d.Dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
