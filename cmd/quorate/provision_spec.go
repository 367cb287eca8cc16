package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/preflight"
	"github.com/quorate/quorate/provision/spec"
)

func readSpec(name string) (*spec.Cluster, error) {
	c, _, err := readSpecAndText(name)
	return c, err
}

func readSpecAndText(name string) (*spec.Cluster, []byte, error) {
	data, err := textfile.Read(name, textfile.MaxCluster)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("%w: create a cluster file with `quorate provision init`", err)
	}
	if err != nil {
		return nil, nil, err
	}
	c, err := spec.Parse(name, data)
	return c, data, err
}

func newProvisionValidate(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("validate", "Check the cluster file. Does not connect to the machines.")
	file := specFlag(c)
	output := outputFlag(c, "text", "json")
	ignore := ignoreFlag(c)
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		cluster, err := readSpec(*file)
		if err != nil {
			return exitFailed, err
		}
		report, err := preflight.Run(preflight.Input{Spec: cluster, Now: time.Now()}, splitList(*ignore))
		if err != nil {
			return exitSyntax, err
		}
		code, err := writeReport(stdout, *output, *file, report)
		if code == 0 && err == nil && *output == "text" {
			printText(stdout, "\nNext: `quorate provision plan -f %s` shows what apply would change.\n", *file)
		}
		return code, err
	}}
}

func ignoreFlag(c *kingpin.CmdClause) *string {
	return c.Flag("ignore-preflight", "Treat errors of these checks as warnings (separated by commas; \"all\" for every check).").PlaceHolder("NAME,…").String()
}

// writeReport writes the findings of the preflight checks, and returns exitPreflight if one of them is an error.
func writeReport(w io.Writer, format, file string, r preflight.Report) (code int, err error) {
	if r.Failed() {
		code = exitPreflight
	}
	if format == "json" {
		return code, ui.WriteJSON(w, r)
	}
	return code, r.WriteText(w, file, preflight.Info)
}

func newProvisionSchema(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("schema", "Print the JSON Schema of the cluster file. An editor uses it to complete and check the file.")
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		_, err := stdout.Write(spec.Schema())
		return 0, err
	}}
}
