package nodes

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestTheSumOfAnImageFailsIfItsExportFails(t *testing.T) {
	for exit, wantError := range map[string]bool{"0": false, "5": true} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "rbd"), []byte("#!/bin/sh\necho data\nexit "+exit+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}

		c := SumImage("rbd/vm-100-disk-0")
		cmd := exec.CommandContext(t.Context(), c.Argv[0], c.Argv[1:]...)
		cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
		if out, err := cmd.CombinedOutput(); (err != nil) != wantError {
			t.Errorf("rbd exits with %s: got %q, %v", exit, out, err)
		}
	}
}
