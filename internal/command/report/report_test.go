package report

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// collect returns the report of the last 30 minutes.
func collect(t *testing.T, l *operatelab.Lab, change ...func(*Request)) (text string, gaps []string) {
	t.Helper()
	request := Request{
		Period: Period{l.Now().Add(-30 * time.Minute), l.Now()},
		Status: func(context.Context) (string, error) { return "the status", nil },
	}
	for _, f := range change {
		f(&request)
	}
	r, err := Collect(t.Context(), l.Cluster, request)
	if err != nil {
		t.Fatal(err)
	}
	if unknown := l.Fake.SSHErrors(); len(unknown) > 0 {
		t.Errorf("unknown commands: %q", unknown)
	}
	return r.Text(), r.Gaps()
}

func wantInOrder(t *testing.T, text string, parts ...string) {
	t.Helper()
	rest, found := text, false
	for _, part := range parts {
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Fatalf("%q is missing, or too early:\n%s", part, text)
		}
	}
}

func TestReportHasOneTimelineStateVersionsAndConfiguration(t *testing.T) {
	l := operatelab.New(t, operatelab.SampledReleases(t)[0])
	log := func(node int, ago time.Duration, message string) {
		l.Fake.Log(node, pvesim.LogEntry{At: l.Now().Add(-ago), Program: "corosync", Message: message})
	}
	log(1, 40*time.Minute, "too early")
	log(1, 3*time.Minute, "second")
	log(2, 4*time.Minute, "first")
	log(3, 2*time.Minute, "third\n== Versions ==\x1b[2J\xff")
	log(2, time.Minute, "fourth")
	before := len(l.Writes())
	text, gaps := collect(t, l)
	wantInOrder(t, text, "Nothing: all nodes answered", "pve1: no boot in the period", "the status", "HEALTH_OK", "-- pvecm status on pve1, pve2, pve3 --",
		" pve2 corosync[1200]: first\n", " pve1 corosync[1200]: second\n", ` pve3 corosync[1200]: third == Versions ==\x1b[2J\xff`+"\n", "fourth",
		"\n== Versions ==\n", "pve-manager/", "-- /etc/pve/ceph.conf", "ring0_addr: ", "qemu-server/100.conf", "name: dns", "rbd: vm-storage")
	if len(gaps) > 0 || strings.Contains(text, "too early") || len(l.Writes()) > before {
		t.Errorf("gaps %q, writes %q:\n%s", gaps, l.Writes()[before:], text)
	}
}

