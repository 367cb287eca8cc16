package nodes

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/text/shellquote"
)

// A tmpfs plays pmxcfs. Like pmxcfs, it is unmounted lazily.
const (
	mountCFS   = "mount -t tmpfs pmxcfs /etc/pve && echo {} >/etc/pve/.members && echo saved >/etc/pve/file"
	unmountCFS = "umount --lazy /etc/pve"
)

// A mountShell runs each command for real, in a mount namespace with an /etc of its own.
type mountShell struct {
	before string // script that runs before the command
	after  string // its output follows that of the command
}

func (s mountShell) Run(ctx context.Context, c Command) (Output, error) {
	script := "mount -t tmpfs etc /etc && mkdir /etc/pve || exit 99\n" + s.before + "\n(" + commandLine(c) + ")\ncode=$?\n" + s.after + "\nexit $code"
	cmd := exec.CommandContext(ctx, "unshare", "--map-root-user", "--mount", "sh", "-c", script)
	var stdout, stderr bytes.Buffer
	cmd.Stdin = bytes.NewReader(c.Stdin)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil && !isError[*exec.ExitError](err) {
		return Output{}, err
	}
	return commandResult("pve1", c, stdout.String(), stderr.String(), cmd.ProcessState.ExitCode())
}

// during returns a script after which a program runs between two other scripts.
func during(program, first, last string) string {
	wrapper := "#!/bin/sh\n" + first + "\n/bin/" + program + ` "$@"` + "\ncode=$?\n" + last + "\nexit $code"
	return "mkdir /etc/bin; echo " + shellquote.Word(wrapper) + " >/etc/bin/" + program + "; chmod +x /etc/bin/*; PATH=/etc/bin:$PATH"
}

func needMountNamespace(t *testing.T) {
	t.Helper()
	if _, err := (mountShell{}).Run(t.Context(), Query("true")); err != nil {
		t.Skipf("no mount namespace: %v", err)
	}
}

func TestAClusterFileIsMissingOnlyIfPmxcfsWasMountedDuringTheRead(t *testing.T) {
	needMountNamespace(t)
	for _, tt := range []struct {
		name, before, file string
		text               string
		err                error
	}{
		{"it exists", mountCFS, "file", "saved\n", nil},
		{"it does not exist", mountCFS, "other", "", fs.ErrNotExist},
		{"its directory does not exist", mountCFS, "priv/other", "", fs.ErrNotExist},
		{"not mounted", "", "file", "", ErrNotMounted},
		{"no mount point", "rmdir /etc/pve", "file", "", ErrNotMounted},
		{"unmounted during the read", mountCFS + "; " + during("cat", unmountCFS, ""), "file", "", ErrNotMounted},
		{"mounted during the read", during("cat", "", mountCFS), "file", "", ErrNotMounted},
		{"restarted during the read", mountCFS + "; " + during("cat", unmountCFS, mountCFS), "file", "", ErrNotMounted},
	} {
		text, err := Read(t.Context(), mountShell{before: tt.before}, "/etc/pve/"+tt.file)
		if text != tt.text || !errors.Is(err, tt.err) {
			t.Errorf("%s: got %q, %v; want %q, %v", tt.name, text, err, tt.text, tt.err)
		}
		if tt.err == ErrNotMounted && (!Passing(err) || strings.Contains(err.Error(), "No such file")) {
			t.Errorf("%s: the error is not temporary, or says that the file is missing: %v", tt.name, err)
		}
	}
}

