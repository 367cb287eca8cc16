package lab

import (
	"context"
	"os"
	"slices"
	"strings"
)

// Ceph's daemons sometimes crash by themselves, above all a manager while it starts. On a real node, systemd starts such a daemon
// again, at most three times. The lab does the same.
const maxCephRestarts = 3

// crashReport returns the lines in which a Ceph daemon has last reported its own crash, or "" if the log has no such report.
func crashReport(log string) string {
	start := strings.LastIndex(log, "*** Caught signal")
	if start < 0 {
		return ""
	}

	report, _, _ := strings.Cut(log[start:], "NOTE: a copy of the executable")
	return strings.TrimSpace(report)
}

// cephLog returns what a Ceph daemon has printed, in all its runs.
func (l *Lab) cephLog(d cephDaemon) string {
	text, _ := os.ReadFile(l.cephData(d) + ".out")
	return string(text)
}

// hasCrashed returns whether a Ceph daemon that should run has ended with a crash.
func (l *Lab) hasCrashed(d cephDaemon) bool {
	r, err := l.record(d.Node, d.name())
	if err != nil || r.Stopped || r.alive() || !slices.Contains(l.nodesUp(), d.Node) {
		return false
	}

	for _, fault := range l.inEffect() {
		if slices.Contains(fault.Stops, daemonID{d.Node, d.name()}) {
			return false
		}
	}
	return crashReport(l.cephLog(d)) != ""
}

// restartCrashed starts those of the daemons again that have crashed. restarts counts the starts of each, up to maxCephRestarts.
func (l *Lab) restartCrashed(ctx context.Context, daemons []cephDaemon, restarts map[cephDaemon]int) error {
	for _, d := range daemons {
		if restarts[d] >= maxCephRestarts || !l.hasCrashed(d) {
			continue
		}

		restarts[d]++
		l.logCrash(d)
		if err := l.startCeph(ctx, d, nil); err != nil {
			return err
		}
	}
	return nil
}

func (l *Lab) logCrash(d cephDaemon) {
	l.log.Warn("a Ceph daemon has crashed, and is started again", "daemon", d.name(), "report", crashReport(l.cephLog(d)))
}
