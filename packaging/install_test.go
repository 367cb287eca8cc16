package packaging

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

const tokenUnit = "/etc/systemd/system/quorate@.service"

// makeInstall installs a stand-in for the program below root, and returns what make prints.
func makeInstall(t *testing.T, root string) string {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("the service is for Linux")
	}
	return command(t, testkit.Program(t, "make", "make"), "-C", "..", "install", "PROGRAM=/bin/true", "DESTDIR="+root)
}

func TestMakeInstallKeepsTheTokenFromOtherUsers(t *testing.T) {
	root := t.TempDir()
	makeInstall(t, root)

	for name, want := range map[string]fs.FileMode{
		"/usr/local/bin/quorate": 0o755,
		tokenUnit:                0o644,
		"/etc/quorate/pve":       0o700,
		"/etc/quorate/pve/flags": 0o600,
		"/etc/quorate/pve/token": 0o600,
	} {
		info, err := os.Stat(root + name)
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has the mode %s, want %s", name, got, want)
		}
	}
}

func TestMakeInstallKeepsTheSettingsInAnUpgrade(t *testing.T) {
	for _, instance := range []string{"pve", "lab"} {
		root := t.TempDir()
		flags := "/etc/quorate/" + instance + "/flags"
		if err := os.MkdirAll(filepath.Dir(root+flags), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(root+flags, []byte("mine"), 0o600); err != nil {
			t.Fatal(err)
		}

		if out := makeInstall(t, root); !strings.Contains(out, "systemctl restart 'quorate@*'") {
			t.Errorf("make does not say how to use the new program:\n%s", out)
		}
		if text, err := os.ReadFile(root + flags); err != nil || string(text) != "mine" {
			t.Errorf("%s has %q, %v", flags, text, err)
		}
		if got, want := found(t, root, "/usr"), []string{flags, tokenUnit}; !slices.Equal(got, want) {
			t.Errorf("got the files %q, want %q", got, want)
		}
	}
}

func TestSystemdUnderstandsTheUnitForAToken(t *testing.T) {
	analyze := testkit.Program(t, "systemd-analyze", "systemd")
	text, err := os.ReadFile("../examples/systemd/quorate@.service")
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "quorate@pve.service")
	withProgram := strings.Replace(string(text), "ExecStart=quorate ", "ExecStart=true ", 1)
	if err := os.WriteFile(file, []byte(withProgram), 0o644); err != nil {
		t.Fatal(err)
	}

	if out := command(t, analyze, "verify", "--man=no", file); strings.Contains(out, "quorate@") {
		t.Error(out)
	}
	// This fails if the exposure is above 2.0, on systemd's scale up to 10.
	command(t, analyze, "security", "--offline=true", "--threshold=20", file)
}
