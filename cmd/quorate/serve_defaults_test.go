package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestTheAddressOfServe(t *testing.T) {
	dockerfile, err := os.ReadFile("../../Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`(?m)^ENV ` + exporter.ListenVariable + `=(\S+)$`).FindSubmatch(dockerfile)
	if found == nil {
		t.Fatalf("the image does not set %s", exporter.ListenVariable)
	}
	ofImage := string(found[1])

	const noNode = "--pve.etc= --corosync.config= "
	for _, tt := range []struct{ name, variable, flags, want string }{
		{"with a token", "", noNode + "--pve.url=pve1", "127.0.0.1:9921"},
		{"without a URL", "", noNode, "127.0.0.1:9921"},
		{"on a node", "", "--pve.etc=" + t.TempDir(), ":9921"},
		{"with the flag", "", noNode + "--web.listen-address=:9931 --web.listen-address=[::1]:9932", ":9931 [::1]:9932"},
		{"in the image", ofImage, noNode + "--pve.url=pve1", ":9921"},
		{"in the image, with the flag", ofImage, noNode + "--web.listen-address=localhost:9931", "localhost:9931"},
	} {
		t.Setenv(exporter.ListenVariable, tt.variable)
		p, err := parseServeFlags(strings.Fields(tt.flags))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(p.ListenAddresses(), " "); got != tt.want {
			t.Errorf("%s: it listens on %q, want %q", tt.name, got, tt.want)
		}
	}
}

// startPlain starts an exporter that is not on a node, and waits until it answers.
func startPlain(t *testing.T, address, url string, env ...string) *program {
	t.Helper()
	env = append([]string{
		"XDG_STATE_HOME=",
		exporter.StateVariable + "=",
		exporter.ListenVariable + "=" + address,
		exporter.TokenVariable + "=monitor@pve!quorate=00000000-0000-0000-0000-000000000000",
	}, env...)
	p := startWith(t, address, env, "--pve.url="+url, "--pve.etc=", "--corosync.config=")
	p.get(t, "/-/ready")
	return p
}

const noState = "cannot keep the state"

func TestAPlainServeKeepsItsStateInTheHomeDirectory(t *testing.T) {
	home := t.TempDir()
	first, second := testkit.Address(t), testkit.Address(t)
	url := testkit.Address(t)

	for range 2 { // the second round is a restart
		for _, p := range []*program{startPlain(t, first, url, "HOME="+home), startPlain(t, second, url, "HOME="+home)} {
			p.end(t)
			if log := p.log.String(); strings.Contains(log, noState) || strings.Contains(log, "pools and disks of the nodes are not read") {
				t.Errorf("the exporter has no state:\n%s", log)
			}
		}
	}

	files, err := filepath.Glob(home + "/.local/state/quorate-exporter/*/*/faults.0")
	if err != nil || len(files) != 2 {
		t.Errorf("want one state for each port, got %q, %v", files, err)
	}
}

func TestAPlainServeRunsWithoutAHomeDirectory(t *testing.T) {
	for _, home := range []string{"", os.DevNull} {
		p := startPlain(t, testkit.Address(t), testkit.Address(t), "HOME="+home)
		p.end(t)
		if !strings.Contains(p.log.String(), noState) {
			t.Errorf("no warning with HOME=%s:\n%s", home, p.log)
		}
	}
}

// As root, the process that takes the lock replaces itself by the web process.
func TestAPlainServeHoldsTheLockOfItsStateWhileItRuns(t *testing.T) {
	state := t.TempDir()
	p := startPlain(t, testkit.Address(t), testkit.Address(t), "XDG_STATE_HOME="+state)
	locks, err := filepath.Glob(state + "/quorate-exporter/*/*/lock")
	if err != nil || len(locks) != 1 {
		t.Fatalf("want one lock, got %q, %v", locks, err)
	}
	lock, err := os.Open(locks[0])
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()

	if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
		t.Error("a second exporter could use the directory")
	}
	p.end(t)
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		t.Errorf("the directory stays locked: %v", err)
	}
}
