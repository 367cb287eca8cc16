package testkit

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// A program that imports one of these packages stays static, because they do not import purego.
func TestLibraryPackagesNeedNoCLibraries(t *testing.T) {
	for _, dir := range []string{"alerts", "dashboards", "docs/runbooks", "packaging", "provision/spec"} {
		list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{if and .CgoFiles (not .Standard)}}{{.ImportPath}}{{end}}", module+dir)
		list.Env = append(os.Environ(), "CGO_ENABLED=1")
		out, err := list.Output()
		if err != nil {
			t.Fatalf("go list %s: %v", dir, err)
		}
		if withCgo := strings.Fields(string(out)); len(withCgo) > 0 {
			t.Errorf("%s imports packages that use cgo: %s", dir, withCgo)
		}
	}
}

func TestOnlyTheDefaultBuildsForNodesHavePurego(t *testing.T) {
	for settings, want := range map[string]bool{
		"GOOS=linux GOARCH=amd64":                      true,
		"GOOS=linux GOARCH=arm64":                      true,
		"GOOS=linux GOARCH=amd64 GOFLAGS=-tags=static": false,
		"GOOS=darwin GOARCH=arm64":                     false,
	} {
		list := exec.CommandContext(t.Context(), "go", "list", "-deps", module+"internal/source/...")
		list.Env = append(os.Environ(), strings.Fields(settings)...)
		out, err := list.Output()
		if err != nil || strings.Contains(string(out), "/purego\n") != want {
			t.Errorf("%s: want purego: %t (%v)", settings, want, err)
		}
	}
}
