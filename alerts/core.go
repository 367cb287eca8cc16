package alerts

import (
	"embed"
	"io/fs"
)

// CoreFile is the name of the only file in Core.
const CoreFile = "core.yaml"

// CoreInhibitionsFile is the name of the file with the CoreInhibitions.
const CoreInhibitionsFile = "core-inhibit-rules.yml"

//go:embed core-inhibit-rules.yml
var coreInhibitions string

// CoreInhibitions returns the inhibition rules for the core alerts, as a part of alertmanager.yml.
func CoreInhibitions() []byte { return []byte(coreInhibitions) }

//go:embed core.yaml
var core embed.FS

// Core returns the core alerts: a short alternative to the Rules.
func Core() fs.FS { return core }
