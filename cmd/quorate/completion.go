package main

import (
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/manual/completion"
)

// completeWord is the first argument when a shell's completion script calls the program. The words that the user has typed follow it.
const completeWord = "__complete"

func newCompletionCommand(app *kingpin.Application) subcommand {
	c := app.Command("completion", "Print the completion script for bash, zsh or fish. The Debian package installs all three.")
	shell := c.Arg("shell", "bash, zsh or fish.").Required().String()
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		script, err := completion.Script(*shell)
		if err != nil {
			return exitSyntax, err
		}
		_, err = stdout.Write(script)
		return 0, err
	}}
}
