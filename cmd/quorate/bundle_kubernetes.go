package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/kube"
)

func newBundleKubernetesCommand(app *kingpin.Application) subcommand {
	c := app.GetCommand("bundle").Command("kubernetes", "Print a bundle as Kubernetes objects. These are PrometheusRules and ScrapeConfigs for the Prometheus Operator, and ConfigMaps with the dashboards.")
	dir := c.Arg("dir", "Use the settings of this directory, from `quorate bundle write`.").Required().String()
	labels := c.Flag("label", "A label by which your Prometheus selects rules and scrape configurations. For kube-prometheus-stack, use release=NAME with the name of the Helm release. Can be repeated.").PlaceHolder("KEY=VALUE").Required().StringMap()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return 0, printKubernetesObjects(stdout, stderr, *dir, *labels)
	}}
}

func printKubernetesObjects(stdout, stderr io.Writer, dir string, labels map[string]string) error {
	settings, err := bundle.ReadSettings(dir)
	if err != nil {
		return err
	}
	if len(settings.Clusters) == 0 {
		return fmt.Errorf("%s has no bundle with nodes: first run `quorate bundle write` with --cluster and --nodes", dir)
	}

	settings, assumption := settings.ForKubernetes()
	if assumption != "" {
		printText(stderr, "%s\n", assumption)
	}
	content, err := bundle.Render(settings)
	if err != nil {
		return err
	}
	manifest, err := kube.Manifest(content, labels)
	if err != nil {
		return err
	}

	secrets := kube.Secrets(content.Jobs)
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		printText(stderr, "The ScrapeConfigs need the Secret %s in their namespace, with: %s\n", name, strings.Join(secrets[name], ", "))
	}
	_, err = stdout.Write(manifest)
	return err
}
