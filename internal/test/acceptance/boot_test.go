package acceptance

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/packaging"
)

// A bootingNode is a machine with a real systemd that keeps its journal and the exporter's state from one boot to the next.
type bootingNode struct {
	booted
	t     *testing.T
	flags []string
	deb   []byte
}

// start boots the machine, and installs the package. prepare runs before the exporter starts.
func (n *bootingNode) start(prepare string) {
	n.t.Helper()
	n.booted = bootMachine(n.t, "pve1", exec.Command, n.flags...)
	n.do(n.t, nodes.WriteFile("/root/quorate.deb", "0644", n.deb))
	// The sandbox of the unit has a new /proc. In a container, that has the boot ID of the host, not the one that journald uses.
	n.do(n.t, nodes.WriteFile("/run/boot.conf", "0644", []byte("[Service]\nBindReadOnlyPaths=/run/boot_id:/proc/sys/kernel/random/boot_id\n")))
	n.sh(n.t, `cat /proc/sys/kernel/random/boot_id >/run/boot_id; install -D /run/boot.conf /run/systemd/system/quorate.service.d/boot.conf`)
	n.sh(n.t, prepare+"\nrm -f /usr/sbin/policy-rc.d; mkdir -p /etc/pve; dpkg -i /root/quorate.deb; journalctl --sync")
}

// end sends a signal to the machine's systemd, and waits until the machine has ended.
func (n *bootingNode) end(signal syscall.Signal) {
	n.t.Helper()
	pid, err := strconv.Atoi(n.leader)
	if err != nil || syscall.Kill(pid, signal) != nil {
		n.t.Fatalf("no process %q", n.leader)
	}
	bootPoll.Until(n.t, "the end of the machine", func() bool { return syscall.Kill(pid, 0) != nil })
}

// bootPoll waits for a machine that boots or shuts down.
var bootPoll = testkit.Poll{Every: 500 * time.Millisecond, Limit: patience + time.Minute}

// scrape waits until the collector has a metric, and returns its line.
func (n *bootingNode) scrape(metric string) (line string) {
	n.t.Helper()
	bootPoll.Until(n.t, metric, func() bool {
		line = n.sh(n.t, `curl -sg 'http://127.0.0.1:9921/metrics?collect[]=boot' | grep '^`+metric+`' || true`)
		return line != ""
	})
	return strings.TrimSpace(line)
}

func (n *bootingNode) wantReason(after, labels string) {
	n.t.Helper()
	line := n.scrape("quorate_boot_id")
	n.t.Logf("after %s: %s", after, line)
	if !strings.Contains(line, labels) {
		n.t.Errorf("after %s: want %s", after, labels)
	}
}

// playedWatchdogMux has the lines of watchdog-mux for the script of haDaemon, without its times.
const playedWatchdogMux = `printf '%s\n' "client (PID 7) watchdog is about to expire" "client (PID 7) watchdog was updated before expiring"
until [ -e /run/no-quorum ]; do sleep 0.1; done
echo "client (PID 7) watchdog is about to expire"; sleep 1; journalctl --sync; touch /run/watchdog-fired; sleep 600`

// haDaemon updates the watchdog once after 55 s, and then never again.
const haDaemon = `import socket, time
s = socket.socket(socket.AF_UNIX)
s.connect("/run/watchdog-mux.sock")
time.sleep(55)
s.send(b"\0")
time.sleep(600)`

// startWatchdog starts watchdog-mux and a client. The program in QUORATE_WATCHDOG_MUX must use a stand-in for the device, which
// creates /run/watchdog-fired when the watchdog would reset the node.
func (n *bootingNode) startWatchdog() {
	n.t.Helper()
	program, real := []byte("#!/bin/sh\n"+playedWatchdogMux), os.Getenv("QUORATE_WATCHDOG_MUX")
	if real != "" {
		var err error
		if program, err = os.ReadFile(real); err != nil {
			n.t.Fatal(err)
		}
	}
	n.do(n.t, nodes.WriteFile("/usr/sbin/watchdog-mux", "0755", program), nodes.WriteFile("/root/ha.py", "0644", []byte(haDaemon)))
	n.sh(n.t, `[ ! -e /dev/watchdog ]; systemd-run --quiet --unit=watchdog-mux /usr/sbin/watchdog-mux`)
	if real != "" {
		n.until(n.t, "the socket of watchdog-mux", "test -S /run/watchdog-mux.sock")
		n.sh(n.t, `systemd-run --quiet --unit=pve-ha-lrm python3 /root/ha.py`)
	}
}

