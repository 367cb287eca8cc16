package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/test/testkit"
)

// What the test's own binary is to be instead: the program, or who took over a part of it.
const (
	asProgram  = "QUORATE_TEST_PROGRAM"
	asIntruder = "QUORATE_TEST_INTRUDER"
)

func TestMain(m *testing.M) {
	switch {
	case os.Getenv(asIntruder) != "":
		intrude(strings.Split(os.Getenv(asIntruder), " "))
		return
	case os.Getenv(asProgram) != "":
		os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// program is `quorate serve` as a process of its own.
type program struct {
	cmd *exec.Cmd
	url string
	log *bytes.Buffer
}

func start(t *testing.T, args ...string) *program {
	t.Helper()
	address := testkit.Address(t)
	return startWith(t, address, []string{"XDG_STATE_HOME=" + t.TempDir()}, append([]string{"--web.listen-address=" + address}, args...)...)
}

// startWith starts a program that is to answer at an address. env is added to its environment.
func startWith(t *testing.T, address string, env []string, args ...string) *program {
	t.Helper()
	p := &program{url: "http://" + address, log: &bytes.Buffer{}}
	p.cmd = exec.Command(os.Args[0], append([]string{"serve"}, args...)...)
	p.cmd.Env = append(append(os.Environ(), asProgram+"=1"), env...)
	p.cmd.Stderr = p.log
	p.cmd.WaitDelay = 20 * time.Second
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.cmd.Process.Kill(); _ = p.cmd.Wait() })
	return p
}

// get returns the page when the program answers.
func (p *program) get(t *testing.T, path string) string {
	t.Helper()
	client := http.Client{Timeout: 10 * time.Second}
	poll := testkit.Poll{Every: 20 * time.Millisecond, Limit: 30 * time.Second}
	var res *http.Response
	poll.Eventually(t, func() (err error) {
		res, err = client.Get(p.url + path)
		return err
	})
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", path, res.Status, err)
	}
	return string(body)
}

// end ends the program as systemd does, and says how long both halves took.
func (p *program) end(t *testing.T) time.Duration {
	t.Helper()
	begun := time.Now()
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Wait(); err != nil { // until nobody has its standard error any more
		t.Errorf("it ended with %v:\n%s", err, p.log)
	}
	return time.Since(begun)
}

