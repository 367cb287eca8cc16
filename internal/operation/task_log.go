package operation

import (
	"context"
	"regexp"

	"github.com/quorate/quorate/internal/pve"
)

// causeLines is the number of lines at the end of a task log in which the cause of a failure is searched.
const causeLines = 5000

// cephKey matches a secret key of Ceph, which must not be shown. ceph-volume writes the key of a new OSD to the task log.
var cephKey = regexp.MustCompile(`AQ[A-Za-z0-9+/]{36}==`)

// A LogReader reads the log of a task. Each Read continues where the last one ended.
type LogReader struct {
	tasks     Tasks
	upid      string
	linesRead int
	keep      int      // maximum number of lines in last
	last      []string // the newest lines
}

// Log returns a reader for the log of a task. It keeps only the last keep lines.
func (t Tasks) Log(upid string, keep int) *LogReader {
	return &LogReader{tasks: t, upid: upid, keep: keep}
}

// Read reads the new lines, and returns the last lines of the log, without keys of Ceph.
func (l *LogReader) Read(ctx context.Context) ([]string, error) {
	node := NodeOf(l.upid)
	lines, err := pve.ReadTaskLines(ctx, l.tasks.Nodes.API(node), node, l.upid, l.linesRead)
	if err != nil {
		return nil, err
	}
	for _, line := range lines {
		l.last = append(l.last, cephKey.ReplaceAllString(line, "(hidden)"))
	}
	l.linesRead += len(lines)
	l.last = lastLines(l.last, l.keep)
	return l.last, nil
}

// lastLines returns at most n lines from the end.
func lastLines(lines []string, n int) []string { return lines[max(0, len(lines)-n):] }
