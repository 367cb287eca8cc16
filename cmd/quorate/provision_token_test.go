package main

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

// withToken gives a file's user an API token instead of the password.
func withToken(t *testing.T, file, token string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	const api = "user: root@pam # only root@pam can create a cluster, join nodes and create OSDs\n      password: {env: PVE_ROOT_PASSWORD}"
	if !strings.Contains(string(text), api) {
		t.Fatal("the example is not what it was")
	}
	t.Setenv("PVE_TOKEN", token)
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), api, "token: {env: PVE_TOKEN}", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestALivingClusterIsReadWithATokenThatMayOnlyRead: root's password is for building.
func TestALivingClusterIsReadWithATokenThatMayOnlyRead(t *testing.T) {
	testkit.Slow(t)
	file, w := labFile(t)
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	w.Fake.AddUser("reader@pve", "")
	if err := w.Fake.Grant("/", "reader@pve", "PVEAuditor"); err != nil {
		t.Fatal(err)
	}
	token, err := w.Fake.AddToken("reader@pve", "quorate", false)
	if err != nil {
		t.Fatal(err)
	}
	withToken(t, file, token)
	before := len(w.Fake.Calls())
	code, shown, errs := quorateProvision("verify", "-f", file, "-v")
	if code != 0 {
		t.Errorf("verify: exit %d\n%s\n%s", code, shown, errs)
	}
	code, out, more := quorateProvision("import", "-f", file)
	if code != 0 || !strings.Contains(out, "name: homelab-cluster") {
		t.Errorf("import: exit %d\n%s\n%s", code, out, more)
	}
	code, plan, warnings := quorateProvision("plan", "-f", file, "--detailed-exitcode")
	if code != 0 || !strings.Contains(plan, "? not read: all settings of this step (the API token lacks the right)") {
		t.Errorf("plan: exit %d\n%s\n%s", code, plan, warnings)
	}
	for _, c := range w.Fake.Calls()[before:] {
		if c.Method != "SSH" && (c.Method != "GET" || c.Identity != "reader@pve!quorate") {
			t.Errorf("%s %s as %q", c.Method, c.Path, c.Identity)
		}
	}
	if _, secret, _ := strings.Cut(token, "="); strings.Contains(shown+errs+out+more, secret) {
		t.Error("the token is shown")
	}
}

func TestATokenOfOneNodeIsRefusedByThoseThatHaveNotJoined(t *testing.T) {
	file, w := labFile(t)
	token, err := w.Fake.AddToken("root@pam", "quorate", false)
	if err != nil {
		t.Fatal(err)
	}
	withToken(t, file, token)
	// Nodes that have not joined have users of their own.
	code, _, errs := quorateProvision("apply", "-f", file, "-y", "--ignore-preflight=all")
	if code != exitUnreachable || !strings.Contains(errs, "pve2") {
		t.Errorf("exit %d, %s", code, errs)
	}
}
