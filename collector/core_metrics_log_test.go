package collector

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
)

// newLineLog returns a logger that writes only the messages and their attributes.
func newLineLog(out *strings.Builder, level slog.Level) *slog.Logger {
	return slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: level, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == slog.LevelKey {
			return slog.Attr{}
		}
		return a
	}}))
}

func TestEachChangeOfAnExcuseIsLoggedOnceAtTheLevelDebug(t *testing.T) {
	const changes = `msg="guest is excused" id=qemu/101 reason="it still has time to start"
msg="guest is excused" id=qemu/102 reason="it still has time to start"
msg="guest is no longer excused: it runs, counts as down, or was removed" id=qemu/101
msg="guest is excused" id=qemu/102 reason="it has the tag no-alert"
`
	for level, want := range map[slog.Level]string{slog.LevelDebug: changes, slog.LevelInfo: ""} {
		var out strings.Builder
		c := &judgedCluster{sixNodes: sixNodes{self: 6}, guestState: pve.HAServiceStarted, log: newLineLog(&out, level)}
		scrape := c.start(t)
		for range 12 {
			scrape(Filter{Exclude: []string{"ceph"}})
			scrape(Filter{Collect: []string{"ceph"}})
		}

		if out.String() != want {
			t.Errorf("at the level %s, the log is\n%s\nwant\n%s", level, &out, want)
		}
	}
}

func TestTheLogSaysHowANodeCounts(t *testing.T) {
	var out strings.Builder
	l := decisionLog{log: newLineLog(&out, slog.LevelDebug)}
	for _, d := range []faults.Departure{{Why: "a"}, {How: cluster.ShutDown, Why: "b"}, {How: cluster.Failed, Why: "c"}, {}} {
		l.logDeparture("pve2", d)
	}

	const want = `msg="node is absent, and is not known to be shut down" node=pve2 reason=a
msg="node counts as shut down" node=pve2 reason=b
msg="node counts as failed" node=pve2 reason=c
msg="node is no longer absent" node=pve2
`
	if out.String() != want {
		t.Errorf("the log is\n%s\nwant\n%s", &out, want)
	}
}
