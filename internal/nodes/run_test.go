package nodes

import (
	"context"
	"errors"
	"io/fs"
	"testing"
)

// failingShell fails each command with this error output.
type failingShell string

func (s failingShell) Run(_ context.Context, c Command) (Output, error) {
	return Output{}, &CommandError{Node: "pve1", Command: c.String(), Code: 1, Stderr: string(s)}
}

func TestAFileIsMissingOnlyIfTheNodeSaysSoOfThisFile(t *testing.T) {
	const (
		absent = "cat: /etc/a: No such file or directory\n"
		login  = "/root/.bashrc: line 3: /opt/tools: No such file or directory\n"
	)
	for _, c := range []struct {
		path, stderr string
		missing      bool
	}{
		{"/etc/a", absent, true},
		{"/etc/a", "Welcome\n" + login + absent, true},
		{"/etc/a b", "cat: '/etc/a b': No such file or directory\n", true},
		{"/etc/a", login + "cat: /etc/a: Input/output error\n", false},
		{"/etc/a", "env: 'cat': No such file or directory\n", false},
		{"/etc/a", "", false},
		{"/etc/pve/a", MountedMark + "cat: /etc/pve/a: No such file or directory\n" + MountedMark, true},
		{"/etc/pve/a", "cat: /etc/pve/a: No such file or directory\n", false},
	} {
		_, err := Read(t.Context(), failingShell(c.stderr), c.path)
		if err == nil || errors.Is(err, fs.ErrNotExist) != c.missing {
			t.Errorf("%s with %q: got %v, want missing = %v", c.path, c.stderr, err, c.missing)
		}
	}
}
