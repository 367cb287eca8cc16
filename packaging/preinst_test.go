package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestThePackageRefusesAnUpgradeDuringAShutdownOrStart(t *testing.T) {
	for _, tt := range []struct {
		action, unit string
		refuses      bool
	}{
		{"upgrade", "active", true},
		{"upgrade", "activating", true},
		{"upgrade", "inactive", false},
		{"upgrade", "failed", false},
		{"install", "active", false}, // the start works better with the program than without it
	} {
		dir := t.TempDir()
		systemctl := "#!/bin/sh\necho " + tt.unit + "\ntest " + tt.unit + " = active\n"
		if err := os.WriteFile(filepath.Join(dir, "systemctl"), []byte(systemctl), 0o755); err != nil {
			t.Fatal(err)
		}

		cmd := exec.CommandContext(t.Context(), "sh", "deb/preinst", tt.action, "0.14.0")
		cmd.Env = []string{"PATH=" + dir}
		out, err := cmd.CombinedOutput()
		if (err != nil) != tt.refuses || strings.Contains(string(out), "cannot upgrade") != tt.refuses {
			t.Errorf("%+v: %v: %s", tt, err, out)
		}
	}
}
