// quorate-sim is quorate-lab for the simulated demo. It is a program of its own because the lab compiles only on Linux. `make demo`
// copies it to bin/quorate-lab, so that both demos have the same tour.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/test/simdemo"
)

const (
	exitError   = 1
	exitUsage   = 2
	exitProblem = 6 // as of quorate
)

const needsRealDemo = "the demo with real daemons: `make demo` as root on Debian 12"

// errProblem means that a report, which is printed, shows a problem of the cluster.
var errProblem = errors.New("the cluster has a problem")

type usageError struct{ error }

type run = func(context.Context) error

type program struct {
	demo     simdemo.Client
	commands map[string]run // by full name
}

func (p *program) add(c *kingpin.CmdClause, do run) { p.commands[c.FullCommand()] = do }

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := execute(ctx, os.Args[1:])
	if err != nil && ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	stop()
	if err == nil {
		return
	}
	if errors.Is(err, errProblem) {
		os.Exit(exitProblem)
	}
	fmt.Fprintln(os.Stderr, "quorate-lab:", err)
	if errors.As(err, &usageError{}) {
		os.Exit(exitUsage)
	}
	os.Exit(exitError)
}

func execute(ctx context.Context, args []string) error {
	app := kingpin.New("quorate-lab", "Start a simulated cluster, and see how Quorate reacts to faults. Other commands need "+needsRealDemo+".")
	app.HelpFlag.Short('h')
	p := &program{commands: map[string]run{}}
	p.demo.Dir = cmp.Or(simdemo.Dir(os.Getenv(simdemo.DirVariable)), simdemo.DefaultDir())
	p.demoCommands(app)
	p.faultCommands(app)
	p.messages(app)
	p.waitForFailover(app)
	p.exec(app)
	if len(args) > 1 && args[0] == "exec" && args[1] != "--help" && args[1] != "-h" {
		args = append([]string{"exec", "--"}, args[1:]...) // the flags belong to the command that it runs
	}
	name, err := app.Parse(args)
	if err != nil {
		return usageError{fmt.Errorf("%w\n--help lists what the simulated demo can do. Other commands need %s", err, needsRealDemo)}
	}
	return p.commands[name](ctx)
}

// note writes a remark of the demo. It is not part of the output of a command.
func note(text string) { fmt.Fprintf(os.Stderr, "[demo: %s]\n", text) }
