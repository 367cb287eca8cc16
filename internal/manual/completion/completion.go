// Package completion has the scripts with which shells complete the commands of quorate.
package completion

import (
	"embed"
	"fmt"
)

//go:embed quorate.*
var scripts embed.FS

// Script returns the completion script for bash, zsh or fish.
func Script(shell string) ([]byte, error) {
	script, err := scripts.ReadFile("quorate." + shell)
	if err != nil {
		return nil, fmt.Errorf("unknown shell %.40q: use bash, zsh or fish", shell)
	}
	return script, nil
}
