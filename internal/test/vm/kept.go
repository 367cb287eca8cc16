package vm

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"net"
	"os"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/packaging"
)

//go:embed ssh.sh
var sshScript []byte

// startKept resumes the machine in dir and updates its Quorate, or boots one there. The end of the test only pauses the machine.
func (h *Host) startKept(t testing.TB, dir string, qemuArgs []string) *Machine {
	t.Helper()
	m := &Machine{dir: dir}
	program := readFile(t, h.build.Path(t, "quorate"))
	checksum := sha256.Sum256(program)

	if _, err := m.tryQMP("cont", "{}"); err != nil {
		check(t, os.MkdirAll(dir, 0o700))
		runOnHost(t, dir, "sh", "-c", "rm -f monitor.in && mkfifo monitor.in && : >monitor.out")
		qemu := m.prepare(t, h.rootDisk(t), append([]string{"-daemonize", "-pidfile", m.file("pid"), "-monitor", "pipe:monitor"}, qemuArgs...))
		if out, err := qemu.CombinedOutput(); err != nil {
			t.Fatalf("start QEMU: %v\n%s", err, out)
		}
		check(t, os.WriteFile(m.file("checksum"), checksum[:], 0o600))
	}
	t.Cleanup(func() { m.QMP(t, "stop", "{}") })

	m.attach(t)
	m.writeSSHScript(t)
	m.connect(t)
	if !bytes.Equal(readFile(t, m.file("checksum")), checksum[:]) {
		m.WriteFile(t, "/usr/lib/systemd/system/quorate.service", []byte(packaging.Unit(packaging.PackagedProgram)))
		m.runWithInput(t, "install /dev/stdin /usr/bin/quorate; sync --file-system /; systemctl daemon-reload", string(program))
		m.RestartExporter(t)
		check(t, os.WriteFile(m.file("checksum"), checksum[:], 0o600))
	}
	m.waitForExporter(t)
	return m
}

func (m *Machine) writeSSHScript(t testing.TB) {
	t.Helper()
	_, port, err := net.SplitHostPort(m.sshAddress)
	check(t, err)
	check(t, os.WriteFile(m.file("port"), []byte(port), 0o600))
	check(t, os.WriteFile(m.file("known_hosts"), append([]byte("* "), ssh.MarshalAuthorizedKey(m.key.PublicKey())...), 0o600))
	check(t, os.WriteFile(m.file("ssh"), sshScript, 0o700))
}
