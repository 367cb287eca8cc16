package alerts

import (
	"embed"
	"io/fs"
)

// CoreFile is the name of the only file in Core.
const CoreFile = "core.yaml"

//go:embed core.yaml
var core embed.FS

// Core returns the core alerts: a short alternative to the Rules.
func Core() fs.FS { return core }
