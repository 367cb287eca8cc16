package nodes

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// While pmxcfs restarts, /etc/pve is an empty directory. Commands then give wrong results: cat finds no file, `rm -f` succeeds, and tee
// creates a file that keeps pmxcfs from mounting again. So a Shell wraps each command that names a file in /etc/pve in mountGuard.

// ErrNotMounted means that pmxcfs was not mounted at some time during a command. The command may still have made its change.
var ErrNotMounted = errors.New("/etc/pve is not mounted")

// What mountGuard adds to the result of a command.
const (
	// NotMountedCode and NotMountedText replace the exit code and the error output if pmxcfs was not mounted at some time during the
	// command.
	NotMountedCode = 75
	NotMountedText = "/etc/pve is not mounted; check the service pve-cluster on this node\n"
	// MountedMark proves that a command has failed although pmxcfs was mounted all the time. It is printed before and after the error
	// output of that command. Text outside of the two marks is from the login shell or the SSH client.
	MountedMark = "quorate: /etc/pve is mounted\n"
)

// mountGuard returns a bash script that runs its arguments as a command, and checks before and after it that pmxcfs is mounted.
//
// The script keeps /etc/pve as its working directory. If pmxcfs ends, that directory stays in the dead mount, where no file can be opened.
// So the second check also detects a restart of pmxcfs that is already complete.
func mountGuard() string {
	// The shell function check tests that the working directory is in the current mount of pmxcfs: .members can be opened, and "." is the
	// same directory as /etc/pve. Otherwise it ends the script with NotMountedCode.
	defineCheck := `check() { { : <.members && test . -ef /etc/pve; } 2>/dev/null && return; ` +
		`echo "` + strings.TrimSpace(NotMountedText) + `" >&2; exit ` + strconv.Itoa(NotMountedCode) + `; }; `

	const enterMount = `cd /etc/pve 2>/dev/null; check; `

	// For tee, replace the prefix /etc/pve of its arguments by ".". If pmxcfs ends, tee then fails in the dead mount. With the absolute
	// path, it would create a file in the empty mount point.
	const makeTeeRelative = `test "$1" = tee && set -- "${@/#$PWD/.}"; `

	// Capture the error output in $errors, while the standard output passes through on descriptor 3. The error output is printed only after
	// the second check has succeeded.
	const runCommand = `{ errors=$("$@" 2>&1 >&3 3>&-); code=$?; } 3>&1; check; `

	// If the command has failed, MountedMark is printed before and after its error output.
	printErrors := `mark() { test $code = 0 || echo "` + strings.TrimSpace(MountedMark) + `" >&2; }; ` +
		`mark; test -z "$errors" || echo "$errors" >&2; mark; exit $code`

	return defineCheck + enterMount + makeTeeRelative + runCommand + printErrors
}

// NeedsMount reports whether an argument of c is a path in /etc/pve. AuthorizedKeys and CephConfigFile count too, because they are links
// into /etc/pve.
func (c Command) NeedsMount() bool {
	return slices.ContainsFunc(c.Argv, func(arg string) bool {
		absolute := "/" + strings.TrimPrefix(arg, "/") // tar gets paths relative to /
		inEtcPVE := strings.HasPrefix(absolute+"/", pve.DefaultFilesRoot+"/")
		return inEtcPVE || absolute == AuthorizedKeys || absolute == CephConfigFile
	})
}

// Words returns the program and the arguments that a Shell has to run for c. A command that uses /etc/pve is wrapped in the script of
// mountGuard.
func (c Command) Words() []string {
	if !c.NeedsMount() {
		return c.Argv
	}
	// Without --norc, a bash that is started over SSH reads .bashrc, which can print text.
	return append([]string{"bash", "--norc", "-c", mountGuard(), "pmxcfs"}, c.Argv...)
}

// Line returns Words as a line for a POSIX shell.
func (c Command) Line() string { return Command{Argv: c.Words()}.String() }

// Is makes errors.Is(e, ErrNotMounted) true if mountGuard has found that pmxcfs was not mounted.
func (e *CommandError) Is(target error) bool {
	return target == ErrNotMounted && e.Code == NotMountedCode && strings.Contains(e.Stderr, NotMountedText)
}

// MissingInCluster reports whether a command has failed only because files in /etc/pve do not exist. The error output must contain
// MountedMark, because all files seem to be missing while pmxcfs is not mounted.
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
