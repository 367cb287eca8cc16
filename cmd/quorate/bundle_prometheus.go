package main

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

func newBundlePrometheusCommand(app *kingpin.Application) subcommand {
	c := app.GetCommand("bundle").Command("prometheus", "Add the rules and scrape jobs to your prometheus.yml. Prints the result. Keeps your settings and comments, and replaces the entries of an earlier run.")
	file := c.Arg("file", "Your prometheus.yml.").Required().String()
	dir := c.Flag("bundle", "Directory of `quorate bundle write` (default: quorate, beside the file).").PlaceHolder("DIR").String()
	write := c.Flag("write", "Replace the file, and keep a backup beside it.").Bool()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		merged, notes, err := mergePrometheus(stdout, *file, *dir)
		if err != nil {
			return exitFailed, err
		}
		for _, note := range notes {
			say(stderr, "%s\n", note)
		}
		if !*write {
			_, err := stdout.Write(merged)
			return 0, err
		}
		return 0, replaceConfig(stdout, "Prometheus", *file, merged)
	}}
}

func mergePrometheus(stdout io.Writer, file, dir string) (merged []byte, notes []string, err error) {
	var f bundle.PrometheusFile
	if f.Text, err = yamledit.ReadFile(file, stdout); err != nil {
		return nil, nil, err
	}
	if f.Dir, err = filepath.Abs(filepath.Dir(file)); err != nil {
		return nil, nil, err
	}
	if f.BundleDir, err = filepath.Abs(cmp.Or(dir, filepath.Join(f.Dir, "quorate"))); err != nil {
		return nil, nil, err
	}
	settings, err := bundle.ReadSettings(f.BundleDir)
	if err != nil {
		return nil, nil, err
	}
	if len(settings.Clusters) == 0 {
		return nil, nil, fmt.Errorf("%[1]s has no bundle with nodes: run `quorate bundle write %[1]s --cluster NAME --nodes HOSTS`, or name another directory with --bundle", f.BundleDir)
	}
	if merged, notes, err = f.Merge(settings.Jobs()); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", file, err)
	}
	return merged, notes, nil
}
