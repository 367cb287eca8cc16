package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/ui/cli"
)

// expandFiles replaces each @FILE of a command line by its arguments. kingpin can do that too, but it takes each line as it is, and its
// errors quote values.
func expandFiles(args []string) ([]string, error) {
	if !cli.HasFiles(args) {
		return args, nil
	}

	return describeCopy().Expand(args, fileSystem())
}

// describeCopy describes another parser than the one that runs the command, because the check of a value sets its flag.
func describeCopy() cli.Program {
	app, _ := newApplication()
	return describe(app)
}

func fileSystem() cli.Files {
	return cli.Files{
		Read: func(name string) ([]byte, error) { return textfile.Read(name, textfile.MaxConfig) },
		Exists: func(name string) bool {
			_, err := os.Lstat(name)
			return err == nil
		},
	}
}

// valueCheck returns the check of a flag's value in an @FILE.
func valueCheck(f cli.Flag, parser kingpin.Value) func(string) error {
	return func(value string) error {
		switch {
		case parser.Set(value) == nil:
			return nil
		case len(f.Choices) > 0:
			return fmt.Errorf("the value is not valid: use %s", human.Either(f.Choices))
		}
		return fmt.Errorf("the value is not valid: write it as in --%s=%s", f.Name, f.Value)
	}
}

// errWrongURL does not end with exitSyntax, because a wrong --pve.url on the command line does not either.
var errWrongURL = errors.New("the value is not the URL of a node: write only https://HOST:PORT, with one line for each node")

// checkURL checks the value of `quorate serve --pve.url` in an @FILE. The exporter checks it too, but cannot name the line.
func checkURL(value string) error {
	if !pve.IsEndpoint(value) {
		return errWrongURL
	}
	return nil
}
