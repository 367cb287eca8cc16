package nodes

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"
)

// Run runs the commands in order, and stops at the first one that fails. It returns the standard output of the last command that ran, even
// if that one has failed.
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

// WithTimeout returns a Shell that cancels each command after limit.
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

// RunsCommands reports whether shell is able to run commands. err is the result of a command that has just ended. If that command has an
// exit code, the answer is yes. Any other error, such as a timeout, does not show whether the command or the connection hangs. So
// RunsCommands then tries `true`, which cannot hang.
func RunsCommands(ctx context.Context, shell Shell, err error) bool {
	if err != nil && !isError[*CommandError](err) {
		_, err = WithTimeout(shell, 5*time.Second).Run(ctx, Query("true"))
	}
	return err == nil || isError[*CommandError](err)
}

// ExitedWith reports whether err means that a command has run and has exited with one of the codes.
func ExitedWith(err error, codes ...int) bool {
	failed, ok := errors.AsType[*CommandError](err)
	return ok && slices.Contains(codes, failed.Code)
}

// Read returns the content of a file on a node. The error is fs.ErrNotExist only if the file certainly does not exist: see IsMissing.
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

// IsMissing reports whether a command has failed because the file at path does not exist. The error message must name this path, because
// the start files of the login shell can print the same message about another file. For a file in /etc/pve, pmxcfs must have been mounted
// during the whole command.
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

// noSuchFile is a part of the error message for a file that does not exist. It is never translated, because commands run in the C locale.
const noSuchFile = "No such file"