// The login shell and an SSH client write to the same error output as the command.
func TestMessagesOfTheLoginDoNotDecideWhetherAClusterFileIsMissing(t *testing.T) {
	needMountNamespace(t)
	const (
		locale = mountCFS + "; echo 'bash: warning: setlocale: LC_ALL: cannot change locale (de_DE.UTF-8)' >&2"
		bashrc = mountCFS + "; echo '/root/.bashrc: line 20: /root/.cargo/env: No such file or directory' >&2"
	)
	for _, tt := range []struct {
		name    string
		shell   mountShell
		paths   []string
		missing bool
	}{
		{"a warning before", mountShell{before: locale}, []string{"/etc/pve/other"}, true},
		{"a banner without a line end", mountShell{before: mountCFS + "; printf 'Staff only.' >&2"}, []string{"/etc/pve/other"}, true},
		{"a message after", mountShell{before: mountCFS, after: "echo 'debug1: Exit status 1' >&2"}, []string{"/etc/pve/other"}, true},
		{"another file cannot be read", mountShell{before: locale}, []string{"/etc/pve", "/etc/pve/other"}, false},
		{"only the login misses a file", mountShell{before: bashrc + "; " + during("cat", "exit 1", "")}, []string{"/etc/pve/file"}, false},
	} {
		if _, err := ConcatClusterFiles(t.Context(), tt.shell, tt.paths...); (err == nil) != tt.missing {
			t.Errorf("%s: got %v, want missing: %v", tt.name, err, tt.missing)
		}
	}
}

func TestNoCommandTakesTheEmptyMountPointForPmxcfs(t *testing.T) {
	needMountNamespace(t)
	commands := []Command{RemoveFile("/etc/pve/file"), PackClusterFiles(), HasToken("id", "secret"), ReadFile(CephConfigFile), ReadFile(AuthorizedKeys)}
	for _, c := range append(commands, ReplaceClusterFile("/etc/pve/file", []byte("new"))...) {
		out, err := mountShell{after: "ls -A /etc/pve"}.Run(t.Context(), c)
		if !errors.Is(err, ErrNotMounted) || out.Stdout != "" {
			t.Errorf("%s: %v; output and files: %q", c, err, out.Stdout)
		}
	}
	if exist, err := PathsExist(t.Context(), mountShell{}, "/etc/pve/nodes/pve1"); !errors.Is(err, ErrNotMounted) {
		t.Errorf("test for a directory: %v, %v", exist, err)
	}
	if exist, err := PathsExist(t.Context(), mountShell{before: mountCFS}, "/etc/pve/file", "/etc/pve/other"); err != nil || !slices.Equal(exist, []bool{true, false}) {
		t.Errorf("with pmxcfs: %v, %v", exist, err)
	}
}

// pmxcfs does not mount on a directory that has a file.
func TestAWriteLeavesNoFileBelowTheMountPoint(t *testing.T) {
	needMountNamespace(t)
	write := ReplaceClusterFile("/etc/pve/file", []byte("new"))[0]
	shell := mountShell{before: mountCFS + "; " + during("tee", unmountCFS, ""), after: "ls -A /etc/pve"}
	if out, err := shell.Run(t.Context(), write); !errors.Is(err, ErrNotMounted) || out.Stdout != "new" {
		t.Errorf("%v; output and files: %q", err, out.Stdout)
	}
}

func TestReplaceClusterFile(t *testing.T) {
	needMountNamespace(t)
	commands := ReplaceClusterFile("/etc/pve/file", []byte("new\n"))
	shell := mountShell{before: mountCFS + "; echo new | " + commands[0].Line() + " >/dev/null", after: "cat /etc/pve/*"}
	if out, err := shell.Run(t.Context(), commands[1]); err != nil || out.Stdout != "new\n" {
		t.Errorf("%v; the files contain %q", err, out.Stdout)
	}
	_, err := mountShell{before: mountCFS}.Run(t.Context(), ReplaceClusterFile("/etc/pve/no/file", nil)[0])
	const want = "pve1: `tee /etc/pve/no/file.new-quorate` failed with exit code 1: tee: ./no/file.new-quorate: No such file or directory"
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestNoRequestToTheExporterUsesAProxy(t *testing.T) {
	var requests int
	shell := shellFunc(func(c Command) (Output, error) {
		requests++
		if !strings.Contains(c.String(), " --noproxy '*' ") {
			t.Errorf("`%s` would use http_proxy", c)
		}
		return Output{}, nil
	})
	for _, e := range []Exporter{{}, {Secure: true}, {ownConfig: true}, {ownConfig: true, password: "secret"}} {
		e.shell = shell
		if _, err := e.Read(t.Context(), "disk"); err != nil {
			t.Fatal(err)
		}
	}
	if requests != 4 {
		t.Errorf("%d requests, want 4", requests)
	}
}
