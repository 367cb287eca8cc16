package qemu

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

const qemuProgram = "qemu-system-x86_64"

// needQEMU skips the test if QEMU is not installed. With QUORATE_LAB=required the test fails.
func needQEMU(t testing.TB) {
	t.Helper()
	testkit.Slow(t)
	if _, err := exec.LookPath(qemuProgram); err != nil {
		if os.Getenv("QUORATE_LAB") == "required" {
			t.Fatalf("QUORATE_LAB=required: %v", err)
		}
		t.Skip(err)
	}
}

// A realQEMU is a QEMU process without a guest.
type realQEMU struct {
	path string
	proc *os.Process
}

// startQEMU starts QEMU until the end of the test. Without args it has no machine.
func startQEMU(t testing.TB, args ...string) realQEMU {
	t.Helper()
	needQEMU(t)
	path := socketPath(t)
	if len(args) == 0 {
		args = []string{"-machine", "none"}
	}
	args = append(args, "-nodefaults", "-nographic",
		"-chardev", "socket,id=qmp,path="+path+",server=on,wait=off", "-mon", "chardev=qmp,mode=control")
	cmd := exec.Command(qemuProgram, args...)
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	// QEMU listens before it has set up its monitor, so the first client stays until it has got an answer.
	polling.Until(t, "QEMU answers", func() bool {
		c, err := net.Dial("unix", path)
		if err != nil {
			return false
		}
		defer c.Close()
		c.SetDeadline(time.Now().Add(10 * time.Second))
		lines := bufio.NewReader(c)
		if _, err := lines.ReadBytes('\n'); err != nil {
			return false
		}
		fmt.Fprint(c, `{"execute":"qmp_capabilities"}`)
		_, err = lines.ReadBytes('\n')
		return err == nil
	})
	return realQEMU{path: path, proc: cmd.Process}
}

func (q realQEMU) signal(t testing.TB, s syscall.Signal) {
	t.Helper()
	if err := q.proc.Signal(s); err != nil {
		t.Fatal(err)
	}
}

// A pveClient behaves like Proxmox VE: it has a connection for each command, retries after EAGAIN, and fails after a reply
// with another ID.
type pveClient struct {
	path  string
	retry time.Duration // after EAGAIN
	sent  int
	again int // EAGAINs
	worst time.Duration
}

// run executes a command and returns its result.
func (s *pveClient) run(command, args string) (json.RawMessage, error) {
	began := time.Now()
	defer func() { s.worst = max(s.worst, time.Since(began)) }()
	var c net.Conn
	for {
		var err error
		if c, err = net.Dial("unix", s.path); err == nil {
			break
		}
		if !errors.Is(err, syscall.EAGAIN) || time.Since(began) > time.Minute {
			return nil, err
		}
		s.again++
		time.Sleep(s.retry)
	}
	defer c.Close()
	c.SetDeadline(began.Add(time.Minute))
	r := bufio.NewReader(c)
	var hello struct{ QMP *json.RawMessage }
	line, err := r.ReadBytes('\n')
	if err != nil || json.Unmarshal(line, &hello) != nil || hello.QMP == nil {
		return nil, fmt.Errorf("greeting is %q, %w", line, err)
	}
	if _, err := s.exchange(c, r, "qmp_capabilities", ""); err != nil {
		return nil, err
	}
	return s.exchange(c, r, command, args)
}

func (s *pveClient) exchange(c net.Conn, r *bufio.Reader, command, args string) (json.RawMessage, error) {
	s.sent++
	id := fmt.Sprintf("%d:%d", os.Getpid(), s.sent)
	if args != "" {
		args = `,"arguments":` + args
	}
	if _, err := fmt.Fprintf(c, `{"execute":"%s"%s,"id":"%s"}`, command, args, id); err != nil {
		return nil, err
	}
	for {
		line, err := r.ReadBytes('\n')
		if err != nil {
			return nil, err
		}
		var m struct {
			Event, ID     string
			Return, Error json.RawMessage
		}
		if err := json.Unmarshal(line, &m); err != nil {
			return nil, err
		}
		switch {
		case m.Event != "":
			continue
		case m.ID != id:
			return nil, fmt.Errorf("got wrong command id %q: %s", m.ID, line)
		case m.Error != nil:
			return nil, fmt.Errorf("%s: %s", command, m.Error)
		}
		return m.Return, nil
	}
}

func TestLabQueryOfARealQEMU(t *testing.T) {
	t.Parallel()
	q := startQEMU(t)
	c := newClient(generous)
	s, err := c.Query(t.Context(), q.path, false)
	if err != nil {
		t.Fatal(err)
	}
	if s.Started.IsZero() || s.VMState == "" || s.Migration != (Migration{}) {
		t.Errorf("got %+v", s)
	}
}

// state returns the state in /proc/PID/stat, or "" if the process does not exist.
func state(pid int) string {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	_, rest, _ := strings.Cut(string(stat), ") ")
	state, _, _ := strings.Cut(rest, " ")
	return state
}

