package packaging

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

const probeTests = `package probe

import "testing"

func TestPasses(t *testing.T)    { t.Run("part", func(*testing.T) {}) }
func TestFails(t *testing.T)     { t.Error("planted") }
func TestIsSkipped(t *testing.T) { t.Skip() }
`

func TestASelectionFailsIfNoTestRan(t *testing.T) {
	testkit.Slow(t)
	script, err := filepath.Abs("../.ci/tests-ran")
	if err != nil {
		t.Fatal(err)
	}

	module := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module probe\n", "probe_test.go": probeTests} {
		if err := os.WriteFile(filepath.Join(module, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	for _, c := range []struct {
		args   string
		passes bool
		output string
	}{
		{"-v -run Passes|Skipped .", true, "--- PASS: TestPasses"},
		{"-run Fails .", false, "planted"},
		{"-run Renamed .", false, "No test ran"},
		{"-run Passes/renamed", false, "No test ran"},
		{"-v -run Skipped .", false, "all were skipped"},
	} {
		cmd := exec.CommandContext(t.Context(), script, strings.Fields("go test -vet=off "+c.args)...)
		cmd.Dir = module
		out, err := cmd.CombinedOutput()
		if (err == nil) != c.passes || !strings.Contains(string(out), c.output) {
			t.Errorf("go test %s: error %v, want passes=%t and %q:\n%s", c.args, err, c.passes, c.output, out)
		}
	}
}

// In a container job of GitHub, PID 1 is tail. Here it is timeout, which waits only for its own child.
func TestATiedCommandEndsWhereOrphansAreNotReaped(t *testing.T) {
	testkit.Slow(t)
	unshare := []string{"--pid", "--fork", "--kill-child", "--mount-proc"}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if out, err := exec.CommandContext(ctx, "unshare", append(unshare, "true")...).CombinedOutput(); err != nil {
		t.Skipf("needs a PID namespace: %v: %s", err, out)
	}

	cmd := exec.CommandContext(ctx, "unshare", unshare...)
	cmd.Args = append(cmd.Args, "timeout", "--foreground", "--signal=KILL", "60", "../.ci/tied", "sh", "-c", "sleep 600 & exit 7")
	cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 7 {
		t.Errorf("got %v, want the command's exit code 7: %s", err, out)
	}
}
