package install

import (
	"io/fs"
	"strings"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/dashboards/provisioning"
	"github.com/quorate/quorate/internal/pager"
)

// Paths and unit of Grafana's Debian package.
const (
	GrafanaConfig = "/etc/grafana/grafana.ini"
	GrafanaUnit   = "grafana-server.service"
	grafanaDir    = "/etc/grafana/provisioning/"
)

// GrafanaProvisioning returns the files that make Grafana load the dashboards and data sources.
func GrafanaProvisioning() []string {
	return []string{grafanaDir + "datasources/quorate.yaml", grafanaDir + "dashboards/quorate.yaml"}
}

// Grafana returns the files for a Grafana on the node: the dashboards, and the pager as data source.
func (c Config) Grafana(node string) ([]File, error) {
	forPager := strings.NewReplacer(
		"localhost:9090", pager.Local(pager.PrometheusPort),
		"localhost:9093", pager.Local(pager.AlertmanagerPort),
		"/etc/prometheus/quorate", pager.Dir,
		// Avoid conflicts with the user's data sources. Grafana replaces a data source of the same name, and does not start if two are the
		// default.
		"name: Prometheus", "name: Quorate Prometheus",
		"name: Alertmanager", "name: Quorate Alertmanager",
		"uid: quorate-", "uid: quorate-pager-",
		"isDefault: true", "isDefault: false",
	)

	var out []File
	for _, path := range GrafanaProvisioning() {
		text, err := fs.ReadFile(provisioning.Files(), strings.TrimPrefix(path, grafanaDir))
		if err != nil {
			return nil, err
		}
		out = append(out, File{path, "0644", []byte(forPager.Replace(string(text))), GrafanaUnit})
	}

	pages, err := readFiles(dashboardjson.Files())
	c.linkRunbooks(pages, node)
	// A user cannot save changes to a provisioned dashboard, so the pager's data source must be preselected.
	source := strings.NewReplacer(`"text": "default"`, `"text": "Quorate Prometheus"`, `"value": "default"`, `"value": "quorate-pager-prometheus"`)
	for name, text := range pages {
		pages[name] = []byte(source.Replace(string(text)))
	}
	return append(out, inDir(pages, "/dashboards/", "")...), err // no restart: Grafana watches the dashboards
}
