package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/test/chaos"
	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/simdemo"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
)

// do carries out an action, and prints its output.
func (p *program) do(ctx context.Context, action simdemo.Action, r simdemo.Request) error {
	out, err := p.demo.Do(ctx, action, r)
	if err != nil {
		return err
	}
	w := ui.Screen(os.Stdout)
	if r.JSON {
		w = os.Stdout
	}
	if _, err := io.WriteString(w, out.Text); err != nil {
		return err
	}
	if out.HasProblem {
		return errProblem
	}
	return nil
}

func (p *program) faultCommands(app *kingpin.Application) {
	p.add(app.Command("faults", "List the available faults."), func(context.Context) error {
		w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
		for _, f := range chaos.DemoFaults() {
			fmt.Fprintf(w, "%s\t%s\n", f.Usage(), f.Help)
		}
		return w.Flush()
	})

	var r simdemo.Request
	fault := app.Command("fault", "Make a fault. `quorate-lab faults` lists them.")
	fault.Arg("name", "Name of the fault.").Required().StringVar(&r.Name)
	fault.Arg("args", "Arguments of the fault.").StringsVar(&r.Args)
	p.add(fault, func(ctx context.Context) error { return p.do(ctx, simdemo.Fault, r) })

	heal := app.Command("heal", "Repair faults. Returns at once.")
	heal.Arg("fault", "Names of faults, or one with its arguments; none: all.").StringsVar(&r.Args)
	p.add(heal, func(ctx context.Context) error { return p.do(ctx, simdemo.Heal, r) })

	migrate := app.Command("vm", "Migrate virtual machines.").Command("migrate", "Start a live migration, which takes a minute. Returns at once.")
	migrate.Arg("id", "VMID or name.").Required().StringVar(&r.Name)
	migrate.Arg("node", "Node id.").Required().StringVar(&r.Node)
	p.add(migrate, func(ctx context.Context) error { return p.do(ctx, simdemo.Migrate, r) })
}

func (p *program) waitForFailover(app *kingpin.Application) {
	read := func(ctx context.Context, since time.Time) (string, error) {
		out, err := p.demo.Do(ctx, simdemo.History, simdemo.Request{Node: "1", Since: since})
		return out.Text, err
	}

	p.add(app.Command(incidents.FailoverCommand, incidents.FailoverHelp), func(ctx context.Context) error {
		state, err := p.demo.State(ctx)
		if err != nil {
			return err
		}
		var faults []time.Time
		for _, f := range state.Faults {
			faults = append(faults, f.Since)
		}

		history, err := incidents.WaitForFailover(ctx, faults, read, note)
		fmt.Print(history)
		return err
	})
}

func (p *program) exec(app *kingpin.Application) {
	c := app.Command("exec", "Run `quorate status`, `quorate history` or `quorate what-if` on a node.")
	node := c.Arg("node", "Node id.").Required().String()
	argv := c.Arg("command", "Command and its arguments.").Required().Strings()
	p.add(c, func(ctx context.Context) error {
		action, r, err := parseQuorate(*argv)
		if err != nil {
			return usageError{err}
		}
		r.Node = *node
		note(simdemo.Note)
		return p.do(ctx, action, r)
	})
}

// parseQuorate reads the command line of a command that the simulated nodes can run.
func parseQuorate(argv []string) (action simdemo.Action, r simdemo.Request, err error) {
	app := kingpin.New("quorate", "The commands of the simulated demo.")
	format := app.Flag("output", "Output format of status and what-if: text, json.").Short('o').Default("text").Enum("text", "json")
	app.Command(string(simdemo.Status), "Show the state of the cluster.")
	app.Command(string(simdemo.WhatIf), "Show what happens if nodes fail.").Arg("node", "Default: each node in turn.").StringsVar(&r.Args)
	since := app.Command(string(simdemo.History), "Show what happened.").Flag("since", "Start of the period, such as 10m.").Default("24h").String()

	switch {
	case slices.Equal(argv[:min(2, len(argv))], []string{"quorate", "migrate"}):
		return "", r, fmt.Errorf("here, `bin/quorate-lab vm migrate GUEST NODE` starts a migration. `quorate migrate` needs %s", needsRealDemo)
	case len(argv) < 2 || argv[0] != "quorate" || app.GetCommand(argv[1]) == nil:
		return "", r, fmt.Errorf("simulated nodes run only `quorate status`, `history` and `what-if`. Other commands need %s", needsRealDemo)
	}

	name, err := app.Parse(argv[1:])
	if err != nil {
		return "", r, fmt.Errorf("%w: --help lists the flags that work in the simulated demo", err)
	}
	action = simdemo.Action(name)
	r.JSON = *format == "json"

	if action != simdemo.History {
		return action, r, nil
	}
	if r.JSON {
		return "", r, fmt.Errorf("the history as JSON needs %s", needsRealDemo)
	}

	now := time.Now()
	if r.Since, err = human.ParseTime(*since, now); err != nil || !r.Since.Before(now) {
		return "", r, fmt.Errorf("--since: %q is not a time in the past: write it as 10m or 2h", *since)
	}
	return action, r, nil
}
