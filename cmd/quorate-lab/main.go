// quorate-lab starts a real corosync and Ceph cluster on one machine and makes faults in it.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/test/lab"
)

const (
	exitError = 1
	exitUsage = 2
)

type run = func(context.Context) error

// program has the flags that all commands share.
type program struct {
	dir      string
	verbose  bool
	commands map[string]run // by full name
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	app := kingpin.New("quorate-lab", "Start a cluster with real corosync and Ceph on one machine, and test how it reacts to faults. Needs root.")
	app.HelpFlag.Short('h')
	p := &program{commands: map[string]run{}}
	app.Flag("dir", "Directory of the lab.").Default(lab.DefaultDir).Envar("QUORATE_LAB_DIR").StringVar(&p.dir)
	app.Flag("verbose", "Log each action.").Short('v').BoolVar(&p.verbose)

	p.labCommands(app)
	p.shell(app)
	p.faultCommands(app)
	p.vmCommands(app.Command("vm", "Start real virtual machines on the nodes, and migrate them."))

	name, err := app.Parse(verbatim(os.Args[1:]))
	if err != nil {
		fmt.Fprintf(os.Stderr, "quorate-lab: %v (see quorate-lab --help)\n", err)
		os.Exit(exitUsage)
	}

	err = p.commands[name](ctx)
	var exit *exec.ExitError
	switch {
	case err == nil:
		return
	case (name == "exec" || name == "shell") && errors.As(err, &exit) && exit.ExitCode() > 0:
		os.Exit(exit.ExitCode()) // the command itself has printed the error
	case ctx.Err() != nil:
		err = fmt.Errorf("interrupted: %w", err)
	}

	fmt.Fprintf(os.Stderr, "quorate-lab: %s\n", strings.ReplaceAll(err.Error(), "\n", "; "))
	if errors.Is(err, lab.ErrUsage) {
		os.Exit(exitUsage)
	}
	os.Exit(exitError)
}

// verbatim inserts "--" after exec and ceph, so that flags after these belong to the command that they run.
func verbatim(args []string) []string {
	i := slices.IndexFunc(args, func(arg string) bool { return arg == "exec" || arg == "ceph" })
	if i < 0 || slices.Contains(args[:i], "--") {
		return args
	}

	asksForHelp := len(args) > i+1 && slices.Contains([]string{"--help", "-h"}, args[i+1])
	if asksForHelp {
		return args
	}

	// In "--dir exec" it is a directory, and in "fault … exec" an argument.
	for j, arg := range args[:i] {
		if !strings.HasPrefix(arg, "-") && (j == 0 || args[j-1] != "--dir") {
			return args
		}
	}
	return slices.Insert(slices.Clone(args), i+1, "--")
}

func (p *program) log() *slog.Logger {
	level := slog.LevelWarn
	if p.verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level}))
}

// add adds a command that needs no running lab.
func (p *program) add(c *kingpin.CmdClause, do run) { p.commands[c.FullCommand()] = do }

// inLab adds a command for a running lab.
func (p *program) inLab(c *kingpin.CmdClause, do func(context.Context, *lab.Lab) error) {
	p.add(c, func(ctx context.Context) error {
		l, err := lab.Open(p.dir, p.log())
		if err != nil {
			return err
		}
		return do(ctx, l)
	})
}
