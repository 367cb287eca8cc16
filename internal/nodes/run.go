package nodes

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"
)

// Run runs commands until one fails. It returns the standard output of the last one that ran, also with an error.
func Run(ctx context.Context, shell Shell, commands ...Command) (stdout string, err error) {
	for _, c := range commands {
		out, err := shell.Run(ctx, c)
		if err != nil {
			return out.Stdout, err
		}
		stdout = out.Stdout
	}
	return stdout, nil
}

// WithTimeout returns a Shell that gives each command at most this time.
func WithTimeout(shell Shell, limit time.Duration) Shell { return limitedShell{shell, limit} }

type limitedShell struct {
	shell Shell
	limit time.Duration
}

func (l limitedShell) Run(ctx context.Context, c Command) (Output, error) {
	ctx, cancel := context.WithTimeout(ctx, l.limit)
	defer cancel()
	return l.shell.Run(ctx, c)
}

// RunsCommands reports whether a shell works, after a command has returned err. A timeout does not show whether the command hangs
// or the connection, so it tries a command that cannot hang.
func RunsCommands(ctx context.Context, shell Shell, err error) bool {
	if err != nil && !isError[*CommandError](err) {
		_, err = WithTimeout(shell, 5*time.Second).Run(ctx, Query("true"))
	}
	return err == nil || isError[*CommandError](err)
}

// ExitedWith reports whether a command has run, and has ended with one of some exit codes.
func ExitedWith(err error, codes ...int) bool {
	failed, ok := errors.AsType[*CommandError](err)
	return ok && slices.Contains(codes, failed.Code)
}

// Read returns the content of a file on a node. The error is fs.ErrNotExist only if IsMissing is true.
func Read(ctx context.Context, shell Shell, path string) (string, error) {
	out, err := shell.Run(ctx, ReadFile(path))
	if IsMissing(err, path) {
		return "", &fs.PathError{Op: "read", Path: path, Err: fs.ErrNotExist}
	}
	if err != nil {
		return "", err
	}
	return out.Stdout, nil
}

// IsMissing reports whether a command has failed with the message that this file does not exist. The same message about another
// file does not count, because it can come from the login shell. For a file in /etc/pve, pmxcfs must have been mounted during
// the whole command.
func IsMissing(err error, path string) bool {
	if ReadFile(path).NeedsMount() {
		return MissingInCluster(err)
	}
	failed, ok := errors.AsType[*CommandError](err)
	if !ok {
		return false
	}
	for line := range strings.Lines(failed.Stderr) {
		namesPath := strings.Contains(line, path+":") || strings.Contains(line, path+"'")
		if namesPath && strings.Contains(line, noSuchFile) {
			return true
		}
	}
	return false
}

// noSuchFile is in the message of a program about a file that does not exist. Commands run in the C locale.
const noSuchFile = "No such file"