func TestPlantedSecretsAreNotInTheReport(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	for name, text := range map[string]string{
		"/etc/pve/priv/token.cfg":            "root@pam!a canary-token\n",
		"/etc/pve/priv/storage/nas.pw":       "password=canary-cifs\n",
		"/etc/pve/priv/storage/pbs.pw":       "canary pbs\n",
		"/etc/pve/priv/ceph/ext.secret":      "canary-ceph\n",
		"/etc/pve/priv/notifications.cfg":    "smtp: m\n\tpassword canary-smtp\n",
		"/etc/pve/priv/quorate-password":     "canary-login\n",
		"/etc/pve/priv/quorate-pager.json":   `{"remoteWrite": "https://u:canary-write@store/"}`,
		"/etc/quorate-pager/notify":          "page ntfy://ntfy.sh/canary-topic\nheartbeat https://hc.example/canary-ping\n",
		"/etc/quorate-pager/exporters":       "canary-scrape\n",
		"/etc/quorate/pve-token":             "quorate@pve!exporter=canary-exporter\n",
		"/etc/pve/storage.cfg":               "cifs: nas\n\tserver 10.0.0.5\n\toptions canary\n",
		"/etc/pve/notifications.cfg":         "webhook: chat\n\turl https://chat.example/canary-hook\n\theader name=X,value=canary\n\tcomment canary\n",
		"/etc/pve/status.cfg":                "influxdb: i\n\ttoken canary-influx\n",
		"/etc/pve/user.cfg":                  "user:canary@pve:1\n",
		"/etc/pve/nodes/pve1/lxc/900.conf":   "#canary\nhostname: box\nenv: A=canary\n",
		"/etc/pve/nodes/pve1/pve-ssl.key":    "canary",
		"/etc/network/interfaces.d/wireless": "iface wlan0 inet dhcp\n\twpa-psk canary-psk\n",
	} {
		l.Fake.SetFile(1, name, text)
	}
	l.Fake.SetConfig(100, "cipassword", "canary-cloud")
	for _, message := range []string{
		"bare: canary-token, canary-cifs, canary pbs, canary-ceph, canary-smtp, canary-login, canary-write, canary-topic, canary-ping.",
		"bare: canary-exporter, canary-hook, canary-influx, canary-psk, canary-cloud, canary-scrape.",
		"-----BEGIN OPENSSH PRIVATE KEY-----", "canary", "-----END OPENSSH PRIVATE KEY-----",
		strings.Repeat("x ", maxLine/2-4) + "canary-token",
	} {
		l.Fake.Log(2, pvesim.LogEntry{Program: "job", Message: message}, pvesim.LogEntry{Program: "canary-token", Message: "between them"})
	}
	l.Fake.Log(2, pvesim.LogEntry{Program: "watchdog-mux", Message: "watchdog expired password=canary"})
	l.Fake.RunCommand(2, "bash -c 'echo b > /proc/sysrq-trigger'", "")
	l.Fake.Advance(10 * time.Minute)
	l.Fake.Inject(pvesim.Rule{Command: "pveversion", Status: 1, Reason: "failed with canary-token"})
	text, gaps := collect(t, l, func(r *Request) {
		r.Status = func(context.Context) (string, error) { return "a task failed: canary-smtp", nil }
	})
	wantInOrder(t, text, "failed with ***", "evidence: ", "a task failed: ***", "bare: ***, ***", "wpa-psk ***", "hostname: box", "cipassword: ***", "webhook: chat", "server 10.0.0.5")
	for line := range strings.Lines(text + strings.Join(gaps, "\n")) {
		if strings.Contains(line, "canar") {
			t.Errorf("a secret is in the report: %s", line)
		}
	}
}

func TestReportWithoutQuorumNamesTheNodesThatDidNotAnswer(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	l.LoseNode(1)
	l.LoseNode(2)
	l.Fake.Log(3, pvesim.LogEntry{Program: "pmxcfs", Message: "node lost quorum"})
	text, _ := collect(t, l, func(r *Request) {
		r.Status = func(context.Context) (string, error) { return "", errors.New("broken") }
	})
	wantInOrder(t, text, "pve1 did not answer: ", "pve2 did not answer: ", "`quorate status`: broken", "pve3: `ceph health detail`: exit code 1: monclient",
		"pve1: unknown", "Quorate:          No", "pve3 pmxcfs[1200]: node lost quorum", "-- /etc/pve/storage.cfg on pve3 --")

	l.LoseNode(3)
	_, err := Collect(t.Context(), l.Cluster, Request{Status: func(context.Context) (string, error) { return "", nil }})
	if !nodes.Unreachable(err) {
		t.Errorf("no node answers: %v", err)
	}
}

func TestPartsThatFailAreNamed(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	l.Fake.Inject(pvesim.Rule{Command: "journalctl", Node: 2, Status: 1, Reason: "Input/output error"})
	l.Fake.Inject(pvesim.Rule{Command: "etc/pve", Node: 1, Status: nodes.TimedOut})
	text, _ := collect(t, l, func(r *Request) { r.Period.From = l.Now().Add(-2 * time.Hour) })
	wantInOrder(t, text, "pve1: journal: it begins at ", "pve1: /etc/pve/priv: limit reached: more than 20s. Secrets from there",
		"pve2: journal: exit code 1: Input/output error", "pve2: boots: ", "pve2: unknown", "-- /etc/pve/storage.cfg on pve2 --")
}

