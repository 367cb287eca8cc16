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

// TeamsFile is the name of the only file in Teams.
const TeamsFile = "core-teams.yaml"

// TeamsAlert is the name of the only alert in Teams. It is no fault of its own, but repeats another alert for one guest.
const TeamsAlert = "GuestAffected"

//go:embed core-teams.yaml
var teams embed.FS

// Teams returns the addition to the Core that is loaded only if a team has an address.
func Teams() fs.FS { return teams }
