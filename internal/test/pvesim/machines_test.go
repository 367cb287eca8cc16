package pvesim

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// testMachines run the commands of Ceph as one process, and note the changes of power.
type testMachines struct {
	ceph    Process
	changes []PowerChange // guarded by Cluster.mu
}

func (m *testMachines) Command(_ int, argv []string) Process {
	if argv[0] == "ceph" {
		return m.ceph
	}
	return nil
}

func (m *testMachines) Power(_ int, change PowerChange) { m.changes = append(m.changes, change) }
func (m *testMachines) Removed(int)                     {}

func withMachines(t *testing.T, m *testMachines) *Cluster {
	t.Helper()
	c := newCluster(t, Options{Outside: m, Watchdog: true, Guests: []Guest{{VMID: 100, Node: 3}}})
	if err := c.ServeSSH(); err != nil {
		t.Fatal(err)
	}
	if err := c.SpreadCeph(1); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestARealProcessAnswersWhileItRunsAndEndsWithItsSession(t *testing.T) {
	ended := make(chan struct{})
	c := withMachines(t, &testMachines{ceph: func(ctx context.Context, stdin io.Reader, stdout, _ io.Writer) int {
		defer close(ended)
		line, _ := bufio.NewReader(stdin).ReadString('\n')
		fmt.Fprint(stdout, "got "+line)
		<-ctx.Done()
		return 0
	}})
	client, err := dialSSH(t, c, 1, "fake-root")
	if err != nil {
		t.Fatal(err)
	}
	session, err := client.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	in, _ := session.StdinPipe() // these fail only after the start
	out, _ := session.StdoutPipe()
	if err := session.Start("ceph -w"); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(in, "a line")
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "got a line\n" {
		t.Fatalf("%q, %v", line, err)
	}
	if _, kernelName, _ := c.RunCommand(2, "uname -r", ""); kernelName != kernel+"\n" {
		t.Errorf("meanwhile, the cluster answers %q", kernelName)
	}
	_ = session.Close()
	<-ended
}

func TestTheSimulatorFollowsOnlyARealCommandThatSucceeds(t *testing.T) {
	for _, exit := range []int{0, 16} {
		c := withMachines(t, &testMachines{ceph: func(_ context.Context, _ io.Reader, _, stderr io.Writer) int {
			fmt.Fprint(stderr, "from Ceph")
			return exit
		}})
		got, _, stderr := c.RunCommand(1, "ceph osd out 1", "")
		if in := c.OSDs()[1].In; got != exit || stderr != "from Ceph" || in != (exit != 0) {
			t.Errorf("after the exit status %d: %d, %q, osd.1 is in: %t", exit, got, stderr, in)
		}
	}
}

func TestARealMachineDecidesWhenItsNodeIsBack(t *testing.T) {
	for command, want := range map[string]PowerChange{
		"systemctl reboot":                       Reboot,
		"systemctl poweroff":                     PowerOff,
		"systemctl poweroff --force --force":     PowerCut,
		"bash -c 'echo b > /proc/sysrq-trigger'": Reset,
	} {
		m := &testMachines{}
		c := withMachines(t, m)
		c.RunCommand(2, command, "")
		c.Advance(10 * time.Minute)
		_ = c.SetNodeDown(2, false) // the machine has not gone off yet
		atOnce := want == PowerCut || want == Reset
		if down := c.DownNodes(); !slices.Equal(m.changes, []PowerChange{want}) || (len(down) == 1) != atOnce {
			t.Errorf("%s: the changes are %v, and %v are down", command, m.changes, down)
		}
		_ = c.SetNodeDown(2, true)
		_ = c.SetNodeDown(2, false)
		if down := c.DownNodes(); down != nil {
			t.Errorf("%s: after the boot, %v are down", command, down)
		}
	}
}

func TestTheWatchdogResetsARealMachineOnce(t *testing.T) {
	m := &testMachines{}
	c := withMachines(t, m)
	if err := c.AddHAResource(HAResource{SID: "vm:100"}); err != nil {
		t.Fatal(err)
	}
	c.Advance(time.Minute)
	c.Partition([]int{3})
	until(t, c, 2*time.Minute, "the reset", func() bool { return len(c.DownNodes()) == 1 })
	_ = c.SetNodeDown(3, true)
	_ = c.SetNodeDown(3, false)
	c.Advance(10 * time.Minute)
	if !slices.Equal(m.changes, []PowerChange{Reset}) {
		t.Errorf("the changes of power are %v", m.changes)
	}
}

func TestARemovedFileLeavesTheCopyOfEtcPVE(t *testing.T) {
	c, dir := newCluster(t, Options{}), t.TempDir()
	for _, step := range []struct {
		command string
		exists  bool
	}{{"tee /etc/pve/record.json", true}, {"rm -f /etc/pve/record.json", false}} {
		c.RunCommand(1, step.command, "{}")
		_ = c.WriteEtcPVE(1, dir) // without HA, it misses two directories
		if _, err := os.Stat(filepath.Join(dir, "record.json")); (err == nil) != step.exists {
			t.Errorf("after %s: %v", step.command, err)
		}
	}
}