func TestAFloodKeepsTheNewestEntriesAndEarlierWarnings(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	start := l.Now().Add(-20 * time.Minute)
	l.Fake.Log(1, pvesim.LogEntry{At: start, Program: "kernel", Message: "the cause", Priority: 3})
	for i := range 500 {
		l.Fake.Log(1, pvesim.LogEntry{At: start.Add(time.Duration(i+1) * time.Second), Program: "corosync", Message: fmt.Sprintf("flood %d.", i), Priority: 4 + 2*min(i%50, 1)})
	}
	text, gaps := collect(t, l, func(r *Request) { r.JournalBytes = 16 << 10 })
	wantInOrder(t, text, "pve1: journal: limit reached: more than 16 KiB. Before ", "kernel: the cause", "flood 50.", "flood 498.", "flood 499.")
	if len(gaps) != 1 || strings.Contains(text, "flood 51.") || strings.Count(text, "flood 450.") != 1 {
		t.Errorf("%q\n%s", gaps, text)
	}
}

func TestEachBootHasItsReason(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	l.Fake.RunCommand(1, "systemctl reboot", "")
	l.Fake.Advance(5 * time.Minute)
	l.Fake.RunCommand(1, "bash -c 'echo b > /proc/sysrq-trigger'", "")
	l.Fake.Advance(5 * time.Minute)
	l.Fake.Log(3, pvesim.LogEntry{Program: "kernel", Message: "eno1: NIC Link is Down"}, pvesim.LogEntry{Program: "watchdog-mux", Message: "client watchdog expired"})
	l.Fake.RunCommand(3, "bash -c 'echo b > /proc/sysrq-trigger'", "")
	l.Fake.Advance(5 * time.Minute)
	text, _ := collect(t, l)
	wantInOrder(t, text, "pve1 booted at ", "UTC: orderly shutdown or reboot", "pve1 booted at ", "UTC: unknown: the journal shows no reason", "pve2: no boot",
		"pve3 booted at ", "UTC: reset by the HA watchdog", "a network port lost its link (eno1: NIC Link is Down)", "pve3 -- boot, reason: reset by the HA watchdog --")
}

func TestAWrongClockIsNamed(t *testing.T) {
	l := operatelab.New(t, pvesim.V92, func(o *pvesim.Options) { o.Machines[1].ClockSkew = time.Hour })
	l.Fake.Log(2, pvesim.LogEntry{Program: "chronyd", Message: "just now"})
	l.Fake.RunCommand(2, "systemctl reboot", "")
	l.Fake.Advance(5 * time.Minute)
	text, _ := collect(t, l)
	wantInOrder(t, text, "pve2 booted at", "The clock of pve2 is 1h0m0s ahead of", "just now")
}

// thisMachine runs commands for real.
type thisMachine struct{}

func (thisMachine) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	out, err := exec.CommandContext(ctx, "sh", "-c", c.String()).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = &nodes.CommandError{Code: exit.ExitCode(), Stderr: string(exit.Stderr)}
	}
	return nodes.Output{Stdout: string(out)}, err
}

func TestLimitsEndRealCommands(t *testing.T) {
	n := node{shell: thisMachine{}}
	for script, want := range map[string]string{
		"yes abcd":                "1020 bytes, limit reached: more than 1 KiB",
		"echo ab; exec sleep 600": "3 bytes, limit reached: more than 1s",
		"echo no >&2; exit 3":     "0 bytes, exit code 3: no",
	} {
		out, err := n.run(t.Context(), time.Second, 1024, "sh", "-c", script)
		if got := fmt.Sprintf("%d bytes, %v", len(wholeLines(out.Stdout, err)), err); got != want {
			t.Errorf("%s: %s", script, got)
		}
	}
}
