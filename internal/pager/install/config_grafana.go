package install

import (
	"io/fs"
	"strings"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/dashboards/provisioning"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
)

// Paths and unit of Grafana's Debian package.
const (
	GrafanaConfig = "/etc/grafana/grafana.ini"
	GrafanaUnit   = "grafana-server.service"
	grafanaDir    = "/etc/grafana/provisioning/"

	// GrafanaOfConnect exists if `quorate connect` has set up Grafana. The data sources of a pager would replace those, by their names.
	GrafanaOfConnect = grafanaDir + "datasources/quorate-connect.yaml"

	// GrafanaDropIn gives Grafana the password of Alertmanager as grafanaVariable, from a file that only root can read.
	GrafanaDropIn   = pager.UnitDir + GrafanaUnit + ".d/quorate.conf"
	grafanaEnvFile  = pager.Dir + "/grafana.env"
	grafanaVariable = "QUORATE_PAGER_PASSWORD"
)

// GrafanaProvisioning returns the files that make Grafana load the dashboards and data sources.
func GrafanaProvisioning() []string {
	return []string{grafanaDir + "datasources/quorate.yaml", grafanaDir + "dashboards/quorate.yaml"}
}

// Grafana returns the files for a Grafana on the node: the dashboards, and the pager as data source.
func (c Config) Grafana(node string) ([]File, error) {
	setup := GrafanaSetup{
		Prometheus:   "http://" + pager.Local(pager.PrometheusPort),
		Alertmanager: "http://" + pager.Local(pager.AlertmanagerPort),
		Dir:          pager.Dir,
		UIDPrefix:    "quorate-pager-",
		LogsIn:       c.Login.Password != "",
	}
	out, err := setup.Provisioning()
	if err != nil {
		return nil, err
	}

	if setup.LogsIn {
		variables, dropIn := c.Login.ForGrafana(grafanaEnvFile)
		out = append(out,
			File{grafanaEnvFile, "0600", []byte(variables), GrafanaUnit},
			File{GrafanaDropIn, "0644", []byte(pager.FileHeader + dropIn), GrafanaUnit},
		)
	}

	pages, err := readFiles(dashboardjson.Files())
	c.linkRunbooks(pages, node)
	setup.Preselect(pages)
	return append(out, inDir(pages, "/dashboards/", "")...), err // no restart: Grafana watches the dashboards
}

// ForGrafana returns the content of envFile, which has the password for GrafanaSetup.LogsIn, and a drop-in with which Grafana reads it.
func (l Login) ForGrafana(envFile string) (variables, dropIn string) {
	return grafanaVariable + "=" + l.Password + "\n", "[Service]\nEnvironmentFile=-" + envFile + "\n"
}

// A GrafanaSetup adds Quorate's dashboards and data sources to a Grafana that may have others.
type GrafanaSetup struct {
	Prometheus, Alertmanager string // URLs
	Dir                      string // has the directory "dashboards"
	UIDPrefix                string // of the data sources
	LogsIn                   bool   // Alertmanager requires a Login
}

// DataSourceLogin returns the lines that follow the URL of a data source for an Alertmanager with a Login.
func DataSourceLogin(password string) string {
	return "\n    basicAuth: true\n    basicAuthUser: " + secure.PagerUser + "\n    secureJsonData:\n      basicAuthPassword: " + password
}

// Provisioning returns the files of GrafanaProvisioning.
func (g GrafanaSetup) Provisioning() (out []File, err error) {
	login := ""
	if g.LogsIn {
		login = DataSourceLogin("$" + grafanaVariable)
	}
	adapt := strings.NewReplacer(
		"http://localhost:9090", g.Prometheus,
		"http://localhost:9093", g.Alertmanager+login,
		"/etc/prometheus/quorate", g.Dir,
		// Avoid conflicts with the user's data sources. Grafana replaces a data source of the same name, and does not start if two are the
		// default.
		"name: Prometheus", "name: Quorate Prometheus",
		"name: Alertmanager", "name: Quorate Alertmanager",
		"uid: quorate-", "uid: "+g.UIDPrefix,
		"isDefault: true", "isDefault: false",
	)

	for _, path := range GrafanaProvisioning() {
		text, err := fs.ReadFile(provisioning.Files(), strings.TrimPrefix(path, grafanaDir))
		if err != nil {
			return nil, err
		}
		out = append(out, File{path, "0644", []byte(adapt.Replace(string(text))), GrafanaUnit})
	}
	return out, nil
}

// Preselect makes the dashboards use the data source of g. A user cannot save that choice in a provisioned dashboard.
func (g GrafanaSetup) Preselect(dashboards map[string][]byte) {
	source := strings.NewReplacer(`"text": "default"`, `"text": "Quorate Prometheus"`, `"value": "default"`, `"value": "`+g.UIDPrefix+`prometheus"`)
	for name, text := range dashboards {
		dashboards[name] = []byte(source.Replace(string(text)))
	}
}
