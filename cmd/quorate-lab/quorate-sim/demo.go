package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"text/tabwriter"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/test/chaos"
	"github.com/quorate/quorate/internal/test/simdemo"
)

const maxPort = 65500 // leaves room for the pages

const tour = `
Tour:
  bin/quorate-lab exec 1 quorate status   # what is wrong, and which guests are affected?
  bin/quorate-lab messages                # what the pagers have sent
  bin/quorate-lab vm migrate 110 2        # migrate a VM; watch the status page for a minute
  bin/quorate-lab wait-for-failover       # wait until HA has restarted guests of pve3; show the history
  bin/quorate-lab heal                    # switch pve3 on again; "faults" lists more to try

`

func (p *program) demoCommands(app *kingpin.Application) {
	var s simdemo.Settings
	c := app.Command("demo", "Start the simulated cluster in place of an earlier one on the same ports, and print a tour.")
	c.Flag("nodes", "Number of nodes, 3 to 20.").Default("3").IntVar(&s.Nodes)
	c.Flag("port", "The status page of node N gets this port plus N, on loopback. 0: any free ports.").Default("19920").IntVar(&s.Port)
	c.Flag("healthy", "Do not begin with a lost node.").BoolVar(&s.Healthy)
	c.Flag("owner", "End with this process (default: with the terminal).").Hidden().IntVar(&s.Owner)
	serve := c.Flag("serve", "Be the process of the cluster.").Hidden().Bool()

	p.add(c, func(ctx context.Context) error {
		switch {
		case s.Nodes < chaos.MinDemoNodes || s.Nodes > chaos.MaxDemoNodes:
			return usageError{fmt.Errorf("--nodes is %d: use %d to %d", s.Nodes, chaos.MinDemoNodes, chaos.MaxDemoNodes)}
		case s.Port < 0 || s.Port > maxPort:
			return usageError{fmt.Errorf("--port is %d: use 0 to %d", s.Port, maxPort)}
		case *serve:
			return simdemo.Serve(ctx, p.demo.Dir, s)
		}
		return p.start(ctx, s)
	})

	p.add(app.Command("down", "Remove the demo."), p.remove)
	p.add(app.Command("status", "Show the addresses of the pages, and the active faults."), func(ctx context.Context) error {
		state, err := p.demo.State(ctx)
		if err != nil {
			return err
		}

		for _, f := range state.Faults {
			fmt.Printf("Active fault: %s, since %s\n", f.Text, f.Since.Format(time.TimeOnly))
		}
		if len(state.Faults) == 0 {
			fmt.Println("No fault is active.")
		}
		return writeAddresses(os.Stdout, state.Addresses)
	})
}

func (p *program) remove(ctx context.Context) error {
	ran, err := simdemo.Remove(ctx, p.demo.Dir)
	if ran && err == nil {
		fmt.Println("Removed the running simulated demo.")
	}
	return err
}

func (p *program) start(ctx context.Context, s simdemo.Settings) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if s.Owner == 0 {
		if s.Owner, err = simdemo.TerminalOwner(); err != nil {
			return err
		}
	}

	if running, err := p.demo.State(ctx); err == nil && running.Port != s.Port {
		return fmt.Errorf("a simulated demo runs with --port %d: remove it with `make demo-down`, or set %s to a new directory for a second one",
			running.Port, simdemo.DirVariable)
	}
	if err := p.remove(ctx); err != nil {
		return err
	}

	fmt.Printf("Starting %d nodes: %s.\n", s.Nodes, simdemo.Note)
	serve := exec.Command(self, "demo", "--serve", fmt.Sprint("--nodes=", s.Nodes), fmt.Sprint("--port=", s.Port), fmt.Sprint("--owner=", s.Owner))
	if s.Healthy {
		serve.Args = append(serve.Args, "--healthy")
	}
	state, err := simdemo.Start(ctx, p.demo.Dir, serve)
	if err != nil {
		return err
	}

	if !s.Healthy {
		fmt.Printf("\nThe demo begins with a fault: pve3 lost power a minute ago. Open %s\n", state.Addresses.Nodes[0])
	}
	if err := writeAddresses(os.Stdout, state.Addresses); err != nil {
		return err
	}
	fmt.Print(tour)
	fmt.Printf(`The demo ends with "make demo-down", with its terminal, or after %.0f hours. docs/guides/demo.md has more.`+"\n", chaos.DemoLasts.Hours())
	return nil
}

func writeAddresses(out io.Writer, a simdemo.Addresses) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nPages:")
	for i, address := range a.Nodes {
		fmt.Fprintf(w, "  %s\tstatus page of pve%d\n", address, i+1)
	}
	fmt.Fprintf(w, "  %smetrics\tmetrics of pve1\n", a.Nodes[0])
	fmt.Fprintf(w, "  %s\tmessages\n", a.Messages)
	for _, port := range a.Taken {
		fmt.Fprintf(w, "Another program uses port %d, so its page has a free port.\n", port)
	}
	return w.Flush()
}
