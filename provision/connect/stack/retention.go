package stack

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

const (
	// retentionDays is the longest range of the status page. Prometheus keeps 15 days by default.
	retentionDays = 90

	retentionFlag = "--storage.tsdb.retention"
)

// chooseRetention sets s.retentionSize if our Prometheus has no retention yet. One that the user has set stays.
//
// The size is half of the free space, so that a compaction has room, plus the data that exists, so that none of it is deleted.
func (s *Stack) chooseRetention() error {
	svc := s.prometheus
	hasRetention := slices.ContainsFunc(svc.args, func(arg string) bool { return strings.HasPrefix(arg, retentionFlag) })
	if svc.owner != ours || hasRetention {
		return nil
	}

	used, free, err := s.m.Space(cmp.Or(svc.flag("storage.tsdb.path"), debianDataDir))
	if err != nil {
		return fmt.Errorf("read the space for the data of Prometheus: %w", err)
	}
	s.retentionSize = retentionSize(used, free)
	return nil
}

// retentionSize returns whole GiB, or whole 128 MiB on a small disk. It is never 0, which would be no limit.
func retentionSize(used, free int64) int64 {
	unit := int64(1 << 30)
	if free < 8*unit {
		unit = 128 << 20
	}
	return max((used+free/2)/unit, used/unit+1) * unit
}

// retentionArgs returns the arguments that our Prometheus lacks. Its MB are MiB.
func (s *Stack) retentionArgs() string {
	return fmt.Sprintf("%s.time=%dd %[1]s.size=%[3]dMB", retentionFlag, retentionDays, s.retentionSize>>20)
}

func (s *Stack) retentionText() string {
	return fmt.Sprintf("keeps %d days of history, in at most %s of the disk", retentionDays, human.Size(s.retentionSize))
}

// planRetention adds the retention to a Prometheus that an earlier version has installed.
func (s *Stack) planRetention() ([]engine.Change, error) {
	file := s.prometheus.argsFile()
	old, err := s.m.Read(file)
	lines := argsLine.FindAllIndex(old, -1)
	isOurs := strings.Contains(string(old), installedMarker) && lines != nil
	if err != nil || s.retentionSize == 0 || !isOurs || strings.Contains(strings.Join(argsIn(old), " "), retentionFlag) {
		return nil, err
	}

	quote := lines[len(lines)-1][1] - 1 // that ends the last ARGS
	text := slices.Concat(old[:quote], []byte(" "+s.retentionArgs()), old[quote:])
	return []engine.Change{machine.Change(file, "change ARGS in "+file+", so that Prometheus "+s.retentionText(), func(context.Context) error {
		if err := s.m.Mark(restartMark(s.prometheus.unit)); err != nil {
			return err
		}
		return s.m.Write(machine.File{Path: file, Data: text, Mode: 0o644})
	})}, nil
}
