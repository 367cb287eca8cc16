package setup

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
)

func TestOnlyEmptyDirectoriesOfTheInstallationAreRemoved(t *testing.T) {
	root := t.TempDir()
	stays := map[string]bool{
		"var/cache/quorate":                    false,
		"var/cache/quorate/upload":             false,
		"etc/systemd/system/quorate.service.d": false,
		"etc/systemd/system":                   true,
		"etc/quorate/secure":                   false,
		"etc/quorate/mine":                     true,
	}
	for dir := range stays {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	var dirs []string
	for _, dir := range installedDirs() {
		dirs = append(dirs, filepath.Join(root, dir))
	}
	words := nodes.RemoveEmptyDirs(dirs...).Words()
	if out, err := exec.CommandContext(t.Context(), words[0], words[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	for dir, want := range stays {
		if _, err := os.Stat(filepath.Join(root, dir)); (err == nil) != want {
			t.Errorf("%s exists: %t, want %t", dir, err == nil, want)
		}
	}
}
