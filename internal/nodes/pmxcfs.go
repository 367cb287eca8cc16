package nodes

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// While pmxcfs restarts, /etc/pve is an empty directory. There, cat finds no file, `rm -f` succeeds, and tee creates a file that
// keeps pmxcfs from mounting again. So a Shell runs each command that names a file in /etc/pve inside of mountGuard.

// ErrNotMounted means that pmxcfs was not mounted during the whole of a command. A change may have been made.
var ErrNotMounted = errors.New("/etc/pve is not mounted")

// What mountGuard adds to the result of a command.
const (
	// NotMountedCode and NotMountedText replace the exit code and the error output if pmxcfs was not mounted all the time.
	NotMountedCode = 75
	NotMountedText = "/etc/pve is not mounted; check the service pve-cluster on this node\n"
	// MountedMark is before and after the error output of a command that has failed although pmxcfs was mounted all the time.
	// Text outside of the marks is from the login shell or the SSH client.
	MountedMark = "quorate: /etc/pve is mounted\n"
)

// mountGuard runs its arguments between two checks. The working directory stays in the mount that it was in first, and nothing
// can be opened there after that pmxcfs has ended. So the second check also notices a restart that is already complete. tee gets
// its file by the working directory, so that it cannot write below the mount point.
func mountGuard() string {
	// check ends the script unless the working directory is in the current mount of pmxcfs.
	defineCheck := `check() { { : <.members && test . -ef /etc/pve; } 2>/dev/null && return; ` +
		`echo "` + strings.TrimSpace(NotMountedText) + `" >&2; exit ` + strconv.Itoa(NotMountedCode) + `; }; `

	const enterMount = `cd /etc/pve 2>/dev/null; check; `

	// tee gets its path relative to the working directory. If pmxcfs ends, tee then fails, and does not create a file in the bare
	// mount point.
	const makeTeeRelative = `test "$1" = tee && set -- "${@/#$PWD/.}"; `

	// The standard output of the command passes through. Its error output is kept until the second check has succeeded.
	const runCommand = `{ errors=$("$@" 2>&1 >&3 3>&-); code=$?; } 3>&1; check; `

	printErrors := `mark() { test $code = 0 || echo "` + strings.TrimSpace(MountedMark) + `" >&2; }; ` +
		`mark; test -z "$errors" || echo "$errors" >&2; mark; exit $code`

	return defineCheck + enterMount + makeTeeRelative + runCommand + printErrors
}

// NeedsMount reports whether an argument of c is a path in /etc/pve, or one of the links that lead there.
func (c Command) NeedsMount() bool {
	return slices.ContainsFunc(c.Argv, func(arg string) bool {
		absolute := "/" + strings.TrimPrefix(arg, "/") // the names of tar begin at the root
		inEtcPVE := strings.HasPrefix(absolute+"/", pve.DefaultFilesRoot+"/")
		return inEtcPVE || absolute == AuthorizedKeys || absolute == CephConfigFile
	})
}

// Words returns the program and the arguments that a Shell has to run for c.
func (c Command) Words() []string {
	if !c.NeedsMount() {
		return c.Argv
	}
	// Without --norc, bash reads .bashrc if it was started over SSH.
	return append([]string{"bash", "--norc", "-c", mountGuard(), "pmxcfs"}, c.Argv...)
}

// Line returns Words as a line for a POSIX shell.
func (c Command) Line() string { return Command{Argv: c.Words()}.String() }

// Is reports whether target is ErrNotMounted, and the command has failed for this reason.
func (e *CommandError) Is(target error) bool {
	return target == ErrNotMounted && e.Code == NotMountedCode && strings.Contains(e.Stderr, NotMountedText)
}

// MissingInCluster reports whether a command has failed only because files in /etc/pve do not exist. It needs the evidence that
// pmxcfs was mounted.
func MissingInCluster(err error) bool {
	failed, ok := errors.AsType[*CommandError](err)
	if !ok {
		return false
	}

	// The error output of the command itself is between the last two marks.
	parts := strings.Split(failed.Stderr, MountedMark)
	if len(parts) < 2 {
		return false
	}
	text := parts[len(parts)-2]

	for line := range strings.Lines(text) {
		if strings.TrimSpace(line) != "" && !strings.Contains(line, noSuchFile) {
			return false
		}
	}
	return text != ""
}
