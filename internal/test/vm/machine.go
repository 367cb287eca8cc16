package vm

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/digitalocean/go-qemu/qmp"
	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	// stepTimeout limits a boot, a script or a wait. It is longer than the interval in which the exporter reads the disks.
	stepTimeout = 8 * time.Minute
	// requestTimeout limits one request to QEMU or to the exporter.
	requestTimeout = time.Minute
)

// hardware are the arguments of QEMU. restrict=on blocks all traffic except that to the two forwarded ports. The device acpi-erst keeps
// the last lines of a kernel that panics.
const hardware = `-machine pc -cpu Nehalem,+rdrand -m 2048 -nodefaults -display none -no-shutdown -rtc clock=vm
	-serial file:console -qmp unix:qmp,server=on,wait=off
	-netdev user,id=host,restrict=on,ipv6=off,net=192.0.2.0/24,hostfwd=tcp:127.0.0.1:0-192.0.2.11:22,hostfwd=tcp:127.0.0.1:0-192.0.2.11:9921
	-device virtio-net-pci,netdev=host,speed=1000,duplex=full,romfile=
	-object memory-backend-ram,id=erst,size=64K -device acpi-erst,memdev=erst
	-device ich9-ahci,id=sata -device virtio-scsi-pci,id=scsi -device qemu-xhci,id=usb
	-device ide-hd,id=ROOT,serial=ROOT,drive=root,bus=sata.0,rotation_rate=1 -device ide-cd,bus=sata.4`

// kernelArgs save time without KVM. With fixed addresses, QEMU translates each program only once.
const kernelArgs = "console=ttyS0 quiet panic=-1 net.ifnames=0 mitigations=off nokaslr norandmaps no_timer_check cryptomgr.notests " +
	"init_on_alloc=0 nowatchdog audit=0 lsm=capability tsc=reliable rodata=off"

// A Machine is a running node. It has the SATA disks with the serial numbers ROOT and SATA1 to SATA3, an empty CD drive, and the port nic0
// with the address 192.0.2.11. Only Try may be called by several goroutines at once.
type Machine struct {
	dir             string
	key             ssh.Signer
	sshAddress      string
	exporterAddress string

	client *ssh.Client
	bootID string // of the boot to which client is connected
}

// Eventually ends the test with the last error of check, unless check returns nil in a time that suits a slow machine.
func Eventually(t testing.TB, check func() error) {
	t.Helper()
	testkit.Poll{Every: 3 * time.Second, Limit: stepTimeout}.Eventually(t, check)
}

func (m *Machine) file(name string) string { return filepath.Join(m.dir, name) }

// prepare makes the files of a new machine, and returns the command of its QEMU, which does not change the root disk in diskDir.
func (m *Machine) prepare(t testing.TB, diskDir string, moreArgs []string) *exec.Cmd {
	t.Helper()
	check(t, os.WriteFile(m.file("key"), readFile(t, filepath.Join(diskDir, "key")), 0o600))
	check(t, os.RemoveAll(m.file(disksDir)))
	check(t, os.Mkdir(m.file(disksDir), 0o700))

	args := append([]string{"--pdeathsig", "KILL", "qemu-system-x86_64"}, cpuArgs()...)
	args = append(args, "-kernel", diskDir+"/vmlinuz", "-initrd", diskDir+"/initrd",
		"-drive", "if=none,id=root,format=raw,snapshot=on,file="+diskDir+"/root.img")
	args = append(args, strings.Fields(hardware)...)
	for n := 1; n <= 3; n++ {
		file := m.diskFile(t, Disk{Serial: fmt.Sprint("SATA", n)})
		args = append(args, "-drive", fmt.Sprintf("%s,id=sata%d,file=%s", driveOptions, n, file),
			"-device", fmt.Sprintf("ide-hd,id=SATA%[1]d,serial=SATA%[1]d,drive=sata%[1]d,bus=sata.%[1]d,rotation_rate=1", n))
	}

	qemu := exec.Command("setpriv", append(args, moreArgs...)...)
	qemu.Dir = m.dir
	return qemu
}

// cpuArgs choose KVM if it works. Otherwise the machine's clock counts instructions while its CPU is busy, so that a slow host causes no
// timeouts inside. A small lpj shortens the kernel's busy waits, which such a clock makes expensive.
func cpuArgs() []string {
	if hasKVM() {
		return []string{"-accel", "kvm", "-append", kernelArgs}
	}
	return []string{"-accel", "tcg", "-icount", "shift=1", "-append", kernelArgs + " tsc_early_khz=1000000 lpj=40000"}
}

