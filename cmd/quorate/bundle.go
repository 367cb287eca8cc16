package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/alerts"
	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/dashboards/provisioning"
	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/packaging"
)

func newBundleCommand(app *kingpin.Application) subcommand {
	parent := app.Command("bundle", "Alert rules, runbooks and dashboards for your own Prometheus, Alertmanager and Grafana.")
	c := parent.Command("write", "Write alert rules and dashboards into a directory. Also writes runbooks and example configurations. Run it again to update the files. Use this if you have your own Prometheus, Alertmanager or Grafana.")
	dir := c.Arg("dir", "Write into this directory, for example /etc/prometheus/quorate. It is created if it does not exist.").Required().String()
	force := c.Flag("force", "Also overwrite files that you have changed.").Bool()
	compose := c.Flag("compose", "Also write a compose.yaml, which runs Prometheus, Alertmanager and Grafana in containers. Then enter your nodes and receivers in the two configuration files beside it.").Bool()
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		return 0, writeBundle(stdout, *dir, *force, *compose)
	}}
}

func writeBundle(stdout io.Writer, dir string, force, compose bool) error {
	parts := []packaging.Part{
		{Dir: "rules", Files: alerts.Rules(), Pattern: "*.yaml"},
		{Dir: "runbooks", Files: runbooks.Pages(), Pattern: "*.md"},
		{Dir: "dashboards", Files: dashboardjson.Files(), Pattern: "*.json"},
		{Dir: "provisioning/dashboards", Files: provisioning.Files(), Pattern: "dashboards/*.yaml"},
		{Dir: "provisioning/datasources", Files: provisioning.Files(), Pattern: "datasources/*.yaml"},
		{Dir: "examples", Files: packaging.Examples(), Pattern: "*/*.yml"},
	}
	_, missing := os.Stat(filepath.Join(dir, "compose.yaml"))
	if compose = compose || missing == nil; compose {
		parts = append(parts, packaging.Part{Files: packaging.Examples(), Pattern: "compose/compose.yaml"})
	}
	r, err := packaging.WriteBundle(dir, parts, force)
	if err != nil {
		return err
	}
	next := ""
	if compose {
		yours, err := packaging.BeginBundle(dir, []packaging.Part{{Files: packaging.Examples(), Pattern: "*/*.yml"}})
		if err != nil {
			return err
		}
		for _, name := range yours {
			say(stdout, "%s/%s: complete this file; later runs do not overwrite it\n", dir, name)
		}
		if len(yours) > 0 {
			next = fmt.Sprintf("Then run `docker compose up -d` in %s.\n", dir)
		}
	} else if len(r.Updated)+len(r.Same) == 0 {
		next = fmt.Sprintf("To use the files, copy the settings from %s/examples into your Prometheus and Alertmanager.\n", dir)
	}
	say(stdout, "%s: %d new files, %d updated, %d unchanged, %d removed\n", dir, len(r.New), len(r.Updated), len(r.Same), len(r.Removed))
	for _, name := range r.Kept {
		say(stdout, "%s/%s: no longer part of the bundle; kept because you changed it\n", dir, name)
	}
	say(stdout, "%s", next)
	return nil
}
