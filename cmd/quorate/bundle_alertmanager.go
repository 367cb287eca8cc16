package main

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

func newBundleAlertmanagerCommand(app *kingpin.Application) subcommand {
	c := app.GetCommand("bundle").Command("alertmanager", "Add the inhibition rules of Quorate to your alertmanager.yml. Also adds a route that drops its info alerts, and prints the result. Your routes and receivers send all other alerts. Run it again after you update Quorate.")
	file := c.Arg("file", "Read this file, for example /etc/prometheus/alertmanager.yml.").Required().String()
	write := c.Flag("write", "Replace the file and keep a backup, instead of printing the result.").Bool()
	var choice ammerge.Choice
	c.Flag("critical-receiver", "Send critical alerts to this receiver, instead of the one that your routes select. Can be repeated. Later runs keep the choice, until you give an empty name.").PlaceHolder("NAME").StringsVar(&choice.Critical)
	c.Flag("warning-receiver", "Send warnings to this receiver, instead of the one that your routes select. Can be repeated. Later runs keep the choice, until you give an empty name.").PlaceHolder("NAME").StringsVar(&choice.Warning)
	c.Flag("bundle", "Use the bundle in this directory, instead of the directory quorate beside the file. Later runs keep the choice.").PlaceHolder("DIR").StringVar(&choice.Bundle)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return 0, mergeAlertmanager(stdout, stderr, *file, choice, *write)
	}}
}

// mergeAlertmanager adds the bundle to the user's alertmanager.yml. With write, it replaces the file; otherwise it prints the result.
func mergeAlertmanager(stdout, stderr io.Writer, file string, choice ammerge.Choice, write bool) error {
	text, err := readForMerge(file, stdout)
	if err != nil {
		return err
	}
	if choice.Bundle != "" {
		if choice.Bundle, err = filepath.Abs(choice.Bundle); err != nil {
			return err
		}
	}
	if err := choice.CompleteFrom(text); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}

	dir := cmp.Or(choice.Bundle, filepath.Join(filepath.Dir(file), "quorate"))
	settings, err := bundle.ReadSettings(dir)
	if err != nil {
		return err
	}
	// Without a bundle, the set of rules is unknown and the template files are missing. Printing is allowed: Kubernetes has no directory.
	if write && !settings.Stored {
		return fmt.Errorf("%s has no bundle, so %s was not changed: give the directory of your bundle with --bundle, or create it with "+
			"`quorate bundle write`; with a copy of core.yaml, you need no bundle: take the receivers from examples/alertmanager.yml", dir, file)
	}

	choice.Core = settings.Rules == bundle.CoreRules
	merged, err := ammerge.Merge(text, choice, settings.MountedAt)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}

	if write {
		err = replaceConfig(stdout, "Alertmanager", file, merged.Text)
	} else {
		_, err = stdout.Write(merged.Text)
	}
	if err != nil {
		return err
	}

	for _, note := range merged.Notes {
		printText(stderr, "%s\n", note)
	}
	for _, warning := range merged.Warnings {
		printText(stderr, "warning: %s\n", warning)
	}
	return nil
}

// readForMerge reads a file whose blocks a bundle is to replace. It refuses the blocks of `quorate connect`: without them, no message
// would be sent.
func readForMerge(file string, stdout io.Writer) ([]byte, error) {
	text, err := yamledit.ReadFile(file, stdout)
	if yamledit.HasBlocksBy(text, yamledit.ByConnect) {
		return nil, fmt.Errorf("%s has entries of `quorate connect`, which this command would remove: run `quorate connect` to update them", file)
	}
	return text, err
}

// replaceConfig replaces the configuration file of a service if the text differs, keeps a backup, and tells the user to reload the
// service.
func replaceConfig(stdout io.Writer, service, file string, text []byte) error {
	backup, err := yamledit.WriteFile(file, text)
	switch {
	case err != nil:
		return fmt.Errorf("%w (without --write, the command prints the result)", err)
	case backup == "":
		printText(stdout, "%s: unchanged\n", file)
	default:
		printText(stdout, "%s: updated; the old file is %s. Reload %s.\n", file, backup, service)
	}
	return nil
}
