// Package provisioning has the files that make Grafana load the dashboards from a folder.
package provisioning

import (
	"embed"
	"io/fs"
)

//go:embed dashboards datasources
var files embed.FS

// Files returns Grafana's provisioning files: datasources/quorate.yaml and dashboards/quorate.yaml.
func Files() fs.FS { return files }
