package stack

import (
	"bytes"
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// planWrites returns the changes that write the files of a step, and enter them in the journal. A content that no run has written is
// copied first.
func (s *Stack) planWrites(step string, files []machine.File) ([]engine.Change, error) {
	var changes []engine.Change
	for _, f := range files {
		old, err := s.m.Read(f.Path)
		if err != nil {
			return nil, err
		}
		if old != nil && bytes.Equal(old, f.Data) {
			continue
		}

		// A pattern such as rules/* would load the copy of an unedited core too. The journal has its text for a removal.
		isTheirs := old != nil && !s.journal.hasWritten(f.Path, old) && !isReleasedCore(old)
		c := machine.Change(f.Path, "write "+f.Path, func(context.Context) error { return s.writeOwned(step, f, old, isTheirs) })
		switch {
		case old == nil:
			c.Action = engine.Create
		case isTheirs:
			c.Text = "replace " + f.Path + ", and keep a copy beside it"
		}
		changes = append(changes, c)
	}
	return changes, nil
}

func (j journal) hasWritten(path string, text []byte) bool {
	return slices.Contains(j.Files[path].Sums, checksum(text))
}

func (s *Stack) writeOwned(step string, f machine.File, old []byte, isTheirs bool) error {
	if isTheirs {
		if _, err := yamledit.WriteBackup(s.m.Path(f.Path)); err != nil {
			return err
		}
	}

	err := s.updateJournal(func(j *journal) {
		entry, isKnown := j.Files[f.Path]
		if !isKnown {
			entry.Original = old
		}
		entry.Step = step
		entry.Sums = []string{checksum(f.Data)}
		if old != nil && !isTheirs { // it stays on the disk if the run is killed now
			entry.Sums = append(entry.Sums, checksum(old))
		}
		j.Files[f.Path] = entry
	})
	if err != nil {
		return err
	}
	return s.m.Write(f)
}

// planUndo returns the changes that undo the writes of a step, except those of the files that are still wanted. A file that the user has
// edited since then stays.
func (s *Stack) planUndo(step string, wanted []string, marks ...string) ([]engine.Change, error) {
	var changes []engine.Change
	for _, file := range slices.Sorted(maps.Keys(s.journal.Files)) {
		entry := s.journal.Files[file]
		if entry.Step != step || slices.Contains(wanted, file) {
			continue
		}
		text, err := s.m.Read(file)
		if err != nil {
			return nil, err
		}

		isUndone := text == nil || entry.Original != nil && bytes.Equal(text, entry.Original)
		if !isUndone && !s.journal.hasWritten(file, text) {
			changes = append(changes, machine.Note(file, file+" stays, because you have edited it"))
			continue
		}
		verb := "remove "
		if entry.Original != nil {
			verb = "restore "
		}
		changes = append(changes, machine.Change(file, verb+file, func(context.Context) error { return s.undoWrite(file, entry.Original, marks) }))
	}
	return changes, nil
}

func (s *Stack) undoWrite(file string, original []byte, marks []string) error {
	if err := s.m.Mark(marks...); err != nil {
		return err
	}

	if original == nil {
		if err := s.m.Remove(file); err != nil {
			return err
		}
		s.removeEmptyDirs(path.Dir(file))
	} else if err := s.restore(file, original); err != nil {
		return err
	}
	return s.updateJournal(func(j *journal) { delete(j.Files, file) })
}

// restore gives a file its original content, and removes the copies that have the same.
func (s *Stack) restore(file string, original []byte) error {
	if err := s.m.Write(machine.File{Path: file, Data: original, Mode: 0o644}); err != nil {
		return err
	}
	return yamledit.RemoveBackups(s.m.Path(file), func(text []byte) bool { return bytes.Equal(text, original) })
}

// removeEmptyDirs removes dir and its parents, as far as they are empty, and in shareDir or for drop-ins.
func (s *Stack) removeEmptyDirs(dir string) {
	for (strings.HasPrefix(dir, shareDir) || strings.HasSuffix(dir, ".service.d")) && os.Remove(s.m.Path(dir)) == nil {
		dir = path.Dir(dir)
	}
}

func pathsOf(files []machine.File) (paths []string) {
	for _, f := range files {
		paths = append(paths, f.Path)
	}
	return paths
}

func hasWrites(changes []engine.Change) bool {
	return slices.ContainsFunc(changes, engine.Change.Writes)
}

// unrooted is the reverse of Machine.Path.
func (s *Stack) unrooted(file string) string { return strings.TrimPrefix(file, s.m.Root) }

// planFiles returns the changes after which a step has written only these files.
func (s *Stack) planFiles(step string, files []machine.File, marks ...string) (writes, undo []engine.Change, err error) {
	if writes, err = s.planWrites(step, files); err != nil {
		return nil, nil, err
	}
	undo, err = s.planUndo(step, pathsOf(files), marks...)
	return writes, undo, err
}
