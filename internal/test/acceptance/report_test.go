package acceptance

import (
	"context"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/report"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/wait"
)

// TestLabReportReadsARealJournal boots one machine five times with a persistent journal. Its boots end by a shutdown, by a kill,
// by a kill after the lines of a fence, and by a kill that leaves a panic in pstore. A container has neither a watchdog nor a
// kernel, so a service plays watchdog-mux, and the real systemd-pstore reads a prepared directory.
func TestLabReportReadsARealJournal(t *testing.T) {
	testkit.ReleaseOnly(t)
	flags := []string{"--private-network", "--uuid=0b1c2d3e111142228333444455556666", "--link-journal=no", "--bind=" + t.TempDir() + ":/var/log/journal"}
	start := func() booted { return bootMachine(t, "pve1", exec.Command, flags...) }
	// end sends a signal to the machine's systemd, and waits until the machine has ended.
	end := func(b booted, signal syscall.Signal) {
		pid, err := strconv.Atoi(b.leader)
		if err != nil || syscall.Kill(pid, signal) != nil {
			t.Fatalf("no process %q", b.leader)
		}
		poll := testkit.Poll{Every: 100 * time.Millisecond, Limit: patience}
		poll.Until(t, "the end of the machine", func() bool { return syscall.Kill(pid, 0) != nil })
	}
	const service = `service() { systemd-run --quiet --wait --property=SyslogIdentifier="$1" sh -c "cat /lines; sleep 0.5"; journalctl --sync; }` + "\n"
	const powerOff = syscall.Signal(38) // SIGRTMIN+4

	b := start()
	from := time.Now()
	end(b, powerOff)

	b = start()
	b.sh(t, `setpriv --reuid=65534 logger -t watchdog-mux "watchdog expired, writes a user"; journalctl --sync`)
	end(b, syscall.SIGKILL)

	b = start()
	b.sh(t, service+`echo "[KNET  ] host: host: 2 has no active links" >/lines; service corosync
echo "client (PID 7) watchdog expired - disable watchdog updates" >/lines; service watchdog-mux`)
	end(b, syscall.SIGKILL)

	end(start(), syscall.SIGKILL)

	b = start()
	b.sh(t, `unshare --mount sh -ec 'mount -t tmpfs none /sys/fs; mkdir /sys/fs/pstore
printf "Panic#1 Part1\n<0>[5.1] Kernel panic - not syncing: Fatal exception\n" >/sys/fs/pstore/dmesg-ramoops-0
/lib/systemd/systemd-pstore'`)
	key := b.sh(t, service+`mkdir -p /etc/pve/priv/storage
echo {} >/etc/pve/.members
echo canary-pbs >/etc/pve/priv/storage/pbs.pw
printf 'pbs: pbs\n\tserver 10.0.0.5\n\tpassword canary\n' >/etc/pve/storage.cfg
openssl genpkey -algorithm RSA | tee /lines; service job
printf 'login with canary-pbs \033[2J\377 failed' | logger -t job
logger --size 9000 -t job "long $(yes x | head -n 2500 | xargs) password=canary"
journalctl --sync`)

	c := &operation.Cluster{Name: "home", Names: []string{"pve1"}, Nodes: b, Clock: wait.WallClock{}}
	request := report.Request{Period: report.Period{From: from, To: time.Now()}, Status: func(context.Context) (string, error) { return "", nil }}
	r, err := report.Collect(t.Context(), c, request)
	if err != nil {
		t.Fatal(err)
	}
	text := r.Text()
	rest, found := text, false
	for _, want := range []string{
		"UTC: orderly shutdown or reboot", "UTC: unknown: the journal shows no reason", "UTC: reset by the HA watchdog", "corosync had no link to a node",
		"UTC: kernel panic", "== Timeline", "watchdog expired, writes a user", "BEGIN PRIVATE KEY", `login with *** \x1b[2J\xff failed`, "long x x", "server 10.0.0.5",
	} {
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%q is missing, or too early:\n%s", want, text)
		}
	}
	for _, secret := range append(strings.Split(strings.TrimSpace(key), "\n"), "canary") {
		if !strings.HasPrefix(secret, "-----") && strings.Contains(text, secret) {
			t.Errorf("%q is in the report", secret)
		}
	}
	if gaps := strings.Join(r.Gaps(), "\n"); strings.Contains(gaps, "journal") || strings.Contains(gaps, "/etc/pve/priv") {
		t.Errorf("not read:\n%s", gaps)
	}

	request.JournalBytes = 32 << 10
	if r, err = report.Collect(t.Context(), c, request); err != nil {
		t.Fatal(err)
	}
	if text := r.Text(); !strings.Contains(text, "journal: limit reached") || !strings.Contains(text, "long x x") || strings.Contains(text, "not valid") {
		t.Errorf("with a limit:\n%s", text)
	}
}