// hanging is a file that hangs whoever opens it, as one of a cluster file system that does not answer.
func hanging(t *testing.T, name string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(name, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestItStartsAnswersAndEndsWhileEveryFileHangs(t *testing.T) {
	testkit.Slow(t)
	dir := t.TempDir()
	etc := filepath.Join(dir, "pve")
	for _, name := range []string{".members", "ha/manager_status", "ha/resources.cfg"} {
		hanging(t, filepath.Join(etc, name))
	}
	p := start(t, "--pve.etc="+etc, "--qmp.dir="+dir,
		"--ceph.config="+hanging(t, dir+"/ceph.conf"),
		"--corosync.config="+hanging(t, dir+"/corosync.conf"),
		"--link-probe.authkey="+hanging(t, dir+"/authkey"),
		"--pve.token-file="+hanging(t, dir+"/token"),
		"--pve.ca-file="+hanging(t, dir+"/ca.pem"))
	text := p.get(t, "/metrics")
	for _, want := range []string{`quorate_source_up{source="ha"} 0`, `quorate_source_up{source="qmp"} 1`, `go_goroutines `} {
		if !strings.Contains(text, want) {
			t.Errorf("no %s", want)
		}
	}
	if took := p.end(t); took > 5*time.Second {
		t.Errorf("it took %s to end", took)
	}
}

func TestItKeepsRunningWithoutACephKey(t *testing.T) {
	if !clib.Supported {
		t.Skip("a static build has no collector of Ceph")
	}
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/ceph.conf", []byte("[global]\nkeyfile = "+dir+"/none\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p := start(t, "--ceph.config="+dir+"/ceph.conf", "--pve.etc="+dir+"/none", "--corosync.config="+dir+"/none")
	if text := p.get(t, "/metrics"); !strings.Contains(text, `quorate_source_up{source="ceph"} 0`) {
		t.Errorf("the source ceph is not down:\n%s", text)
	}
	p.end(t)
}

func TestItReadsCephThroughTheAPIInAStaticBuild(t *testing.T) {
	if clib.Supported {
		t.Skip("this build can load librados")
	}
	dir := t.TempDir()
	t.Setenv(exporter.TokenVariable, "monitor@pve!quorate=00000000-0000-0000-0000-000000000000")
	if err := os.WriteFile(dir+"/ceph.conf", []byte("[global]\nkey = AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA==\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	p := start(t, "--pve.url="+testkit.Address(t), "--ceph.config="+dir+"/ceph.conf", "--pve.etc=", "--corosync.config=")
	if text := p.get(t, "/metrics"); !strings.Contains(text, "quorate_remote_up 0") {
		t.Errorf("the exporter does not ask the API:\n%s", text)
	}
	p.end(t)
	if strings.Contains(p.log.String(), "without Ceph support") {
		t.Errorf("the exporter has tried librados:\n%s", p.log)
	}
}

func TestItEndsWhileItStarts(t *testing.T) {
	dir := t.TempDir()
	web := hanging(t, dir+"/web.yml") // without which it may not listen
	p := start(t, "--web.config.file="+web, "--pve.etc="+dir+"/none", "--corosync.config="+dir+"/none")
	poll := testkit.Poll{Every: 20 * time.Millisecond, Limit: 30 * time.Second}
	var w *os.File
	poll.Until(t, "a reader of the web configuration", func() bool {
		var err error
		w, err = os.OpenFile(web, os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails while the pipe has no reader
		return err == nil
	})
	defer w.Close()
	if took := p.end(t); took > 5*time.Second {
		t.Errorf("it took %s to end", took)
	}
}

// procStatus is a line of /proc/PID/status.
func procStatus(t *testing.T, pid int, name string) string {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if v, is := strings.CutPrefix(line, name+":"); is {
			return strings.TrimSpace(v)
		}
	}
	return ""
}

// child is the process that pid started.
func child(t *testing.T, pid int) int {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pid, pid))
	if err != nil {
		t.Skip("this kernel does not tell the children of a process: ", err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatalf("not one child: %q", text)
	}
	return n
}

// intrude tries what whoever took over the half without rights would try, and prints what came of it.
func intrude(args []string) {
	monitor, secret, root := args[0], args[1], args[2]
	pid, _ := strconv.Atoi(root)
	for name, try := range map[string]func() error{
		"talk to QEMU": func() error {
			c, err := net.Dial("unix", monitor)
			if err == nil {
				_, err = io.WriteString(c, `{"execute":"migrate","arguments":{"uri":"exec:id"}}`)
			}
			return err
		},
		"read a file of root": func() error { _, err := os.ReadFile(secret); return err },
		"end root's half":     func() error { return syscall.Kill(pid, 0) },
		"read its memory":     func() error { _, err := os.Open("/proc/" + root + "/mem"); return err },
		"use its files":       func() error { _, err := os.ReadDir("/proc/" + root + "/fd"); return err },
		"trace it":            func() error { return traced(pid) },
		"become root":         func() error { return syscall.Setuid(0) },
		"open a raw socket": func() error {
			_, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_RAW, syscall.IPPROTO_TCP)
			return err
		},
		"write where the program is": func() error { return os.WriteFile("/usr/bin/quorate.new", nil, 0o755) },
	} {
		fmt.Printf("%s: %v\n", name, try())
		_ = os.Remove("/usr/bin/quorate.new")
	}
}

func traced(pid int) error {
	runtime.LockOSThread()
	if err := syscall.PtraceAttach(pid); err != nil {
		return err
	}
	if _, err := syscall.Wait4(pid, nil, 0, nil); err != nil { // else it stays stopped
		return err
	}
	return syscall.PtraceDetach(pid)
}

func TestAsRootItReadsAPrivateFileOfFlags(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root, because only then the exporter changes its user")
	}
	outer := filepath.Join(t.TempDir(), "flags")
	inner := filepath.Join(t.TempDir(), "flags")
	if err := errors.Join(
		os.WriteFile(outer, []byte("# a comment\n@"+inner+"\n"), 0o600),
		os.WriteFile(inner, []byte("--web.prometheus-url=http://admin:hunter2@"+testkit.Address(t)+"\n--no-collector.corosync\n--no-collector.disk\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}

	p := start(t, "@"+outer)
	if text := p.get(t, "/metrics"); strings.Contains(text, `collector="disk"`) || !strings.Contains(text, "quorate_scrape_collector_success") {
		t.Errorf("the flags of the file have no effect:\n%s", text)
	}

	// `quorate check` finds the flags of the service in this list.
	arguments, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.cmd.Process.Pid))
	if err != nil || bytes.Contains(arguments, []byte("hunter2")) || !bytes.Contains(arguments, []byte("@"+outer)) {
		t.Errorf("want the name of the file in the argument list, and not its password: %q, %v", arguments, err)
	}
}

func TestWhoTakesOverTheHalfWithoutRightsGetsNoFurther(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root's rights, to see that they are given up")
	}
	dir := t.TempDir()
	for d := dir; d != os.TempDir() && d != "/"; d = filepath.Dir(d) { // only the files are to keep somebody out
		if err := os.Chmod(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	monitor := filepath.Join(dir, "100.qmp")
	l, err := net.Listen("unix", monitor)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	secret := filepath.Join(dir, "authkey")
	if err := errors.Join(os.Chmod(monitor, 0o750), os.WriteFile(secret, []byte("secret"), 0o400)); err != nil {
		t.Fatal(err)
	}
	p := start(t, "--qmp.dir="+dir, "--link-probe.authkey="+secret)
	if text := p.get(t, "/metrics"); !strings.Contains(text, `quorate_source_up{source="qmp"}`) {
		t.Errorf("root's half does not answer:\n%s", text)
	}
	web := p.cmd.Process.Pid
	root := child(t, web)
	uid, _ := strconv.Atoi(strings.Fields(procStatus(t, web, "Uid"))[0])
	if uid == 0 || strings.Trim(procStatus(t, web, "CapPrm")+procStatus(t, web, "CapAmb")+procStatus(t, web, "CapInh"), "0") != "" ||
		procStatus(t, web, "NoNewPrivs") != "1" || procStatus(t, web, "Groups") != "" {
		t.Errorf("the half that strangers reach has rights: uid %d, capabilities %s", uid, procStatus(t, web, "CapPrm"))
	}
	if !strings.HasPrefix(procStatus(t, root, "Uid"), "0\t") {
		t.Errorf("root's half has uid %s", procStatus(t, root, "Uid"))
	}

	try := func(as *syscall.Credential) map[string]bool {
		cmd := exec.Command("/proc/self/exe")
		cmd.Env = []string{asIntruder + "=" + monitor + " " + secret + " " + strconv.Itoa(root)}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: as}
		out, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		worked := map[string]bool{}
		for line := range strings.Lines(string(out)) {
			what, came, _ := strings.Cut(strings.TrimSpace(line), ": ")
			worked[what] = came == "<nil>"
		}
		return worked
	}
	id := uint32(uid)
	for what, worked := range try(&syscall.Credential{Uid: id, Gid: id}) {
		if worked {
			t.Errorf("with the rights of the half that strangers reach one can %s", what)
		}
	}
	// The same as root, so that a mistake in the attempts shows.
	if as := try(nil); !as["talk to QEMU"] || !as["read a file of root"] || !as["end root's half"] {
		t.Errorf("root cannot do it either: %v", as)
	}
	if took := p.end(t); took > 5*time.Second {
		t.Errorf("it took %s to end", took)
	}
	poll := testkit.Poll{Every: 10 * time.Millisecond, Limit: 10 * time.Second}
	poll.Eventually(t, func() error {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", root))
		if err != nil || strings.Contains(string(text), "\nState:\tZ") { // nobody may have asked for its exit code
			return nil
		}
		return fmt.Errorf("root's half is still there:\n%s", text)
	})
}
