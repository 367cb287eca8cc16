package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A typedCommand is a command line that a user changes as an error advises.
type typedCommand struct {
	args []string
	code int // the exit code once the advice has worked
}

func (c *typedCommand) try() error {
	if code, out, errs := quorate(c.args...); code != c.code {
		return fmt.Errorf("exit %d\n%s%s", code, out, errs)
	}
	return nil
}

// add returns what adds a flag that the reason names.
func (c *typedCommand) add(flag string, values ...string) func(advice.Reason) {
	return func(r advice.Reason) {
		r.Names(flag)
		c.args = append(append(c.args, flag), values...)
	}
}

// advisedCommand returns the command of a reason that begins with "quorate" and these words.
func advisedCommand(r advice.Reason, begins string, more ...string) *typedCommand {
	return &typedCommand{args: append(strings.Fields(r.Command("quorate " + begins))[1:], more...)}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func replaceInFile(t *testing.T, name, old, with string) {
	t.Helper()
	text, err := os.ReadFile(name)
	noError(t, err)
	noError(t, os.WriteFile(name, []byte(strings.ReplaceAll(string(text), old, with)), 0o600))
}

func TestTheAdviceAgainstTheCommandLineOfAnApplyWorks(t *testing.T) {
	testkit.Slow(t)
	applyHosts := func(file string, more ...string) *typedCommand {
		return &typedCommand{args: append([]string{"provision"}, hosts("apply", file, more...)...)}
	}
	savePlan := func(t *testing.T, file string) func(advice.Reason) {
		return func(r advice.Reason) {
			noError(t, advisedCommand(r, "provision plan", hosts("plan", file)[1:]...).try())
		}
	}

	t.Run("no terminal", func(t *testing.T) {
		file, _ := labFile(t)
		c := applyHosts(file)
		advice.Follow(t, "no terminal to ask for confirmation", c.try, c.add("--yes"))
	})
	t.Run("no plan file", func(t *testing.T) {
		file, _ := labFile(t)
		t.Chdir(t.TempDir())
		noError(t, os.WriteFile("FILE", []byte("Plan: 3 to change\n"), 0o600))
		advice.Follow(t, "not a plan file", applyHosts(file, "--plan", "FILE").try, savePlan(t, file))
	})
	t.Run("an edited plan file", func(t *testing.T) {
		file, _ := labFile(t)
		t.Chdir(t.TempDir())
		quorateProvision(hosts("plan", file, "--out", "FILE")...)
		replaceInFile(t, "FILE", "pve3", "pve4")
		advice.Follow(t, "the plan file was edited", applyHosts(file, "--plan", "FILE").try, savePlan(t, file))
	})
	t.Run("no home directory", func(t *testing.T) {
		file, _ := labFile(t)
		t.Setenv("XDG_STATE_HOME", "")
		t.Setenv("HOME", "")
		c := applyHosts(file, "--yes")
		advice.Follow(t, "no home directory found", c.try, c.add("--state-dir", t.TempDir()))
	})
	t.Run("a password that others can read", func(t *testing.T) {
		file, _ := labFile(t)
		secret := filepath.Join(t.TempDir(), "password")
		noError(t, os.WriteFile(secret, []byte(provisionproof.RootPassword), 0o600))
		noError(t, os.Chmod(secret, 0o644))
		replaceInFile(t, file, "{env: PVE_ROOT_PASSWORD}", fmt.Sprintf("{file: %q}", secret))
		advice.Follow(t, "run `chmod 600", applyHosts(file, "--yes").try, func(r advice.Reason) {
			noError(t, exec.CommandContext(t.Context(), "chmod", strings.Fields(r.Command("chmod"))[1:]...).Run())
		})
	})
	t.Run("no cluster file", func(t *testing.T) {
		t.Chdir(t.TempDir())
		c := typedCommand{args: []string{"provision", "validate"}}
		advice.Follow(t, "create a cluster file with", c.try, func(r advice.Reason) { noError(t, advisedCommand(r, "provision init").try()) })
	})
}

func TestTheAdviceAgainstTheCommandLineForARunningClusterWorks(t *testing.T) {
	testkit.Slow(t)
	file, fake := livingFile(t)
	fake.Start(t.Context())
	t.Setenv("HOME", t.TempDir())
	t.Chdir(t.TempDir())

	t.Run("no terminal", func(t *testing.T) {
		fake.SetUpdates(2)
		c := typedCommand{args: []string{"rolling-update", "-f", file, "--nodes=pve2"}}
		advice.Follow(t, "cannot ask for confirmation without a terminal", c.try, c.add("--yes"))
	})
	t.Run("a drill", func(t *testing.T) {
		// The next check refuses the drill, because the node has no HA guest. So nothing is taken down.
		c := typedCommand{args: []string{"drill", "node-down", "pve3", "-f", file, "--i-understand", "pve2"}, code: operation.ExitPreflight}
		advice.Follow(t, "this command really takes", c.try, func(r advice.Reason) { c.args[len(c.args)-1] = r.Value("--i-understand") })
	})
	t.Run("a new file", func(t *testing.T) {
		c := typedCommand{args: []string{"provision", "init", "--accept-new-host-keys", fake.Node(1).SSHAddr()}}
		advice.Follow(t, "writes a file for an existing cluster", c.try, func(r advice.Reason) { c = *advisedCommand(r, "provision import", "-f", file) })
	})
	t.Run("no cluster", func(t *testing.T) {
		if _, err := os.Stat(pve.DefaultFilesRoot); err == nil {
			t.Skip("this machine is a node of a cluster")
		}
		c := typedCommand{args: []string{"provision", "import"}}
		advice.Follow(t, "no cluster found: run the command", c.try, c.add("-f", file))
	})
}
