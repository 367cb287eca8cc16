package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/bundle"
)

func TestBundleKubernetesPrintsObjectsOnlyIfItSucceeds(t *testing.T) {
	dir := t.TempDir()
	const settings = "{version: 1, clusters: [{name: pve, nodes: [pve1], ca_file: /ca, password_file: /password}]}"
	if err := os.WriteFile(filepath.Join(dir, bundle.SettingsFile), []byte(settings), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args   []string
		code   int
		stderr string
	}{
		{[]string{dir, "--label", "release=mon"}, 0, "the Secret quorate-login-pve in their namespace, with: ca.pem, username, password\n"},
		{[]string{dir}, exitSyntax, "--label"},
		{[]string{dir, "--label", "app.kubernetes.io/managed-by=Helm"}, exitFailed, "use another label"},
		{[]string{t.TempDir(), "--label", "release=mon"}, exitFailed, "has no bundle with nodes"},
	} {
		var stdout, stderr strings.Builder
		code := run(append([]string{"bundle", "kubernetes"}, c.args...), &stdout, &stderr)
		if code != c.code || !strings.Contains(stderr.String(), c.stderr) || (stdout.Len() > 0) != (code == 0) {
			t.Errorf("%v: exit %d, %d bytes, %q", c.args, code, stdout.Len(), stderr.String())
		}
	}
}
