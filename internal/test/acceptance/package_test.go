package acceptance

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/packaging"
)

// TestLabSystemdRunsThePackage installs the Debian package under a real systemd, upgrades and removes it.
func TestLabSystemdRunsThePackage(t *testing.T) {
	t.Parallel()
	b := boot(t)
	program, err := os.ReadFile(program(t))
	if err != nil {
		t.Fatal(err)
	}
	install := func(version string) {
		_, deb, err := packaging.Deb{Program: program, Copyright: []byte("Apache-2.0\n"), Version: version}.Build()
		if err != nil {
			t.Fatal(err)
		}
		b.do(t, nodes.WriteFile("/root/quorate.deb", "0644", deb))
		// systemctl reports the start only when the exporter accepts connections.
		b.sh(t, `dpkg -i /root/quorate.deb && systemctl is-active quorate && curl -sf http://127.0.0.1:9921/-/ready`)
	}
	b.sh(t, `rm -f /usr/sbin/policy-rc.d`) // a machine that builds programs may forbid that packages start services
	b.sh(t, `find / -xdev \( -path /proc -o -path /var/log -o -path /var/lib/dpkg -o -path /tmp -o -path /var/tmp \) -prune -o -iname '*quorate*' -print | sort >/tmp/before`)
	install("v1.0.0-rc1")
	install("v1.0.0")
	if version := b.sh(t, `dpkg-query -W -f '${Version}' quorate`); version != "1.0.0" {
		t.Errorf("version %q is installed", version)
	}
	const listens = `ss -Hlnt 'sport = :9921' | awk '{print $4}'`
	if address := strings.TrimSpace(b.sh(t, listens)); address != "127.0.0.1:9921" {
		t.Errorf("before setup, the exporter listens on %q", address)
	}
	b.sh(t, `printf 'ARGS="--web.listen-address=:9921"\n' >/etc/default/quorate; systemctl restart quorate`)
	if address := strings.TrimSpace(b.sh(t, listens)); address != "*:9921" && address != "0.0.0.0:9921" {
		t.Errorf("with the flag of the manual, the exporter listens on %q", address)
	}
	b.sh(t, `printf 'ARGS="--web.listen-address=nowhere:port"\n' >/etc/default/quorate`)
	if _, err := b.Run(t.Context(), nodes.Command{Argv: []string{"systemctl", "restart", "quorate"}}); err == nil {
		t.Error("systemctl reports success, although the exporter does not start")
	}
	b.sh(t, `apt-get -y remove quorate; ! systemctl is-active quorate; apt-get -y purge quorate; rm -f /root/quorate.deb`)
	left := b.sh(t, `find / -xdev \( -path /proc -o -path /var/log -o -path /var/lib/dpkg -o -path /tmp -o -path /var/tmp \) -prune -o -iname '*quorate*' -print | sort | comm -13 /tmp/before -`)
	if strings.TrimSpace(left) != "" {
		t.Errorf("apt purge left:\n%s", left)
	}
}

// The sandbox of the unit forbids, among other things, memory that is both writable and executable. The libraries must load in it.
func TestLabSystemdSandboxReadsCorosyncAndCeph(t *testing.T) {
	testkit.ReleaseOnly(t)
	deb := runIn(t, "../../..", `cp "$(make --silent --no-print-directory deb ARCH=`+runtime.GOARCH+`)" "$0"`)
	l := newLab(t, lab.Options{Nodes: 3, Ceph: true})
	onNode := func(name string, args ...string) *exec.Cmd {
		return l.Command(t.Context(), 1, append([]string{name}, args...)...)
	}
	b := bootMachine(t, "pve1", onNode, "--resolv-conf=off", "--timezone=off", "--bind=/etc/corosync", "--bind=/dev/shm",
		"--bind-ro="+l.CephConf()+":/etc/ceph/ceph.conf", "--bind-ro="+l.CephKeyring()+":/etc/ceph/ceph.client.quorate.keyring")

	b.do(t, nodes.WriteFile("/root/quorate.deb", "0644", deb))
	t.Log(b.sh(t, `rm -f /usr/sbin/policy-rc.d; dpkg -i /root/quorate.deb; cat /etc/debian_version`))
	for _, line := range []string{"corosync_total_votes 3", "corosync_ring_sequence [1-9].*", `ceph_osd_up{ceph_daemon="osd.0"} 1`} {
		b.until(t, line, `curl -sf http://127.0.0.1:9921/metrics | grep -x '`+line+`'`)
	}

	threads := b.sh(t, `cd /proc/$(systemctl show --value -p MainPID quorate); grep -hE '^(Uid|CapEff|Seccomp):' task/*/status | sort -u | xargs`)
	want := fmt.Sprintf("CapEff: 0000000000000000 Seccomp: 2 Uid: %[1]d %[1]d %[1]d %[1]d", secure.ExporterID)
	if strings.TrimSpace(threads) != want {
		t.Errorf("the threads of the web process have %q, want %q", threads, want)
	}
}
