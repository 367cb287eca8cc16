package packaging

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	tokenUnit    = "/usr/local/lib/systemd/system/quorate@.service"
	mailTemplate = "/usr/local/share/quorate/quorate.tmpl"
)

// makeInstall installs a stand-in for the program below root, and returns what make prints.
func makeInstall(t *testing.T, root string) string {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("the service is for Linux")
	}
	return command(t, testkit.Program(t, "make", "make"), "-C", "..", "install", "PROGRAM=/bin/true", "DESTDIR="+root)
}

// writeOwnFile writes a file that `make install` must not change.
func writeOwnFile(t *testing.T, path string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
}

func wantOwnFile(t *testing.T, path string) {
	t.Helper()
	if text, err := os.ReadFile(path); err != nil || string(text) != "mine" {
		t.Errorf("%s has %.40q, %v", path, text, err)
	}
}

func TestMakeInstallKeepsTheTokenFromOtherUsers(t *testing.T) {
	root := t.TempDir()
	if out := makeInstall(t, root); !strings.Contains(out, "Next, run: quorate connect NODE") {
		t.Errorf("make does not name the next step:\n%s", out)
	}

	for name, want := range map[string]fs.FileMode{
		"/usr/local/bin/quorate": 0o755,
		tokenUnit:                0o644,
		mailTemplate:             0o644,
		"/etc/quorate/pve":       0o711,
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

func TestMakeInstallPutsTheTemplateWhereTheExampleOfAlertmanagerReadsIt(t *testing.T) {
	root := t.TempDir()
	writeOwnFile(t, root+"/etc/quorate/pve/flags") // also in an upgrade
	makeInstall(t, root)

	config, err := os.ReadFile("../examples/alertmanager.yml")
	if err != nil || !strings.Contains(string(config), "\ntemplates: ["+mailTemplate+"]\n") {
		t.Errorf("the example does not list %s: %v", mailTemplate, err)
	}
	if text, err := os.ReadFile(root + mailTemplate); err != nil || !strings.Contains(string(text), `define "quorate.mail.body"`) {
		t.Errorf("%s has %.40q, %v", mailTemplate, text, err)
	}
}

func TestMakeInstallKeepsTheSettingsInAnUpgrade(t *testing.T) {
	for _, instance := range []string{"pve", "lab"} {
		root := t.TempDir()
		flags := "/etc/quorate/" + instance + "/flags"
		writeOwnFile(t, root+flags)

		if out := makeInstall(t, root); !strings.Contains(out, "systemctl restart 'quorate@*'") {
			t.Errorf("make does not say how to use the new program:\n%s", out)
		}
		wantOwnFile(t, root+flags)
		if got, want := found(t, root, "/usr"), []string{flags}; !slices.Equal(got, want) {
			t.Errorf("got the files %q, want %q", got, want)
		}
	}
}

// `systemctl edit --full` writes this file.
func TestMakeInstallKeepsAnEditedUnit(t *testing.T) {
	root := t.TempDir()
	edited := root + "/etc/systemd/system/quorate@.service"
	writeOwnFile(t, edited)

	makeInstall(t, root)
	wantOwnFile(t, edited)
}

func TestMakeInstallSavesEachFileThatItChanges(t *testing.T) {
	for _, name := range []string{tokenUnit, mailTemplate} {
		root := t.TempDir()
		saved := root + name + ".old"
		for range 2 {
			writeOwnFile(t, root+name)
			if out := makeInstall(t, root); !strings.Contains(out, saved) {
				t.Errorf("make does not name %s:\n%s", saved, out)
			}
		}
		wantOwnFile(t, saved+".~1~")

		makeInstall(t, root) // changes nothing, so it saves nothing
		wantOwnFile(t, saved)
	}
}

func TestMakeInstallKeepsTheProgramOfANode(t *testing.T) {
	for _, installed := range []string{"/usr/bin/quorate", "/etc/systemd/system/quorate.service"} {
		root := t.TempDir()
		writeOwnFile(t, root+installed)

		out, err := exec.Command(testkit.Program(t, "make", "make"), "-C", "..", "install", "PROGRAM=/bin/true", "DESTDIR="+root).CombinedOutput()
		if err == nil || !strings.Contains(string(out), installed+" exists") {
			t.Errorf("make does not refuse beside %s: %v\n%s", installed, err, out)
		}
		if got := found(t, root, installed); len(got) > 0 {
			t.Errorf("make has written %q", got)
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
