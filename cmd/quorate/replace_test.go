package main

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

func TestWrongArgumentsOfReplacements(t *testing.T) {
	for _, tt := range []struct{ line, says string }{
		{"osd replace sdb", "write it as osd.3 or 3"},
		{"osd replace 3 --db-disk S1", "--db-disk needs --disk"},
		{"node add 127.0.0.1 --nic eno2", "write an address"},
	} {
		if code, _, errs := command(strings.Fields(tt.line)...); code != exitSyntax || !strings.Contains(errs, tt.says) {
			t.Errorf("%s: exit %d, want %q\n%s", tt.line, code, tt.says, errs)
		}
	}
}

// TestADiskAndANodeAreReplacedFromTheCommandLine uses a file without monitoring, so the commands find that of `quorate setup`.
func TestADiskAndANodeAreReplacedFromTheCommandLine(t *testing.T) {
	testkit.Slow(t)
	if !clib.Supported {
		t.Skip("setup refuses a static build")
	}
	file, w := labFile(t)
	w.Spec.Spec.Monitoring = spec.Monitoring{}
	withoutMonitoring(t, file)
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	hurry(t, w)
	run := func(want int, says, line string) {
		t.Helper()
		code, out, errs := command(append(strings.Fields(line), "-y", "-f", file)...)
		if code != want || !strings.Contains(out+errs, says) || strings.Contains(out+errs, provisionproof.RootPassword) {
			t.Fatalf("%s: exit %d, want %d and %q\n%s\n%s", line, code, want, says, out, errs)
		}
	}
	down := func() {
		t.Helper()
		if err := w.Fake.SetNodeDown(3, true); err != nil {
			t.Fatal(err)
		}
		w.Fake.Advance(5 * time.Minute)
	}
	run(0, "quorate@pve", "setup")
	run(0, "quorate-relay", "pager install --notify me@example.com")

	down()
	if err := w.Fake.Reinstall(3); err != nil {
		t.Fatal(err)
	}
	w.Fake.Advance(time.Minute)
	add := "node add " + w.Fake.Node(3).SSHAddr() + " --accept-new-host-keys"
	run(1, "--stays-off pve3", add)
	run(0, "write hostKey: "+w.Fake.Node(3).SSHHostKey(), add+" --stays-off pve3")
	if _, runs := w.Fake.Runs(3, "quorate-relay"); !runs || slices.ContainsFunc(w.Fake.OSDs(), func(o pvesim.OSD) bool { return !o.Up }) {
		t.Errorf("the pager of pve3 runs: %t, OSDs: %+v", runs, w.Fake.OSDs())
	}

	down()
	run(exitSyntax, "--stays-off names pve2", "node remove pve3 --stays-off pve2")
	run(1, "complete copies", "osd replace osd.0")
	run(0, "spec.nodes: remove pve3", "node remove pve3 --stays-off pve3")
}

// hurry lets the time of the simulation run fast, because the program waits in real time.
func hurry(t *testing.T, w *provisionproof.World) {
	w.Fake.Start(t.Context())
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for {
			select {
			case <-t.Context().Done():
				return
			case <-time.After(200 * time.Millisecond):
				w.Fake.Advance(time.Second)
			}
		}
	})
}

// A join would replace the files of a member whose corosync has only lost the others.
func TestAnOfflineMemberIsNoNewMachine(t *testing.T) {
	testkit.Slow(t)
	file, w := labFile(t)
	w.Spec.Spec.Monitoring = spec.Monitoring{}
	withoutMonitoring(t, file)
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	w.Fake.Partition([]int{1, 2}, []int{3})
	w.Fake.Advance(30 * time.Second)
	code, out, errs := command("node", "add", w.Fake.Node(3).SSHAddr(), "--accept-new-host-keys", "--stays-off", "pve3", "-y", "-f", file)
	if code != exitUnreachable || !strings.Contains(errs, "is no new installation, but an offline member") {
		t.Errorf("exit %d\n%s\n%s", code, out, errs)
	}
}
