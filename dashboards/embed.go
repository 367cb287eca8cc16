package dashboards

import (
	"io/fs"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/dashboards/provisioning"
)

// Files are the dashboards as Grafana loads them, UID.json each.
func Files() fs.FS { return dashboardjson.Files() }

// Provisioning are Grafana's provisioning files: datasources/quorate.yaml and dashboards/quorate.yaml.
func Provisioning() fs.FS { return provisioning.Files() }
