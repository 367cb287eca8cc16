package machine

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/provision/engine"
)

// A File is the wanted state of a file.
type File struct {
	Path  string
	Data  []byte
	Mode  fs.FileMode
	Group string // "" for the group of this process

	Text  string   // the line in the plan; the default is "write PATH"
	Marks []string // are set before the file changes; usually the units that read it
}

// Read returns the content of a file, or nil if it does not exist. The content of an empty file is not nil.
func (m *Machine) Read(path string) ([]byte, error) {
	data, err := os.ReadFile(m.Path(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// Write replaces a file atomically, and creates its directory.
func (m *Machine) Write(f File) error {
	gid, err := m.GroupID(f.Group)
	if err != nil {
		return err
	}
	if err := m.Mark(f.Marks...); err != nil {
		return err
	}
	if err := m.MakeDir(filepath.Dir(f.Path)); err != nil {
		return err
	}

	m.RemoveLeftovers(filepath.Dir(f.Path))
	return atomicfile.Replace(m.Path(f.Path), func(file *os.File) error {
		_, err := file.Write(f.Data)
		return errors.Join(err, file.Chown(-1, gid), file.Chmod(f.Mode))
	})
}

// RemoveLeftovers removes the temporary files that a killed Write has left in a directory. They can have a secret. None is in use, because
// only one run at a time changes the machine, and it writes one file after the other.
func (m *Machine) RemoveLeftovers(dir string) { atomicfile.RemoveLeftovers(m.Path(dir)) }

// MakeDir creates a directory and its parents. The umask does not apply, because services with other users read the files.
func (m *Machine) MakeDir(dir string) error {
	if m.Exists(dir) {
		return nil
	}
	if err := m.MakeDir(filepath.Dir(dir)); err != nil {
		return err
	}

	var mode fs.FileMode = 0o755
	if dir == StateDir {
		mode = 0o700
	}
	if err := os.Mkdir(m.Path(dir), mode); err != nil {
		return err
	}
	return os.Chmod(m.Path(dir), mode)
}

// GroupID returns the ID of a group, or -1 for "".
func (m *Machine) GroupID(name string) (int, error) {
	if name == "" {
		return -1, nil
	}
	group, err := m.groups().ByName(name)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(group.Gid)
}

// GroupName returns the name of the group with an ID.
func (m *Machine) GroupName(id uint64) (string, error) {
	group, err := m.groups().ByID(strconv.FormatUint(id, 10))
	if err != nil {
		return "", err
	}
	return group.Name, nil
}

// HasAccessOf reports whether a file exists with the wanted mode and group.
func (m *Machine) HasAccessOf(f File) bool {
	info, statErr := os.Stat(m.Path(f.Path))
	gid, groupErr := m.GroupID(f.Group)
	return statErr == nil && groupErr == nil && info.Mode().Perm() == f.Mode && (gid < 0 || gid == int(info.Sys().(*syscall.Stat_t).Gid))
}

// Remove removes a file, which need not exist.
func (m *Machine) Remove(path string) error {
	m.RemoveLeftovers(filepath.Dir(path))
	if err := os.Remove(m.Path(path)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// PlanFiles returns a change for each file that is missing or has another content.
func (m *Machine) PlanFiles(files ...File) ([]engine.Change, error) {
	var changes []engine.Change
	for _, f := range files {
		old, err := m.Read(f.Path)
		if err != nil {
			return nil, err
		}
		if old != nil && bytes.Equal(old, f.Data) {
			continue
		}

		c := Change(f.Path, cmp.Or(f.Text, "write "+f.Path), func(context.Context) error { return m.Write(f) })
		if old == nil {
			c.Action = engine.Create
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// PlanRemoval returns the change that removes a file, if it exists. marks are set first.
func (m *Machine) PlanRemoval(path string, marks ...string) []engine.Change {
	if !m.Exists(path) {
		return nil
	}
	return []engine.Change{Change(path, "remove "+path, func(context.Context) error {
		if err := m.Mark(marks...); err != nil {
			return err
		}
		return m.Remove(path)
	})}
}

// Change returns a change of the object with this path. text is its line in the plan.
func Change(path, text string, do func(context.Context) error) engine.Change {
	return engine.Change{
		Path:   path,
		Text:   text,
		Action: engine.Update,
		Do:     func(ctx context.Context, _ operation.Reporter) error { return do(ctx) },
	}
}

// Note returns a line of a plan that changes nothing.
func Note(path, text string) engine.Change {
	return engine.Change{Path: path, Text: text, Action: engine.Noop}
}