// hasKVM also asks for the support of the CPU. Some virtual hosts offer /dev/kvm without it, and then run only special kernels.
func hasKVM() bool {
	kvm, err := os.OpenFile("/dev/kvm", os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer kvm.Close()

	cpu, err := os.ReadFile("/proc/cpuinfo")
	return err == nil && regexp.MustCompile(`\b(vmx|svm)\b`).Match(cpu)
}

// attach waits for QEMU, and reads which ports of the host lead to the machine.
func (m *Machine) attach(t testing.TB) {
	t.Helper()
	t.Cleanup(func() {
		m.disconnect()
		if t.Failed() {
			console := readFile(t, m.file("console"))
			t.Logf("the end of the console:\n%s", console[max(0, len(console)-3000):])
		}
	})

	var err error
	m.key, err = ssh.ParsePrivateKey(readFile(t, m.file("key")))
	check(t, err)
	testkit.Poll{Every: time.Second, Limit: requestTimeout}.Eventually(t, func() error {
		_, err := m.tryQMP("query-status", "{}")
		return err
	})

	table := m.monitor(t, "info usernet")
	forwarded := func(port string) string {
		match := regexp.MustCompile(`HOST_FORWARD.* (\d+) +192\.0\.2\.11 +` + port + ` `).FindStringSubmatch(table)
		if match == nil {
			t.Fatalf("QEMU does not forward the port %s:\n%s", port, table)
		}
		return "127.0.0.1:" + match[1]
	}
	m.sshAddress = forwarded("22")
	m.exporterAddress = forwarded("9921")
}

// QMP runs a command of QEMU with a JSON object as its arguments, and returns the result.
func (m *Machine) QMP(t testing.TB, command, arguments string) json.RawMessage {
	t.Helper()
	result, err := m.tryQMP(command, arguments)
	if err != nil {
		t.Fatalf("QEMU: %s %s: %v", command, arguments, err)
	}
	return result
}

func (m *Machine) tryQMP(command, arguments string) (json.RawMessage, error) {
	monitor, err := qmp.NewSocketMonitor("unix", m.file("qmp"), requestTimeout)
	if err != nil {
		return nil, err
	}
	defer monitor.Disconnect()
	// The monitor has no timeouts. Closing it ends a call that hangs.
	defer time.AfterFunc(requestTimeout, func() { _ = monitor.Disconnect() }).Stop()

	if err := monitor.Connect(); err != nil {
		return nil, err
	}
	raw, err := monitor.Run(fmt.Appendf(nil, `{"execute":%q,"arguments":%s}`, command, arguments))
	if err != nil {
		return nil, err
	}

	var reply struct{ Return json.RawMessage }
	err = json.Unmarshal(raw, &reply)
	return reply.Return, err
}

// monitor runs a command of QEMU's human monitor, and returns its output, which includes errors.
func (m *Machine) monitor(t testing.TB, line string) string {
	t.Helper()
	var out string
	check(t, json.Unmarshal(m.QMP(t, "human-monitor-command", fmt.Sprintf(`{"command-line":%q}`, line)), &out))
	return strings.TrimSpace(out)
}

// Reboot shuts the machine down in order, and waits for the exporter of the next boot.
func (m *Machine) Reboot(t testing.TB) {
	t.Helper()
	m.EndBoot(t, "systemctl start reboot.target --job-mode=replace-irreversibly")
}

// EndBoot starts a script that makes the machine boot again, and waits for the exporter of the next boot.
func (m *Machine) EndBoot(t testing.TB, script string) {
	t.Helper()
	// The script starts when this connection has ended, so that it cannot cut off the reply.
	m.Run(t, "(while kill -0 $PPID; do sleep 1; done\n"+script+"\n) </dev/null &>/dev/null &")
	m.waitForBoot(t)
}

// CutPower resets the machine, and waits for the exporter of the next boot. What the kernel has not sent to a disk is lost.
func (m *Machine) CutPower(t testing.TB) {
	t.Helper()
	m.QMP(t, "system_reset", "{}")
	m.waitForBoot(t)
}

// PressPowerButton waits until the machine has shut down, switches it on again, and waits for its exporter.
func (m *Machine) PressPowerButton(t testing.TB) {
	t.Helper()
	m.Run(t, "modprobe --all button evdev; udevadm settle; systemctl start systemd-logind")
	m.QMP(t, "system_powerdown", "{}")
	Eventually(t, func() error {
		if !strings.Contains(m.monitor(t, "info status"), "shutdown") {
			return errors.New("the machine is still on")
		}
		return nil
	})

	m.QMP(t, "system_reset", "{}")
	m.QMP(t, "cont", "{}")
	m.waitForBoot(t)
}

func (m *Machine) waitForBoot(t testing.TB) {
	t.Helper()
	m.connect(t)
	m.waitForExporter(t)
}