// TestLabExporterNamesTheReasonForEachBoot boots one machine again and again, with the package and its unit.
func TestLabExporterNamesTheReasonForEachBoot(t *testing.T) {
	testkit.ReleaseOnly(t)
	binary, err := os.ReadFile(program(t))
	if err != nil {
		t.Fatal(err)
	}
	n := &bootingNode{t: t, flags: []string{
		"--private-network", "--uuid=0b1c2d3e111142228333444455556666", "--link-journal=no",
		"--bind=" + t.TempDir() + ":/var/log/journal", "--bind=" + t.TempDir() + ":/var/lib/quorate-exporter",
	}}
	if _, n.deb, err = (packaging.Deb{Program: binary, Copyright: []byte("Apache-2.0\n"), Version: "v1.0.0"}).Build(); err != nil {
		t.Fatal(err)
	}
	const powerOff = syscall.Signal(38) // SIGRTMIN+4

	n.start("")
	n.wantReason("the installation", `journal="missing",node="pve1",reason="unknown"`)
	n.end(powerOff)

	n.start("")
	n.wantReason("a shutdown", `before="",journal="read",node="pve1",reason="orderly"`)
	n.sh(t, `setpriv --reuid=65534 logger -t watchdog-mux "watchdog expired, writes a user"; journalctl --sync`)
	n.end(syscall.SIGKILL)

	n.start("")
	n.wantReason("a power cut", `before="",journal="read",node="pve1",reason="unknown"`)
	n.startWatchdog()
	t.Log(n.scrape("quorate_watchdog_near_miss_timestamp_seconds"))
	n.sh(t, `systemd-run --quiet --wait --property=SyslogIdentifier=pmxcfs sh -c 'echo "[status] notice: node lost quorum canary"; sleep 1'; touch /run/no-quorum`)
	bootPoll.Until(t, "the reset by the watchdog", func() bool {
		return n.sh(t, "ls /run | grep watchdog-fired || true") != ""
	})
	t.Log(n.sh(t, "journalctl --quiet --boot --identifier=watchdog-mux --output=short-monotonic"))
	n.end(syscall.SIGKILL)

	n.start("")
	const fence = `before="quorum_lost",journal="read",node="pve1",reason="ha_watchdog"`
	n.wantReason("a fence", fence)
	if pages := n.sh(t, `curl -s http://127.0.0.1:9921/ http://127.0.0.1:9921/metrics`); strings.Contains(pages, "canary") || strings.Contains(pages, "quorate_watchdog_near") {
		t.Error("the exporter shows a line of the journal, or a near miss of the boot before")
	}
	n.sh(t, `journalctl --rotate --vacuum-time=1s; systemctl restart quorate`)
	n.wantReason("the removal of the old journal", fence)
	n.end(syscall.SIGKILL)

	n.start(`unshare --mount sh -ec 'mount -t tmpfs none /sys/fs; mkdir /sys/fs/pstore
printf "Panic#1 Part1\n<0>[5.1] Kernel panic - not syncing: Fatal exception\n" >/sys/fs/pstore/dmesg-ramoops-0
/lib/systemd/systemd-pstore'; journalctl --sync`)
	n.wantReason("a panic", `journal="read",node="pve1",reason="panic"`)
	n.end(powerOff)

	// The journal on the disk still ends with that shutdown.
	volatile := t.TempDir()
	if err := os.WriteFile(volatile+"/volatile.conf", []byte("[Journal]\nStorage=volatile\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	n.flags = append(n.flags, "--bind="+volatile+":/etc/systemd/journald.conf.d")
	n.start("")
	n.wantReason("a change to a journal in memory", `journal="missing",node="pve1",reason="unknown"`)
	n.end(syscall.SIGKILL)

	n.flags = n.flags[:len(n.flags)-1]
	n.start("")
	n.wantReason("a power cut with a journal in memory", `journal="missing",node="pve1",reason="unknown"`)
}

// TestLabFaultsOfTheWatchdogReachTheExporter makes the two faults that the guide to the demo names.
func TestLabFaultsOfTheWatchdogReachTheExporter(t *testing.T) {
	testkit.ReleaseOnly(t)
	l := newLab(t, lab.Options{Nodes: 3, PVE: true})
	x := startExporters(t, l, l.ExporterArgs()...)
	for _, fault := range [][2]string{{"watchdog-near-miss", "1"}, {"watchdog-reset", "2"}} {
		if err := l.Inject(t.Context(), fault[0], fault[1]); err != nil {
			t.Fatal(err)
		}
	}
	settle(t, x, claims(t, []string{
		`pve1: quorate_watchdog_near_miss_timestamp_seconds > 0`,
		`pve2: quorate_boot_timestamp_seconds{reason="ha_watchdog",before="quorum_lost"} > ` + strconv.FormatInt(time.Now().Add(-10*time.Minute).Unix(), 10),
		`pve3: quorate_boot_timestamp_seconds{journal="missing"} > 0`,
	}), nil)
	if err := l.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
}
