package acceptance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// TestLabShutdownAndStart switches a lab off with `quorate shutdown`, and gives it power again: real corosync, Ceph and QEMU.
func TestLabShutdownAndStart(t *testing.T) {
	testkit.ReleaseOnly(t)
	needVMs(t)
	l := newLab(t, lab.Options{Nodes: 3, Ceph: true, PVE: true, Token: time.Second})
	if err := l.StartVM(t.Context(), 1, quietVM); err != nil {
		t.Fatal(err)
	}
	ssh, note := labSSH(t, l)
	c := living{l, []string{"-f", sshFile(t, ssh), "--state-dir", t.TempDir(), "-o", "jsonl"}}
	sum := func() string {
		t.Helper()
		out, err := l.Run(t.Context(), 1, "bash", "-c", fmt.Sprintf("set -o pipefail; rbd export --no-progress rbd/vm-%d-disk-0 - | sha256sum", quietVM.ID))
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	data := sum()

	const within = 4 * time.Minute
	began := time.Now()
	off := make(chan error, 1)
	go func() { off <- powerOffAll(t.Context(), l, note) }()
	out, err := c.run(t, "shutdown", "--yes", "--within", "4m")
	if err != nil {
		t.Log(out, err) // the command may end together with its node
	}
	if err := <-off; err != nil {
		t.Fatal(err)
	}
	if d := time.Since(began); d > within {
		t.Errorf("off after %s", d)
	}
	logTimes(t, began, out)
	if strings.Contains(out, `"forcedGuests"`) {
		t.Error("a guest was stopped by force")
	}
	if strings.Contains(out, "starts its guests as usual") {
		t.Error("a node did not get the files for its next boot")
	}

	time.Sleep(10 * time.Second)
	began = time.Now()
	for _, n := range l.Nodes() {
		if err := os.Remove(note + "-" + lab.NodeName(n)); err != nil {
			t.Error(err)
		}
	}
	healed := make(chan error, 1)
	go func() { healed <- l.Heal(t.Context()) }()                // it waits until Ceph has no OSD flags
	out, err = c.run(t, "shutdown", "--undo", "--timeout", "4m") // as each node does when it starts
	logTimes(t, began, out)
	if err != nil || !strings.Contains(out, `"started":true`) {
		t.Fatal(err, out)
	}
	if err := <-healed; err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(out, `"remove the OSD flags noout"`) || strings.Contains(out, `"missing"`) {
		t.Errorf("the start must remove only noout, and miss nothing:\n%s", out)
	}
	if l.VMPid(quietVM.ID) == 0 {
		t.Errorf("vm:%d does not run", quietVM.ID)
	}
	if now := sum(); now != data {
		t.Errorf("the SHA-256 of the disk was %s, and is %s", data, now)
	}
	if flags := c.ceph(t, "osd", "dump"); strings.Contains(flags, "noout") || strings.Contains(flags, "pause") {
		t.Errorf("OSD flags are still set:\n%s", flags)
	}
}

// powerOffAll takes the power of each node when it was asked to go off.
func powerOffAll(ctx context.Context, l *lab.Lab, note string) error {
	off := map[int]bool{}
	for end := time.Now().Add(operationLimit); len(off) < len(l.Nodes()); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(end) {
			return errors.New("the nodes were not asked to go off")
		}
		for _, n := range l.Nodes() {
			if _, err := os.Stat(note + "-" + lab.NodeName(n)); err != nil || off[n] {
				continue
			}
			time.Sleep(2 * time.Second) // services stop first
			if err := l.Inject(ctx, "node-down", fmt.Sprint(n)); err != nil {
				return err
			}
			off[n] = true
		}
	}
	return nil
}

// logTimes shows the changes with their times.
func logTimes(t *testing.T, began time.Time, out string) {
	t.Helper()
	for line := range strings.Lines(out) {
		var e struct {
			Event, Node, Text string
			Time              time.Time `json:"ts"`
		}
		if json.Unmarshal([]byte(line), &e) == nil && e.Text != "" && (e.Event == "change" || e.Event == "warning") {
			t.Logf("%5.1f s  %s %s", e.Time.Sub(began).Seconds(), e.Node, e.Text)
		}
	}
	t.Logf("%5.1f s  done", time.Since(began).Seconds())
}

type living struct {
	l     *lab.Lab
	flags []string
}

func (c living) run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	return operates(t, c.l, 1, slices.Concat(args, c.flags)...)
}

func (c living) ceph(t *testing.T, args ...string) string {
	t.Helper()
	out, err := c.l.CephCLI(t.Context(), args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}
