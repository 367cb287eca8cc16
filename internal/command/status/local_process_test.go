package status

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
)

// startNamedProcess starts a server, and a process whose name is that of an exporter with the address of this server.
func startNamedProcess(t *testing.T, h http.HandlerFunc) (pid int) {
	t.Helper()
	return startNamedProcessAs(t, nil, h)
}

// startNamedProcessAs is startNamedProcess for a process of another user.
func startNamedProcessAs(t *testing.T, user *syscall.Credential, h http.HandlerFunc) (pid int) {
	t.Helper()
	if _, err := os.Stat("/proc/self/cmdline"); err != nil {
		t.Skip(err)
	}
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip(err)
	}
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)

	process := exec.CommandContext(t.Context(), "sleep", "600")
	process.Args[0] = "quorate serve --web.listen-address=" + server.Listener.Addr().String()
	process.SysProcAttr = &syscall.SysProcAttr{Credential: user}
	err := process.Start()
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EINVAL) {
		t.Skip("cannot change the user: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = process.Wait() })
	return process.Process.Pid
}

// readWithService runs ReadLocal with real commands, except for a systemctl that reports this state of quorate.service.
func readWithService(t *testing.T, state string, pid int) (*Report, error) {
	t.Helper()
	fakeService(t, state, pid)
	return ReadLocal(t.Context(), LocalNode{Members: pve.Members{Node: "pve1"}, Shell: runner.LocalShell{Node: "pve1"}, Now: time.Now})
}

// fakeService installs a systemctl that reports this state of quorate.service, and limits pgrep to the processes of this test.
func fakeService(t *testing.T, state string, pid int) {
	t.Helper()
	script := fmt.Sprintf("case $1 in show) echo %d;; is-active) echo %s;; esac\n", pid, state)
	fakeProgram(t, "systemctl", script)
	fakeProgram(t, "ps", "echo -")

	if pgrep, err := exec.LookPath("pgrep"); err == nil {
		fakeProgram(t, "pgrep", fmt.Sprintf(`exec '%s' --parent %d "$@"`, pgrep, os.Getpid()))
	}
}

// fakeProgram puts a shell script with this name first in PATH.
func fakeProgram(t *testing.T, name, script string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func TestAnExporterThatRootHasStartedByHandIsRead(t *testing.T) {
	if _, err := exec.LookPath("pgrep"); err != nil {
		t.Skip(err)
	}
	startNamedProcess(t, func(http.ResponseWriter, *http.Request) { t.Error("a process was asked because of its name") })
	user := &syscall.Credential{Uid: secure.ExporterID, Gid: secure.ExporterID}
	pid := startNamedProcessAs(t, user, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, `quorate_root_filesystem_failed{node="pve1"} 1`)
	})
	if _, err := os.Stat(fmt.Sprintf("/proc/%d/ns/net", pid)); err != nil {
		t.Skip("pgrep needs CAP_SYS_PTRACE: ", err)
	}
	fakeService(t, "inactive", 0)

	var n nodeReport
	n.readExporter(t.Context(), runner.LocalShell{Node: "pve1"}, "pve1")
	if len(n.blind) > 0 || len(n.failedRoots) != 1 {
		t.Errorf("unknown: %v; not read: %v; failed root file systems: %v", n.blind, n.notRead, n.failedRoots)
	}
}

func TestAnExporterOfAnotherUserIsReadOnlyIfASystemServiceStartsIt(t *testing.T) {
	if _, err := exec.LookPath("pgrep"); err != nil {
		t.Skip(err)
	}
	pid := startNamedProcess(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, `quorate_root_filesystem_failed{node="pve1"} 1`)
	})
	fakeService(t, "inactive", 0)

	const systemctl = `case "$*" in
		*MainPID*own.service) echo %d;;
		*ExecStart*own.service) echo '{ argv[]=%s ; }';;
		*MainPID*) echo 0;;
		*) exit 1;;
	esac`
	for _, tt := range []struct {
		name, command string
		mainPID       int
		isRead        bool
	}{
		{"the user's own unit", "/usr/bin/quorate serve", pid, true},
		{"not the main process", "/usr/bin/quorate serve", 1, false},
		{"the unit of another program", "/usr/sbin/nginx", pid, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			fakeProgram(t, "ps", "echo own.service")
			fakeProgram(t, "systemctl", fmt.Sprintf(systemctl, tt.mainPID, tt.command))

			var n nodeReport
			n.readExporter(t.Context(), runner.LocalShell{Node: "pve1"}, "pve1")
			isRead := len(n.failedRoots) > 0
			isSkipped := strings.Contains(strings.Join(n.notRead, "\n"), "the exporter is not asked")
			if isRead != tt.isRead || isSkipped == tt.isRead || n.blind != nil {
				t.Errorf("read: %t, want %t; not read: %v; problems: %v", isRead, tt.isRead, n.notRead, n.blind)
			}
		})
	}
}

func TestTheNameOfAProcessDoesNotMakeItTheExporter(t *testing.T) {
	startNamedProcess(t, func(http.ResponseWriter, *http.Request) { t.Error("a process was asked because of its name") })
	pid := startNamedProcess(t, func(w http.ResponseWriter, _ *http.Request) {
		down := nodestatus.Problem{Problem: cluster.Problem{Code: cluster.NodeDown, Severity: cluster.Critical, Text: "pve3 is offline"}}
		_ = json.NewEncoder(w).Encode(nodestatus.Answer{Format: nodestatus.Format, At: time.Now(), Node: "pve1", Problems: []nodestatus.Problem{down}})
	})

	if r, err := readWithService(t, "active", pid); err != nil || r.OK() {
		t.Errorf("the service runs: %+v, %v", r, err)
	}
	for state, pid := range map[string]int{"inactive": 0, "activating": pid} {
		if _, err := readWithService(t, state, pid); err == nil || err.Error() != "the exporter does not run" {
			t.Errorf("the service is %s: %v", state, err)
		}
	}
}

func TestAHugeAnswerOfTheExporterIsRefused(t *testing.T) {
	answer := make([]byte, 40<<20)
	for _, hasLength := range []bool{true, false} {
		pid := startNamedProcess(t, func(w http.ResponseWriter, _ *http.Request) {
			if hasLength {
				w.Header().Set("Content-Length", fmt.Sprint(len(answer)))
			}
			_, _ = w.Write(answer)
		})

		if _, err := readWithService(t, "active", pid); err == nil || !strings.Contains(err.Error(), "more than 32 MiB") {
			t.Errorf("with Content-Length %t: %v", hasLength, err)
		}
	}
}
