package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestArgumentsOfTheUnitStayWhatTheyAre(t *testing.T) {
	for in, want := range map[string]string{
		"--ceph.user=client.x":         `--ceph.user=client.x`,
		"--a=%n":                       `--a=%%n`,
		"--a=/x\nExecStartPre=/bin/id": `\"--a=/x\nExecStartPre=/bin/id\"`,
		`--a=b "c" \d`:                 `\"--a=b \\\"c\\\" \\\\d\"`,
	} {
		if have := ClusterArguments(in, "-v"); have != "[Service]\nEnvironment=\"CLUSTER_ARGS="+want+" -v\"\n" {
			t.Errorf("%q: %s", in, have)
		}
	}
}

func TestSystemdUnderstandsArgumentsOfEveryKind(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("needs systemd-analyze")
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "quorate.service")
	text := Unit("/bin/true") + ClusterArguments("--a=\n[Nonsense]\nx=\"'\\ %q")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if out := command(t, "systemd-analyze", "verify", "--man=no", file); strings.Contains(out, "quorate.service") {
		t.Errorf("%s", out)
	}
}
