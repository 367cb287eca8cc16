// Package nut has the example files for /etc/nut, with which a UPS runs `quorate shutdown`. docs/guides/power-off.md explains them.
package nut

import (
	"embed"
	"io/fs"
)

//go:embed quorate */*
var files embed.FS

// Files are the script for all nodes, and a directory for each role of a node.
func Files() fs.FS { return files }
