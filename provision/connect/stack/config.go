package stack

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// readConfig returns the configuration of a service. One that is not installed yet has its first.
func (s *Stack) readConfig(svc service) ([]byte, error) {
	if !s.m.Exists(svc.config) {
		return s.firstConfig(svc), nil
	}
	return yamledit.ReadFile(s.m.Path(svc.config), nil)
}

// planCheckedEdit is planEdit for a text that has new entries. The tool of the service must accept it.
func (s *Stack) planCheckedEdit(ctx context.Context, svc service, old, text []byte, what string, notes []string) ([]engine.Change, error) {
	if bytes.Equal(old, text) {
		return nil, nil
	}
	if err := s.checkMayEdit(svc); err != nil {
		return nil, err
	}
	if svc.managedNotice != "" {
		notes = append(notes, svc.managedText()+": copy the marked blocks into the source of that tool, or its next run ends all alerts")
	}
	if err := s.checkWithTool(ctx, svc, text, svc.checkArgs...); err != nil {
		return nil, fmt.Errorf("%s would not be valid, so nothing was changed: %w", svc.config, err)
	}
	if svc.owner == theirs {
		what += "; keep a copy beside it"
	}
	return s.planEdit(svc, old, text, what, notes), nil
}

// planEdit returns the change from the old configuration of a service to text, if they differ. what says what the edit does. notes follow
// the change.
func (s *Stack) planEdit(svc service, old, text []byte, what string, notes []string) []engine.Change {
	if bytes.Equal(old, text) {
		return nil
	}
	c := machine.Change(svc.config, "edit "+svc.config+": "+what, func(context.Context) error {
		err := s.updateJournal(func(j *journal) {
			if sum := checksum(yamledit.Blocks(text)); yamledit.HasBlocks(text) && !slices.Contains(j.BlockSums, sum) {
				j.BlockSums = append(j.BlockSums, sum)
			}
		})
		if err := errors.Join(err, s.m.Mark(svc.unit)); err != nil {
			return err
		}
		return s.edit(svc.config, text)
	})
	if svc.owner == ours {
		return []engine.Change{c}
	}

	c.Impacts = differences(old, text)
	changes := []engine.Change{c}
	for _, note := range notes {
		changes = append(changes, machine.Note(svc.config, note))
	}
	return changes
}

// edit gives a file that the user may have written a new text, and keeps a copy.
func (s *Stack) edit(file string, text []byte) error {
	s.m.RemoveLeftovers(path.Dir(file))
	_, err := yamledit.WriteFile(s.m.Path(file), text)
	return err
}

func (svc service) toolPath() string { return path.Join(path.Dir(svc.binary), svc.tool) }

// checkWithTool runs the tool of a service on a text. The tool is not installed yet for a new service of ours, and may be missing for the
// user's.
func (s *Stack) checkWithTool(ctx context.Context, svc service, text []byte, args ...string) error {
	tool := svc.toolPath()
	if !s.m.Exists(tool) {
		s.m.Log.Debug("not checking a file, because the tool is missing", "tool", tool)
		return nil
	}

	file, err := os.CreateTemp("", "quorate-connect-*.yml") // only this user can read it
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.Write(text)
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}

	out, err := s.m.Run(ctx, slices.Concat([]string{tool}, args, []string{file.Name()})...)
	if err == nil {
		return nil
	}
	report := strings.Join(strings.Fields(out+" "+err.Error()), " ")
	return errors.New(strings.ReplaceAll(report, file.Name(), "FILE"))
}
