package main

import (
	"fmt"
	"io"
	"runtime/debug"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/internal/source/clib"
)

// releaseVersion is the version of Quorate. The Makefile, the Debian package and the files of a release get it through .ci/version, which
// reads this line.
const releaseVersion = "0.16.0"

func newVersionCommand(app *kingpin.Application) subcommand {
	return subcommand{app.Command("version", "Show the version."), func(stdout, _ io.Writer) (int, error) {
		_, err := fmt.Fprintln(stdout, versionText())
		return 0, err
	}}
}

// setDefaultVersion completes the version of a program that was built without the Makefile, by `go build` or `go install`.
func setDefaultVersion() {
	if version.Version != "" {
		return
	}
	version.Version = releaseVersion

	// `go install MODULE@COMMIT` records no revision, so use the version of the module, which names the commit. An operation compares the
	// revisions before it sends its request to a node. Without them, it could pick a node whose program does not understand the request.
	if info, ok := debug.ReadBuildInfo(); ok && version.GetRevision() == "unknown" {
		version.Revision = info.Main.Version
	}
}

// versionText returns the output of --version.
func versionText() string {
	text := version.Print("quorate")
	if !clib.Supported {
		text += "\n" + staticBuild
	}
	return text
}

// staticBuild describes a program that cannot load C libraries, such as those for macOS.
const staticBuild = "static build: this program cannot load the libraries of corosync and Ceph"
