package privsep

import (
	"os"
	"strings"
)

// argumentsVariable has the arguments of the web process, one in each line, with the lines of each @FILE in its place. That process may be
// unable to read such a file. The lines can contain a password, and all users can read an argument list, but not an environment.
const argumentsVariable = "QUORATE_EXPANDED_ARGUMENTS"

// An Expander replaces each @FILE of a command line by the arguments in that file.
type Expander func(args []string) ([]string, error)

// Arguments returns the arguments that this process must parse: those that Divide has passed to it, or else given.
func Arguments(given []string) []string {
	if lines := os.Getenv(argumentsVariable); lines != "" {
		return strings.Split(lines, "\n")
	}
	return given
}
