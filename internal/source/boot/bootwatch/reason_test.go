package bootwatch

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
)

func TestOtherLinesDoNotChangeTheReason(t *testing.T) {
	const fence = "reset by the HA watchdog"
	flood := func(count int, program, text string) func(*node) {
		return func(n *node) {
			n.log(warning)
			for range count {
				n.Log(n.now, program, text)
			}
			n.boot()
		}
	}
	for name, tt := range map[string]struct {
		prepare func(*node)
		want    string
	}{
		"many lines after the warning": {flood(3000, "app", "x"), fence},
		"long lines after the warning": {flood(100, "app", strings.Repeat("x", 45000)), fence},
		"many signs after the warning": {flood(1000, "kernel", "Buffer I/O error on dev sdb"), fence + "; before that, a disk had I/O errors"},
		"the firmware repeats an old error": {func(n *node) {
			n.log(warning, expired)
			n.boot()
			n.log("kernel BERT: Error records from previous boot:", "kernel [Hardware Error]: event severity: fatal")
		}, fence},
		"a shutdown hangs": {func(n *node) {
			n.log("systemd Stopped target multi-user.target - Multi-User System.", warning, expired)
			n.boot()
		}, fence + "; before that, a shutdown had begun"},
		"softdog with soft_panic": {func(n *node) {
			n.log(warning, expired)
			n.boot()
			n.Pstore(n.now, "<0>[5.1] Kernel panic - not syncing: Software Watchdog Timer expired\n")
		}, fence},
		"a container is at its limit": {func(n *node) {
			n.log("kernel Memory cgroup out of memory: Killed process 7 (php)", "kernel ixgbe eno1: NIC Link is Down", noQuorum, warning, expired)
			n.boot()
		}, fence + "; before that, a network port lost its link"},
		"the kernel quotes the name of a file": {func(n *node) {
			n.log("kernel a[7]: segfault at 0 ip 1 sp 2 error 4 in Kernel panic - not syncing: machine check[1000+1000]")
			n.Shutdown(n.now)
			n.boot()
		}, orderly},
		"MaxLevelStore=warning": {func(n *node) {
			n.log("kernel a warning")
			n.Shutdown(n.now)
			n.boot()
			n.log("kernel a warning")
			n.config.Journalctl = func(ctx context.Context, argv []string, read func(io.Reader) error) error {
				return n.Run(ctx, argv, func(r io.Reader) error {
					text, _ := io.ReadAll(r)
					var kept bytes.Buffer
					for line := range bytes.Lines(text) {
						if !bytes.Contains(line, []byte("Reached target")) {
							kept.Write(line)
						}
					}
					return read(&kept)
				})
			}
		}, noJournal},
	} {
		n := newNode(t)
		tt.prepare(n)
		if got := n.why(t); got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}
