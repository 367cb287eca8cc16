// Package json has the generated dashboards. Unlike package dashboards, it does not need Grafana's SDK.
package json

import (
	"embed"
	"io/fs"
)

//go:embed *.json
var files embed.FS

// Files returns the dashboards as Grafana loads them. Each is a file named UID.json.
func Files() fs.FS { return files }
