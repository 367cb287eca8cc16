package stack

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle/retention"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// chooseRetention sets s.retentionSize if our Prometheus has no retention yet. One that the user has set stays.
func (s *Stack) chooseRetention() (err error) {
	svc := s.prometheus
	hasRetention := slices.ContainsFunc(svc.args, func(arg string) bool { return strings.HasPrefix(arg, retention.Flag) })
	if svc.owner != ours || hasRetention {
		return nil
	}

	s.retentionSize, err = retention.SizeFor(s.m.Path(cmp.Or(svc.flag("storage.tsdb.path"), debianDataDir)))
	return err
}

// retentionArgs returns the arguments that our Prometheus lacks.
func (s *Stack) retentionArgs() string { return retention.Args(s.retentionSize) }

func (s *Stack) retentionText() string {
	return fmt.Sprintf("keeps %d days of history, in at most %s of the disk", retention.Days, human.Size(s.retentionSize))
}

// planRetention adds the retention to a Prometheus that an earlier version has installed.
func (s *Stack) planRetention() ([]engine.Change, error) {
	file := s.prometheus.argsFile()
	old, err := s.m.Read(file)
	lines := argsLine.FindAllIndex(old, -1)
	isOurs := strings.Contains(string(old), installedMarker) && lines != nil
	if err != nil || s.retentionSize == 0 || !isOurs || strings.Contains(strings.Join(argsIn(old), " "), retention.Flag) {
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
