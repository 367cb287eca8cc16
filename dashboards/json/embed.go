// Package json has the generated dashboards. Unlike package dashboards, it does not need Grafana's SDK.
package json

import (
	"embed"
	"io/fs"
)

//go:embed *.json
var files embed.FS

// Files are the dashboards as Grafana loads them, UID.json each.
func Files() fs.FS { return files }
