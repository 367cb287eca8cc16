package main

import (
	"fmt"
	"io"
	"runtime/debug"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"
)

func newVersionCommand(app *kingpin.Application) subcommand {
	return subcommand{app.Command("version", "Show the version."), func(stdout, _ io.Writer) (int, error) {
		_, err := fmt.Fprintln(stdout, versionText())
		return 0, err
	}}
}

// versionText returns the output of --version. A program that was built by `go install` has no version from the linker, so it sets
// version.Version to the version of the Go module.
func versionText() string {
	if info, ok := debug.ReadBuildInfo(); ok && version.Version == "" {
		version.Version = info.Main.Version
	}
	text := version.Print("quorate")
	if !withCgo {
		text += "\n" + noCgo
	}
	return text
}

// noCgo describes a program without C libraries, such as those for macOS.
const noCgo = "built without cgo: this program operates and provisions clusters, but its exporter cannot read corosync and Ceph"
