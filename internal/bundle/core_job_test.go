package bundle

import (
	"os/exec"
	"strings"
	"testing"
)

func TestTheLoginFilesAreReplacedOnlyIfSSHHasReadThem(t *testing.T) {
	const install = `install() { shift $(($# - 1)); echo "$1: $(cat)"; }` + "\n"
	for name, tt := range map[string]struct{ ssh, want string }{
		"ssh works": {
			ssh: `ssh() { echo "$1 $3"; }`,
			want: "/etc/prometheus/quorate-a b.pem: root@fd00::1 /etc/quorate/secure/ca.pem\n" +
				"/etc/prometheus/quorate-a b.password: root@fd00::1 /etc/pve/priv/quorate-password\n",
		},
		"ssh fails": {ssh: `ssh() { return 255; }`},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), "sh")
			cmd.Stdin = strings.NewReader(install + tt.ssh + "\n" + CopyLoginFiles("a b", "fd00::1"))
			out, err := cmd.Output()
			if string(out) != tt.want || (err != nil) != (tt.want == "") {
				t.Errorf("the commands write %q, want %q: %v", out, tt.want, err)
			}
		})
	}
}
