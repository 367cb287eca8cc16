// Package machine reads and changes the machine on which `quorate connect` runs: its files, and its systemd units.
//
// Its Plan methods only read, and return changes for the engine. A run can be killed between the write of a file and the reload of the
// service that reads it. So a mark is stored before the write, and removed after the reload.
package machine

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// StateDir has what `quorate connect` remembers between its runs. Only root can read it.
const StateDir = "/var/lib/quorate-connect"

// A Machine is this machine, or a folder that stands for it in a test.
type Machine struct {
	Root    string // "" for this machine; all paths in plans and in files are without it
	Run     Runner
	Groups  *Groups  // nil for those of this machine
	Network *Network // nil for that of this machine
	Clock   wait.Clock
	Log     *slog.Logger
}

// Groups finds the groups of a machine, as package os/user does.
type Groups struct {
	ByName, ByID func(string) (*user.Group, error)
}

func (m *Machine) groups() *Groups {
	return cmp.Or(m.Groups, &Groups{ByName: user.LookupGroup, ByID: user.LookupGroupId})
}

// A Runner runs a program, and returns its standard output, also after an error. The arguments must contain no secret.
type Runner func(ctx context.Context, argv ...string) (stdout string, err error)

// commandTimeout is long enough for apt-get on a slow line.
const commandTimeout = 15 * time.Minute

// Exec is the Runner of this machine. An error has the last lines of the program's error output.
func Exec(ctx context.Context, argv ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()

	var stderr bytes.Buffer
	c := exec.CommandContext(ctx, argv[0], argv[1:]...)
	c.Env = append(os.Environ(), "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive")
	c.Stderr = &stderr
	c.WaitDelay = 5 * time.Second

	out, err := c.Output()
	if err == nil {
		return string(out), nil
	}
	err = fmt.Errorf("`%s` failed: %w", strings.Join(argv, " "), err)
	if text := strings.TrimSpace(stderr.String()); text != "" {
		lines := strings.Split(text, "\n")
		err = fmt.Errorf("%w: %s", err, strings.Join(lines[max(0, len(lines)-5):], "; "))
	}
	return string(out), err
}

// Path returns where this process finds a file of the machine.
func (m *Machine) Path(path string) string { return filepath.Join(m.Root, path) }

// Exists reports whether the machine has a file or a directory.
func (m *Machine) Exists(path string) bool {
	_, err := os.Stat(m.Path(path))
	return !errors.Is(err, os.ErrNotExist)
}
