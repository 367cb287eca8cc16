package bundle

import (
	"maps"

	"github.com/quorate/quorate/dashboards/provisioning"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/packaging"
)

// ScrapeFile is the file of a bundle for scrape_config_files, which Prometheus has since 2.43.
const ScrapeFile = "scrape.yaml"

// ComposePrometheus is the prometheus.yml beside compose.yaml in a bundle that has a ScrapeFile.
const ComposePrometheus = `rule_files: [rules/*.yaml]
scrape_config_files: [` + ScrapeFile + `]
alerting:
  alertmanagers:
    - static_configs:
        - targets: ['localhost:9093']
`

// Files returns the files of the directory by their slash-separated paths, except those that the user may edit.
func (c Content) Files(compose bool) (map[string][]byte, error) {
	parts := []packaging.Part{
		{Dir: "provisioning/dashboards", Files: provisioning.Files(), Pattern: "dashboards/*.yaml"},
		{Dir: "provisioning/datasources", Files: provisioning.Files(), Pattern: "datasources/*.yaml"},
		{Dir: "examples", Files: packaging.Examples(), Pattern: "*/*.yml"},
	}
	if compose {
		parts = append(parts, packaging.Part{Files: packaging.Examples(), Pattern: "compose/compose.yaml"})
	}
	files, err := packaging.ReadParts(parts...)
	if err != nil {
		return nil, err
	}
	maps.Copy(files, manual.Files())
	files[amtemplate.Path] = amtemplate.File()
	for name, text := range c.Rules {
		files["rules/"+name] = text
	}
	for name, text := range c.Dashboards {
		files["dashboards/"+name] = text
	}
	if len(c.Jobs) > 0 {
		files[ScrapeFile], err = marshal("# Written by `quorate bundle write`, from "+SettingsFile+".\n", map[string][]Job{"scrape_configs": c.Jobs})
	}
	return files, err
}
