package lab

import (
	"context"
	_ "embed" // journal.sh
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// journalScript writes lines to the journal of a node, with a real journald that runs only for this.
//
//go:embed journal.sh
var journalScript string

const watchdogWarning = "watchdog-mux client (PID 7) watchdog is about to expire"

// logOnNode adds lines to the journal files of a node, and to the simulated journal that commands read over SSH.
func (l *Lab) logOnNode(ctx context.Context, node int, lines ...string) error {
	if err := l.writeJournal(ctx, node, lines...); err != nil {
		return err
	}
	_, err := l.callPVE(ctx, "journal", pveCall{Node: node, Lines: lines})
	return err
}

// writeJournal adds lines of the form "PROGRAM MESSAGE" to the journal files of a node, which its exporter reads.
func (l *Lab) writeJournal(ctx context.Context, node int, lines ...string) error {
	if err := missing(map[string]string{"/lib/systemd/systemd-journald": "systemd"}); err != nil {
		return err
	}
	script := filepath.Join(l.NodeDir(node), "journal.sh")
	if err := os.WriteFile(script, []byte(journalScript), 0o644); err != nil {
		return err
	}
	_, err := l.runInput(ctx, strings.Join(lines, "\n")+"\n", node, "sh", script)
	return err
}

func nearMiss(ctx context.Context, l *Lab, f ActiveFault) error {
	return l.logOnNode(ctx, numbers(f.Args)[0], watchdogWarning, "watchdog-mux client (PID 7) watchdog was updated before expiring")
}

var bootTimeLine = regexp.MustCompile(`(?m)^btime \d+$`)

// resetByWatchdog kills all processes of a node, and starts them again in a new boot. All nodes have the same kernel, so a file
// covers the time of its boot.
func resetByWatchdog(ctx context.Context, l *Lab, f ActiveFault) error {
	node := numbers(f.Args)[0]
	err := l.logOnNode(ctx, node, "pmxcfs [status] notice: node lost quorum", watchdogWarning,
		"watchdog-mux client (PID 7) watchdog expired - disable watchdog updates")
	if err != nil {
		return err
	}
	if err := os.WriteFile(l.resetMark(node), nil, 0o644); err != nil {
		return err
	}
	defer os.Remove(l.resetMark(node))
	if err := powerOff(ctx, l, f); err != nil {
		return err
	}
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return err
	}
	if err := l.coverFile(ctx, node, "/proc/stat", bootTimeLine.ReplaceAllString(string(stat), fmt.Sprint("btime ", time.Now().Unix()))); err != nil {
		return err
	}
	if err := l.writeJournal(ctx, node, "watchdog-mux Watchdog driver 'Software Watchdog', version 0"); err != nil {
		return err
	}
	if _, err := l.callPVE(ctx, "boot", pveCall{Node: node}); err != nil {
		return err
	}
	if err := l.revive(ctx); err != nil {
		return err
	}
	return l.waitMembers(ctx)
}

// resetMark exists while a node is being reset. A service that started then would find only a part of the new boot.
func (l *Lab) resetMark(node int) string { return filepath.Join(l.NodeDir(node), "resetting") }

func (l *Lab) resetting(node int) bool {
	_, err := os.Stat(l.resetMark(node))
	return err == nil
}

// ageBoot gives a node the time of the machine's boot again, from which the times in its journal count.
func ageBoot(ctx context.Context, l *Lab, f ActiveFault) error {
	_, err := l.Run(ctx, numbers(f.Args)[0], "sh", "-c", `! grep -q " /proc/stat " /proc/self/mountinfo || umount --lazy /proc/stat`)
	return err
}
