package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestOnlyAFirstInstallationIsLimitedToLocalhost(t *testing.T) {
	needDpkg(t)
	const (
		dropIn    = "etc/systemd/system/quorate.service.d/cluster.conf"
		local     = "serves only this machine"
		stillOpen = "still has no TLS and no login"
	)
	secured := ClusterArguments("--web.config.file=/etc/quorate/secure/web.yml")
	for name, tt := range map[string]struct {
		oldVersion, file, content string
		says                      string
	}{
		"a first installation":             {says: local},
		"a first installation by setup":    {file: dropIn, content: secured},
		"after setup without the package":  {file: "etc/systemd/system/quorate.service", content: Unit("/usr/local/bin/quorate"), says: stillOpen},
		"an upgrade of an open exporter":   {oldVersion: "0.13.0", says: stillOpen},
		"an upgrade with the user's TLS":   {oldVersion: "0.13.0", file: FlagsFile, content: `ARGS="--web.config.file=/etc/web.yml"`},
		"an upgrade of a secure exporter":  {oldVersion: "0.13.0", file: dropIn, content: secured},
		"an upgrade after --no-secure":     {oldVersion: "0.14.0", file: dropIn, content: string(stored.Read(t, "24f8d7a6/cluster.conf"))},
		"an upgrade that was never set up": {oldVersion: "0.14.0", file: dropIn, content: LocalOnlySetting},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			if tt.file != "" {
				file := filepath.Join(root, tt.file)
				if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(file, []byte(tt.content), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			before, _ := os.ReadFile(filepath.Join(root, dropIn))

			cmd := exec.CommandContext(t.Context(), "sh", "deb/postinst", "configure", tt.oldVersion)
			cmd.Env = append(os.Environ(), "DPKG_ROOT="+root)
			out, err := cmd.Output()
			if err != nil || !strings.Contains(string(out), tt.says) || (tt.says == "") != (len(out) == 0) {
				t.Errorf("postinst prints %q, want %q: %v", out, tt.says, err)
			}

			after, _ := os.ReadFile(filepath.Join(root, dropIn))
			if tt.says == local && !strings.HasSuffix(string(after), "[Service]\n"+LocalOnlySetting) {
				t.Errorf("the drop-in is %q", after)
			}
			if tt.says != local && string(after) != string(before) {
				t.Errorf("the drop-in has changed to %q", after)
			}
		})
	}
}
