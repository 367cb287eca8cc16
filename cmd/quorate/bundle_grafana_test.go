package main

import (
	"github.com/quorate/quorate/internal/test/testkit"
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestBundleWriteGivesGrafanaARandomPassword(t *testing.T) {
	testkit.Slow(t)
	t.Chdir(t.TempDir())
	read := func(name string) string {
		t.Helper()
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	save := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	save(".gitignore", "mine")
	out := runBundleCommand(t, 0, "write . --compose --cluster pve --nodes pve1")
	first := read(".env")
	password := regexp.MustCompile(`(?m)^GRAFANA_PASSWORD=(\w{20,})$`).FindStringSubmatch(first)
	if password == nil || strings.Contains(out, password[1]) {
		t.Fatalf("a new stack has the .env %q, and the output:\n%s", first, out)
	}
	if info, err := os.Stat(".env"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("other users can read .env: %v, %v", info, err)
	}

	runBundleCommand(t, 0, "write . --force")
	if read(".env") != first {
		t.Error("a second run has changed the password")
	}
	if git, docker := read(".gitignore"), read(".dockerignore"); git != "mine\n*.env*\n" || docker != "**/*.env*\n" {
		t.Errorf("git ignores %q, and Docker %q", git, docker)
	}

	// A stack of an earlier release has no .env.
	if err := os.Remove(".env"); err != nil {
		t.Fatal(err)
	}
	if out := runBundleCommand(t, 0, "write ."); read(".env") == first {
		t.Errorf("want a new password:\n%s", out)
	}

	const own = "MINE=1\nGRAFANA_PASSWORD=''\n"
	save(".env", own)
	if out := runBundleCommand(t, 0, "write ."); !strings.Contains(out, "add GRAFANA_PASSWORD=") || read(".env") != own {
		t.Errorf("want the user's .env unchanged, and the advice to add a password:\n%s", out)
	}
}
