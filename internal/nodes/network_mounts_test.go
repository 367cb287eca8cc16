package nodes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A guest can be started by hand after the unit, for example on a node that stays on. Force would fail its writes.
func TestUnmountUsesNoForceWhileAGuestRuns(t *testing.T) {
	for _, tt := range []struct {
		name, pgrep string
		force, want bool
	}{
		{"no guest", "exit 1", true, true},
		{"a guest", "exit 0", true, false},
		{"no force", "exit 1", false, false},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{
			"findmnt":        "echo /mnt/nas",
			"systemctl":      "test $1 = is-system-running && echo stopping",
			"systemd-escape": "echo mnt-nas.mount",
			"systemd-run":    `for unit; do :; done; exec bash -c "${unit//\$\$/\$}"`,
			"power-off":      "kill -TERM $PPID; exit 1",
			"pgrep":          tt.pgrep,
			"umount":         `echo umount "$@"`,
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/bash\n"+text+"\n"), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		c := UnmountAtPowerOff(tt.force, Query("power-off"))
		sh := exec.CommandContext(t.Context(), c.Argv[0], c.Argv[1:]...)
		sh.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
		out, err := sh.CombinedOutput()
		if text := string(out); err != nil || !strings.HasSuffix(text, " /mnt/nas\n") || strings.Contains(text, "--force") != tt.want {
			t.Errorf("%s: %v %s", tt.name, err, out)
		}
	}
}
