// Command quorate monitors, operates and provisions Proxmox VE + Ceph clusters. See quorate --help.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"text/template"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"
	promslogflag "github.com/prometheus/common/promslog/flag"
	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

const (
	exitFailed = 1
	exitUsage  = 2
)

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

// run is main with its surroundings passed in. It returns the exit code.
func run(args []string, stdout, stderr io.Writer) int {
	app := kingpin.New("quorate", "Monitoring, alerting and provisioning for Proxmox VE + Ceph clusters.\n\nTo monitor a running cluster, run `quorate setup` and then `quorate pager install` on one of its nodes. `quorate COMMAND --help` describes a command.")
	app.UsageWriter(stdout).ErrorWriter(stderr).UsageTemplate(usage).UsageFuncs(template.FuncMap{"Overview": overview, "Summaries": summaries, "FlagsToTwoColumns": flagRows})
	app.HelpFlag.Short('h').Help("Show the help of quorate or of a command.")
	app.Version(versionText())
	app.VersionFlag.Short('V').Help("Show the version.")
	exit := -1 // set by --help and --version
	app.Terminate(func(code int) {
		exit = code
		app.UsageWriter(io.Discard) // kingpin would also complain that there is no command
	})

	log := &promslog.Config{}
	promslogflag.AddFlags(app, log)
	app.GetFlag(promslogflag.LevelFlagName).Help("Lowest level to log: debug, info, warn or error.")
	all, clusters := addCommands(app, log)

	command, err := app.Parse(args)
	switch {
	case exit >= 0:
		return exit
	case err != nil:
		fmt.Fprintf(stderr, "quorate: %s (see quorate --help)\n", plaintext.Lines(err.Error()))
		if len(args) > 0 && slices.ContainsFunc(clusters, func(s subcommand) bool { return strings.HasPrefix(s.clause.FullCommand()+" ", args[0]+" ") }) {
			return exitSyntax // exitUsage has another meaning for these commands
		}
		return exitUsage
	}
	i := slices.IndexFunc(all, func(s subcommand) bool { return s.clause.FullCommand() == command })
	stderr = provision.Screen(stderr)
	code, err := all[i].run(stdout, stderr)
	if err != nil {
		name := "quorate: "
		if errors.As(err, new(spec.Errors)) {
			name = "" // these errors begin with the name of the file
		}
		fmt.Fprintln(stderr, name+plaintext.Lines(plain(err)))
		code = cmp.Or(code, exitFailed)
	}
	return code
}

// addCommands adds all commands to app. clusters are those that work on a cluster, and share its exit codes.
func addCommands(app *kingpin.Application, log *promslog.Config) (all, clusters []subcommand) {
	clusters = slices.Concat([]subcommand{newSetupCommand(app), newCheckCommand(app)}, newPagerCommands(app), newSilenceCommands(app),
		newOperateCommands(app), newOSDCommands(app), newNodeCommands(app), newProvisionCommand(app))
	serve, _ := newServeCommand(app, log)
	return append(clusters, serve, newRunbookCommand(app), newBundleCommand(app), newBundlePrometheusCommand(app), newBundleKubernetesCommand(app), newBundleAlertmanagerCommand(app)), clusters
}

// versionText is the output of --version. A program that was built by `go install` has only the version of its module.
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

// run of a subcommand returns the exit code; with an error, 0 means exitFailed. The error may have several lines, one for each
// mistake in a file.
type subcommand struct {
	clause *kingpin.CmdClause
	run    func(stdout, stderr io.Writer) (int, error)
}

// say writes lines for people, wrapped for their terminal.
func say(w io.Writer, format string, args ...any) {
	_, _ = io.WriteString(provision.Screen(w), plaintext.Lines(fmt.Sprintf(format, args...))) // the reader may have closed the output
}

// plain returns the text of an error, in which it replaces the errors of contexts.
func plain(err error) string {
	return ui.PlainError(err.Error())
}
