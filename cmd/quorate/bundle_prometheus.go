package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/prom"
)

func newBundlePrometheusCommand(app *kingpin.Application) subcommand {
	c := app.GetCommand("bundle").Command("prometheus", "Add the rules and scrape jobs to your prometheus.yml. Prints the result. Keeps your settings and comments, and replaces the entries of an earlier run.")
	file := c.Arg("file", "Your prometheus.yml.").Required().String()
	dir := c.Flag("bundle", "Directory of `quorate bundle write` (default: quorate, beside the file).").PlaceHolder("DIR").String()
	write := c.Flag("write", "Replace the file, and keep a backup beside it.").Bool()
	chooseAgain := c.Flag("choose-names", "Choose the names of jobs and metrics again, as for a new bundle. If they change, graphs and history begin anew.").Bool()
	address := c.Flag("prometheus", "Ask the running Prometheus which other exporters it has (default: decide by the ports, paths and job names in the file).").PlaceHolder("URL").String()
	return subcommand{c, func(stdout, stderr io.Writer) (_ int, err error) {
		f := bundle.PrometheusFile{ChooseAgain: *chooseAgain}
		if *address != "" {
			if f.Running, err = bundle.QueryOthers(context.Background(), prom.Proxied(*address, "")); err != nil {
				return exitFailed, fmt.Errorf("cannot ask Prometheus for its exporters: %w: correct --prometheus, or leave it out", err)
			}
		}
		return 0, mergePrometheus(stdout, stderr, f, *file, *dir, *write)
	}}
}

// mergePrometheus adds the bundle in dir to the user's prometheus.yml. With write, it replaces the file; otherwise it prints the result.
//
// To avoid conflicts with the user's jobs, the merge can choose other job and metric names. The rules of the bundle then have to be
// generated again with these names.
func mergePrometheus(stdout, stderr io.Writer, f bundle.PrometheusFile, file, dir string, write bool) (err error) {
	if f.Text, err = readForMerge(file, stdout); err != nil {
		return err
	}
	if f.Dir, err = filepath.Abs(filepath.Dir(file)); err != nil {
		return err
	}
	if f.BundleDir, err = filepath.Abs(cmp.Or(dir, filepath.Join(f.Dir, "quorate"))); err != nil {
		return err
	}

	settings, err := bundle.ReadSettings(f.BundleDir)
	if err != nil {
		return err
	}
	if len(settings.Clusters) == 0 {
		return fmt.Errorf("%[1]s has no bundle with nodes: run `quorate bundle write %[1]s --cluster NAME --nodes HOSTS`, or name another directory with --bundle", f.BundleDir)
	}

	merged, err := f.Merge(settings)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	for _, note := range merged.Notes {
		printText(stderr, "%s\n", note)
	}

	if write {
		if err := updateBundleNames(stdout, f.BundleDir, settings, merged.Settings); err != nil {
			return err
		}
		return replaceConfig(stdout, "Prometheus", file, merged.Text)
	}

	switch {
	case merged.Settings.NameFlags() == settings.NameFlags(): // the rules of the bundle fit the printed jobs
	// The bundle is new. Update it even without --write, because otherwise its rules would not read the printed jobs.
	case settings.ChooseNames:
		if err := updateBundleNames(stderr, f.BundleDir, settings, merged.Settings); err != nil {
			return err
		}
	default:
		printText(stderr, "warning: the rules of the bundle do not read these jobs yet: use --write, or run `quorate bundle write %s %s`\n",
			f.BundleDir, merged.Settings.NameFlags())
	}

	_, err = stdout.Write(merged.Text)
	return err
}

// updateBundleNames stores the job names and the metric prefix that a merge has chosen. before and after are the settings before and after
// that merge. If the names have changed, it also generates the rules and dashboards again.
func updateBundleNames(stdout io.Writer, dir string, before, after bundle.Settings) error {
	if after.NameFlags() == before.NameFlags() {
		if after.ChooseNames == before.ChooseNames {
			return nil
		}
		return after.Write(dir)
	}

	if _, _, err := writeBundleFiles(stdout, dir, after, false, hasComposeFile(dir)); err != nil {
		return fmt.Errorf("the bundle needs `quorate bundle write %s %s`: %w", dir, after.NameFlags(), err)
	}

	names := after.Names()
	printText(stdout, "%s: the rules and dashboards now read the jobs %s.\n", dir, strings.Join(names.Jobs(), ", "))
	for _, line := range after.DescribeRenames() {
		printText(stdout, "%s\n", line)
	}
	return nil
}