func TestLabMigrationIsSeen(t *testing.T) {
	t.Parallel()
	q := startQEMU(t, "-machine", "pc", "-accel", "tcg", "-m", "64", "-S")
	driver := &pveClient{path: q.path, retry: 5 * time.Millisecond}
	run := func(command, args string) {
		t.Helper()
		if _, err := driver.run(command, args); err != nil {
			t.Fatalf("%s: %v", command, err)
		}
	}
	c := newClient(generous)
	until := func(status string) Sample {
		t.Helper()
		var s Sample
		polling.Until(t, status, func() bool {
			var err error
			if s, err = c.Query(t.Context(), q.path, false); err != nil {
				t.Fatal(err)
			}
			return s.Migration.Status == status
		})
		return s
	}
	run("migrate-set-parameters", `{"max-bandwidth": 10000}`)
	run("migrate", `{"uri": "exec:cat >/dev/null"}`)
	s := until("active")
	if s.Migration.RAM == nil || s.Migration.RAM.Total < 64<<20 || s.Migration.TotalTime == nil || s.Migration.Downtime != nil {
		t.Errorf("active: %+v", s)
	}
	run("migrate_cancel", "")
	until("cancelled")

	run("migrate-set-parameters", `{"max-bandwidth": 10000000000}`)
	run("migrate", `{"uri": "exec:exit 1"}`)
	until("failed")

	run("migrate", `{"uri": "exec:cat >/dev/null"}`)
	s = until("completed")
	if s.VMState != "postmigrate" || s.Migration.Downtime == nil || s.Migration.RAM == nil || s.Migration.RAM.Transferred == 0 {
		t.Errorf("completed: %+v", s)
	}
}

func TestLabHangingVMDoesNotDelayOthers(t *testing.T) {
	t.Parallel()
	hangs, well := startQEMU(t), startQEMU(t)
	c := newClient(Client{startup: -1, replies: time.Minute})
	// QEMU listens before its main loop runs.
	polling.Until(t, "both answer", func() bool {
		_, a := c.Query(t.Context(), hangs.path, false)
		_, b := c.Query(t.Context(), well.path, false)
		if a != nil || b != nil {
			t.Log(a, b)
		}
		return a == nil && b == nil
	})
	hangs.signal(t, syscall.SIGSTOP)
	polling.Until(t, "it has stopped", func() bool { return state(hangs.proc.Pid) == "T" })
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	patient := newClient(Client{startup: -1, greeting: time.Hour, replies: time.Hour})
	var waiting sync.WaitGroup
	waiting.Go(func() {
		if _, err := patient.Query(ctx, hangs.path, false); !errors.Is(err, context.Canceled) {
			t.Errorf("the VM that hangs: %v", err)
		}
	})
	for range 20 {
		if _, err := patient.Query(t.Context(), well.path, false); err != nil {
			t.Errorf("the other VM: %v", err)
		}
	}
	cancel()
	waiting.Wait()
	for i, want := range []Kind{ErrNoGreeting, ErrBusy, ErrBusy} { // QEMU's queue has room for two
		wants(t, fmt.Sprintf("query %d of the VM that hangs", i+2), queryError(c.Query(t.Context(), hangs.path, false)), want)
	}
	hangs.signal(t, syscall.SIGCONT)
	polling.Until(t, "it answers again", func() bool { _, err := c.Query(t.Context(), hangs.path, false); return err == nil })

	hangs.signal(t, syscall.SIGKILL)
	polling.Until(t, "the socket is stale", func() bool {
		_, err := c.Query(t.Context(), hangs.path, false)
		return errors.Is(err, ErrGone) && errors.Is(err, syscall.ECONNREFUSED)
	})
	if _, err := os.Stat(hangs.path); err != nil {
		t.Errorf("the socket of a killed QEMU should be there: %v", err)
	}
}

func TestLabMonitorInUseByAnotherClient(t *testing.T) {
	t.Parallel()
	q := startQEMU(t)
	holder, err := net.Dial("unix", q.path)
	if err != nil {
		t.Fatal(err)
	}
	defer holder.Close()
	r := bufio.NewReader(holder)
	if _, err := r.ReadBytes('\n'); err != nil {
		t.Fatal(err)
	}
	c := newClient(Client{greeting: 100 * time.Millisecond, replies: time.Minute, startup: -1})
	for i, want := range []Kind{ErrNoGreeting, ErrNoGreeting, ErrBusy} {
		wants(t, fmt.Sprint("query ", i+1), queryError(c.Query(t.Context(), q.path, false)), want)
	}
	// The other client can still use its connection.
	s := &pveClient{path: q.path}
	if _, err := s.exchange(holder, r, "qmp_capabilities", ""); err != nil {
		t.Error(err)
	}
	if _, err := s.exchange(holder, r, "query-status", ""); err != nil {
		t.Error(err)
	}
	holder.Close()
	polling.Until(t, "our turn", func() bool { _, err := c.Query(t.Context(), q.path, false); return err == nil })
}
