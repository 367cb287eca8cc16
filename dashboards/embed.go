package dashboards

import (
	"io/fs"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/dashboards/provisioning"
)

// Files returns the dashboards as Grafana loads them. Each is a file named UID.json.
func Files() fs.FS { return dashboardjson.Files() }

// Provisioning returns Grafana's provisioning files: datasources/quorate.yaml and dashboards/quorate.yaml.
func Provisioning() fs.FS { return provisioning.Files() }
