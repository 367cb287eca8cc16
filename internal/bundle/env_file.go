package bundle

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/atomicfile"
)

const (
	// EnvFile is the file beside compose.yaml from which Compose reads variables.
	EnvFile = ".env"
	// GrafanaVariable is the variable of EnvFile with the first password of Grafana's user admin.
	GrafanaVariable = "GRAFANA_PASSWORD"
)

// CreateEnvFile writes an EnvFile with a random password into dir, unless dir has that file. In both cases, it makes git and Docker ignore
// the file and its copies.
func CreateEnvFile(dir string) error {
	err := errors.Join(addLine(filepath.Join(dir, ".gitignore"), "*.env*"), addLine(filepath.Join(dir, ".dockerignore"), "**/*.env*"))
	if err != nil {
		return err
	}

	path := filepath.Join(dir, EnvFile)
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text := "# The password of Grafana's user admin. Change it later in Grafana.\n" + GrafanaVariable + "=" + rand.Text() + "\n"
	return atomicfile.Write(path, []byte(text), 0o600)
}

var grafanaPassword = regexp.MustCompile(`(?m)^\s*(export +)?` + GrafanaVariable + ` *[=:] *['"]?[^\s'"]`)

// LacksGrafanaPassword reports whether the EnvFile of dir can be read, and has no password.
func LacksGrafanaPassword(dir string) bool {
	text, err := os.ReadFile(filepath.Join(dir, EnvFile))
	return err == nil && !grafanaPassword.Match(text)
}

// addLine appends a line to a file that lacks it. It creates a missing file.
func addLine(path, line string) error {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if slices.Contains(strings.Fields(string(text)), line) {
		return nil
	}
	if len(text) > 0 && text[len(text)-1] != '\n' {
		line = "\n" + line
	}

	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(line + "\n")
	return errors.Join(err, file.Close())
}
