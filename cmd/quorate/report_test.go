package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestReportWithoutQuorumFromTheCommandLine(t *testing.T) {
	testkit.Slow(t)
	file, w := labFile(t)
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	lose := func(node int) {
		if err := w.Fake.SetNodeDown(node, true); err != nil {
			t.Fatal(err)
		}
		w.Fake.Advance(20 * time.Second)
	}
	w.Fake.Log(1, pvesim.LogEntry{Program: "bash", Message: provisionproof.RootPassword + ": command not found"})
	lose(2)
	lose(3)
	name := filepath.Join(t.TempDir(), "report.txt")
	args := []string{"report", "-f", file, "--since", "2000-01-01", "--to", name}
	code, out, errs := command(args...)
	if code != exitVerify || !strings.Contains(out, "wrote "+name) || !strings.Contains(out, "not read: pve3 did not answer") {
		t.Fatalf("exit %d\n%s\n%s", code, out, errs)
	}
	text, err := os.ReadFile(name)
	if info, _ := os.Stat(name); err != nil || info.Mode() != 0o600 {
		t.Fatalf("%v, %v", info, err)
	}
	for _, want := range []string{"pve2 did not answer", "-- quorate status --", "no quorum", "pve1 bash[1200]: ***: command not found"} {
		if !strings.Contains(string(text), want) || strings.Contains(string(text), "canary") {
			t.Fatalf("%q is missing, or a secret is shown:\n%s", want, text)
		}
	}
	code, _, errs = command(args...)
	if kept, _ := os.ReadFile(name); code != exitFailed || !strings.Contains(errs, "name a new file") || string(kept) != string(text) {
		t.Errorf("the file exists: exit %d, %s", code, errs)
	}
	if code, _, errs = command("report", "--since", "soon"); code != exitSyntax {
		t.Errorf("no duration: exit %d, %s", code, errs)
	}
	lose(1)
	code, _, errs = command("report", "-f", file, "--to", name+".2")
	if _, err := os.Stat(name + ".2"); code != exitUnreachable || err == nil {
		t.Errorf("no node answers: exit %d, %v, %s", code, err, errs)
	}
}
