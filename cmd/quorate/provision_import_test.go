package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

func TestPreflightFromTheCommandLine(t *testing.T) {
	file, _ := labFile(t)
	// What is copied to the nodes is this test, which may not fit them.
	code, out, errs := quorateProvision("preflight", "-f", file, "--ignore-preflight=ExporterProgram")
	// The fake's clock does not run, and its pings are no real ones; what counts is that no check fails.
	if code != 0 || !strings.Contains(out, " 0 errors") {
		t.Errorf("exit %d\n%s\n%s", code, out, errs)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), "{match: {type: ssd, count: 3}}", "{dev: /dev/sda}", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, errs = quorateProvision("preflight", "-f", file)
	if code != exitPreflight || !strings.Contains(out, "error: OSDisk: disk /dev/sda of pve1 contains the operating system") {
		t.Errorf("exit %d\n%s\n%s", code, out, errs)
	}
}

func TestImportFromTheCommandLine(t *testing.T) {
	testkit.Slow(t)
	file, w := labFile(t)
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	code, out, errs := quorateProvision("import", "-f", file)
	if code != 0 {
		t.Fatalf("exit %d\n%s\n%s", code, out, errs)
	}
	if strings.Contains(out+errs, provisionproof.RootPassword) || strings.Contains(out+errs, provisionproof.PBSPassword) {
		t.Error("a secret is shown")
	}
	imported := filepath.Join(t.TempDir(), "imported.yaml")
	c, err := spec.Parse(imported, []byte(out))
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if n := c.Spec.Nodes[1]; n.Endpoint.API != w.Fake.Node(2).Addr() || len(n.OSDs) != 3 {
		t.Errorf("%+v", n)
	}
	if err := os.WriteFile(imported, []byte(out), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out, errs := quorateProvision("plan", "-f", imported, "--ignore-preflight=all", "--detailed-exitcode"); code != 0 {
		t.Errorf("plan of what was imported: exit %d\n%s\n%s", code, out, errs)
	}
}

func TestAnEmptyFileDoesNotHideTheClusterOfThisNode(t *testing.T) {
	if _, err := os.Stat(pve.DefaultFilesRoot); err == nil {
		t.Skip("this machine is a node of a cluster")
	}
	t.Chdir(t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	if err := os.WriteFile(defaultFile, nil, 0o600); err != nil { // as the shell does for `import > cluster.yaml`
		t.Fatal(err)
	}
	if code, _, errs := quorateProvision("import"); code != exitFailed || !strings.Contains(errs, "no cluster found") {
		t.Errorf("exit %d, %s", code, errs)
	}
}
