package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

func newBundleRemoveCommand(app *kingpin.Application) subcommand {
	c := app.GetCommand("bundle").Command("remove", "Remove Quorate from your prometheus.yml and alertmanager.yml. Prints the result. Your own changes stay. It does not delete the directory of the bundle.")
	files := c.Arg("file", "Your prometheus.yml or alertmanager.yml. With --write, you can give both.").Required().Strings()
	write := c.Flag("write", "Replace the file, and keep a backup beside it.").Bool()
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		if len(*files) > 1 && !*write {
			return exitSyntax, errors.New("only one file can be printed: give one, or add --write")
		}
		return 0, removeBundle(stdout, *files, *write)
	}}
}

// A restoredConfig is the text of a configuration file after the bundle was removed from it.
type restoredConfig struct {
	service string
	text    []byte
}

// removeBundle removes the bundle from configuration files. If write is false, it only prints the result. It processes all files before it
// writes the first, so that an error in one leaves all of them unchanged.
func removeBundle(stdout io.Writer, files []string, write bool) error {
	var all []restoredConfig
	for _, file := range files {
		text, err := yamledit.ReadFile(file, stdout)
		if err != nil {
			return err
		}
		restored, err := restoreConfig(text, yamledit.ReadOriginal(file))
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		all = append(all, restored)
	}

	if !write {
		_, err := stdout.Write(all[0].text)
		return err
	}

	for i, restored := range all {
		if err := replaceConfig(stdout, restored.service, files[i], restored.text); err != nil {
			return err
		}
	}
	return nil
}

// restoreConfig removes the bundle from the text of a prometheus.yml or an alertmanager.yml. A text with the key "route" counts as an
// alertmanager.yml. original is the backup from before the bundle was added, or nil.
func restoreConfig(text, original []byte) (restoredConfig, error) {
	root, err := yamledit.Theirs(text)
	if err != nil {
		return restoredConfig{}, err
	}
	if yamledit.Get(root, "route") != nil {
		text, err = ammerge.Remove(text, original)
		return restoredConfig{"Alertmanager", text}, err
	}
	text, err = bundle.RemoveFromPrometheus(text, original)
	return restoredConfig{"Prometheus", text}, err
}
