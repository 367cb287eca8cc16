package main

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/text/atomicfile"
)

func newBundleCommand(app *kingpin.Application) subcommand {
	parent := app.Command("bundle", "Use your own Prometheus, Alertmanager and Grafana.")
	c := parent.Command("write", "Write alert rules and dashboards into a directory. Also writes runbooks and example configurations. Run it again to update the files: it keeps the settings of earlier runs. Use this if you have your own Prometheus, Alertmanager or Grafana.")
	dir := c.Arg("dir", "Write into this directory, for example /etc/prometheus/quorate. It is created if it does not exist.").Required().String()
	force := c.Flag("force", "Also overwrite files that you have changed.").Bool()
	compose := c.Flag("compose", "Also write a compose.yaml, which runs Prometheus, Alertmanager and Grafana in containers. Use it with --cluster and --nodes. Then enter your receivers in alertmanager.yml beside it.").Bool()
	flags := newBundleFlags(c)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		settings, err := bundle.ReadSettings(*dir)
		if err != nil {
			return exitFailed, err
		}
		// For a new bundle, the first merge into a prometheus.yml may choose the job names and the metric prefix.
		settings.ChooseNames = settings.ChooseNames || bundle.IsNew(*dir)
		if settings, err = flags.apply(settings); err != nil {
			return exitSyntax, err
		}
		return 0, writeBundle(stdout, stderr, *dir, settings, *force, *compose)
	}}
}

func hasComposeFile(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "compose.yaml"))
	return err == nil
}

// writeBundleFiles writes the generated files of a bundle and its settings into dir. force also overwrites files that the user has
// changed, and compose adds a compose.yaml.
func writeBundleFiles(stdout io.Writer, dir string, settings bundle.Settings, force, compose bool) (content bundle.Content, r bundle.Report, err error) {
	if content, err = bundle.Render(settings); err != nil {
		return content, r, err
	}
	if compose || settings.MountedAt != "" {
		outside, err := content.UseContainerPaths(dir)
		if err != nil {
			return content, r, err
		}
		for _, file := range outside {
			printText(stdout, "%s: the containers do not get this file with the bundle; move it into %s, and run this command with the new path\n", file, dir)
		}
	}

	files, err := content.Files(compose)
	if err != nil {
		return content, r, err
	}
	if r, err = bundle.WriteFiles(dir, files, force); err != nil {
		return content, r, err
	}
	return content, r, settings.Write(dir)
}

// writeBundle is `quorate bundle write`: it writes the bundle, and prints what has changed and what to do next.
func writeBundle(stdout, stderr io.Writer, dir string, settings bundle.Settings, force, compose bool) error {
	compose = compose || hasComposeFile(dir)
	if compose {
		settings.ChooseNames = false // the Prometheus of compose.yaml has no other jobs, so the default names cause no conflict
	}
	content, r, err := writeBundleFiles(stdout, dir, settings, force, compose)
	if err != nil {
		return err
	}

	printText(stdout, "%s: %d new files, %d updated, %d unchanged, %d removed\n", dir, len(r.New), len(r.Updated), len(r.Same), len(r.Removed))
	for _, name := range r.Kept {
		printText(stdout, "%s/%s: no longer part of the bundle; kept because you changed it\n", dir, name)
	}
	for _, c := range settings.Clusters {
		printText(stdout, "Cluster %s: %s\n", c.Name, strings.Join(c.Nodes, ", "))
		if c.CAFile == "" {
			printText(stdout, "  Its jobs use no TLS. If its exporters have TLS, as after `quorate setup`, see docs/guides/tls.md.\n")
		}
	}
	if content.Changes != "" {
		printText(stdout, "%s %s\n", settings.AlertsFile, content.Changes)
	}
	for _, warning := range content.Warnings {
		printText(stderr, "warning: %s\n", warning)
	}

	hasNodes := len(settings.Clusters) > 0
	switch {
	case compose:
		if settings.Rules != "" {
			printText(stdout, "To fit the inhibition rules to the set %s, run `quorate bundle alertmanager alertmanager.yml --bundle . --write` in %s.\n", settings.Rules, dir)
		}
		return createComposeConfigs(stdout, dir, hasNodes)
	case !hasNodes && settings.RunbookURL == "":
		printText(stdout, "To get scrape jobs, and working links in the dashboards, add --cluster NAME --nodes HOSTS.\n")
	case hasNodes && len(r.New)+len(r.Updated)+len(r.Removed) > 0:
		printText(stdout, "Next, run `quorate bundle prometheus --write FILE` and `quorate bundle alertmanager --write FILE`, and reload both services.\n")
		printText(stdout, "For the Prometheus Operator, use `quorate bundle kubernetes` instead.\n")
	}
	return nil
}

// createComposeConfigs creates the configuration files that the containers of compose.yaml need, and prints how to start them. It does not
// overwrite a file that exists.
func createComposeConfigs(stdout io.Writer, dir string, hasNodes bool) error {
	config := filepath.Join(dir, "prometheus.yml")
	text, err := os.ReadFile(config)
	switch {
	case !hasNodes: // there is nothing to scrape yet
	case errors.Is(err, fs.ErrNotExist):
		if err := atomicfile.Write(config, []byte(bundle.ComposePrometheus), 0o644); err != nil {
			return err
		}
	case err != nil:
		return err
	case !strings.Contains(string(text), bundle.ScrapeFile):
		printText(stdout, "%s: to scrape these nodes, replace its jobs for Quorate with `scrape_config_files: [%s]`\n", config, bundle.ScrapeFile)
	}

	created, err := bundle.WriteExamples(dir)
	if err != nil {
		return err
	}
	for _, name := range created {
		printText(stdout, "%s/%s: complete this file; later runs do not overwrite it\n", dir, name)
	}

	if len(created) > 0 {
		printText(stdout, "Then run `docker compose up -d` in %s.\n", dir)
	} else {
		printText(stdout, "To load changes, run `docker compose up -d --force-recreate` in %s.\n", dir)
	}
	return createGrafanaPassword(stdout, dir)
}

// createGrafanaPassword gives Grafana a password, unless the user has a file for it, and prints how to log in.
func createGrafanaPassword(stdout io.Writer, dir string) error {
	if err := bundle.CreateEnvFile(dir); err != nil {
		return err
	}

	env := filepath.Join(dir, bundle.EnvFile)
	printText(stdout, "Grafana listens on 127.0.0.1:3000. Log in as admin; the first password is %s in %s.\n", bundle.GrafanaVariable, env)
	if bundle.LacksGrafanaPassword(dir) {
		printText(stdout, "%s: add %s=PASSWORD; Compose starts nothing without it\n", env, bundle.GrafanaVariable)
	}
	return nil
}
