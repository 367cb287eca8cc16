package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheLabIsRefusedOnAProxmoxNode(t *testing.T) {
	// Each package counts as installed, also pve-manager. So the script never calls apt.
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "dpkg-query"), []byte("#!/bin/sh\nprintf installed\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	for _, group := range []string{"demo", "lab", "release"} {
		out, err := exec.CommandContext(t.Context(), "../.ci/deps", "headers", group).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "this is a Proxmox VE node") {
			t.Errorf("group %s: %v: %s", group, err, out)
		}
	}
	if out, err := exec.CommandContext(t.Context(), "../.ci/deps", "headers").CombinedOutput(); err != nil {
		t.Errorf("a node may have the headers: %v: %s", err, out)
	}
}
