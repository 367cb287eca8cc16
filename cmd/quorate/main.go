// Command quorate monitors, operates and provisions Proxmox VE + Ceph clusters. See quorate --help.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"text/template"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"
	promslogflag "github.com/prometheus/common/promslog/flag"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/spec"
)

const exitFailed = 1

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

// run is main with the arguments and the outputs as parameters, so that tests can call it. It returns the exit code.
func run(args []string, stdout, stderr io.Writer) int {
	setDefaultVersion()
	args = privsep.Arguments(args)
	app, all := newApplication()
	switch {
	case len(args) == 0:
	case args[0] == completeWord:
		words := args[1:]
		if len(words) > 1 && words[0] == "help" {
			words = words[1:]
		}
		fmt.Fprint(stdout, describe(app).Complete(words))
		return 0
	case slices.Contains(args, "--help-man"): // kingpin's own man page has a broken title
		fmt.Fprint(stdout, describe(app).MainManPage())
		return 0
	case args[0] == "help":
		args = slices.Concat(args[1:], []string{"--help"})
	}

	args, err := expandFiles(args)
	if err != nil {
		printText(stderr, "quorate: %s\n", err)
		if errors.Is(err, errWrongURL) {
			return exitFailed
		}
		return exitSyntax
	}

	app.UsageWriter(stdout).ErrorWriter(stderr)
	exit := -1 // stays -1 unless kingpin handles --help or --version
	app.Terminate(func(code int) {
		exit = code
		app.UsageWriter(io.Discard) // kingpin goes on parsing, and would print the usage if no command is given
	})

	command, err := app.Parse(args)
	switch {
	case exit >= 0:
		return exit
	case err != nil:
		printText(stderr, "quorate: %s\n", describe(app).Explain(args, err))
		return exitSyntax
	}

	i := slices.IndexFunc(all, func(s subcommand) bool { return s.clause.FullCommand() == command })
	stderr = ui.Screen(stderr)
	code, err := all[i].runWithNotice(stdout, stderr)
	if err != nil {
		name := "quorate: "
		if errors.As(err, new(spec.Errors)) {
			name = "" // these errors begin with the name of the file
		}
		fmt.Fprintln(stderr, name+plaintext.Lines(errorText(err)))
		code = cmp.Or(code, exitFailed)
	}
	return code
}

// newApplication returns the parser with all commands.
func newApplication() (*kingpin.Application, []subcommand) {
	app := kingpin.New("quorate", "Monitoring, alerting and provisioning for Proxmox VE + Ceph clusters.\n\n"+
		"To monitor a cluster, run `quorate connect NODE --notify URL` on another machine. "+
		"Or run `quorate setup` on a node, and then `quorate pager install`. `quorate COMMAND --help` describes a command.")
	help := func(selected *kingpin.CmdModel) string {
		p := describe(app)
		if selected == nil {
			return p.Help(p.Root)
		}
		return p.Help(cmp.Or(p.Root.Find(selected.FullCommand), p.Root))
	}

	app.UsageTemplate("{{Help .Context.SelectedCommand}}").UsageFuncs(template.FuncMap{"Help": help})
	app.HelpFlag.Short('h').Help("Show the help of quorate or of a command.")
	app.Version(versionText())
	app.VersionFlag.Short('V').Help("Show the version.")

	log := &promslog.Config{}
	promslogflag.AddFlags(app, log)
	app.GetFlag(promslogflag.LevelFlagName).Help("Lowest level to log: debug, info, warn or error.")
	app.GetFlag(promslogflag.FormatFlagName).Help("Format of the log: logfmt or json.")
	return app, addCommands(app, log)
}

// addCommands adds all commands to app.
func addCommands(app *kingpin.Application, log *promslog.Config) []subcommand {
	all := slices.Concat(
		[]subcommand{newConnectCommand(app, log), newSetupCommand(app), newCheckCommand(app)},
		newPagerCommands(app),
		newSilenceCommands(app),
		newOperateCommands(app),
		newOSDCommands(app),
		newNodeCommands(app),
		newProvisionCommand(app),
		newContainerCommands(app, log),
	)

	serve, _ := newServeCommand(app, log)
	return append(all,
		serve,
		newRunbookCommand(app),
		newBundleCommand(app),
		newBundlePrometheusCommand(app),
		newBundleKubernetesCommand(app),
		newBundleAlertmanagerCommand(app),
		newBundleRemoveCommand(app),
		newCompletionCommand(app),
		newVersionCommand(app),
	)
}

// A subcommand is a command of the parser, together with the function that runs it. That function returns the exit code and an error. If it
// returns an error with the code 0, the program exits with exitFailed. The error may have several lines, one for each mistake in a file.
type subcommand struct {
	clause *kingpin.CmdClause
	run    func(stdout, stderr io.Writer) (int, error)
}

// printText writes lines for people, wrapped for their terminal.
func printText(w io.Writer, format string, args ...any) {
	// Ignore errors, because the program that reads the output may have closed the pipe.
	_, _ = io.WriteString(ui.Screen(w), plaintext.Lines(fmt.Sprintf(format, args...)))
}

// errorText returns the text of an error for the user, with plain words in place of Go's texts such as "context deadline exceeded".
func errorText(err error) string {
	return ui.PlainError(err.Error())
}
