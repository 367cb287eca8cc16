// Package examples has the files that keep an exporter with only an API token running. docs/01-token.md explains them.
package examples

import (
	"embed"
	"io/fs"
)

// Each file is named, so that a user's .env with its secrets never gets into the program.
//
//go:embed alertmanager.yml quorate.tmpl heartbeat.yaml systemd/quorate@.service systemd/flags kubernetes/exporter.yaml
//go:embed compose/compose.yaml compose/env.example compose/prometheus.yml
var services embed.FS

// Services returns the files for systemd, Docker Compose and Kubernetes, a configuration of Alertmanager, and a heartbeat.
func Services() fs.FS { return services }
