package democheck

import (
	"os"
	"os/exec"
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

// The checks of drills and operations look at the real daemons, also while the command runs.

// A command is quorate that runs on a node in the background.
type command struct {
	node  int
	ended chan struct{}
	exit  int

	mu   sync.Mutex
	text strings.Builder // of both streams
}

// background starts quorate on a node.
func (d *Demo) background(t *testing.T, node int, args ...string) *command {
	t.Helper()
	d.mu.Lock()
	d.ran = append(d.ran, strings.Join(args, " "))
	d.mu.Unlock()
	c := &command{node: node, ended: make(chan struct{})}
	cmd := exec.CommandContext(t.Context(), "bin/quorate-lab", append([]string{"exec", strconv.Itoa(node), "bin/quorate"}, args...)...)
	cmd.Dir = d.Dir
	cmd.Env = append(os.Environ(), "QUORATE_LAB_DIR="+d.Lab.Dir())
	cmd.Stdout, cmd.Stderr = c, c
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	began := time.Now()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(c.ended)
		_ = cmd.Wait() // the exit code has it
		c.exit = cmd.ProcessState.ExitCode()
		t.Logf("$ quorate %s   (exit code %d, %.0f s)\n%s", strings.Join(args, " "), c.exit, time.Since(began).Seconds(), c.output())
	}()
	t.Cleanup(func() { <-c.ended })
	return c
}

func (c *command) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text.Write(p)
}

func (c *command) output() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text.String()
}

// wait returns when the command has ended.
func (c *command) wait() Result {
	<-c.ended
	return Result{Stdout: c.output(), Exit: c.exit}
}

// until waits for something that has to happen before the command ends.
func (c *command) until(t *testing.T, what string, happened func() bool) {
	t.Helper()
	hasWaited := false
	testkit.Poll{Every: time.Second, Limit: commandLimit}.Until(t, what, func() bool {
		select {
		case <-c.ended:
			if hasWaited {
				t.Fatalf("the command has ended while the test waited for %s", what)
			}
		default:
		}
		hasWaited = true
		return happened()
	})
}

// kill ends the command with SIGKILL, so that it cannot clean up.
func (c *command) kill(t *testing.T, d *Demo) {
	t.Helper()
	if err := d.Lab.KillCommands(t.Context(), c.node); err != nil {
		t.Fatal(err)
	}
	<-c.ended
}

// onNode runs a program on a node, and returns its output.
func (d *Demo) onNode(t *testing.T, node int, argv ...string) string {
	t.Helper()
	out, err := d.Lab.Run(t.Context(), node, argv...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// wantCeph checks the answer of the real Ceph to a command, and returns it.
func (d *Demo) wantCeph(t *testing.T, command string, texts ...string) string {
	t.Helper()
	out, err := d.Lab.CephCLI(t.Context(), strings.Fields(command)...)
	if err != nil {
		t.Fatal(err)
	}
	Contains(t, out, texts...)
	return out
}

// wantMembers checks that the real corosync has these members, and expects no others.
func (d *Demo) wantMembers(t *testing.T, members ...int) {
	t.Helper()
	q, err := d.Lab.Quorum(t.Context(), members[0])
	if err != nil || !q.Quorate || !slices.Equal(q.Members, members) || q.Expected != len(members) {
		t.Fatalf("corosync reports %+v (%v), want the members %v", q, err, members)
	}
}

// wantOff checks that no daemon of a node runs.
func (d *Demo) wantOff(t *testing.T, node int) {
	t.Helper()
	for _, name := range []string{"corosync", "mon." + lab.NodeName(node), "osd." + strconv.Itoa(2*node-1)} {
		if d.Lab.Running(node, name) {
			t.Errorf("%s runs on %s", name, lab.NodeName(node))
		}
	}
}

// watchRestart returns a check that daemons of a node run as other processes than now.
func (d *Demo) watchRestart(t *testing.T, node int, names ...string) (check func()) {
	before := map[string]int{}
	for _, name := range names {
		before[name] = d.Lab.Pid(node, name)
	}
	return func() {
		t.Helper()
		for name, pid := range before {
			if now := d.Lab.Pid(node, name); now == 0 || now == pid {
				t.Errorf("%s on %s has not restarted: its pid was %d, and is %d", name, lab.NodeName(node), pid, now)
			}
		}
	}
}

// vmNode returns the node on which the QEMU of a VM runs, 0 if it does not run.
func (d *Demo) vmNode(id int) int {
	for _, node := range d.Lab.Nodes() {
		if d.Lab.Running(node, "vm-"+strconv.Itoa(id)) {
			return node
		}
	}
	return 0
}
