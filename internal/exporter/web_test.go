package exporter

import (
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

const oneUser = "basic_auth_users:\n  me: $2b$04$9TfO14DRNpd5n5pzCRLBhua9vS0HCqJZWjGuKEWKG4WcBeyutGb9C\n"

func TestAnEmptiedWebConfigurationDoesNotRemoveTheLogin(t *testing.T) {
	w := webConfig{path: filepath.Join(t.TempDir(), "web.yml")}
	for _, step := range []struct {
		text     string
		accepted bool
	}{{oneUser, true}, {"", false}, {"basic_auth_users:\n", false}, {"basic_auth_users: {}\n", true}} {
		if err := os.WriteFile(w.path, []byte(step.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := w.read(); (err == nil) != step.accepted {
			t.Errorf("%q: %v", step.text, err)
		}
	}
}

func TestAnEmptiedWebConfigurationIsRefusedAtTheStart(t *testing.T) {
	for text, want := range map[string]string{
		"":                    "line 1: the file is empty",
		"# only a comment\n":  "line 1: the file is empty",
		"basic_auth_users:\n": "line 1: basic_auth_users has no user",
		"tls_server_config: {cert: a, key: b}\nbasic_auth_users:\n": "line 2: basic_auth_users has no user",
	} {
		w := webConfig{path: filepath.Join(t.TempDir(), "web.yml"), log: slog.New(slog.DiscardHandler)}
		if err := os.WriteFile(w.path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := w.read(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: the error is %v, want %q", text, err, want)
		}
	}
}

func TestAnInvalidWebConfigurationDoesNotReplaceTheActiveOne(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs files in memory")
	}
	a := &activeWebConfig{name: "web.yml", text: []byte("{}")}
	var err error
	if a.file, err = a.validated(a.text); err != nil {
		t.Fatal(err)
	}
	defer a.file.Close()
	if err := a.replace([]byte(oneUser)); err != nil {
		t.Fatal(err)
	}
	if err := a.replace([]byte("tls_server_config: {cert: half, key: written}\n")); err == nil {
		t.Error("a broken certificate is accepted")
	}
	if got, err := os.ReadFile(a.file.Name()); err != nil || string(got) != oneUser {
		t.Errorf("active: %q, %v", got, err)
	}
}

func TestAReloadDoesNotTurnTLSOnOrOff(t *testing.T) {
	const withTLS = "tls_server_config: {cert: a, key: b}\n"
	for _, c := range []struct{ first, second, want string }{
		{"{}", withTLS, "turns TLS on, which needs a restart"},
		{oneUser, withTLS, "turns TLS on, which needs a restart"},
		{withTLS, "{}", "turns TLS off, which needs a restart"},
		{withTLS, "tls_server_config: {min_version: TLS13, cert_file: null}", "turns TLS off"},
		{withTLS, "tls_server_config: {cert_file: empty.pem, key_file: empty.pem}", "empty.pem is empty"},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "empty.pem"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		w := webConfig{path: filepath.Join(dir, "web.yml")}
		load := func(text string) error {
			if err := os.WriteFile(w.path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := w.read()
			return err
		}
		for range 2 { // the first configuration is still accepted after a refusal
			if err := load(c.first); err != nil {
				t.Fatal(err)
			}
			if err := load(c.second); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%q after %q: %v", c.second, c.first, err)
			}
		}
	}
}

func TestLoginsAreLoadedWhileTLSWaitsForARestart(t *testing.T) {
	const withTLS = "tls_server_config: {cert: a, key: b}\n"
	for _, steps := range [][]string{{"{}", withTLS + oneUser}, {withTLS, oneUser}} {
		var log strings.Builder
		w := webConfig{path: filepath.Join(t.TempDir(), "web.yml"), log: slog.New(slog.NewTextHandler(&log, nil))}
		var active []byte
		for _, text := range append(steps, steps[1]) {
			err := os.WriteFile(w.path, []byte(text), 0o600)
			if err != nil {
				t.Fatal(err)
			}
			if active, err = w.read(); err != nil {
				t.Fatalf("%q: %v", steps, err)
			}
		}
		if got := string(active); !strings.Contains(got, "me: $2b$") || !strings.Contains(got, "cert: a") {
			t.Errorf("%q: active:\n%s", steps, got)
		}
		if strings.Count(log.String(), "needs a restart") != 1 {
			t.Errorf("%q: log: %s", steps, &log)
		}
	}
}
