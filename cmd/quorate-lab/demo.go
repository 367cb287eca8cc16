package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/dashboards/provisioning"
	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/lab"
)

func (p *program) demo(app *kingpin.Application) {
	c := app.Command("demo", "Start a lab with Ceph and a simulated Proxmox VE, run `quorate setup` and `quorate pager install` in it, and print a tour.")
	var o lab.DemoOptions
	c.Flag("exporter", "Path of the quorate program (default: in the directory of this program).").StringVar(&o.Program)
	c.Flag("port", "First port on loopback. Prometheus uses this port, then the status pages, Alertmanager and the messages the next ones. 0: any free ports.").Default("19920").IntVar(&o.Port)
	pace := c.Flag("pace", "Divide all durations of alert rules and routes by this number, so that alerts fire sooner.").Default("1").Float64()
	haPaceFlag(c, &o.Options)
	foreground := c.Flag("foreground", "Keep running, and remove the demo at Ctrl-C.").Bool()
	c.Flag("queue", "Wait until other labs have left enough cores and memory.").Hidden().BoolVar(&o.Queue)
	empty := c.Flag("empty", "Start machines with a new installation of Proxmox VE instead, to try `quorate provision`.").Bool()

	p.add(c, func(ctx context.Context) error {
		if *empty {
			l, err := lab.EmptyDemo(ctx, lab.Options{Dir: p.dir, Log: p.log(), Queue: o.Queue}, os.Stdout)
			if err != nil {
				return err
			}
			return keepDemo(ctx, l, *foreground)
		}

		if o.Program == "" {
			self, err := os.Executable()
			if err != nil {
				return err
			}
			o.Program = filepath.Join(filepath.Dir(self), "quorate")
		}

		o.Dir, o.Log, o.Pace = p.dir, p.log(), lab.Pace(*pace)
		o.Dashboards, o.Provisioning = dashboardjson.Files(), provisioning.Files()
		l, err := lab.Demo(ctx, o, os.Stdout)
		if err != nil {
			return err
		}
		return keepDemo(ctx, l, *foreground)
	})
}

// keepDemo lets the demo run until ctx ends or, if it is not in the foreground, beyond this process.
func keepDemo(ctx context.Context, l *lab.Lab, foreground bool) error {
	if foreground {
		fmt.Println("\nThe demo runs until you press Ctrl-C.")
		<-ctx.Done()
		return l.Down(context.WithoutCancel(ctx))
	}
	until, err := l.Leave()
	if err != nil {
		return errors.Join(err, l.Down(context.WithoutCancel(ctx)))
	}
	fmt.Println("\n" + until)
	return nil
}

func (p *program) messages(app *kingpin.Application) {
	c := app.Command("messages", "Show the messages that the pager of the demo has sent.")
	follow := c.Flag("follow", "Also show new messages, until Ctrl-C.").Short('f').Bool()
	until := c.Flag("until", "Show the messages since the last fault, and end after one with this text in its subject.").PlaceHolder("TEXT").String()
	limit := c.Flag("timeout", "Give up --until after this time.").Default("10m").Duration()
	p.inLab(c, func(ctx context.Context, l *lab.Lab) error {
		if !l.IsDemo() {
			return lab.ErrNoDemo
		}
		note("these e-mails are from the real pager, and do not leave this machine")
		note(l.DemoProblem())

		switch {
		case *until != "":
			return waitForMessage(ctx, l, *until, *limit)
		case *follow:
			err := l.FollowMessages(ctx, func(m lab.Message) bool {
				fmt.Println(m)
				return true
			})
			if ctx.Err() != nil {
				return nil
			}
			return err
		}

		all, err := l.Messages()
		for _, m := range all {
			fmt.Println(m)
		}
		if err == nil && len(all) == 0 {
			fmt.Println("No message yet. --follow waits for them.")
		}
		return err
	})
}

// waitForMessage ignores the messages from before the newest active fault, so that the tour can be repeated.
func waitForMessage(ctx context.Context, l *lab.Lab, text string, limit time.Duration) error {
	var since time.Time
	if faults := l.Active(); len(faults) > 0 {
		since = faults[len(faults)-1].Since
	}
	note(fmt.Sprintf("waiting for a message with %q; Ctrl-C ends the wait", text))
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := l.FollowMessages(ctx, func(m lab.Message) bool {
		if m.Time.Before(since) {
			return true
		}
		fmt.Println(m)
		return !strings.Contains(strings.ToLower(m.Subject), strings.ToLower(text))
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no message with %q came within %s: `quorate-lab exec 1 quorate pager test` checks the pager", text, limit)
	}
	return err
}

func (p *program) waitForFailover(app *kingpin.Application) {
	p.inLab(app.Command(incidents.FailoverCommand, incidents.FailoverHelp), func(ctx context.Context, l *lab.Lab) error {
		if !l.IsDemo() {
			return lab.ErrNoDemo
		}
		var faults []time.Time
		for _, f := range l.Active() {
			faults = append(faults, f.Since)
		}

		read := func(ctx context.Context, since time.Time) (string, error) {
			if err := l.IsOn(1); err != nil {
				return "", err
			}
			out, err := l.RootCommand(ctx, 1, "env", "quorate", "history", "--since", since.Format(time.RFC3339)).CombinedOutput()
			if err != nil {
				return string(out), fmt.Errorf("`quorate history` has failed on %s: %w", lab.NodeName(1), err)
			}
			return string(out), nil
		}
		history, err := incidents.WaitForFailover(ctx, faults, read, note)
		fmt.Print(history)
		return err
	})
}

// note writes a remark of the demo, unless it is empty. It is not part of the output of a command.
func note(text string) {
	if text != "" {
		fmt.Fprintf(os.Stderr, "[demo: %s]\n", text)
	}
}
